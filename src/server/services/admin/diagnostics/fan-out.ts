/**
 * Sends an inspection to many nodes, a bounded number at a time. A node that fails or is slow never
 * fails the call: it is listed as missing. Placement is not involved.
 */
import type { Scheduler } from '../../../../base/clock.ts'
import type { NodeId } from '../../../../base/ids.ts'
import { inParallel } from '../../../../base/parallel.ts'
import { CallFailed, type InspectionResult } from '../../../../net/peer/transport.ts'

const IN_FLIGHT_MAX = 64
/** How long one node may take, in milliseconds. */
const NODE_TIMEOUT_MS = 2_000

export interface MissingNode {
  readonly node: NodeId
  readonly reason: 'unreachable' | 'timeout' | 'failed' | 'unsupported'
}

export interface FanOut<Part> {
  readonly scheduler: Pick<Scheduler, 'after'>
  /** Whether the node's heartbeats are arriving. */
  readonly isLive: (node: NodeId) => boolean
  /** Whether the node has been silent for so long that a call would only wait. */
  readonly isUnresponsive: (node: NodeId) => boolean
  readonly inspect: (node: NodeId) => Promise<InspectionResult>
  /** The part of a result that was asked for; absent if the node does not support it. */
  readonly partOf: (result: InspectionResult) => Part | null | undefined
  /** Called as each part arrives, so that the caller need not hold them all. */
  readonly each: (part: Part, node: NodeId) => void
  /** The time for all nodes, in milliseconds. */
  readonly timeoutMs: number
  readonly nodeTimeoutMs?: number | undefined
}

/** Resolves with the nodes that did not contribute, ordered by id. */
export async function fanOut<Part>(
  nodes: readonly NodeId[],
  options: FanOut<Part>,
): Promise<MissingNode[]> {
  const { scheduler, isLive, isUnresponsive, inspect, partOf, each } = options
  const missing: MissingNode[] = []
  const overall = deadline(scheduler, options.timeoutMs)

  const visit = async (node: NodeId): Promise<MissingNode['reason'] | undefined> => {
    if (isUnresponsive(node)) return 'unreachable'
    if (overall.hasPassed()) return 'timeout'
    const own = deadline(scheduler, options.nodeTimeoutMs ?? NODE_TIMEOUT_MS)
    // The first call after a restart of the node may fail on the old connection.
    const call = inspect(node).catch(async () => (own.hasPassed() ? 'timeout' : inspect(node)))
    const settled = call.catch((error: unknown) =>
      error instanceof CallFailed ? ('failed' as const) : ('unreachable' as const),
    )
    const result = await Promise.race([settled, own.passed, overall.passed])
    own.end()
    if (typeof result === 'string') return isLive(node) ? result : 'unreachable'
    const part = partOf(result)
    if (part === null || part === undefined) return 'unsupported'
    each(part, node)
    return undefined
  }

  // Silent nodes go last, so that they cannot use up the time of the others.
  const queue = nodes.toSorted((a, b) => Number(isLive(b)) - Number(isLive(a)))
  await inParallel(queue, IN_FLIGHT_MAX, async (node) => {
    const reason = await visit(node)
    if (reason !== undefined) missing.push({ node, reason })
  }).finally(overall.end)
  return missing.sort((a, b) => a.node - b.node)
}

interface Deadline {
  readonly passed: Promise<'timeout'>
  readonly hasPassed: () => boolean
  /** Stops the timer. The deadline then counts as passed. */
  readonly end: () => void
}

function deadline(scheduler: Pick<Scheduler, 'after'>, afterMs: number): Deadline {
  let isOver = false
  let end = (): void => undefined
  const passed = new Promise<'timeout'>((resolve) => {
    const timer = scheduler.after(afterMs, () => end())
    end = () => {
      isOver = true
      timer.cancel()
      resolve('timeout')
    }
  })
  return { passed, hasPassed: () => isOver, end }
}
