/** The Nodes page: the figures of each node, and the preview of the rebalance plan. */
import { hasCode, RingKvError } from '../../../base/errors.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { formatDeviation } from '../../../syntax/deviation.ts'
import type { HeldData, NodeRow, PlannedMove, RebalancePlan } from '../../api/cluster.ts'
import { shortened } from '../replies.ts'
import type { Source } from '../source.ts'
import type { Snapshot } from './snapshot.ts'

const MOVES_SHOWN = 50
const NODES_SHOWN = 50

export function nodeRowsOf(
  { map, nodes }: Snapshot,
  metrics: readonly wire.NodeMetrics.$Properties[],
): NodeRow[] {
  const valuesByNode = new Map(metrics.map(({ node, values }) => [node, values]))
  return [...nodes.values()].map(({ id, info, isUp, leaders, replicas }) => {
    const { zone = '', host = '', ...labels } = info.labels ?? {}
    // Without a report from placement, all of its figures are 0.
    const hasReport = isUp && Boolean(info.memoryBytes)
    const figure = (name: string): number | null => {
      const value = isUp ? valuesByNode.get(id)?.[name] : undefined
      return value !== undefined && Number.isFinite(value) ? value : null
    }
    return {
      id,
      isUp,
      leaders,
      replicas,
      zone: shortened(zone),
      host: shortened(host),
      address: shortened(info.address ?? ''),
      labels: Object.entries(labels).map(([name, value]) => shortened(`${name}=${value}`)),
      state:
        info.state === 'draining' && !info.replicas
          ? 'drained'
          : shortened(info.state || (info.liveness ?? '')),
      isPlacementLeader: id === map.status.placementLeader,
      version: shortened(info.version ?? ''),
      uptimeSeconds: hasReport ? (info.uptimeSeconds ?? 0) : null,
      data: info.bytesKnown === true ? heldData(info.bytes, info.shareBytes) : null,
      diskFreeBytes: hasReport ? (info.diskFreeBytes ?? 0) : null,
      diskTotalBytes: hasReport ? (info.diskTotalBytes ?? 0) : null,
      memoryBytes: hasReport ? (info.memoryBytes ?? 0) : null,
      memoryLimitBytes: figure('memoryLimitBytes'),
      cpuCores: figure('cpu'),
      requestsPerSecond: figure('requests'),
      clockAheadMs: info.clockKnown === true ? (info.clockAheadMs ?? 0) : null,
      isClockWrong: info.clockWrong === true,
    }
  })
}

function heldData(bytes?: number | null, share?: number | null): HeldData {
  return { bytes: bytes ?? 0, deviation: formatDeviation(bytes ?? 0, share ?? 0) }
}

/** The client treats every `Rebalance` as a change, but a preview changes nothing. */
function asRead(error: unknown): never {
  if (!hasCode(error, 'OUTCOME_UNKNOWN')) throw error
  throw new RingKvError('DEADLINE', 'no node returned a plan in time; nothing was changed')
}

/** Without `apply`, the call only plans. */
export async function previewRebalance({
  admin,
  hints,
}: Pick<Source, 'admin' | 'hints'>): Promise<RebalancePlan> {
  const planned = (await admin.call('Rebalance').catch(asRead)).planned ?? {}
  const moves = planned.moves ?? []
  return {
    nothing: shortened(planned.nothing ?? ''),
    splitCount: planned.splits?.length ?? 0,
    shardsBefore: planned.shardsBefore ?? 0,
    moveCount: moves.length,
    moves: moves.slice(0, MOVES_SHOWN).map((move) => plannedMoveOf(move, planned)),
    nodes: (planned.nodes ?? []).slice(0, NODES_SHOWN).map((each) => ({
      id: each.node ?? 0,
      before: heldData(each.bytesBefore, each.shareBefore),
      after: heldData(each.bytesAfter, each.shareAfter),
    })),
    bytes: planned.bytes ?? 0,
    seconds: planned.seconds ?? 0,
    warnings: (planned.warnings ?? []).map((warning) => shortened(warning, 500)),
    command: hints.command('rebalance', [], { apply: planned.plan ?? '', wait: true }),
  }
}

function plannedMoveOf(
  { shard, from, to, bytes, token }: wire.PlannedMove.$Properties,
  { splits }: wire.PlannedTask.$Properties,
): PlannedMove {
  const cuts = (splits ?? []).filter((split) => split.shard === shard)
  const before = cuts.filter((cut) => (cut.token ?? 0) <= (token ?? 0))
  const part = cuts.length === 0 ? null : { number: before.length + 1, of: cuts.length + 1 }
  return { shard: shard ?? 0, part, from: from ?? 0, to: to ?? 0, bytes: bytes ?? 0 }
}
