/**
 * Workload: transactions that the data refuses. Each final error must be true at some point of the
 * serial order within the call's time [SER].
 *
 * The serial order is known, because all keys are a function of a step number that transactions
 * advance by one, which rotates the contents of the slots. A transaction learns the step from
 * a key, a scan or a condition, and edits slots that are usually in other shards. An attempt that
 * has read an old step therefore meets contents that it cannot meet in any serial order.
 */
import assert from 'node:assert/strict'
import type { ErrorCode } from '../../../src/base/errors.ts'
import type { Operation, Transaction } from '../../../src/client/index.ts'
import { choose, exponential } from '../faults.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const WORKERS = 4
const PAUSE_MS = 150
/** Mean time between a function's read and its writes. */
const WORK_MS = 20
const STEP = 'refusals:step'
const PARTITION = '{refusals}'

/** The contents of the slots at step 0. */
const CONTENTS = [undefined, 2n ** 63n - 1n, 'text', { a: 1 }] as const
const TEST = [{ op: 'test', path: '/a', value: 2 }] as const

/** Each edit, and its error for each of the contents. */
const EDITS = {
  create: [undefined, 'CONFLICT', 'CONFLICT', 'CONFLICT'],
  increment: [undefined, 'OVERFLOW', 'TYPE_MISMATCH', 'TYPE_MISMATCH'],
  mergePatch: ['NOT_FOUND', 'TYPE_MISMATCH', 'TYPE_MISMATCH', undefined],
  patch: ['NOT_FOUND', 'TYPE_MISMATCH', 'TYPE_MISMATCH', 'PATCH_FAILED'],
} as const satisfies Record<string, readonly (ErrorCode | undefined)[]>

const REFUSALS = new Set<ErrorCode | undefined>(Object.values(EDITS).flat())

interface Edit {
  readonly kind: keyof typeof EDITS
  /** The slot to edit at a step. */
  readonly slotAt: (step: number) => number
}

interface Plan {
  readonly edits: readonly Edit[]
  /** Otherwise it restores the slots, and the shard of the step is a read-only participant. */
  readonly advances: boolean
}

export class Refusals implements Workload {
  readonly name = 'refusals'
  private readonly world: World
  /** The greatest step that a response has shown; -1 = the keys may not exist yet. */
  private acknowledged = -1
  /** The greatest step that may have been committed. */
  private attempted = 0

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const workers = await startWorkers(this.world, WORKERS, 7800)
    const act = (worker: Worker) =>
      this.acknowledged < 0 ? this.initialize(worker) : this.transact(worker)
    await Promise.all(workers.map((worker) => worker.loop(PAUSE_MS, () => act(worker))))
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    const step = Number((await retryUntilOk(this.world, () => client.getInt(STEP))) ?? -1n)
    assert(step >= this.acknowledged && step <= this.attempted, `the last step is ${step}`)
  }

  private async initialize(worker: Worker): Promise<void> {
    const timeoutMs = worker.timeoutMs()
    const oneShot = { compare: [{ key: STEP, exists: false }], then: writesOf(0) }
    const ended = await worker.ask('initialize', timeoutMs, () =>
      worker.client.transactOnce(oneShot, { timeoutMs }),
    )
    if (ended.type === 'ok') this.acknowledged = Math.max(this.acknowledged, 0)
  }

  private async transact(worker: Worker): Promise<void> {
    const { random } = worker
    const edits = Array.from({ length: choose(random, [1, 1, 2]) }, () => drawEdit(worker))
    const plan = { edits, advances: random.float() < 0.7 }
    const way = choose(random, ['key', 'scan', 'read back', 'condition'] as const)
    const timeoutMs = worker.timeoutMs()
    const first = this.acknowledged
    const what = `${edits.map(({ kind }) => kind).join(' and ')} by ${way} from step ${first}`
    const ended = await worker.ask(what, timeoutMs, () =>
      way === 'condition'
        ? this.once(worker, plan, first, timeoutMs)
        : worker.client.transact((tx) => this.body(worker, tx, plan, way), { timeoutMs }),
    )
    if (ended.type === 'ok' && ended.response !== undefined) {
      assert.deepEqual(errorsAt(plan, ended.response), [], `${what} has committed`)
      this.acknowledged = Math.max(this.acknowledged, ended.response + Number(plan.advances))
    } else if (ended.type === 'fail' && REFUSALS.has(ended.error.code)) {
      const { code, message } = ended.error
      const last = way === 'condition' ? first : this.attempted
      const steps = Array.from({ length: last - first + 1 }, (_, i) => first + i)
      assert(
        steps.some((step) => errorsAt(plan, step).includes(code)),
        `${what} failed with ${code}, which is true at no step up to ${last}: ${message}`,
      )
    }
  }

  /** Returns the step that it has read. */
  private async body(
    { random }: Worker,
    tx: Transaction,
    plan: Plan,
    way: 'key' | 'scan' | 'read back',
  ): Promise<number> {
    const step = Number(
      way === 'scan' ? (await tx.scan({ prefix: PARTITION }))[0]?.value : await tx.getInt(STEP),
    )
    // A deposed leader may not have the first write.
    if (Number.isNaN(step)) throw new Error('a transaction that saw no step was not run again')
    await this.world.pause(Math.min(exponential(random, WORK_MS), 5 * WORK_MS))
    for (const operation of editsAt(plan, step)) {
      apply(tx, operation)
      if (way === 'read back') await tx.get(operation.key)
    }
    for (const operation of this.finish(plan, step)) apply(tx, operation)
    return step
  }

  /** Returns the step if that was still current. */
  private async once(
    { client }: Worker,
    plan: Plan,
    step: number,
    timeoutMs: number,
  ): Promise<number | undefined> {
    const compare = [{ key: STEP, is: '=', value: BigInt(step) } as const]
    const then = [...editsAt(plan, step), ...this.finish(plan, step)]
    const { succeeded } = await client.transactOnce({ compare, then }, { timeoutMs })
    return succeeded ? step : undefined
  }

  /** The writes after the edits, which make the keys a function of the step again. */
  private finish(plan: Plan, step: number): Write[] {
    if (!plan.advances) return slotsAt(plan, step).map((slot) => writeOf(slot, step))
    if (errorsAt(plan, step).length === 0) this.attempted = Math.max(this.attempted, step + 1)
    return writesOf(step + 1)
  }
}

