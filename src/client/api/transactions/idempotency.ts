/**
 * The option `idempotencyKey` of `transact`. Each attempt reads the key first. If it has a value,
 * that is the result, and the function does not run. Otherwise the function runs, and its result is
 * one more write of the transaction.
 *
 * The key is in the read set, so at most one of several concurrent calls commits. The others fail
 * validation, even if their function has thrown, and their next attempt finds the result.
 */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyText } from '../../../base/ids.ts'
import { isOutcomeUnknown, RESOLVE_ADVICE } from '../../wire/errors.ts'
import { decodeResult, encodeResult } from '../../wire/stored-result.ts'
import { millisecondsOf, type DurationInput } from '../../wire/times.ts'
import type { ClientCore } from '../client-core.ts'
import { expiryAfter } from '../writes/operations.ts'
import type { Transaction } from './transaction.ts'
import { keyNameOf, type KeyName, type LockedKey } from './wanted-keys.ts'

const TTL_MS_DEFAULT = 24 * 60 * 60 * 1000

/** The options that make a transaction safe to repeat. */
export interface IdempotencyOptions {
  /**
   * An ordinary key that names this request. The result of `body` is stored there in the same
   * transaction, which is always strict. A later or concurrent call with this key, from any
   * client, commits nothing and returns that result. If `body` throws, nothing is stored. Needs the
   * `read` and `write` permissions on the key. Default: none.
   *
   * The result may consist of primitives other than symbols, plain objects, arrays, `Date`s, bytes
   * and `json(value)`. Any other fails with `INVALID_ARGUMENT` before the commit.
   */
  readonly idempotencyKey?: LockedKey | undefined
  /**
   * How long the result is stored, in milliseconds from the commit. Needs `idempotencyKey`.
   * Default: one day.
   */
  readonly idempotencyTtlMs?: DurationInput | undefined
}

/** @throws RingKvError INVALID_ARGUMENT, KEY_INVALID */
export function idempotencyKeyOf(
  core: ClientCore,
  { idempotencyKey, idempotencyTtlMs }: IdempotencyOptions,
): IdempotencyKey | undefined {
  if (idempotencyKey === undefined) {
    if (idempotencyTtlMs === undefined) return undefined
    throw invalid('idempotencyTtlMs needs an idempotencyKey, without which a repeat commits again')
  }
  const ttlMs =
    idempotencyTtlMs === undefined
      ? TTL_MS_DEFAULT
      : millisecondsOf('idempotencyTtlMs', idempotencyTtlMs)
  expiryAfter(ttlMs, core.dispatcher.clusterClock.now(), 'idempotencyTtlMs')
  return new IdempotencyKey(keyNameOf(core, idempotencyKey, 'the idempotency key'), ttlMs)
}

export class IdempotencyKey {
  private readonly name: KeyName
  private readonly ttlMs: number

  constructor(name: KeyName, ttlMs: number) {
    this.name = name
    this.ttlMs = ttlMs
  }

  /**
   * The result and the commit timestamp of an earlier call, if there was one.
   * @throws RingKvError TYPE_MISMATCH if the key has another value
   */
  async lookUp(tx: Transaction): Promise<{ result: unknown; timestamp: number } | undefined> {
    const { keyspace, key } = this.name
    tx.intendsToWrite = true
    const entry = await tx.get(keyBytes(key), { keyspace })
    if (entry === undefined) return undefined
    const stored = decodeResult(entry.value)
    if (stored !== undefined) return { result: stored.result, timestamp: entry.timestamp }
    throw new RingKvError(
      'TYPE_MISMATCH',
      `the idempotency key "${keyText(key)}" has a value that is not the result of a ` +
        'transaction: give idempotency keys a prefix that no other key has',
    )
  }

  /**
   * Buffers the write of the result. Call it when all steps of the transaction have ended.
   * @throws RingKvError INVALID_ARGUMENT
   */
  store(tx: Transaction, result: unknown): void {
    const { keyspace, key } = this.name
    if (tx.writesOf(keyBytes(key), { keyspace }) > 0) {
      throw invalid(
        `the function of transact writes its idempotency key "${keyText(key)}", which is for ` +
          'its result: use a key that the function does not write',
      )
    }
    const value = encodeResult(result)
    tx.buffer({ op: 'put', key: keyBytes(key), value }, { keyspace, ttlMs: this.ttlMs })
  }
}

/** With an idempotency key, an unknown outcome needs no `resolve`. */
export function withRepeatAdvice(error: unknown): unknown {
  if (isOutcomeUnknown(error))
    error.message = error.message.replace(
      RESOLVE_ADVICE,
      'Call again with the same idempotency key',
    )
  return error
}
