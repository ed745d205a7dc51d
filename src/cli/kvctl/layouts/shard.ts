/** Output layout for shards. */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Layout } from '../output/output.ts'
import { formatBytes } from '../../../syntax/units.ts'

export type Shard = wire.ShardInfo.$Properties

export const SHARDS: Layout<Shard> = {
  columns: [
    { title: 'shard', text: (shard) => String(shard.shard), right: true },
    { title: 'tokens', text: (shard) => `${token(shard.start)}–${token((shard.end ?? 1) - 1)}` },
    { title: 'leader', text: leaderText, right: true },
    { title: 'nodes', text: nodesText },
    { title: 'applied', text: (shard) => String(shard.appliedIndex || '–'), right: true },
    { title: 'size', text: sizeText, right: true },
    { title: 'epoch', text: epochText, right: true, wide: true },
    { title: 'leader cause', text: (shard) => shard.leaderCause || '–', wide: true },
    { title: 'split cause', text: (shard) => shard.splitCause || '–', wide: true },
    { title: 'load', text: (shard) => shard.loadVerdict || '–', wide: true },
  ],
  data: shardData,
  name: (shard) => String(shard.shard),
  empty: 'no shards',
}

export function byStart(left: Shard, right: Shard): number {
  return (left.start ?? 0) - (right.start ?? 0)
}

function token(value: number | null | undefined): string {
  return (value ?? 0).toString(16).padStart(8, '0')
}

function sizeText({ approximateBytes, sizeUnknown }: Shard): string {
  return sizeUnknown === true ? '?' : formatBytes(approximateBytes ?? 0)
}

function leaderText({ leader, leaderUnknown }: Shard): string {
  return leader ? String(leader) : leaderUnknown === true ? 'unknown' : 'none'
}

/** The nodes of the replicas, with learners in parentheses. */
function nodesText(shard: Shard): string {
  return (shard.replicas ?? [])
    .map(({ node, learner }) => (learner === true ? `(${node ?? 0})` : String(node)))
    .join(' ')
}

function epochText(shard: Shard): string {
  return `${shard.configEpoch ?? 0}/${shard.rangeEpoch ?? 0}`
}

function shardData(shard: Shard): object {
  return {
    shard: shard.shard,
    start: shard.start,
    end: shard.end,
    leader: shard.leader,
    leaderUnknown: shard.leaderUnknown,
    configEpoch: shard.configEpoch,
    rangeEpoch: shard.rangeEpoch,
    replicas: (shard.replicas ?? []).map(({ replica, node, learner }) => ({
      replica,
      node,
      learner,
    })),
    appliedIndex: shard.appliedIndex,
    approximateBytes: shard.approximateBytes,
    ...(shard.sizeUnknown === true ? { sizeUnknown: true } : {}),
    leaderCause: shard.leaderCause || undefined,
    splitCause: shard.splitCause || undefined,
    loadVerdict: shard.loadVerdict || undefined,
  }
}
