/**
 * Translates the rejection messages that shards store into the wording that clients see.
 *
 * An abort record contains the message of its rejection, so the message is replicated state: it is
 * in outcome rows, snapshots and state digests. During a rolling upgrade, replicas of two releases
 * apply the same entries and must store identical bytes. A message that apply generates
 * (shard/commands, shard/evaluation, versions) can therefore change only with a new evaluation
 * version. The messages that recovery sends in an `abort` command are stored too. They travel in
 * the log entry and cannot make replicas diverge, but they are kept fixed as well, so that clients
 * see one wording whichever release aborted the transaction.
 *
 * To improve a stored message, add a rule here. Apply the rules only to an error that is leaving
 * for a client, never to a message that may still be proposed or stored.
 * test/shard/stored-messages.test.ts pins the stored bytes.
 */

/** A stored message, and its replacement in the syntax of `String.replace`. */
const REWORDINGS: readonly (readonly [stored: RegExp, wording: string])[] = [
  [
    /^a key has 1 to (\d+) bytes, this one has (\d+)$/,
    'a key must be 1 to $1 bytes long, but this one is $2 bytes',
  ],
  [
    /^(key ".*": )a value has at most (\d+) bytes, this one (\d+)$/s,
    '$1the value is $3 bytes, which exceeds the limit of $2',
  ],
  [
    /^(key ".*": )own dots must be rising positive integers, (\S+) comes after (\d+)$/s,
    '$1own dots must be strictly increasing positive integers, but $2 follows $3',
  ],
  [
    /^a transaction has at most (\d+) (\w+), this one has (\d+)$/,
    'the transaction has $3 $2, which exceeds the limit of $1',
  ],
  [
    /^the range holds (\d+) keys or more, and one call deletes at most (\d+): divide it, as the SDK does$/,
    'the range contains at least $1 keys, but one call can delete at most $2; ' +
      'split it into smaller ranges, as the SDK does',
  ],
  [
    /^the transaction was not prepared here when it was resolved$/,
    'the operation was aborted because its outcome was resolved before a shard had applied it',
  ],
  [
    /^the transaction was given up: a participant had not prepared it in time$/,
    'the transaction was aborted because a participant did not prepare it in time',
  ],
  [
    /^another sending of the same transaction went another way$/,
    'another attempt of the same transaction used a different set of shards',
  ],
  [
    /^two copies of the transaction were under way at once, and had read at different moments$/,
    'two attempts of the transaction ran concurrently, and read different data or had different expiries',
  ],
  [
    /^a version that the transaction read or built on expires before its commit timestamp$/,
    'a value that the transaction depends on expires before the commit timestamp',
  ],
]

/** The client-facing wording of a rejection's message. Other messages are returned unchanged. */
export function clientMessageOf(message: string): string {
  for (const [stored, wording] of REWORDINGS) {
    if (stored.test(message)) return message.replace(stored, wording)
  }
  return message
}

const MESSAGE_CHARACTERS_MAX = 200

/**
 * Keeps abort records small, and replaces lone surrogates so that the message survives a round trip
 * through UTF-8.
 */
export function recordable(message: string): string {
  return message.slice(0, MESSAGE_CHARACTERS_MAX).replace(/\p{Surrogate}/gu, '?')
}
