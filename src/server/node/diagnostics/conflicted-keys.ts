/**
 * Lists the keys with the latest conflicts in the shards that this node leads. Like a read of one
 * key's conflicts, it skips the records that have ended, so each listed key has one to show.
 */
import { resultOfSliced, SHARDS_PER_SLICE, type Sliced } from '../../../base/sliced.ts'
import { tokenOf } from '../../../model/token.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { rangeContains } from '../../../shard/descriptor.ts'
import { planEnds } from '../../../shard/reads/conflict-reads.ts'
import type { ListedConflict } from '../../../shard/state/conflict-log.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import type { KvReplica } from '../../store/replica/kv-replica.ts'
import { observedKey } from './observed-key.ts'

/** The number of conflicts that are read from each shard's log. */
const CONFLICTS_PER_SHARD = 100

interface ConflictedKey extends wire.ConflictedKey.$Properties {
  readonly at: number
}

/** Newest first. */
export async function conflictedKeys(
  context: NodeContext,
  replicas: Iterable<KvReplica>,
  limit: number,
): Promise<ConflictedKey[]> {
  let listed: ConflictedKey[] = []
  const isTooOld = (at: number): boolean =>
    listed.length >= limit && at <= (listed.at(-1)?.at ?? at)
  for (const { replica, at } of await resultOfSliced(context.scheduler, latestFirst(replicas))) {
    if (isTooOld(at)) break
    const records = replica.machine.internals.conflicts.latest(CONFLICTS_PER_SHARD)
    for (const own of Map.groupBy(records, ({ keyspace, key }) => `${keyspace}/${key}`).values()) {
      if (isTooOld(own[0]!.at)) break
      const found = await conflictedKey(context, replica, own)
      if (found) listed = [...listed, found].sort((a, b) => b.at - a.at).slice(0, limit)
    }
    await new Promise<void>((resolve) => context.scheduler.endOfTurn(resolve))
  }
  return listed
}

/** The leaders that have conflicts, each with the time of its latest. */
function* latestFirst(replicas: Iterable<KvReplica>): Sliced<{ replica: KvReplica; at: number }[]> {
  const latest = []
  let visited = 0
  for (const replica of replicas) {
    const [last] = replica.serving ? replica.machine.internals.conflicts.latest(1) : []
    if (last !== undefined) latest.push({ replica, at: last.at })
    if (++visited % SHARDS_PER_SLICE === 0) yield
  }
  return latest.sort((a, b) => b.at - a.at)
}

/** @param records those of one key, newest first */
async function conflictedKey(
  { cluster, engine }: NodeContext,
  { serving, shard, machine, descriptor, environment }: KvReplica,
  records: readonly ListedConflict[],
): Promise<ConflictedKey | undefined> {
  const place = records[0]!
  const rules = cluster.rules(place.keyspace)
  if (!serving || rules === undefined) return undefined
  // After a split both shards have the whole log.
  if (!rangeContains(descriptor.range, tokenOf(place.keyspace, place.key, rules.partition)))
    return undefined
  const { headKey, filter } = planEnds(machine.internals, place, rules, environment.clock.peek())
  const current = records.filter(filter(headKey && (await engine.get(headKey))))
  if (current.length === 0) return undefined
  return { key: observedKey(cluster, place), shard, at: current[0]!.at, count: current.length }
}
