/** Runs the clients of workloads that hold leases: their processes can pause, and may crash. */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import type { SeededRandom } from '../../../src/base/random.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { isOutcomeUnknown } from '../../../src/client/wire/errors.ts'
import { ClientCrashed, type ClientProcess } from '../client-process.ts'
import { exponential } from '../faults.ts'
import { outcomeOfError, type World } from '../world.ts'

export interface Actor {
  readonly process: ClientProcess
  readonly random: SeededRandom
  /** Stops the process's timers and network for `ms`, like a long garbage collection. */
  readonly freeze: (ms: number) => Promise<void>
}

export type Outcome = 'ok' | 'fail' | 'info'

/** The outcome of a write that has thrown `error`. It asks `resolve` about an unknown one. */
export async function resolvedOutcome(client: Client, error: unknown): Promise<Outcome> {
  if (!(error instanceof RingKvError) || error.code === 'INTERNAL') throw error
  if (!isOutcomeUnknown(error)) return outcomeOfError(error)
  try {
    return (await client.resolve(error.details)).outcome === 'committed' ? 'ok' : 'fail'
  } catch (failure) {
    if (!(failure instanceof RingKvError)) throw failure
    return 'info'
  }
}

/**
 * Repeats a step until the simulation stops. `start` returns the step of a new process. A step may
 * end with any `RingKvError` but `INTERNAL`.
 */
export async function repeat(
  world: World,
  pauseMs: number,
  start: (actor: Actor) => () => Promise<unknown>,
): Promise<void> {
  const random = world.random.fork()
  while (world.active) {
    const process = await world.newClientProcess()
    const freeze = async (ms: number) => {
      process.time.pause()
      await world.pause(ms)
      process.time.resume()
    }
    const step = start({ process, random, freeze })
    const goesOn = () => world.active && !process.isOver
    while (goesOn()) {
      process.takeStarted()
      try {
        await process.during(step)
        world.trace.record('ok', process.id)
      } catch (error) {
        if (error instanceof ClientCrashed) break
        if (!(error instanceof RingKvError)) throw error
        assert(error.code !== 'INTERNAL', error.message)
        world.trace.record('not', process.id, 0, 0, `${error.code} ${error.message}`)
      }
      await world.pause(exponential(random, pauseMs * world.pace))
    }
  }
}
