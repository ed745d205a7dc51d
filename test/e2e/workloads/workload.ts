/**
 * The base class of workloads: writers run during fault injection, then `check` verifies the data.
 */
import type { RingKvClient } from '../../../src/client/index.ts'
import { Outcomes } from './outcomes.ts'

/** The pause between two operations of a writer, which leaves CPU time for the nodes. */
const PACE_MS = 20

/** The clock that paces the writers. */
export interface Time {
  after(delayMs: number, run: () => void): unknown
}

export const REAL_TIME: Time = { after: (delayMs, run) => setTimeout(run, delayMs) }

export abstract class Workload {
  readonly outcomes = new Outcomes()
  protected readonly kv: RingKvClient
  private readonly time: Time
  private running = true
  private readonly writers: Promise<void>[] = []

  constructor(kv: RingKvClient, time = REAL_TIME) {
    this.kv = kv
    this.time = time
  }

  /** Repeats `step` until `stop`. An error ends this writer, and `stop` rethrows it. */
  protected spawn(step: () => Promise<void>): void {
    const writer = (async () => {
      while (this.running) {
        await step()
        await new Promise<void>((wake) => this.time.after(PACE_MS, wake))
      }
    })()
    writer.catch(() => undefined)
    this.writers.push(writer)
  }

  /** Stops all writers after their current operation. */
  async stop(): Promise<void> {
    this.running = false
    await Promise.all(this.writers)
  }

  /** Throws unless the stored data matches the responses that the workload received. */
  abstract check(kv: RingKvClient): Promise<void>
}
