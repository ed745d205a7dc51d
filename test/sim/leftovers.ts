/**
 * The law that whatever fills up also drains: once the clients are gone and the retention has
 * passed, a node holds no request, lock or outcome, and its engine only what its live keys and
 * receipts need.
 */
import { Deadlines } from '../../src/base/deadlines.ts'
import { FairQueue } from '../../src/flow/fair-queue.ts'
import { NEVER, type Timestamp } from '../../src/base/ids.ts'
import { LazyMap, LazySet } from '../../src/base/lazy-map.ts'
import { OperationMap } from '../../src/base/operation-map.ts'
import { WaitQueue } from '../../src/flow/wait-queue.ts'
import { ownerOf as keyspaceOf } from '../../src/model/receipts.ts'
import { BasePool } from '../../src/server/flow/memory/pool.ts'
import { ForwardHandler } from '../../src/server/common/routing/forward-handler.ts'
import { LeaderSearches } from '../../src/server/common/routing/leader-search.ts'
import { WaitingRequests } from '../../src/server/common/routing/waiting-requests.ts'
import { DocumentQueue } from '../../src/server/gateway/codec/document-queue.ts'
import { ListWaits } from '../../src/server/gateway/lists/list-waits.ts'
import { ContendedKeys } from '../../src/server/gateway/shared/contended-keys.ts'
import { TransactionRunner } from '../../src/server/gateway/shared/transaction-runner.ts'
import { GatewayReservations } from '../../src/server/gateway/txn/reservations.ts'
import { WatchSources } from '../../src/server/gateway/watch/watch-sources.ts'
import { GatewayWatches } from '../../src/server/gateway/watch/watches.ts'
import { DeferredForgets } from '../../src/server/store/replica/txn/deferred-forgets.ts'
import { FollowerReads } from '../../src/server/store/replica/read/follower-reads.ts'
import { HeadLoads } from '../../src/server/store/replica/read/head-loads.ts'
import { LeaderReads } from '../../src/server/store/replica/read/leader-reads.ts'
import { Proposals } from '../../src/server/store/replica/proposals.ts'
import { ReservationGrants } from '../../src/server/store/replica/txn/reservation-grants.ts'
import { ReservedRanges } from '../../src/server/store/replica/txn/reserved-ranges.ts'
import { ShardWatches } from '../../src/server/store/replica/watch/shard-watches.ts'
import { LockTable } from '../../src/txn/locks.ts'
import { PreparedTransactions } from '../../src/txn/participant.ts'
import { ReservationTable } from '../../src/txn/reservations.ts'
import { LockQueues } from '../../src/txn/lock-queues.ts'
import { KvReplica } from '../../src/server/store/replica/kv-replica.ts'
import { rangeContains } from '../../src/shard/descriptor.ts'
import { decodeIndexRow } from '../../src/shard/rows/index-rows.ts'
import {
  decodeConflictKey,
  decodeGarbageKey,
  decodeHeadKey,
  headKey,
  TABLE,
} from '../../src/shard/rows/keys.ts'
import { joined, targetOf } from '../../src/shard/rows/large-rows.ts'
import { decodeHead } from '../../src/shard/rows/rows.ts'
import { decodeGarbageList } from '../../src/shard/state/garbage-lists.ts'
import type { Row } from '../../src/storage/engine.ts'
import type { RigNode } from '../cluster/rig/rig-node.ts'

