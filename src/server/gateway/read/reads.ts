/**
 * The gateway's handlers for point reads, batch reads, scans, queries and counts. They decode the
 * request and choose its read timestamp.
 */
import { invalid } from '../../../base/errors.ts'
import { timestamp } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  decodeBatchGet,
  decodeGet,
  decodeScan,
  withDefaultOrder,
  encodeRow,
  type ScanPage,
} from '../codec/read-codec.ts'
import { decodeCount, decodeQuery, type QueryPage } from '../codec/query-codec.ts'
import type { Authorizer } from '../access/authorizer.ts'
import type { GatewayContext } from '../shared/context.ts'
import {
  chooseReadTimestamp,
  currentTimestamp,
  isStrict,
  withConsistency,
} from './read-timestamp.ts'
import { countOrdered, countPartition, readOrderedPage } from './ordered-scan.ts'
import { readSnapshot } from './read-snapshot.ts'
import { ScanCoordinator } from './scan-coordinator.ts'
import { asNewest, withContext } from '../shared/row-contexts.ts'
import { readForTransaction } from './transaction-read.ts'
import { readPage, type PageReader } from './page-reads.ts'
import { GIVEN_TIMESTAMP, OwnTimestamp } from './page-timestamp.ts'
import type { QueryRuns } from './query-run.ts'
import type { Call, Response } from '../shared/call.ts'

export function get(call: Call, body: wire.GetRequest.$Properties): Response | Promise<Response> {
  const { context } = call
  const read = decodeGet(context.cluster, body)
  const token = context.tokenOf(read.keyspace, read.keys[0]!)
  const routed = withConsistency(context, read, body)
  return call.readAndThen(token, routed, ({ rows, readAt }) => {
    const present = read.at === 0 ? asNewest : withContext
    const row = encodeRow(present(read.keyspace, rows[0]!, body.contextIfMissing === true))
    return { get: routed.at === 0 ? { row, readAt } : { row, readAt, keyspaceId: read.keyspace } }
  })
}

export async function batchGet(
  call: Call,
  body: wire.BatchGetRequest.$Properties,
): Promise<Response> {
  const { context } = call
  const requested = decodeBatchGet(context.cluster, body)
  const read = withConsistency(context, requested, body)
  const inTransaction = body.inTransaction === true
  const found = await (inTransaction
    ? readForTransaction(call, read, body)
    : readSnapshot(call, read))
  const { readAt } = found
  const present = requested.at === 0 && !inTransaction ? asNewest : withContext
  const rows = found.rows.map((row) => present(read.keyspace, row, body.contextIfMissing === true))
  const response: wire.BatchGetResponse.$Properties = { rows: rows.map(encodeRow), readAt }
  if (inTransaction) {
    response.keyspaceId = read.keyspace
    response.valid = found.valid ?? { from: readAt, until: readAt }
    if (rows.some(({ isContended }) => isContended)) response.contended = true
  }
  return { batchGet: response }
}

/** Reads one page from as many shards as needed, all at the same timestamp. */
export function scan(call: Call, body: wire.ScanRequest.$Properties): Promise<Response> {
  const { context } = call
  // The SDK chooses the order itself, and its limit is only the size of a page.
  const ordered = call.from.client === '' ? withDefaultOrder(body) : body
  const page = decodeScan(context.cluster, ordered, context.options.clusterId)
  context.checkReadTime(page.at)
  const isMerged = page.cursorScope !== undefined && page.token === undefined
  const reader: PageReader = isMerged
    ? readOrderedPage
    : (reads) => new ScanCoordinator(reads).read()
  return readPage(call, withReadTimestamp(context, page, body), reader)
}

export function query(
  call: Call,
  body: wire.QueryRequest.$Properties,
  runs: QueryRuns,
): Promise<Response> {
  const { cluster, clusterId } = call.context.options
  checkPartition(call.request, body)
  const decoded = decodeQuery(cluster, body, clusterId, authorizerOf(call))
  return readNow(call, decoded, runs, readOrderedPage)
}

export function count(
  call: Call,
  body: wire.CountRequest.$Properties,
  runs: QueryRuns,
): Promise<Response> {
  const { cluster, clusterId } = call.context.options
  checkPartition(call.request, body)
  const decoded = decodeCount(cluster, body, clusterId, authorizerOf(call))
  const run = call.request.countPartition && !decoded.page.query ? countPartition : countOrdered
  return readNow(call, decoded, runs, (reads) => run(reads, decoded))
}

function authorizerOf({ context, from }: Call): Authorizer | undefined {
  const { access } = context.options
  return access.isSecure ? access.authorizerFor(from.identity) : undefined
}

function readNow(
  call: Call,
  { page, floor }: QueryPage,
  runs: QueryRuns,
  reader: PageReader,
): Promise<Response> {
  const { context, request } = call
  const mayWalk = page.at !== 0 || isOfPartition(request)
  if (mayWalk) context.checkReadTime(page.at || floor)
  const at = mayWalk ? page.at : currentTimestamp(context, floor)
  const current = { ...page, at, mayWalk, floor }
  const asQuery = request.query ?? request.queryPartition
  if (asQuery?.sameSnapshot === true && page.isResumed && page.at === 0)
    return readPage(call, { ...current, at: floor }, reader)
  const chooser = mayWalk ? GIVEN_TIMESTAMP : new OwnTimestamp(runs.timestamps, at, floor)
  const startMs = context.nowMs
  return runs.inTurn(call, page, () => readPage(call, current, reader, chooser, startMs))
}

/** Chooses the read timestamp of a scan. Later pages reuse the timestamp of the first. */
function withReadTimestamp(
  context: GatewayContext,
  page: ScanPage,
  body: wire.ScanRequest.$Properties,
): ScanPage {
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
