/**
 * Serves a node's part of a scan in key order or of a query, from all the requested shards that it
 * can serve.
 *
 * Each replica first makes the read's timestamp stable, under the rules of any MVCC read
 * (shard-read.ts). That cannot be undone: whatever the replica applies later has a greater
 * timestamp, whether or not it still leads. When all have responded, one turn rechecks what else
 * may have changed, freezes their dirty heads and takes an engine snapshot.
 *
 * The shard to which the read was routed must take part, so its rejection is the response. Any
 * other is left out, and the gateway asks for its tokens again.
 */
import { timestamp, type ShardId } from '../../../../base/ids.ts'
import { currentScope, runInScope } from '../../../../flow/request-scope.ts'
import type { OrderedRead } from '../../../../shard/messages/request.ts'
import { NO_CACHE } from '../../../../shard/reads/index-listing.ts'
import { KEY_WALK_BYTES, walkedPage } from '../../../../shard/reads/key-walk.ts'
import { orderedPage, type OrderedPage } from '../../../../shard/reads/ordered-scan.ts'
import type { EngineReads } from '../../../../shard/reads/page-rows.ts'
import { QueryPlan } from '../../../../shard/reads/query-page.ts'
import { joinRanges, tokenCount } from '../../../../shard/token-ranges.ts'
import {
  abandoned,
  snapshotTooOld,
  type CallRejection,
  type ReadCall,
} from '../../../common/calls/calls.ts'
import { readFailed, servingFailed } from '../environment.ts'
import type { KvReplica } from '../kv-replica.ts'
import { admitRead, readBytes, readInSnapshot } from './scan-page.ts'

const NO_ROWS: OrderedPage = { rows: [], completeTo: undefined }

interface LocalReplicas {
  replica(shard: ShardId): KvReplica | undefined
  replicas(): Iterable<KvReplica>
}

/** Whether a query at an earlier timestamp has met a change. Asking again would only delay it. */
function isOutdated({ currentAt }: OrderedRead, { code }: CallRejection): boolean {
  return currentAt !== undefined && code === 'SNAPSHOT_TOO_OLD'
}

