/**
 * The Admin RPC that lists all shards. The console polls it, and there may be 100,000, so the
 * response is built and encoded in slices.
 */
import { TOKEN_END } from '../../../base/ids.ts'
import { resultOfSliced, SHARDS_PER_SLICE, type Sliced } from '../../../base/sliced.ts'
import { EncodedResponse } from '../../../net/grpc/services.ts'
import type { ClusterReports } from '../../../net/peer/transport.ts'
import { encodeMessage, wire } from '../../../net/wire/protobuf.ts'
import { summarizeShards } from '../../../net/wire/shard-summaries.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'
import type { Node } from '../../node/node.ts'

export async function listShards(
  node: Node,
  { summarize }: wire.ListShardsRequest,
): Promise<EncodedResponse> {
  const reports = await node.membership.placement.reports()
  const reported = new Map(reports.shards.map((report) => [report.shard, report]))
  const describe = (each: Descriptor) => shardInfo(node, each, reported.get(each.shard))
  return resultOfSliced(node.environment.scheduler, encodeShards(node.cluster, describe, summarize))
}

/**
 * Slices are token ranges, and each starts where the last listed shard ends. A shard that splits
 * meanwhile is thus listed either whole or as its halves.
 */
export function* encodeShards(
  cluster: { readonly view: Pick<Node['cluster']['view'], 'shards'> },
  describe: (descriptor: Descriptor) => wire.ShardInfo.$Properties,
  summarize: boolean,
): Sliced<EncodedResponse> {
  const width = Math.ceil(TOKEN_END / (Math.ceil(cluster.view.shards.size / SHARDS_PER_SLICE) || 1))
  const parts: Buffer[] = []
  for (let start = 0; start < TOKEN_END;) {
    if (start > 0) yield
    const { shards } = cluster.view
    const end = Math.min(start + width, TOKEN_END)
    const descriptors = shards.overlapping({ start, end }).map((slot) => shards.descriptorAt(slot))
    const infos = descriptors.map(describe)
    const part = summarize ? { summaries: [summarizeShards(infos)] } : { shards: infos }
    parts.push(encodeMessage(wire.ListShardsResponse, part))
    start = Math.max(end, descriptors.at(-1)?.range.end ?? 0)
  }
  // In protobuf, concatenating messages concatenates their repeated fields.
  return new EncodedResponse(Buffer.concat(parts))
}

function shardInfo(
  node: Node,
  descriptor: Descriptor,
  report: ClusterReports['shards'][number] | undefined,
): wire.ShardInfo.$Properties {
  const { shard, range, epoch, replicas } = descriptor
  const leadership = node.stats.leadership(descriptor)
  return {
    shard,
    start: range.start,
    end: range.end,
    leader: leadership.kind === 'led' ? leadership.by : 0,
    leaderUnknown: leadership.kind === 'unknown',
    configEpoch: epoch.config,
    rangeEpoch: epoch.range,
    replicas: replicas.map((place) => ({
      replica: place.replica,
      node: place.node,
      learner: place.role === 'learner',
    })),
    appliedIndex: node.store.replica(shard)?.appliedIndex ?? 0,
    approximateBytes: report?.approximateBytes ?? 0,
    sizeUnknown: report === undefined,
    leaderCause: report?.leaderCause ?? '',
    splitCause: report?.splitCause ?? '',
    loadVerdict: report?.loadVerdict ?? '',
  }
}
