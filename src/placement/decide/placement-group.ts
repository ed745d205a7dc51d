/**
 * Who shall be in the placement group (docs/design/06-placement.md "The placement group"). Its
 * state is small and everything else waits for it, so it stands in no queue and knows no pace: what
 * it lacks comes first. One thing at a time: when it is done, the group is looked at again.
 */
import { PLACEMENT_SHARD, type NodeId } from '../../base/ids.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import { groupSize } from '../group-size.ts'
import { votersWanted } from '../live-voters.ts'
import type { NodeRecord } from '../nodes.ts'
import type { Operator, OperatorReason, OperatorRequest } from '../operator.ts'
import { Hosts } from './hosts.ts'
import { needOf } from './needs.ts'
import { NOTHING_OBSERVED } from './observations.ts'
import { Targets } from './targets.ts'
import type { Waiting, WaitingCode } from './waiting.ts'

export interface GroupChange {
  readonly reason: OperatorReason
  readonly request: Extract<OperatorRequest, { kind: 'replace' }>
}

/**
 * Whether the operator only lets the group grow, while a lost member waits to be replaced. The
 * larger group may need that member for its majority: then the operator could only time out.
 */
export function holdsUp({ action }: Operator, { reason, request }: GroupChange): boolean {
  const grows = action.kind === 'replace' && action.remove === 0
  return grows && reason === 'repair' && request.remove !== 0
}

/**
 * The next change, or what it waits for. Undefined when all is well, or while the last change is
 * under way.
 * @param departing nodes that wait for nothing else before they are removed
 */
export function groupChange(
  group: Descriptor,
  nodes: readonly NodeRecord[],
  departing: readonly NodeId[] = [],
): GroupChange | Waiting | undefined {
  if (!group.settled) return undefined
  const wanted = groupSize(nodes)
  // With fewer than three nodes it keeps the copies that it has.
  const size = wanted === 1 ? group.replicas.length : wanted
  // Disks do not matter, as the state is small.
  const hosts = new Hosts(nodes, NOTHING_OBSERVED, size)
  const need = needOf(group, hosts, size)
  if (need === undefined) return undefined
  const { reason, leaving, adds, left, missing } = need
  const waits = (code: WaitingCode, detail = ''): Waiting => {
    return { reason, shard: PLACEMENT_SHARD, code, detail }
  }
  if (need.live < need.majority) return waits('NO_QUORUM')
  if (missing !== undefined) return waits('NODE_DOWN', `${missing}`)
  const isDeparting = leaving !== undefined && departing.includes(leaving.node)
  const remove = leaving?.replica ?? 0
  if (adds) {
    const present = group.replicas.map(({ node }) => node)
    const staying = present.filter((node) => node !== leaving?.node)
    const loads = new Int32Array(hosts.list.length)
    const manner = { strict: reason === 'domains', patient: false }
    const target = new Targets(hosts, loads, 1, size, () => true).choose(staying, present, manner)
    if (target.kind === 'node') {
      return { reason, request: { kind: 'replace', add: target.node, remove } }
    }
    // A node that is down may come back, and a drained one votes until it is gone: without them the
    // group could do with less bad luck.
    const domain = target.kind === 'none' ? target.domain : ''
    if (leaving === undefined || reason === 'domains') return waits('NO_TARGET', domain)
    const record = nodes.find(({ id }) => id === leaving.node)
    const isGone = record === undefined || record.intent === 'removed'
    if (!isGone && !isDeparting) return waits('NO_TARGET', domain)
  }
  // Of a node that leaves for good this is a repair: it is none of those that could have a voter.
  return left > 0 && left >= votersWanted(nodes, wanted, isDeparting ? leaving.node : 0)
    ? { reason: isDeparting ? 'repair' : reason, request: { kind: 'replace', add: 0, remove } }
    : waits('NO_TARGET')
}
