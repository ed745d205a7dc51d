/**
 * Gives back the disk space of rows that garbage collection deleted (docs/decisions/0032).
 *
 * The engine keeps a deleted row until a compaction meets both the row and its deletion. Writes
 * cause compactions. Where writes have stopped, rows that retention has passed would stay on disk
 * for ever. So this looks now and then for shards of which a good part was collected and that
 * collect no more. It compacts their rows, one shard after the other.
 *
 * A restart forgets what was collected and not yet compacted. That is less than what makes a
 * compaction worth its cost, and the next compaction gives it back.
 */
import type { Clock } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import { segmentBounds } from '../../shard/rows/keys.ts'
import type { ShardMachine } from '../../shard/machine.ts'
import type { Engine } from '../../storage/engine.ts'

const LOOK_MS = 20_000
/** A shard is compacted when so many bytes were collected for each byte that is left. */
const LEFT_SHARE = 1 / 4
/** The least that a round of compactions must give back, from all shards together. */
const BYTES_MIN = 8 << 20

/** Bytes that were collected in a shard since its machine was made. */
interface Collected {
  readonly seen: number
  readonly compacted: number
}

const NOTHING: Collected = { seen: 0, compacted: 0 }

interface Machine extends Pick<ShardMachine, 'segment' | 'collectedBytes' | 'usage'> {
  readonly garbage: { readonly isDue: boolean }
}

interface CompactionsOptions {
  readonly engine: Pick<Engine, 'compact'>
  readonly clock: Clock
  readonly replicas: () => Iterable<{ readonly machine: Machine }>
  readonly fatal: (error: unknown) => void
}

export class Compactions {
  private readonly options: CompactionsOptions
  private readonly collected = new WeakMap<Machine, Collected>()
  private nextLookMs = 0
  private running = false
  private closed = false

  constructor(options: CompactionsOptions) {
    this.options = options
  }

  /** Call once a second. */
  tick(): void {
    const nowMs = this.options.clock.monotonicMs()
    if (this.running || nowMs < this.nextLookMs) return
    this.nextLookMs = nowMs + LOOK_MS
    const due: Machine[] = []
    let bytes = 0
    for (const { machine } of this.options.replicas()) {
      const deleted = this.look(machine)
      if (deleted === 0 || deleted < leftIn(machine) * LEFT_SHARE) continue
      due.push(machine)
      bytes += deleted
    }
    if (bytes >= BYTES_MIN) void this.compact(due)
  }

  close(): void {
    this.closed = true
  }

  /**
   * The bytes that a compaction would give back. It is 0 while more rows are collected, or while
   * their deletion is not written yet.
   */
  private look(machine: Machine): number {
    const { seen, compacted } = this.collected.get(machine) ?? NOTHING
    const { collectedBytes } = machine
    if (collectedBytes !== seen) this.collected.set(machine, { seen: collectedBytes, compacted })
    return collectedBytes === seen && !machine.garbage.isDue ? seen - compacted : 0
  }

  private async compact(machines: readonly Machine[]): Promise<void> {
    this.running = true
    try {
      for (const machine of machines) {
        const { seen } = this.collected.get(machine)!
        for (const { gte, lt } of segmentBounds(machine.segment)) {
          if (this.closed) return
          await this.options.engine.compact(gte, lt)
        }
        this.collected.set(machine, { seen, compacted: seen })
      }
    } catch (error) {
      // The engine refuses calls while the node stops.
      const stops = error instanceof RingKvError && error.code === 'SHUTTING_DOWN'
      if (!stops) this.options.fatal(error)
    } finally {
      this.running = false
    }
  }
}

function leftIn(machine: Machine): number {
  let left = 0
  for (const { bytes, historyBytes } of machine.usage()) left += bytes + historyBytes
  return left
}
