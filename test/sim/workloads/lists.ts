/**
 * Workload: Elle's list-append test. Interactive and one-shot transactions read and append to lists
 * on many shards, and their dependency graph must be strictly serializable [SER, ATOM]. Some are
 * immediately followed by a plain read of their writes, while participants are still waiting for
 * the commit decision.
 */
import assert from 'node:assert/strict'
import type { Entry } from '../../../src/client/wire/entries.ts'
import {
  checkListAppend,
  type Element,
  type ListStep,
  type ListTransaction,
} from '../../checkers/index.ts'
import { choose } from '../faults.ts'
import { listHistory, type RecordedHistory } from '../history.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

/** Key counts to choose from: few keys give contention, many span many shards. */
const KEYS = [3, 8]
const READ_BACK_RATE = 0.3
const WORKERS = 5
const PAUSE_MS = 150
const STEPS_MAX = 4
const WAYS = ['interactively', 'interactively', 'at once', 'at once', 'plainly'] as const
/** How long one set of keys is used, which keeps lists short. */
const EPOCH_MS = 4_000
const PADDED_BYTES = 700

type Way = (typeof WAYS)[number]
type PlannedStep = { readonly key: string; readonly element: Element | undefined }

export class Lists implements Workload {
  readonly name = 'lists'
  private readonly world: World
  private readonly transactions: ListTransaction[] = []
  private readonly keys = new Set<string>()
  private readonly keyCount: number
  private clock = 0
  private lastElement = 0

  constructor(world: World) {
    this.world = world
    this.keyCount = choose(world.random, KEYS)
  }

  async run(): Promise<void> {
    const workers = await startWorkers(this.world, WORKERS, 400)
    await Promise.all(workers.map((worker) => worker.loop(PAUSE_MS, () => this.step(worker))))
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    for (const key of this.keys) {
      const start = ++this.clock
      const list = await retryUntilOk(this.world, () => client.getList(key, { timeoutMs: 5_000 }))
      this.record(0, 'ok', [{ f: 'read', key, elements: elementsOf(list) }], start)
    }
    const { verdict, explanation } = checkListAppend(this.transactions)
    assert(verdict !== 'invalid', `the transactions are not strictly serializable:\n${explanation}`)
  }

  history(): RecordedHistory {
    return listHistory(this.transactions)
  }

  private async step(worker: Worker): Promise<void> {
    const { random } = worker
    const way = choose(random, WAYS)
    const plannedSteps = this.draw(worker, way === 'plainly' ? 1 : STEPS_MAX)
    const happened = (await this.ask(worker, way, plannedSteps)) === 'ok'
    if (!happened || random.float() > READ_BACK_RATE) return
    await this.ask(worker, 'plainly', [
      { key: choose(random, plannedSteps).key, element: undefined },
    ])
  }

  private async ask(
    worker: Worker,
    way: Way,
    plannedSteps: readonly PlannedStep[],
  ): Promise<ListTransaction['status']> {
    const timeoutMs = worker.timeoutMs()
    const start = ++this.clock
    // The steps of the latest attempt, which count if the transaction committed.
    let steps = plannedSteps.map((plannedStep) => stepOf(plannedStep, undefined))
    const what = `${way} ${plannedSteps.map(shownWish).join(', ')}`
    const ended = await worker.ask(what, timeoutMs, async () => {
      if (way === 'plainly') steps = await this.plainly(worker, plannedSteps[0]!, timeoutMs)
      else if (way === 'at once') steps = await this.atOnce(worker, plannedSteps, timeoutMs)
      else {
        await this.interactively(worker, plannedSteps, timeoutMs, (seen) => {
          steps = seen
        })
      }
    })
    const status = await worker.resolved(ended)
    this.record(worker.process, status, steps, start)
    return status
  }

  private draw(worker: Worker, stepsMax: number): PlannedStep[] {
    const { random } = worker
    const epoch = Math.floor(this.world.cluster.time.nowMs / EPOCH_MS)
    const readOnly = random.float() < 0.25
    return Array.from({ length: random.integer(1, stepsMax) }, () => {
      const key = `list-${epoch}-${random.integer(0, this.keyCount - 1)}`
      this.keys.add(key)
      const appends = !readOnly && random.float() < 0.5
      return { key, element: appends ? ++this.lastElement : undefined }
    })
  }

  private interactively(
    worker: Worker,
    plannedSteps: readonly PlannedStep[],
    timeoutMs: number,
    saw: (steps: ListStep[]) => void,
  ): Promise<void> {
    const { random } = worker
    const lock = random.float() < 0.25 ? plannedSteps.map(({ key }) => key) : []
    return worker.client.transact(
      async (transaction) => {
        const steps: ListStep[] = []
        for (const plannedStep of plannedSteps) {
          if (plannedStep.element !== undefined)
            transaction.listAppend(plannedStep.key, [scalarOf(plannedStep)])
          const list =
            plannedStep.element === undefined
              ? await transaction.getList(plannedStep.key, { forUpdate: random.float() < 0.2 })
              : undefined
          steps.push(stepOf(plannedStep, elementsOf(list)))
        }
        saw(steps)
      },
      { timeoutMs, lock },
    )
  }

  /** Runs one step outside a transaction, concurrently with the transactions. */
  private async plainly(
    worker: Worker,
    plannedStep: PlannedStep,
    timeoutMs: number,
  ): Promise<ListStep[]> {
    const { client } = worker
    const { key, element } = plannedStep
    if (element === undefined) {
      return [stepOf(plannedStep, elementsOf(await client.getList(key, { timeoutMs })))]
    }
    const { value } = await client.listAppend(key, [scalarOf(plannedStep)], { timeoutMs })
    const append = stepOf(plannedStep, undefined)
    return value === undefined
      ? [append]
      : [append, { f: 'read', key, elements: elementsOf(value) }]
  }

  private async atOnce(
    worker: Worker,
    plannedSteps: readonly PlannedStep[],
    timeoutMs: number,
  ): Promise<ListStep[]> {
    const then = plannedSteps.map(({ key, element }) =>
      element === undefined
        ? { op: 'get' as const, key }
        : { op: 'append' as const, key, elements: [scalarOf({ key, element })] },
    )
    const { results } = await worker.client.transactOnce({ then }, { timeoutMs })
    return plannedSteps.map((plannedStep, i) => {
      const result = results?.[i]
      const entry: Entry | undefined = result?.kind === 'read' ? result.entry : undefined
      return stepOf(plannedStep, result === undefined ? undefined : elementsOf(entry?.value))
    })
  }

  private record(
    process: number,
    status: ListTransaction['status'],
    steps: readonly ListStep[],
    start: number,
  ): void {
    const id = this.transactions.length
    const end = ++this.clock
    this.transactions.push({ id, process, status, steps, start, end })
  }
}

function stepOf({ key, element }: PlannedStep, elements: readonly Element[] | undefined): ListStep {
  return element === undefined ? { f: 'read', key, elements } : { f: 'append', key, element }
}

/** The first key of each epoch gets padded elements, so that its versions are stored as deltas. */
function scalarOf({ key, element }: PlannedStep): Element | string {
  return key.endsWith('-0') ? String(element).padEnd(PADDED_BYTES) : element!
}

/** An absent list counts as empty. */
function elementsOf(value: unknown): readonly Element[] {
  return ((value ?? []) as readonly (bigint | string)[]).map(Number)
}

function shownWish({ key, element }: PlannedStep): string {
  return element === undefined ? `read ${key}` : `append ${element} to ${key}`
}
