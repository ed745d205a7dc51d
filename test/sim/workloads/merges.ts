/**
 * Workload: constantly conflicting writes with contexts. No committed update may be missing from
 * the merged result, whichever version it was based on. Counts merge by difference, lists merge by
 * element, and a plain put of an int is rejected. An account is deleted, expires and is created
 * again, and no edit of it may outlive its owner.
 */
import assert from 'node:assert/strict'
import { isConflict } from '../../../src/client/wire/errors.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const KEYS = 3
const WORKERS = 4
const PAUSE_MS = 200
const AS_COUNTER = { '': 'counter' } as const
const ACCOUNT = 'account'

/** Each edit adds a member with the owner that it has read. */
type Account = { owner: number } & Record<string, number>

export class Merges implements Workload {
  readonly name = 'merges'
  private readonly world: World
  private readonly sums = Array.from({ length: KEYS }, () => ({ known: 0n, unknown: 0n }))
  /** Number of successful plain puts of an int, per key. */
  private readonly swaps = Array.from({ length: KEYS }, () => ({ known: 0n, unknown: 0n }))
  private readonly elements = new Map<bigint, { key: string; certain: boolean }>()
  private lastElement = 0n
  private lastAccountEdit = 0

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const workers = await startWorkers(this.world, WORKERS, 500)
    await Promise.all(workers.map((worker) => worker.loop(PAUSE_MS, () => this.step(worker))))
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    const options = { timeoutMs: 5_000 }
    for (let i = 0; i < KEYS; i++) {
      const sum =
        (await retryUntilOk(this.world, () => client.getInt(`merged-${i}`, options))) ?? 0n
      checkWithin(`merged-${i}`, sum, this.sums[i]!)
      const swaps =
        (await retryUntilOk(this.world, () => client.getInt(`swapped-${i}`, options))) ?? 0n
      checkWithin(`swapped-${i}`, swaps, this.swaps[i]!)
      await retryUntilOk(this.world, async () => {
        const list = (await client.getList(`joined-${i}`, options)) ?? []
        this.checkList(`joined-${i}`, list as readonly bigint[])
      })
    }
  }

  private step(worker: Worker): Promise<void> {
    const key = worker.random.integer(0, KEYS - 1)
    const pick = worker.random.float()
    if (pick < 0.3) return this.add(worker, key)
    if (pick < 0.5) return this.swap(worker, key)
    if (pick < 0.75) return this.join(worker, key)
    return this.editAccount(worker)
  }

  private async editAccount(worker: Worker): Promise<void> {
    const { random } = worker
    const timeoutMs = worker.timeoutMs()
    const read = () =>
      worker.ask(`read ${ACCOUNT}`, timeoutMs, () =>
        worker.client.get<Account>(ACCOUNT, { timeoutMs }),
      )
    const write = (what: string, call: () => Promise<unknown>) =>
      worker.ask(`${what} ${ACCOUNT}`, timeoutMs, () => call().catch(conflictAsResponse))
    const first = await read()
    if (first.type !== 'ok') return
    const entry = first.response
    const id = ++this.lastAccountEdit
    if (entry === undefined) {
      const options = { ifAbsent: true, ttlMs: random.integer(200, 3_000), timeoutMs }
      await write('create', () => worker.client.put(ACCOUNT, { owner: id }, options))
      return
    }
    const { value, context, expiry } = entry
    const others = Object.entries(value).filter(([, owner]) => owner !== value.owner)
    assert.deepEqual(others, [], `edits for earlier owners in the account of ${value.owner}`)
    if (random.float() < 0.2)
      await write('delete', () => worker.client.delete(ACCOUNT, { timeoutMs }))
    await this.world.pause(random.integer(0, 800))
    const second = await read()
    const hasEnded = second.type === 'ok' && second.response?.value.owner !== value.owner
    const edited = random.float() < 0.2 ? value : { ...value, [id]: value.owner }
    const saved = await write('save', () =>
      worker.client.put(ACCOUNT, edited, { context, expiry, timeoutMs }),
    )
    const isAccepted = saved.type === 'ok' && saved.response !== 'conflict'
    assert(!(hasEnded && isAccepted), `the account of ${value.owner} was saved after its end`)
  }

  /** Reads an int, waits, and writes back a larger one, as a count that adds up with others. */
  private async add(worker: Worker, key: number): Promise<void> {
    const by = BigInt(worker.random.integer(1, 9))
    await this.write(worker, `merged-${key}`, this.sums[key]!, by, 'auto', true)
  }

  /** Likewise, but as a plain put, which fails after a concurrent write under either policy. */
  private async swap(worker: Worker, key: number): Promise<void> {
    await this.write(worker, `swapped-${key}`, this.swaps[key]!, 1n, key === 0 ? 'auto' : 'abort')
  }

  private async write(
    worker: Worker,
    key: string,
    books: { known: bigint; unknown: bigint },
    by: bigint,
    onConflict: 'auto' | 'abort',
    isCount = false,
  ): Promise<void> {
    const read = await worker.ask(`read ${key}`, 2_000, () =>
      worker.client.get(key, { timeoutMs: 2_000 }),
    )
    if (read.type !== 'ok') return
    const entry = read.response
    await this.world.pause(worker.random.integer(0, 200))
    const timeoutMs = worker.timeoutMs()
    const value = ((entry?.value as bigint | undefined) ?? 0n) + by
    // An absent int has no context, so the first writer creates it.
    const conditions =
      entry === undefined
        ? { ifAbsent: true }
        : { context: entry.context, onConflict, ...(isCount && { merge: AS_COUNTER }) }
    books.unknown += by
    const ended = await worker.ask(`write ${value} to ${key}`, timeoutMs, () =>
      worker.client.put(key, value, { timeoutMs, ...conditions }).catch(conflictAsResponse),
    )
    const rejected = ended.type === 'ok' && ended.response === 'conflict'
    if (rejected && isCount && entry !== undefined) {
      assert.fail(`${key}: counts with a context must merge`)
    }
    const outcome = rejected ? 'fail' : await worker.resolved(ended)
    if (outcome !== 'info') books.unknown -= by
    if (outcome === 'ok') books.known += by
  }

  /** Adds an element to a list by writing the whole list, and sometimes moves the first one. */
  private async join(worker: Worker, number: number): Promise<void> {
    const key = `joined-${number}`
    const read = await worker.ask(`read ${key}`, 2_000, () =>
      worker.client.get(key, { timeoutMs: 2_000 }),
    )
    if (read.type !== 'ok') return
    const entry = read.response
    await this.world.pause(worker.random.integer(0, 200))
    const element = ++this.lastElement
    const list = [...((entry?.value as bigint[] | undefined) ?? []), element]
    if (element % 3n !== 0n) list.splice(Number(element) % list.length, 0, list.shift()!)
    const timeoutMs = worker.timeoutMs()
    const conditions = entry === undefined ? { ifAbsent: true } : { context: entry.context }
    const ended = await worker.ask(`put ${element} into ${key}`, timeoutMs, () =>
      worker.client.put(key, list, { timeoutMs, ...conditions }).catch(conflictAsResponse),
    )
    if (ended.type === 'ok' && ended.response === 'conflict') return
    const outcome = await worker.resolved(ended)
    if (outcome !== 'fail') this.elements.set(element, { key, certain: outcome === 'ok' })
  }

  private checkList(key: string, list: readonly bigint[]): void {
    assert.equal(new Set(list).size, list.length, `${key}: an element twice in ${list.join()}`)
    for (const element of list) {
      assert.equal(this.elements.get(element)?.key, key, `${key}: ${element} was never added`)
    }
    for (const [element, { key: at, certain }] of this.elements) {
      assert(at !== key || !certain || list.includes(element), `${key}: ${element} is missing`)
    }
  }
}

function conflictAsResponse(error: unknown): 'conflict' {
  if (isConflict(error)) return 'conflict'
  throw error
}

function checkWithin(
  key: string,
  value: bigint,
  { known, unknown }: { known: bigint; unknown: bigint },
): void {
  assert(
    value >= known && value <= known + unknown,
    `${key} is ${value}: ${known} are known to be in it, and ${unknown} more possible`,
  )
}
