/**
 * The "weather": latency and failure models for the simulated network and disks. Each has a
 * fault-free baseline, to which faults add temporary conditions.
 */
import type { NodeId } from '../../src/base/ids.ts'
import type { SeededRandom } from '../../src/base/random.ts'
import type { DiskOperation } from '../storage/memory/memory-files.ts'
import {
  FORWARD_WINDOW_BYTES,
  linkBetween,
  type Packet,
  type RigNetwork,
  type Treatment,
} from '../cluster/rig/rig-network.ts'
import type { RigNode } from '../cluster/rig/rig-node.ts'
import { choose, exponential } from './faults.ts'

/** A temporary network condition. Rates are probabilities per packet. */
export interface NetworkCondition {
  readonly touches: (packet: Packet) => boolean
  readonly delayMeanMs?: number
  readonly lossRate?: number
  readonly duplicateRate?: number
  readonly overtakeRate?: number
}

const BASELINE: Treatment = { lost: false, copyAfterMs: undefined, overtakes: false }

export class NetworkWeather {
  readonly conditions = new Set<NetworkCondition>()
  /** Whether the links are slow enough for leaders to pipeline. */
  readonly isSlow: boolean
  private readonly random: SeededRandom
  private readonly network: RigNetwork
  private readonly baseMs: number
  private readonly jitterMs: number
  /** Number of active faults that cut each link. */
  private readonly cuts = new Map<number, number>()

  constructor(random: SeededRandom, network: RigNetwork) {
    this.random = random
    this.network = network
    const baseMs = 0.05 + 0.4 * random.float()
    this.isSlow = random.float() < 0.2
    this.baseMs = baseMs + (this.isSlow ? 2.5 : 0)
    this.jitterMs = this.isSlow ? 5 : 0.3
    // The workloads' requests are small, so only a small window ever fills.
    network.forwardWindowBytes = choose(random, [1, 256, FORWARD_WINDOW_BYTES])
    network.latencyMs = (packet) => this.latencyMs(packet)
    network.behavior = (packet) => this.treatment(packet)
  }

  cut(from: NodeId, to: NodeId): void {
    const link = linkBetween(from, to)
    this.cuts.set(link, (this.cuts.get(link) ?? 0) + 1)
    this.network.cut(from, to)
  }

  restore(from: NodeId, to: NodeId): void {
    const link = linkBetween(from, to)
    const left = (this.cuts.get(link) ?? 0) - 1
    this.cuts.set(link, Math.max(0, left))
    if (left <= 0) this.network.restore(from, to)
  }

  private latencyMs(packet: Packet): number {
    let delayMs = this.baseMs + exponential(this.random, this.jitterMs)
    for (const { touches, delayMeanMs } of this.conditions) {
      if (delayMeanMs !== undefined && touches(packet)) {
        delayMs += exponential(this.random, delayMeanMs)
      }
    }
    return delayMs
  }

  private treatment(packet: Packet): Treatment {
    if (this.conditions.size === 0) return BASELINE
    const { random } = this
    let lost = false
    let copyAfterMs: number | undefined
    let overtakes = false
    for (const condition of this.conditions) {
      if (!condition.touches(packet)) continue
      if (condition.lossRate !== undefined) lost ||= random.float() < condition.lossRate
      if (condition.duplicateRate !== undefined && random.float() < condition.duplicateRate) {
        copyAfterMs = exponential(random, random.float() < 0.2 ? 1_000 : 20)
      }
      // A session is one stream, so its packets are never reordered.
      if (condition.overtakeRate !== undefined && packet.kind !== 'session') {
        overtakes ||= random.float() < condition.overtakeRate
      }
    }
    return { lost, copyAfterMs, overtakes }
  }
}

/** The latency and failure model of one node's disk and engine. */
export class DiskWeather {
  /** One entry per active slowdown fault, with the mean extra latency of each operation. */
  readonly slow = new Set<{ readonly meanMs: number }>()
  /** No operation completes before this time. */
  stalledUntilMs = 0
  /** The next operation of this kind fails. */
  failNext: DiskOperation | 'engine' | undefined
  /** A callback to run after `left` more operations. */
  private trap: { left: number; of: 'disk' | 'engine'; run: () => void } | undefined
  private readonly random: SeededRandom
  private readonly nowMs: () => number

  constructor(random: SeededRandom, node: RigNode, nowMs: () => number, record: RecordEvent) {
    this.random = random
    this.nowMs = nowMs
    node.diskLatencyMs = () => this.latencyMs(0.15)
    node.engineLatencyMs = () => this.latencyMs(0.2)
    node.diskFault = (operation) => {
      record('disk', node.id, OPERATION_NUMBERS[operation])
      return this.onStart('disk', operation) ? 'EIO' : undefined
    }
    node.engineTap = () => undefined
    node.engineFault = (operation) => {
      record('engine', node.id, operation.length)
      return this.onStart('engine', 'engine') ? 'injected' : undefined
    }
  }

  setTrap(left: number, of: 'disk' | 'engine', run: () => void): void {
    this.trap = { left, of, run }
  }

  /** Clears all faults. */
  heal(): void {
    this.slow.clear()
    this.stalledUntilMs = 0
    this.failNext = undefined
    this.trap = undefined
  }

  /** Called when an operation starts. Returns whether it must fail. */
  private onStart(of: 'disk' | 'engine', operation: DiskOperation | 'engine'): boolean {
    const { trap } = this
    if (trap?.of === of && --trap.left <= 0) {
      this.trap = undefined
      trap.run()
      return false
    }
    if (this.failNext !== operation) return false
    this.failNext = undefined
    return true
  }

  private latencyMs(meanMs: number): number {
    let delayMs = 0.03 + exponential(this.random, meanMs)
    for (const slow of this.slow) delayMs += exponential(this.random, slow.meanMs)
    return Math.max(delayMs, this.stalledUntilMs - this.nowMs())
  }
}

type RecordEvent = (name: string, first: number, second: number) => void

const OPERATION_NUMBERS: Readonly<Record<DiskOperation, number>> = {
  open: 1,
  write: 2,
  read: 3,
  fill: 4,
  sync: 5,
  rename: 6,
  unlink: 7,
  'sync-directory': 8,
  metadata: 9,
}
