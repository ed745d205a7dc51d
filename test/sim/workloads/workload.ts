/**
 * The workload interface and shared helpers. A workload runs workers that send requests until the
 * simulation stops them, and then verifies the responses and the final state. To add one, implement
 * `Workload` and list it in index.ts. Tags such as [SER] in a workload's opening comment name the
 * guarantees that it checks.
 */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import type { SeededRandom } from '../../../src/base/random.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { isOutcomeUnknown, type UnresolvedOperation } from '../../../src/client/wire/errors.ts'
import { ClientCrashed, type ClientProcess } from '../client-process.ts'
import { choose, exponential } from '../faults.ts'
import type { RecordedHistory } from '../history.ts'
import { outcomeOfError, type World } from '../world.ts'

export interface Workload {
  readonly name: string
  /**
   * Starts the workers. Resolves when all of them have ended, some time after `world.active` is
   * false.
   */
  run(): Promise<void>
  /**
   * Called after the cluster has healed and quiesced. Reads the final state, and throws if it is
   * wrong.
   */
  verify(): Promise<void>
  /** The recorded history, if a history checker supports this workload. */
  history?(): RecordedHistory
}

/** The outcome of one request. */
export type Ended<Response> =
  | { readonly type: 'ok'; readonly response: Response }
  | { readonly type: 'fail'; readonly error: RingKvError }
  | {
      readonly type: 'info'
      readonly error: RingKvError
      /** The operations that may have been applied, at most one of them. They can be resolved. */
      readonly operations: readonly UnresolvedOperation[]
    }

const INSIST_PAUSE_MS = 500
/** Maximum time by which a response may miss its deadline. */
const LATE_MS_MAX = 2_000

/**
 * A client with one request in flight at a time. When its process crashes, a new one replaces it.
 */
export class Worker {
  readonly world: World
  readonly random: SeededRandom
  /** The worker's process number in histories; unique within the run. */
  readonly process: number
  /** Number of successful requests. */
  okCount = 0
  private clientProcess: ClientProcess

  constructor(world: World, clientProcess: ClientProcess, process: number) {
    this.world = world
    this.clientProcess = clientProcess
    this.process = process
    this.random = world.random.fork()
  }

  /** The client of the current process. */
  get client(): Client {
    return this.clientProcess.client
  }

  /** Repeats `step`, with a mean pause of `pauseMs`, until the simulation stops. */
  async loop(pauseMs: number, step: () => Promise<void>): Promise<void> {
    try {
      while (this.world.active) {
        await this.world.pause(exponential(this.random, pauseMs * this.world.pace))
        await step()
      }
    } catch (error) {
      this.world.violation(error)
    }
  }

  /** A timeout for the next request: usually generous, sometimes very short. */
  timeoutMs(): number {
    return choose(this.random, [200, 1_000, 5_000, 10_000])
  }

  /**
   * The time limit of a whole scan in ring order. Each page has `timeoutMs`, and one that has used
   * half of that ends with its shard, so every shard can add a page to those that the rows fill.
   */
  scanLimitMs(timeoutMs: number, fullPages = 0): number {
    const { all, running } = this.world.cluster
    const counts = running.map(({ node }) => node.cluster.view.shards.size)
    return timeoutMs * (fullPages + Math.max(all[0]!.config.initialShards ?? 1, ...counts))
  }

  /** Makes a request and classifies its outcome. Any error other than a `RingKvError` is a bug. */
  async ask<Response>(
    what: string,
    timeoutMs: number,
    request: () => Promise<Response>,
  ): Promise<Ended<Response>> {
    const { trace, cluster } = this.world
    if (this.clientProcess.isOver) this.clientProcess = await this.world.newClientProcess()
    const { clientProcess } = this
    clientProcess.takeStarted()
    const startMs = cluster.time.nowMs
    trace.record('ask', this.process, timeoutMs, 0, what)
    try {
      const response = await clientProcess.during(request)
      this.okCount++
      trace.record('ok', this.process, 0, 0, shown(response))
      return { type: 'ok', response }
    } catch (error) {
      if (error instanceof ClientCrashed) return this.crashed(clientProcess)
      if (!(error instanceof RingKvError)) throw error
      trace.record('not', this.process, 0, 0, `${error.code} ${error.message}`)
      assert(error.code !== 'INTERNAL', `${what}: ${error.message}`)
      // An offline edit is dated by its device; every other timestamp comes from a node.
      const blamesNode = error.code === 'CLOCK_AHEAD' && !error.message.includes('edit is dated')
      assert(!(blamesNode && this.world.clockEdges === true), `${what}: ${error.message}`)
      if (outcomeOfError(error) === 'fail') return { type: 'fail', error }
      const operations = isOutcomeUnknown(error) ? [error.details] : []
      return { type: 'info', error, operations }
    } finally {
      const tookMs = cluster.time.nowMs - startMs
      assert(
        tookMs <= timeoutMs + LATE_MS_MAX,
        `${what} with ${timeoutMs} ms to live took ${tookMs} ms`,
      )
    }
  }

  /**
   * The next process knows which writes this one started. A transaction may have had several
   * attempts.
   */
  private crashed(clientProcess: ClientProcess): Ended<never> {
    const operations = clientProcess.takeStarted()
    this.world.trace.record('client gone', this.process, operations.length)
    const error = new RingKvError('OUTCOME_UNKNOWN', 'the client crashed')
    return operations.length === 0 ? { type: 'fail', error } : { type: 'info', error, operations }
  }

  /** Resolves an unknown outcome if possible, by polling as a careful application would. */
  async resolved(ended: Ended<unknown>): Promise<'ok' | 'fail' | 'info'> {
    if (ended.type !== 'info' || ended.operations.length === 0) return ended.type
    let outcome: 'fail' | 'info' = 'fail'
    for (const operation of ended.operations) {
      const one = await this.resolve(operation)
      if (one === 'ok') return one
      if (one === 'info') outcome = one
    }
    return outcome
  }

  private async resolve(operation: UnresolvedOperation): Promise<'ok' | 'fail' | 'info'> {
    for (let tries = 0; tries < 3; tries++) {
      await this.world.pause(exponential(this.random, 500))
      const options = { timeoutMs: 2_000 }
      const asked = await this.ask('resolve', 2_000, () => this.client.resolve(operation, options))
      if (asked.type === 'ok') return asked.response.outcome === 'committed' ? 'ok' : 'fail'
    }
    return 'info'
  }
}

/** Retries until the request succeeds. For the final verification, after all faults are healed. */
export async function retryUntilOk<Response>(
  world: World,
  ask: () => Promise<Response>,
): Promise<Response> {
  for (;;) {
    try {
      return await ask()
    } catch (error) {
      if (!(error instanceof RingKvError)) throw error
      world.trace.record('insist', 0, 0, 0, error.message)
    }
    await world.pause(INSIST_PAUSE_MS)
  }
}

/** Starts workers, each with its own client. */
export async function startWorkers(
  world: World,
  count: number,
  firstProcess: number,
): Promise<Worker[]> {
  const clientProcesses = await Promise.all(
    Array.from({ length: count }, () => world.newClientProcess()),
  )
  return clientProcesses.map(
    (clientProcess, i) => new Worker(world, clientProcess, firstProcess + i),
  )
}

export function shown(value: unknown): string {
  return JSON.stringify(value, (_key, item: unknown) =>
    typeof item === 'bigint'
      ? `${item}n`
      : item instanceof Uint8Array
        ? Buffer.from(item).toString('hex')
        : item,
  )
}
