/**
 * Error handling and shutdown for calls into RocksDB: failures are sticky, a full disk is retried,
 * and calls after `close` are rejected.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { FatalError, RingKvError } from '../base/errors.ts'
import { FULL_DISK_RETRY_MS, isDiskFull } from './file-system.ts'

export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const cause = error.cause instanceof Error ? `: ${error.cause.message}` : ''
  return error.message + cause
}

/**
 * Counts the in-flight calls of the engine and its snapshots, and rejects calls after a failure or
 * `close`.
 */
export class CallGate {
  private inFlight = 0
  private closing = false
  private refusesCompactions = false
  private failure: FatalError | undefined
  private onIdle: (() => void) | undefined

  async run<Result>(name: string, call: () => Promise<Result>): Promise<Result> {
    this.check()
    this.inFlight++
    try {
      return await call()
    } catch (error) {
      // RocksDB rejects writes while the disk is full and resumes automatically. Reads continue.
      if (isDiskFull(error)) throw error
      this.failure ??= new FatalError('engine-failed', `RocksDB ${name}: ${messageOf(error)}`, {
        cause: error,
      })
      throw this.failure
    } finally {
      this.inFlight--
      if (this.inFlight === 0) this.onIdle?.()
    }
  }

  /** Like `run`, for a compaction. One that has started cannot be canceled, and delays `drain`. */
  async compact<Result>(call: () => Promise<Result>): Promise<Result> {
    if (this.refusesCompactions) throw new RingKvError('SHUTTING_DOWN', 'the node is stopping')
    return this.run('compact', call)
  }

  stopCompactions(): void {
    this.refusesCompactions = true
  }

  /** Like `run`, but retries the call while the disk is full, until the engine closes. */
  async runWithSpace(name: string, call: () => Promise<void>): Promise<void> {
    for (;;) {
      try {
        await this.run(name, call)
        return
      } catch (error) {
        if (!isDiskFull(error)) throw error
        await sleep(FULL_DISK_RETRY_MS)
      }
    }
  }

  check(): void {
    if (this.failure !== undefined) throw this.failure
    if (this.closing) throw new RingKvError('SHUTTING_DOWN', 'the storage engine is closed')
  }

  /** Rejects new calls, and resolves when none is in flight. */
  async drain(): Promise<void> {
    this.closing = true
    if (this.inFlight === 0) return
    await new Promise<void>((resolve) => {
      this.onIdle = resolve
    })
  }
}