/** @param routed the replica of the shard to which the read was routed */
export function serveOrdered(
  local: LocalReplicas,
  routed: KvReplica,
  call: ReadCall,
  requested: OrderedRead,
): void {
  let read = requested
  const scope = currentScope()
  const { environment } = routed
  const { expired } = environment.keyIndex.fields
  // An earlier timestamp can be reused for minutes, and must not keep expired rows in the index.
  if (read.query !== undefined && read.at !== 0)
    expired.keepFor(read.currentAt ?? read.at, environment.monotonic.monotonicMs())
  // Only one replica can choose the timestamp.
  const others = read.at === 0 ? [] : read.shards.flatMap((shard) => local.replica(shard) ?? [])
  const replicas = new Set([routed, ...others])
  const stable: KvReplica[] = []
  let waiting = replicas.size
  let rejection: CallRejection | undefined
  const isolated = (run: () => void): void => {
    runInScope(scope, () => {
      try {
        run()
      } catch (error) {
        servingFailed(environment, error)
      }
    })
  }

  const readPage = (): void => {
    if (call.isAbandoned === true) {
      call.onReadOutcome(abandoned())
      return
    }
    const { keyIndex } = environment
    const { keyspace, query } = read
    const readsRows = query !== undefined || keyIndex.serves(keyspace) || read.mayWalk === true
    if (readsRows && !admitRead(call, environment, isolated, readPage)) return
    const index = query && keyIndex.fields.find({ keyspace, ...query })
    const complete = index?.serves(keyspace) === true ? index : undefined
    const hasRowsAtT = read.at >= expired.lostUpTo
    const wholeFrom = timestamp(Math.max(expired.lostUpTo, complete?.table.movedUpTo ?? 0))
    if (complete !== undefined && read.at < wholeFrom && read.mayWalk !== true) {
      call.onReadOutcome(snapshotTooOld(read.at, wholeFrom))
      return
    }
    const known = complete && environment.openCounts.take(read)
    const plan = query && new QueryPlan(read, query, complete, known)
    const shards = stable.flatMap((replica) => {
      const isOpen = !replica.isClosed && !replica.raft.isRetired
      return (isOpen && replica.machine.freezeForOrderedScan(read, plan)) || []
    })
    const covered = joinRanges(shards.flatMap(({ ranges }) => ranges))
    const reply = { kind: 'ordered', readAt: read.at, covered } as const
    const respond = (page: OrderedPage | undefined): void => {
      const progress = page === undefined && index && { progress: index.progress(local.replicas()) }
      const found = { isIndexed: page !== undefined, ...(page ?? NO_ROWS), ...progress }
      call.onReadOutcome({ kind: 'read', reply: { ...reply, ...found } })
    }
    if (covered.length === 0) {
      respond(query === undefined ? NO_ROWS : { ...NO_ROWS, positions: [] })
      return
    }
    const stored = tokenCount([...local.replicas()].map(({ descriptor }) => descriptor.range))
    const rowsPerCandidate = stored / tokenCount(covered)
    // A query of one partition never uses the cache, so it must not keep that allocated.
    const usesCache = readsRows && plan?.isOfPartition !== true
    const cached = usesCache ? environment.scanCache.open(keyspace) : undefined
    const cache = cached ?? NO_CACHE
    let reads: EngineReads<OrderedPage | undefined> | undefined
    if (plan === undefined) {
      if (keyIndex.serves(keyspace)) reads = orderedPage(read, shards, rowsPerCandidate, cache)
      else if (readsRows) reads = walkedPage(read, shards)
    } else if (complete !== undefined || plan.isOfPartition)
      reads = plan.page(
        rowsPerCandidate,
        hasRowsAtT,
        cache,
        environment.conditions.settings.keyspaces.get(keyspace)?.partition,
      )
    else reads = plan.walk(keyIndex.listingOf(keyspace))
    if (reads === undefined) {
      respond(undefined)
      return
    }
    call.marks?.push({ stage: 'engine_read', atMs: environment.monotonic.monotonicMs() })
    const walkBytes = keyIndex.serves(keyspace) ? 0 : KEY_WALK_BYTES
    const bytes = readBytes(read, routed.machine.meanRowBytes(keyspace))
    const extraBytes = (): number => (plan?.extraBytes ?? walkBytes) + (cached?.heldBytes ?? 0)
    readInSnapshot(reads, call, bytes, environment, extraBytes).then(
      (page) =>
        isolated(() => {
          if (known && page?.completeTo !== undefined) environment.openCounts.keep(read, known)
          if (call.isAbandoned === true) call.onReadOutcome(abandoned())
          else respond(page)
          if (complete === undefined || plan!.expired.length === 0) return
          expired
            .move(complete.table, plan!.expired, read.currentAt ?? read.at)
            .catch((error: unknown) => readFailed(environment, error))
        }),
      (error: unknown) => readFailed(environment, error),
    )
  }

  for (const replica of replicas) {
    if (rejection !== undefined) return
    const isRouted = replica === routed
    replica.read({
      read,
      rangeEpoch: isRouted ? call.rangeEpoch : replica.descriptor.epoch.range,
      mapVersion: call.mapVersion,
      deadlineMs: call.deadlineMs,
      marks: isRouted ? call.marks : undefined,
      onReadOutcome: (outcome) => {
        if (outcome.kind === 'read') {
          stable.push(replica)
          if (read.at === 0) read = { ...read, at: outcome.reply.readAt }
        } else if (rejection === undefined && (isRouted || isOutdated(read, outcome)))
          call.onReadOutcome((rejection = outcome))
        if (--waiting === 0 && rejection === undefined) isolated(readPage)
      },
    })
  }
}
