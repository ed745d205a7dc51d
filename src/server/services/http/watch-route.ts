/**
 * A watch as server-sent events. The gateway is polled only when the client has taken the previous
 * events, so a slow client makes the watch fall behind and not the node's memory grow.
 */
import { z } from 'zod'
import { invalid, RingKvError } from '../../../base/errors.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  pageFailed,
  scannedPageOf,
  SyncedWatch,
  type Polled,
} from '../../../net/wire/synced-watch.ts'
import { bytesOfBase64 } from '../../../versions/json/notation.ts'
import { checkEmptyPartition, partitionKeyOf, prefixOf } from './collection-prefix.ts'
import type { Exchange } from './exchange.ts'
import { jsonText } from './json-writer.ts'
import { EVENTS_TYPE } from './media-types.ts'
import { opaqueText } from './notation.ts'
import { detailsOf, isTransient, problemOf, problemReply, type Reply } from './replies.ts'
import { watchQuery } from './request-schemas.ts'
import { rowOf, type Row } from './results.ts'
import { KEYSPACE_PATH, type ApiRequest, type Route } from './route.ts'
import { bytesOfParameter } from './target.ts'

type WatchQuery = z.infer<typeof watchQuery>
type WatchRequest = wire.WatchRequest.$Properties
/** Returns the text of the next events. A timeout of 0 waits for them indefinitely. */
type NextEvents = (timeoutMs: number) => Promise<string>

interface Change {
  readonly keyBytes: Uint8Array
  readonly timestamp: number
  readonly data: Row
}

interface Batch extends Polled<Change> {
  readonly uncovered: number
}

/** Events are always UTF-8, but without the charset, general HTTP clients assume Latin-1. */
const HEADERS = { 'content-type': `${EVENTS_TYPE}; charset=utf-8`, 'x-accel-buffering': 'no' }
/** JSON allows these in a string, but line readers such as Python's end a line at them. */
const UNICODE_LINE_BREAK = /[\u0085\u2028\u2029]/g
/** After this many milliseconds a client reconnects. */
const RECONNECT_MS = 1000
/**
 * How long the status of a resumed watch waits for the leaders to reject its token, in
 * milliseconds. A later rejection is a `failure` event.
 */
const RESUME_CHECK_MS = 500

export const watchRoute: Route<WatchQuery> = {
  method: 'GET',
  path: `${KEYSPACE_PATH}/watch`,
  name: 'watch',
  summary: 'Streams the changes of keys as server-sent events.',
  kind: 'watch',
  query: watchQuery,
  headers: ['last-event-id'],
  response: {
    [EVENTS_TYPE]: z
      .string()
      .describe(
        'Events named put and delete, whose data is a Row; progress, with a Progress; synced, with a Synced; and failure, with a Problem.',
      ),
  },
  handle: watch,
  replyTo,
}

/** `EventSource` gives up on any status but 200, so a transient error is an empty stream. */
function replyTo(error: RingKvError): Reply {
  if (!isTransient(error)) return problemReply(error)
  const delayMs = Math.max(RECONNECT_MS, problemOf(error).retryAfterMs ?? 0)
  return {
    status: 200,
    headers: { ...HEADERS, ...detailsOf(error).headers },
    body: Buffer.from(`: ${error.code}\nretry: ${delayMs}\n\n`),
  }
}

async function watch(request: ApiRequest<WatchQuery>): Promise<Reply | undefined> {
  const { exchange, responder } = request
  const { scheduler, timeouts } = exchange.options
  const body = { ...watchRequestOf(request), prefix: await prefixOf(request) }
  const resumedAt = opaqueText(body.token)
  if (resumedAt === undefined) await checkEmptyPartition(request)
  const next = (request.query.initial === true ? syncedEvents : plainEvents)(exchange, body)
  request.detach()
  // The first response of a new watch has no changes, so no change precedes the first id.
  const first = await next(resumedAt === undefined ? exchange.leftMs : RESUME_CHECK_MS)
  if (responder.isHead) return { status: 200, headers: HEADERS }
  const start = resumedAt === undefined ? '' : eventOf('progress', {}, resumedAt)
  responder.open(HEADERS)
  const comments = scheduler.every(timeouts.commentMs, () => responder.writeIfIdle(':\n\n'))
  try {
    await responder.write(`retry: ${RECONNECT_MS}\n${start}${first}`)
    while (exchange.connected) await responder.write(await next(0))
  } catch (error) {
    if (!(error instanceof RingKvError)) throw error
    await responder.write(eventOf('failure', problemOf(error)))
  } finally {
    comments.cancel()
  }
  responder.close()
  return undefined
}

