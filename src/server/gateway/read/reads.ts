/**
 * The gateway's handlers for point reads, batch reads, scans, queries and counts. They decode the
 * request and choose its read timestamp.
 */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { timestamp, type Timestamp } from '../../../base/ids.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import {
  decodeBatchGet,
  decodeGet,
  decodeScan,
  withDefaultOrder,
  encodeRow,
  type PointRead,
  type ScanPage,
} from '../codec/read-codec.ts'
import { decodeCount, decodeQuery, type QueryPage } from '../codec/query-codec.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import type { Authorizer } from '../access/authorizer.ts'
import type { GatewayContext } from '../shared/context.ts'
import { chooseReadTimestamp, currentTimestamp, isStrict } from './read-timestamp.ts'
import { countOrdered, countPartition, readOrderedPage } from './ordered-scan.ts'
import { PageReads } from './page-reads.ts'
import { GIVEN_TIMESTAMP, OwnTimestamp } from './page-timestamp.ts'
import { QueryRuns, whenDue } from './query-run.ts'
import { readSnapshot, type Snapshot } from './read-snapshot.ts'
import { ScanCoordinator } from './scan-coordinator.ts'
import { asNewest, withContext } from '../shared/row-contexts.ts'
import { readForTransaction } from './transaction-read.ts'

export class GatewayReads {
  private readonly context: GatewayContext
  /** Separate, because a large count takes long, and the predictions for it always fail. */
  private readonly runs: Record<'query' | 'count', QueryRuns>

  constructor(context: GatewayContext) {
    this.context = context
    this.runs = { query: new QueryRuns(context), count: new QueryRuns(context) }
  }

  get(from: Requester, request: wire.Request, body: wire.GetRequest.$Properties): void {
    const { context } = this
    const read = decodeGet(context.cluster, body)
    const contextIfMissing = body.contextIfMissing === true
    context.checkReadTime(read.at)
    const token = context.tokenOf(read.keyspace, read.keys[0]!)
    const routed = isStrict(body)
      ? read
      : anyReplicaAt(read, chooseReadTimestamp(context, body, [token]))
    const { id } = request
    context.router.read(token, routed, context.deadlineOf(request), (reply) => {
      if (reply instanceof RingKvError) {
        context.respondError(from, id, reply)
        return
      }
      const found = reply.rows[0]!
      const present = read.at === 0 ? asNewest : withContext
      const row = encodeRow(present(read.keyspace, found, contextIfMissing))
      const { readAt } = reply
      const get = routed.at === 0 ? { row, readAt } : { row, readAt, keyspaceId: routed.keyspace }
      from.respond(id, { get })
    })
  }

  batchGet(from: Requester, request: wire.Request, body: wire.BatchGetRequest.$Properties): void {
    const { context } = this
    const requested = decodeBatchGet(context.cluster, body)
    context.checkReadTime(requested.at)
    let read = requested
    if (!isStrict(body)) {
      const tokens = requested.keys.map((key) => context.tokenOf(requested.keyspace, key))
      read = anyReplicaAt(requested, chooseReadTimestamp(context, body, tokens))
    }
    const respond = (result: Snapshot): void => {
      if ('error' in result) context.respondError(from, request.id, result.error)
      else {
        const { readAt } = result
        const present = requested.at === 0 && body.inTransaction !== true ? asNewest : withContext
        const rows = result.rows.map((row) =>
          present(read.keyspace, row, body.contextIfMissing === true),
        )
        const batchGet: wire.BatchGetResponse.$Properties = { rows: rows.map(encodeRow), readAt }
        if (body.inTransaction === true) {
          batchGet.keyspaceId = read.keyspace
          batchGet.valid = result.valid ?? { from: readAt, until: readAt }
          if (rows.some(({ isContended }) => isContended)) batchGet.contended = true
        }
        from.respond(request.id, { batchGet })
      }
    }
    const deadlineMs = context.deadlineOf(request)
    if (body.inTransaction === true) readForTransaction(context, read, body, deadlineMs, respond)
    else readSnapshot(context, read, deadlineMs, respond)
  }

