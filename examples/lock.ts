/**
 * A distributed lock that stays safe even if its holder pauses indefinitely. It combines a lease,
 * which expires automatically, with a fencing token, which the protected resource checks.
 * docs/guide/locks.md explains each step.
 *
 *   npm start                                              # in one terminal
 *   npx tsx examples/lock.ts 127.0.0.1:7401                # in another
 */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { isConflict, isOutcomeUnknown, RingKv, type RingKvClient } from '../src/client/index.ts'

/** One acquisition of a lock. */
export interface Lease {
  readonly lock: string
  /** Unique to this acquisition, even among attempts of the same process. */
  readonly holder: string
  /**
   * The fencing token: the timestamp of the lock's version. Every later lease has a greater one.
   */
  readonly token: number
}

/** Thrown when the caller no longer holds the lock. Another client may have acquired it. */
export class Fenced extends Error {}

/** Acquires the lock for `ttlMs` of cluster time. Returns undefined if it is already held. */
export async function acquire(
  kv: RingKvClient,
  lock: string,
  ttlMs: number,
  holder: string = randomUUID(),
): Promise<Lease | undefined> {
  try {
    const { timestamp } = await kv.put(lock, holder, { ifAbsent: true, ttlMs })
    return { lock, holder, token: timestamp }
  } catch (error) {
    if (isConflict(error)) return undefined
    if (!isOutcomeUnknown(error)) throw error
    // The write may have taken effect. The stored holder shows whether it did.
    const entry = await kv.get(lock)
    if (entry?.value !== holder) return undefined
    return { lock, holder, token: entry.timestamp }
  }
}

/**
 * Extends the lease by `ttlMs` from now, with a new token. Throws `Fenced` if the lock was lost.
 */
export async function renew(kv: RingKvClient, lease: Lease, ttlMs: number): Promise<Lease> {
  const { lock, holder } = lease
  const entry = await kv.get(lock)
  if (entry?.timestamp !== lease.token) throw new Fenced(`the lock ${lock} was lost`)
  try {
    const { context } = entry
    const { timestamp } = await kv.put(lock, holder, { context, ttlMs, onConflict: 'abort' })
    return { lock, holder, token: timestamp }
  } catch (error) {
    if (isConflict(error)) throw new Fenced(`the lock ${lock} was lost`)
    throw error
  }
}

/** Releases the lock if this lease still holds it. */
export async function release(kv: RingKvClient, lease: Lease): Promise<void> {
  await kv.transact(async (tx) => {
    const held = await tx.get(lease.lock)
    if (held?.timestamp === lease.token) tx.delete(lease.lock)
  })
}

/**
 * Writes a protected key that is stored in RingKV, in a transaction that also reads the lock. The
 * transaction commits only if this lease is still the lock's newest version and has not expired, no
 * matter how long the process was paused.
 */
export async function putFenced(
  kv: RingKvClient,
  lease: Lease,
  key: string,
  value: string,
): Promise<void> {
  await kv.transact(async (tx) => {
    const held = await tx.get(lease.lock)
    if (held?.timestamp !== lease.token) throw new Fenced(`the lock ${lease.lock} was lost`)
    tx.put(key, value)
  })
}

/**
 * A protected resource outside RingKV. It remembers the highest token that it has seen, and rejects
 * lower ones.
 */
export class FencedResource {
  readonly accepted: string[] = []
  private highestToken = 0

  write(token: number, what: string): void {
    if (token < this.highestToken)
      throw new Fenced(`token ${token} is older than ${this.highestToken}`)
    this.highestToken = token
    this.accepted.push(what)
  }
}

/**
 * Demonstrates fencing: a holder pauses for longer than its lease, a second client takes over, and
 * the first holder's late writes are rejected.
 */
export async function runDemo(
  first: RingKvClient,
  second: RingKvClient,
  pause: (ms: number) => Promise<void>,
  print: (line: string) => void,
): Promise<FencedResource> {
  const lock = 'lock:report'
  const printer = new FencedResource()
  const early = await acquire(first, lock, 2_000)
  print(`first   holds the lock, token ${early!.token}`)
  print(
    `second  acquires it too: ${(await acquire(second, lock, 2_000)) === undefined ? 'no' : 'yes'}`,
  )
  await putFenced(first, early!, 'report', 'by the first')
  printer.write(early!.token, 'first')
  print('first   writes, then pauses for longer than its lease')
  await pause(2_500)
  const late = await acquire(second, lock, 10_000)
  print(`second  holds the lock, token ${late!.token}`)
  await putFenced(second, late!, 'report', 'by the second')
  printer.write(late!.token, 'second')
  print('first   resumes')
  const toPrinter = (): void => printer.write(early!.token, 'first, late')
  for (const write of [
    () => putFenced(first, early!, 'report', 'by the first, late'),
    () => Promise.resolve().then(toPrinter),
  ]) {
    try {
      await write()
      print('first   writes: fencing has failed')
    } catch (error) {
      if (!(error instanceof Fenced)) throw error
      print(`first   is rejected: ${error.message}`)
    }
  }
  await release(second, late!)
  print(`        the report was written ${String((await first.get('report'))?.value)}`)
  return printer
}

async function main(addresses: readonly string[]): Promise<void> {
  const first = await RingKv.connect(addresses)
  const second = await RingKv.connect(addresses)
  try {
    await runDemo(first, second, (ms) => sleep(ms), console.log)
  } finally {
    await Promise.all([first.close(), second.close()])
  }
}

if (import.meta.filename === process.argv[1]) void main(process.argv.slice(2))
