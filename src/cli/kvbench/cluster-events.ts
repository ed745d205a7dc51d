/**
 * What the cluster does during a run. Placement records when each operator began and ended, but
 * keeps only the latest ones, and no history of liveness. Both are therefore polled.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { RingKvError } from '../../base/errors.ts'
import { messageOf } from '../../base/message-of.ts'
import type { AdminClient, Lists } from '../../client/api/admin/admin-client.ts'
import { counted } from '../../syntax/counted.ts'

export interface ClusterEvent {
  readonly kind: 'rebalance' | 'drain' | 'repair' | 'split' | 'node-joined' | 'node-down'
  readonly text: string
  /** Milliseconds since the epoch, by this machine's clock. */
  readonly fromMs: number
  /** Infinity if it has not ended. */
  readonly toMs: number
}

export interface ClusterEvents {
  /** In the order of their starts. */
  readonly events: readonly ClusterEvent[]
  /** Why events may be missing. */
  readonly problem: string | undefined
}

type Operator = Omit<ClusterEvent, 'text'>

const POLL_MS = 1000
/** The list of ended operators is long, so only one poll in this many reads it. */
const POLLS_PER_HISTORY = 5
/** Operators of one kind are one event if they follow each other within this many milliseconds. */
const GAP_MAX_MS = 5000
/** How long a node has been silent, in milliseconds, when the cluster first reports it. */
const DETECTION_MS = 1000

export class EventRecorder {
  private readonly clockAheadMs: number
  private readonly operators = new Map<number, Operator>()
  private readonly nodeEvents: ClusterEvent[] = []
  /** The latest outage of each node. */
  private readonly outages = new Map<number, { toMs: number }>()
  private last: { readonly atMs: number; readonly nodes: ReadonlySet<number> } | undefined

  /** @param clockAheadMs how far the cluster's clock is ahead of this machine's */
  constructor(clockAheadMs: number) {
    this.clockAheadMs = clockAheadMs
  }

  recordNodes(nodes: Lists['nodes'], atMs: number): void {
    const { last } = this
    const fromMs = (last?.atMs ?? atMs) - DETECTION_MS
    for (const node of nodes) {
      const id = node.id!
      const outage = this.outages.get(id)
      if (last?.nodes.has(id) === false) {
        const text = `node ${id} joined`
        this.nodeEvents.push({ kind: 'node-joined', text, fromMs: last.atMs, toMs: atMs })
      } else if (node.liveness === 'up' || node.intent === 'removed') {
        if (outage?.toMs === Infinity) outage.toMs = atMs
      } else if (outage !== undefined && outage.toMs > fromMs) outage.toMs = Infinity
      else {
        const down = {
          kind: 'node-down' as const,
          text: `node ${id} down or unresponsive`,
          fromMs,
          toMs: Infinity,
        }
        this.outages.set(id, down)
        this.nodeEvents.push(down)
      }
    }
    this.last = { atMs, nodes: new Set(nodes.map(({ id }) => id!)) }
  }

  recordRunning(operators: Lists['operators']): void {
    for (const { id, text, reason, createdAt } of operators)
      this.recordOperator(id!, kindOf(text!, reason!), createdAt!, Infinity)
  }

  recordEnded(events: Lists['events']): void {
    for (const { kind, id, text, by, createdAt, at } of events)
      if (kind === 'operator') this.recordOperator(id!, kindOf(text!, by!), createdAt!, at!)
  }

  /** The events that had not ended by `sinceMs`. */
  events(sinceMs: number): ClusterEvent[] {
    const isRecent = ({ toMs }: Operator): boolean => toMs > sinceMs
    const groups: (Omit<Operator, 'toMs'> & { toMs: number; count: number })[] = []
    for (const operator of [...this.operators.values()].filter(isRecent).sort(byStart)) {
      const group = groups.findLast(({ kind }) => kind === operator.kind)
      if (group === undefined || operator.fromMs > group.toMs + GAP_MAX_MS) {
        groups.push({ ...operator, count: 1 })
      } else {
        group.toMs = Math.max(group.toMs, operator.toMs)
        group.count++
      }
    }
    const grouped = groups.map(({ count, ...group }) => {
      const what = counted(count, group.kind === 'split' ? 'shard' : 'replica')
      return { ...group, text: `${group.kind} of ${what}` }
    })
    return [...this.nodeEvents.filter(isRecent), ...grouped].sort(byStart)
  }

  private recordOperator(id: number, kind: Operator['kind'], from: number, to: number): void {
    const localMs = (timestamp: number): number => timestamp / 1000 - this.clockAheadMs
    this.operators.set(id, { kind, fromMs: localMs(from), toMs: localMs(to) })
  }
}

/**
 * Polls the cluster until `ended` aborts, and then once more. A failure never stops the run.
 * @returns why events may be missing
 */
export async function pollEvents(
  admin: Pick<AdminClient, 'list'>,
  recorder: EventRecorder,
  ended: AbortSignal,
): Promise<string | undefined> {
  let problem: string | undefined
  for (let polls = 0, isLast = false; !isLast; polls++) {
    isLast = ended.aborted
    try {
      recorder.recordNodes(await admin.list('nodes'), Date.now())
      // In this order, an operator that ends between the two calls is not missed.
      if (isLast) recorder.recordRunning(await admin.list('operators'))
      if (isLast || polls % POLLS_PER_HISTORY === 0)
        recorder.recordEnded(await admin.list('events'))
    } catch (error) {
      if (error instanceof RingKvError && error.code === 'PERMISSION_DENIED')
        return `not recorded: ${error.message}`
      problem = `some may be missing: ${messageOf(error)}`
    }
    await pause(POLL_MS, undefined, { signal: ended }).catch(() => undefined)
  }
  return problem
}

function kindOf(text: string, reason: string): Operator['kind'] {
  if (text.startsWith('split')) return 'split'
  return reason === 'vacate' ? 'drain' : reason === 'repair' ? 'repair' : 'rebalance'
}

function byStart(a: Operator, b: Operator): number {
  return a.fromMs - b.fromMs
}