  /** Reads one page from as many shards as needed, all at the same timestamp. */
  scan(from: Requester, request: wire.Request, body: wire.ScanRequest.$Properties): void {
    const { context } = this
    // The SDK chooses the order itself, and its limit is only the size of a page.
    const ordered = from.client === '' ? withDefaultOrder(body) : body
    const page = decodeScan(context.cluster, ordered, context.options.clusterId)
    const isKeyOrder = page.cursorScope !== undefined
    context.checkReadTime(page.at)
    const run =
      isKeyOrder && page.token === undefined
        ? readOrderedPage
        : (reads: PageReads) => new ScanCoordinator(reads).start()
    run(new PageReads(context, from, request, this.withReadTimestamp(page, body), run))
  }

  query(from: Requester, request: wire.Request, body: wire.QueryRequest.$Properties): void {
    const { cluster, options } = this.context
    checkPartition(request, body)
    const page = decodeQuery(cluster, body, options.clusterId, this.authorizerOf(from))
    this.readNow(from, request, page, readOrderedPage)
  }

  count(from: Requester, request: wire.Request, body: wire.CountRequest.$Properties): void {
    const { cluster } = this.context
    checkPartition(request, body)
    const count = decodeCount(
      cluster,
      body,
      this.context.options.clusterId,
      this.authorizerOf(from),
    )
    const run = request.countPartition && !count.page.query ? countPartition : countOrdered
    this.readNow(from, request, count, (reads) => run(reads, count))
  }

  private authorizerOf({ identity }: Requester): Authorizer | undefined {
    const { access } = this.context.options
    return access.isSecure ? access.authorizerFor(identity) : undefined
  }

  private readNow(
    from: Requester,
    request: wire.Request,
    { page, floor }: QueryPage,
    run: (reads: PageReads) => void,
  ): void {
    const { context } = this
    const mayWalk = page.at !== 0 || isOfPartition(request)
    if (mayWalk) context.checkReadTime(page.at || floor)
    const at = mayWalk ? page.at : currentTimestamp(context, floor)
    const current = { ...page, at, mayWalk, floor }
    const asQuery = request.query ?? request.queryPartition
    if (asQuery?.sameSnapshot === true && page.isResumed && page.at === 0) {
      run(new PageReads(context, from, request, { ...current, at: floor }, run))
      return
    }
    const runs = this.runs[asQuery ? 'query' : 'count']
    const shared = {
      timestamp: mayWalk ? GIVEN_TIMESTAMP : new OwnTimestamp(runs.timestamps, at, floor),
      turn: runs.turnOf(page),
    }
    const reads = new PageReads(context, from, request, current, run, shared)
    whenDue(reads, () => run(reads))
  }

  /**
   * Chooses the read timestamp of a scan. Later pages reuse the timestamp of the first.
   */
  private withReadTimestamp(page: ScanPage, body: wire.ScanRequest.$Properties): ScanPage {
    const { context } = this
    if (isStrict(body)) {
      // A partition belongs to one shard, whose leader can choose the timestamp.
      if (page.at !== 0 || page.token !== undefined) return page
      const floor = timestamp(page.cursorScope === undefined ? 0 : (body.floor ?? 0))
      return { ...page, at: currentTimestamp(context, floor) }
    }
    if (page.isResumed) return { ...page, anyReplica: true }
    const { shards } = context.cluster.view
    const tokens =
      page.token === undefined
        ? shards
            .overlapping({ start: 0, end: 2 ** 32 })
            .map((slot) => shards.descriptorAt(slot).range.start)
        : [page.token]
    return { ...page, at: chooseReadTimestamp(context, body, tokens), anyReplica: true }
  }
}

function checkPartition(
  request: wire.Request,
  { partitionOf }: Pick<wire.QueryRequest.$Properties, 'partitionOf'>,
): void {
  if (isOfPartition(request) !== Boolean(partitionOf?.length))
    throw invalid('QueryPartition and CountPartition need partition_of, and only they take it')
}

function isOfPartition({ body }: wire.Request): boolean {
  return body === 'queryPartition' || body === 'countPartition'
}

function anyReplicaAt(read: PointRead, at: Timestamp): PointRead {
  return { ...read, at, anyReplica: true }
}