/** The classes whose collections hold only what requests wait for or have locked. */
const WAIT_LISTS = [
  BasePool,
  Deadlines,
  DeferredForgets,
  DocumentQueue,
  FairQueue,
  FollowerReads,
  ForwardHandler,
  GatewayReservations,
  GatewayWatches,
  HeadLoads,
  LeaderReads,
  LeaderSearches,
  ListWaits,
  LockTable,
  ContendedKeys,
  OperationMap,
  PreparedTransactions,
  Proposals,
  ReservationGrants,
  ReservationTable,
  ReservedRanges,
  ShardWatches,
  TransactionRunner,
  WaitQueue,
  LockQueues,
  WaitingRequests,
  WatchSources,
]
/** The classes of the simulated world, which lead to other nodes and earlier boots. */
const OUTSIDE = /^(Rig|Sim|NodeTime|Memory)/
const INDEX_TABLES = { index: 0x30, fieldIndex: 0x31, expiredIndex: 0x32 }
/** The second byte in the key of a replica's state, and of a snapshot that is not installed. */
const META = { replica: 0x01, snapshot: 0x02 }

/** What the node's pools, gateway and state machines still hold. This is cheap enough to poll. */
export function leftInTables({ node }: RigNode): string[] {
  const { gateway } = node.requests
  const counts: Record<string, number> = {
    sessions: gateway.sessionCount,
    watches: gateway.watchCount,
  }
  for (const [name, pool] of Object.entries(node.pools))
    counts[`bytes in the pool ${name}`] = pool.usedBytes
  for (const { shard, machine } of node.store.replicas()) {
    counts[`locks in shard ${shard}`] = machine.locks.size
    counts[`prepare records in shard ${shard}`] = [...machine.preparedRecords()].length
    counts[`bytes of outcomes in shard ${shard}`] = machine.outcomeBytes
  }
  return Object.entries(counts).flatMap(([what, count]) => (count === 0 ? [] : `${count} ${what}`))
}

/**
 * What the node's wait lists still hold, and the closed replicas that it keeps in memory. This
 * walks the node's objects, so that the product needs no accessors, and a new field is covered.
 */
export function leftInMemory({ node }: RigNode): string[] {
  const left: string[] = []
  const paths = new Map<object, string>([[node, 'node']])
  for (const [object, path] of paths) {
    if (object instanceof KvReplica && node.store.replica(object.shard) !== object) {
      left.push(`a closed replica of shard ${object.shard} at ${path}`)
      continue
    }
    const isWaitList = WAIT_LISTS.some((type) => object instanceof type)
    for (const [name, child] of childrenOf(object)) {
      if (typeof child !== 'object' || child === null || ArrayBuffer.isView(child)) continue
      // The number of an empty bucket stays until its timer fires. Its items are in `buckets`.
      const hasItems = isWaitList && !(object instanceof Deadlines && name === 'order')
      const count = hasItems ? itemCount(child) : 0
      if (count > 0) left.push(`${count} items in ${path}.${name}`)
      if (
        !paths.has(child) &&
        !OUTSIDE.test((child.constructor as { name: string } | undefined)?.name ?? '')
      )
        paths.set(child, `${path}.${name}`)
    }
  }
  return left
}

function childrenOf(object: object): [string, unknown][] {
  if (object instanceof Map) return [...object].flat().map((child) => ['*', child])
  if (object instanceof Set) return [...object].map((child) => ['*', child])
  return Object.entries(object)
}

function itemsOf(value: unknown): unknown[] | undefined {
  if (Array.isArray(value)) return value
  if (value instanceof Map || value instanceof LazyMap) return [...value.values()]
  if (value instanceof Set || value instanceof LazySet) return [...value]
  return undefined
}

/** The items of a collection, or of a record of them. One that is nested and empty is no item. */
function itemCount(value: object): number {
  const members = Object.values(value)
  const isRecord = value.constructor === Object && members.every(itemsOf)
  return (itemsOf(value) ?? (isRecord ? members : [])).reduce<number>(
    (sum, item) => sum + (itemsOf(item) ? itemCount(item as object) : 1),
    0,
  )
}

/**
 * The rows of the node's engine that no live key needs.
 * @param ended no version is newer, and garbage from before this time has had time to go
 * @param isSwept whether a replica check has had time to start a sweep. Only that removes the
 *   extra rows that a snapshot, a build or a crash leaves in a field index.
 */
