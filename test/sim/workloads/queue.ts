/**
 * Workload: producers append distinct elements to a few lists, and consumers pop them in every way:
 * alone, waiting, and in one-shot and interactive transactions that also write another
 * key. No element may be taken twice or be lost, unless a pop's result stayed unknown [ONCE, DUR].
 * A producer's elements leave the front of a list in the order of their appends [LIN].
 * Disks fill up, and the lists' keyspace loses its name at times (operator.ts).
 */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import type { Scalar } from '../../../src/client/wire/values.ts'
import { choose } from '../faults.ts'
import type { World } from '../world.ts'
import { Operator } from './operator.ts'
import { retryUntilOk, startWorkers, type Ended, type Worker, type Workload } from './workload.ts'

const KEYS = ['queue-0', 'queue-1']
const PRODUCERS = 2
const CONSUMERS = 3
const PAUSE_MS = 150
const WAIT_MS = 1_000
const STYLES = ['plain', 'plain', 'waiting', 'one-shot', 'interactive'] as const

interface Pop {
  readonly keyspace: string
  readonly key: string
  readonly style: (typeof STYLES)[number]
  readonly from: 'front' | 'back'
  readonly count: number
  readonly timeoutMs: number
}

/** What a pop took; undefined = it committed, but its results are not known. */
type Taken = readonly Scalar[] | undefined

export class Queue implements Workload {
  readonly name = 'queue'
  private readonly world: World
  private readonly operator: Operator
  /** The outcome of each element's append. An element is `key process number`. */
  private readonly appends = new Map<string, 'ok' | 'fail' | 'info'>()
  private readonly taken = new Set<string>()
  /**
   * For each list and producer, the greatest number of an acknowledged element taken from the
   * front.
   */
  private readonly fronts = new Map<string, number>()
  /** The number of elements that pops with an unknown result may have taken. */
  private unaccounted = 0

  constructor(world: World) {
    this.world = world
    this.operator = new Operator(world, 'queue', 1)
  }

  async run(): Promise<void> {
    const workers = await startWorkers(this.world, PRODUCERS + CONSUMERS, 2_300)
    await Promise.all([
      this.operator.run(),
      ...workers.map((worker, i) =>
        i < PRODUCERS
          ? worker.loop(PAUSE_MS / 2, () => this.produce(worker))
          : worker.loop(PAUSE_MS, () => this.consume(worker)),
      ),
    ])
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    for (const keyspace of this.operator.finalKeyspaces()) {
      for (const key of KEYS) {
        const read = () => client.listRange(key, { keyspace, timeoutMs: 5_000 })
        for (const element of await retryUntilOk(this.world, read)) this.take(element as string)
      }
    }
    for (const element of this.taken)
      assert(this.appends.get(element) !== 'fail', `${element} exists, but its append failed`)
    const lost = [...this.appends].filter(([each, type]) => type === 'ok' && !this.taken.has(each))
    assert(
      lost.length <= this.unaccounted,
      `${lost.join('; ')} are lost, but unknown pops took at most ${this.unaccounted}`,
    )
  }

  private async produce(worker: Worker): Promise<void> {
    const key = choose(worker.random, KEYS)
    const element = `${key} ${worker.process} ${this.appends.size}`
    const { keyspace } = this.operator
    const options = {
      keyspace,
      timeoutMs: worker.timeoutMs(),
      omitValue: worker.random.integer(0, 1) === 0,
    }
    this.appends.set(element, 'info')
    const ended = await worker.ask(`append ${element}`, options.timeoutMs, () =>
      worker.client.listAppend(key, [element], options),
    )
    this.appends.set(element, await worker.resolved(ended))
  }

  private async consume(worker: Worker): Promise<void> {
    const { random } = worker
    const pop: Pop = {
      keyspace: this.operator.keyspace,
      key: choose(random, KEYS),
      style: choose(random, STYLES),
      from: choose(random, ['front', 'front', 'back'] as const),
      count: choose(random, [1, 1, 2]),
      timeoutMs: worker.timeoutMs(),
    }
    const before = new Map(this.fronts)
    // A waiting pop may start a last pop at the end of a wait that has used its own timeout.
    const limitMs = pop.style === 'waiting' ? WAIT_MS + 2 * pop.timeoutMs : pop.timeoutMs
    const ended = await worker.ask(`${pop.style} pop of ${pop.key}`, limitMs, () =>
      send(worker.client, pop),
    )
    const taken = ended.type === 'ok' ? ended.response : await this.resolve(worker, ended)
    if (taken === undefined) this.unaccounted += pop.count
    for (const element of (taken ?? []) as string[]) {
      this.take(element)
      if (pop.from === 'front') this.checkOrder(element, before)
    }
  }

  private async resolve(worker: Worker, ended: Ended<Taken>): Promise<Taken> {
    const operation = ended.type === 'info' ? ended.operations[0] : undefined
    if (operation?.pop === undefined)
      return (await worker.resolved(ended)) === 'fail' ? [] : undefined
    for (let tries = 0; tries < 3; tries++) {
      const asked = await worker.ask('resolve', 5_000, () =>
        worker.client.resolve(operation, { timeoutMs: 5_000 }),
      )
      if (asked.type === 'ok')
        return asked.response.outcome === 'aborted' ? [] : asked.response.elements
    }
    return undefined
  }

  private take(element: string): void {
    assert(this.appends.has(element), `${element} was never appended`)
    assert(!this.taken.has(element), `${element} was taken twice`)
    this.taken.add(element)
  }

  /** @param before the fronts when the pop started */
  private checkOrder(element: string, before: ReadonlyMap<string, number>): void {
    // An append with an unknown outcome may have been applied after later ones.
    if (this.appends.get(element) !== 'ok') return
    const [key, process, number] = element.split(' ')
    const source = `${key} ${process}`
    const passed = before.get(source) ?? -1
    assert(Number(number) > passed, `${element} left the front after element ${passed}`)
    this.fronts.set(source, Math.max(Number(number), this.fronts.get(source) ?? -1))
  }
}

async function send(client: Client, pop: Pop): Promise<Taken> {
  const { keyspace, key, style, from, count, timeoutMs } = pop
  switch (style) {
    case 'plain':
      return client.listPopMany(key, count, { keyspace, from, timeoutMs })
    case 'waiting':
      return client.listPopMany(key, count, { keyspace, from, timeoutMs, waitMs: WAIT_MS })
    case 'one-shot': {
      const then = [
        { op: 'pop', keyspace, key, from, count },
        { op: 'increment', key: `${key}-pops`, by: 1 },
      ] as const
      const result = (await client.transactOnce({ then }, { timeoutMs })).results?.[0]
      return result?.kind === 'written' ? (result.value as Taken) : undefined
    }
    case 'interactive':
      return client.transact(
        (tx) => {
          tx.increment(`${key}-pops`)
          return tx.listPopMany(key, count, { keyspace, from })
        },
        { timeoutMs },
      )
  }
}
