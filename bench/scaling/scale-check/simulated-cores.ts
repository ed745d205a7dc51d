/**
 * Gives each simulated node a core of its own. Simulated nodes compute in no time, so no load would
 * saturate them, and their batches would stay small. Here a node pauses after each turn for as long
 * as the turn's steps and packets would take. What arrives meanwhile forms its next turn.
 */
import type { RigCluster } from '../../../test/cluster/rig/rig-cluster.ts'
import { NodeTime } from '../../../test/cluster/rig/rig-time.ts'
import { stepsSoFar } from './step-counter.ts'

/** Assumed costs of the event loop, in microseconds. A packet costs its sender and its receiver. */
export const MICROS = { step: 0.05, packet: 40 }
/** The least step of simulated time, so that a turn has all tasks of one instant. */
const TURN_MS = 0.001

export interface Work {
  steps: number
  /** Sent and received, also to and from the client. */
  packets: number
}

export function microsOf({ steps, packets }: Work): number {
  return steps * MICROS.step + packets * MICROS.packet
}

class Core implements Work {
  steps = 0
  packets = 0
  private readonly rig: RigCluster
  private readonly time: NodeTime
  private paidMicros = 0
  private isBusy = false

  constructor(rig: RigCluster, time: NodeTime) {
    this.rig = rig
    this.time = time
  }

  beginTurn(): void {
    if (this.isBusy) return
    this.isBusy = true
    this.rig.time.after(TURN_MS, () => {
      switchTo(undefined)
      const micros = microsOf(this) - this.paidMicros
      this.paidMicros += micros
      this.time.pause()
      this.rig.time.after(micros / 1000, () => {
        this.isBusy = false
        this.time.resume()
      })
    })
  }
}

const cores = new WeakMap<NodeTime, Core>()
let running: Core | undefined
let runningSince = 0

/** A core also gets the steps of the promise continuations that follow its task. */
function switchTo(core: Core | undefined): void {
  const steps = stepsSoFar()
  if (running !== undefined) running.steps += steps - runningSince
  running = core
  runningSince = steps
}

// Every task and packet of a node or a client passes one of these methods.
for (const name of ['due', 'arrive'] as const) {
  const method = Reflect.get(NodeTime.prototype, name) as (this: NodeTime, task: unknown) => void
  NodeTime.prototype[name] = function (this: NodeTime, task: unknown): void {
    const core = cores.get(this)
    switchTo(core)
    core?.beginTurn()
    method.call(this, task)
  }
}

/** Returns a function that gives the work of each node so far. */
export function addCores(rig: RigCluster): () => Work[] {
  const byId = new Map(rig.all.map(({ id, time }) => [id, new Core(rig, time)]))
  for (const { id, time } of rig.all) cores.set(time, byId.get(id)!)
  rig.network.tap = ({ from }) => {
    if (byId.has(from)) byId.get(from)!.packets++
    return 'pass'
  }
  rig.network.arriving = ({ to }) => {
    if (byId.has(to)) byId.get(to)!.packets++
  }
  return () => [...byId.values()].map(({ steps, packets }) => ({ steps, packets }))
}