type Write = Extract<
  Operation<bigint | string | object>,
  { op: 'put' | 'delete' | 'increment' | 'patch' | 'mergePatch' }
>

/** Most edits follow one content through the slots, so they end alike at every step. */
function drawEdit({ random }: Worker): Edit {
  const kind = choose(random, ['create', 'create', 'increment', 'mergePatch', 'patch'] as const)
  const accepted = (EDITS[kind] as readonly unknown[]).indexOf(undefined)
  const any = random.integer(0, CONTENTS.length - 1)
  if (random.float() < 0.2) return { kind, slotAt: () => any }
  const content = accepted >= 0 && random.float() < 0.8 ? accepted : any
  return { kind, slotAt: (step) => (content + step * (CONTENTS.length - 1)) % CONTENTS.length }
}

function contentOf(slot: number, step: number): number {
  return (slot + step) % CONTENTS.length
}

/** The edits that run at a step. Of two that name one slot, the first does. */
function activeEdits({ edits }: Plan, step: number): Edit[] {
  return edits.filter((edit, i) => i === 0 || edit.slotAt(step) !== edits[0]!.slotAt(step))
}

function slotsAt(plan: Plan, step: number): number[] {
  return activeEdits(plan, step).map(({ slotAt }) => slotAt(step))
}

/** The errors that the transaction may get if it runs alone at a step. */
function errorsAt(plan: Plan, step: number): ErrorCode[] {
  return activeEdits(plan, step).flatMap(
    ({ kind, slotAt }) => EDITS[kind][contentOf(slotAt(step), step)] ?? [],
  )
}

function editsAt(plan: Plan, step: number): Write[] {
  return activeEdits(plan, step).map(({ kind, slotAt }): Write => {
    const key = keyOf(slotAt(step))
    if (kind === 'create') return { op: 'put', key, value: 'new', ifAbsent: true }
    if (kind === 'increment') return { op: kind, key, by: 1n }
    if (kind === 'patch') return { op: kind, key, patch: TEST, ifExists: true }
    return { op: kind, key, patch: { b: 1 }, ifExists: true }
  })
}

function writesOf(step: number): Write[] {
  return [
    { op: 'put', key: STEP, value: BigInt(step) },
    { op: 'delete', key: `${PARTITION}${(step + 1) % 2}` },
    { op: 'put', key: `${PARTITION}${step % 2}`, value: BigInt(step) },
    ...CONTENTS.map((_, slot) => writeOf(slot, step)),
  ]
}

function writeOf(slot: number, step: number): Write {
  const [key, value] = [keyOf(slot), CONTENTS[contentOf(slot, step)]]
  return value === undefined ? { op: 'delete', key } : { op: 'put', key, value }
}

function keyOf(slot: number): string {
  return `refusals:slot-${slot}`
}

function apply(tx: Transaction, write: Write): void {
  const { key } = write
  if (write.op === 'put') tx.put(key, write.value, { ifAbsent: write.ifAbsent === true })
  else if (write.op === 'delete') tx.delete(key)
  else if (write.op === 'increment') tx.increment(key)
  else if (write.op === 'patch') tx.patch(key, write.patch, { ifExists: true })
  else tx.mergePatch(key, write.patch, { ifExists: true })
}
