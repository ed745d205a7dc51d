/** The Ring page: the shards of a token range, aggregated to what a screen can show. */
import { RingKvError } from '../../../base/errors.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Arc, Ring, ShardDetail, ShardState } from '../../api/cluster.ts'
import { keyRefOf } from '../keys/keys.ts'
import { shortened } from '../replies.ts'
import { replicasOf, type Shard, type Snapshot } from './snapshot.ts'

/** At this number, an arc is about three pixels wide. */
export const ARCS_MAX = 720
/** From least to most urgent. */
const STATES: readonly ShardState[] = [
  'healthy',
  'moving',
  'under-replicated',
  'unknown',
  'leaderless',
  'unavailable',
]

/** Requests per second by shard, without idle shards. */
export type Loads = ReadonlyMap<number, number>

export function loadsOf({ shards, requests }: wire.ListShardLoadsResponse): Loads {
  const loads = new Map<number, number>()
  shards.forEach((shard, at) => loads.set(shard, requests[at] ?? 0))
  return loads
}

export function ringOf(
  { nodes, shards }: Snapshot,
  loads: Loads,
  { from, to }: Pick<Ring, 'from' | 'to'>,
): Omit<Ring, 'changes'> {
  const inView = shards.filter(({ start, end }) => end > from && start < to)
  const runLength = Math.ceil(inView.length / ARCS_MAX)
  const arcs: Arc[] = []
  for (let at = 0; at < inView.length; at += runLength) {
    arcs.push(arcOf(inView.slice(at, at + runLength), loads))
  }
  return {
    from,
    to,
    arcs,
    shards: shards.length,
    shardsInView: inView.length,
    nodes: [...nodes.values()].map(({ id, isUp, leaders, replicas }) => {
      return { id, isUp, leaders, replicas }
    }),
  }
}

function arcOf(run: readonly Shard[], loads: Loads): Arc {
  const loadOf = ({ id }: Shard): number => loads.get(id) ?? 0
  const sizes = run.map(({ bytes }) => bytes)
  const shown = run.reduce((worst, shard) =>
    STATES.indexOf(shard.state) > STATES.indexOf(worst.state) ? shard : worst,
  )
  return {
    start: run[0]!.start,
    end: run.at(-1)!.end,
    count: run.length,
    shard: shown.id,
    leader: shown.leader,
    replicas: replicasOf(shown),
    state: shown.state,
    load: Math.max(...run.map(loadOf)),
    bytes: sizes.every((size) => size !== null) ? Math.max(...sizes) : null,
  }
}

/** @throws RingKvError NOT_FOUND */
export function findShard({ shards }: Snapshot, id: number): Shard {
  const shard = shards.find((each) => each.id === id)
  if (shard === undefined) throw new RingKvError('NOT_FOUND', `there is no shard ${id}`)
  return shard
}

/** @param shown undefined if the replicas could not be asked */
export function shardDetailOf(
  shard: Shard,
  loads: Loads,
  shown: wire.ShowShardResponse | undefined,
): ShardDetail {
  const replicas = replicasOf(shard).map(({ node }) => {
    const state = shown?.replicas.find((replica) => replica.node === node)
    if (state === undefined) return { node, role: 'no response', applied: null, lag: null }
    const role = shortened(state.role ?? '')
    return { node, role, applied: state.appliedIndex ?? 0, lag: state.lag ?? 0 }
  })
  const locks = (shown?.locks ?? []).map((lock) => ({
    transaction: shortened(lock.transaction ?? ''),
    since: lock.preparedAt ?? 0,
    key: keyRefOf(lock.key)?.key ?? null,
    keys: (lock.writes ?? 0) + (lock.reads ?? 0),
  }))
  return {
    arc: arcOf([shard], loads),
    replicas: replicas.sort((a, b) => a.node - b.node),
    locks,
    lockHolders: shown?.lockHolders ?? null,
  }
}