function plainEvents(exchange: Exchange, body: WatchRequest): NextEvents {
  return async (timeoutMs) => {
    const batch = await poll(exchange, body, timeoutMs)
    body.token = batch.token
    return eventsOf(batch)
  }
}

function syncedEvents(exchange: Exchange, body: WatchRequest): NextEvents {
  const { clusterId, clockReading, timeouts } = exchange.options
  let pollTimeoutMs = 0
  const watch = new SyncedWatch<Change, Batch>(body, {
    clusterId,
    now: clockReading,
    poll: (token, from) => poll(exchange, { ...body, token, from }, pollTimeoutMs),
    scan: (page) =>
      exchange
        .ask('scan', page, ({ scan }) => scannedPageOf(scan!, changeOf), timeouts.requestMs)
        .catch(pageFailed),
  })
  return async (timeoutMs) => {
    pollTimeoutMs = timeoutMs
    const batch = await watch.next()
    if (batch.kind === 'changes') return eventsOf(batch, batch.changes.at(-1))
    if (batch.kind === 'synced')
      return eventOf('synced', { timestamp: batch.timestamp }, opaqueText(batch.token))
    return batch.rows.map(({ row, token }) => eventOf('put', row.data, opaqueText(token))).join('')
  }
}

function poll(exchange: Exchange, body: WatchRequest, timeoutMs: number): Promise<Batch> {
  return exchange.ask(
    'watch',
    body,
    ({ watch: batch }) => ({
      changes: (batch!.events ?? []).map(changeOf),
      token: batch!.token!,
      resolved: batch!.resolved ?? 0,
      uncovered: batch!.uncoveredCount ?? 0,
    }),
    timeoutMs,
  )
}

function changeOf(row: wire.Row.$Properties): Change {
  const data = rowOf(row)
  return { keyBytes: row.key!, timestamp: data.timestamp, data }
}

function watchRequestOf(request: ApiRequest<WatchQuery>): WatchRequest {
  const { keyspace, query, headers } = request
  if (query.token !== undefined && query.from !== undefined)
    throw invalid('send from or token, not both')
  if (query.initial === true) checkInitial(query)
  const token = String(headers['last-event-id'] ?? '') || query.token
  return {
    keyspace,
    key: bytesOfParameter(query.key),
    start: bytesOfParameter(query.start),
    end: bytesOfParameter(query.end),
    partitionOf: partitionKeyOf(request),
    progressIntervalMs: query.progressIntervalMs ?? 0,
    ...(token === undefined
      ? { from: query.from ?? 0 }
      : { token: bytesOfBase64(token, 'the event id') }),
  }
}

/** The gateway would reject a bad selection only after the rows have been sent. */
function checkInitial({
  from,
  key,
  collection,
  prefix,
  start,
  end,
  partition,
  partitionOf = partition,
}: WatchQuery): void {
  if (from !== undefined) throw invalid('with initial, a watch starts now: omit from')
  if ([key, collection ?? prefix, start || end].filter(Boolean).length > 1)
    throw invalid('a watch takes only one of key, prefix, or start and end')
  if (key && partitionOf) throw invalid('a watch takes a key or a partition, not both')
}

/**
 * The token resumes after the whole batch, so no change but the last may have it.
 * @param last the change that gets it, besides the `progress` event
 */
function eventsOf({ changes, token, resolved, uncovered }: Batch, last?: Change): string {
  const id = opaqueText(token)
  const events = changes.map((change) =>
    eventOf(change.data.value ? 'put' : 'delete', change.data, change === last ? id : undefined),
  )
  const progress = { resolved: resolved || undefined, uncovered: uncovered || undefined }
  return events.join('') + eventOf('progress', progress, id)
}

function eventOf(name: string, data: object, id?: string): string {
  const line = jsonText(data).replace(
    UNICODE_LINE_BREAK,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
  return `event: ${name}\n${id === undefined ? '' : `id: ${id}\n`}data: ${line}\n\n`
}