export async function leftInEngine(
  { node, directory }: RigNode,
  ended: Timestamp,
  isSwept = true,
): Promise<string[]> {
  const rows = await directory.engine.iterate({ gte: Buffer.of(0), lt: Buffer.of(0xff) })
  const values = new Map(rows.map(({ key, value }) => [key.toString('latin1'), value]))
  const machines = [...node.store.replicas()].map(({ machine }) => machine)
  const needed = new Set<string>()
  const need = (key: Buffer): void => void needed.add(key.toString('latin1'))
  const ownerOf = (key: Buffer) =>
    machines.find((it) => it.segment === key.readUInt32BE(1) && it.shard === key.readUInt32BE(5))
  const ofTable = (...tables: number[]): Row[] => rows.filter(({ key }) => tables.includes(key[0]!))

  // An expiring value needs a later check, which may be some time after its expiry.
  const checked = new Set<string>()
  for (const { key, value } of ofTable(TABLE.garbage)) {
    const machine = ownerOf(key)
    const listed = decodeGarbageList(value)
    if (!machine || decodeGarbageKey(key) <= ended || listed.some((it) => it.kind !== 'head'))
      continue
    need(key)
    for (const { token, key: name } of listed)
      checked.add(headKey(machine.segment, key.readUInt32BE(9), token, name).toString('latin1'))
  }
  for (const { key, value } of ofTable(TABLE.heads)) {
    const { keyspace, token } = decodeHeadKey(key)
    const machine = machines.find(({ segment, descriptor }) => {
      return segment === key.readUInt32BE(1) && rangeContains(descriptor.range, token)
    })
    if (machine === undefined || node.cluster.view.keyspace(keyspaceOf(keyspace)) === undefined)
      continue
    const large = targetOf(key, value)?.key
    const whole = large ? joined({ key, value }, values.get(large.toString('latin1'))!) : value
    const version = decodeHead(whole, machine.descriptor.incarnation)
    if (version.value === undefined) continue
    if (version.expiry !== NEVER && !checked.has(key.toString('latin1'))) continue
    need(key)
    if (large) need(large)
  }
  for (const row of ofTable(...Object.values(INDEX_TABLES))) {
    const { segment, keyspace, token, key } = decodeIndexRow(row)
    if (needed.has(headKey(segment, keyspace, token, key).toString('latin1'))) need(row.key)
  }
  if (!isSwept)
    for (const { key } of ofTable(INDEX_TABLES.fieldIndex, INDEX_TABLES.expiredIndex)) need(key)
  // A record of the conflict log needs a live key, from cluster version 15 on.
  const live = new Set(
    ofTable(TABLE.heads)
      .filter(({ key }) => needed.has(key.toString('latin1')))
      .map(({ key }) => decodeHeadKey(key))
      .map(({ keyspace, key }) => `${keyspace}/${key}`),
  )
  const keepsAll = node.cluster.view.clusterVersion.number < 15
  for (const { key } of ofTable(TABLE.conflicts)) {
    const record = decodeConflictKey(key)
    if (ownerOf(key) && (keepsAll || live.has(`${record.keyspace}/${record.key}`))) need(key)
  }
  for (const { key } of ofTable(TABLE.meta)) {
    const shard = key[1] === META.replica ? key.readUInt32BE(2) : 0
    if (key[1] !== META.snapshot && (shard === 0 || node.store.replica(shard))) need(key)
  }

  const extra = rows.filter(({ key }) => !needed.has(key.toString('latin1')))
  const tables = Object.entries({ ...TABLE, ...INDEX_TABLES })
  return [...new Set(extra.map(({ key }) => key[0]!))].map((table) => {
    const found = extra.filter(({ key }) => key[0] === table)
    const name = tables.find(([, byte]) => byte === table)?.[0] ?? table
    return `${found.length} rows of the table ${name}, such as ${found[0]!.key.toString('hex')}`
  })
}
