/**
 * A watch as server-sent events. The gateway is polled only when the client has taken the previous
 * events, so a slow client makes the watch fall behind and not the node's memory grow.
 */
import { z } from 'zod'
import { invalid, RingKvError } from '../../../base/errors.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { inTime } from '../../../base/sleep.ts'
import type { SyncBatch } from '../../../net/wire/synced-watch.ts'
import { changeEvents, syncedEvents, type WatchEvents } from '../../../net/wire/watch-events.ts'
import { bytesOfBase64 } from '../../../versions/json/notation.ts'
import { partitionKeyOf, prefixOf } from './collection-prefix.ts'
import { jsonText } from './json-writer.ts'
import { EVENTS_TYPE } from './media-types.ts'
import { opaqueText } from './notation.ts'
import { detailsOf, isTransient, problemOf, problemReply, type Reply } from './replies.ts'
import { watchQuery } from './request-schemas.ts'
import { KEYSPACE_PATH, type ApiRequest, type Route } from './route.ts'
import { bytesOfParameter } from './target.ts'
import { streamHost, type Batch, type Change } from './watch-host.ts'

type WatchQuery = z.infer<typeof watchQuery>
type WatchRequest = wire.WatchRequest.$Properties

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
/** Events are written in pieces of about this many characters, since each has a token. */
const WRITE_LENGTH = 1 << 16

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
  const { scheduler } = exchange.options
  const body = { ...watchRequestOf(request), prefix: await prefixOf(request) }
  const resumedAt = opaqueText(body.token)
  const host = streamHost(exchange, body)
  const events = (request.query.initial === true ? syncedEvents : changeEvents)(body, host)
  request.detach()
  try {
    // The first response of a new watch has no changes, so no change precedes the first id.
    const first = events.next()
    await (resumedAt === undefined ? first : inTime(scheduler, RESUME_CHECK_MS, first))
    if (responder.isHead) return { status: 200, headers: HEADERS }
    const start = resumedAt === undefined ? '' : eventOf('progress', { resolved: 0 }, resumedAt)
    await stream(request, `retry: ${RECONNECT_MS}\n${start}`, events, first)
    return undefined
  } finally {
    host.release()
  }
}

async function stream(
  { exchange, responder }: ApiRequest<WatchQuery>,
  start: string,
  events: WatchEvents<Change, Batch>,
  first: Promise<SyncBatch<Change, Batch>>,
): Promise<void> {
  const { scheduler, timeouts } = exchange.options
  responder.open(HEADERS)
  const comments = scheduler.every(timeouts.commentMs, () => responder.writeIfIdle(':\n\n'))
  try {
    await responder.write(start)
    for (let next = first; ; next = events.next()) {
      let piece = ''
      for (const text of textsOf(await next, events)) {
        if ((piece += text).length < WRITE_LENGTH) continue
        await responder.write(piece)
        piece = ''
      }
      await responder.write(piece)
      if (!exchange.connected) break
    }
  } catch (error) {
    if (!(error instanceof RingKvError)) throw error
    await responder.write(eventOf('failure', problemOf(error)))
  } finally {
    comments.cancel()
  }
  responder.close()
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

function* textsOf(
  batch: SyncBatch<Change, Batch>,
  events: WatchEvents<Change, Batch>,
): Generator<string> {
  if (batch.kind === 'rows') {
    for (const { row, token } of batch.rows) yield eventOf('put', row.data, opaqueText(token))
  } else if (batch.kind === 'synced') {
    yield eventOf('synced', { timestamp: batch.timestamp }, opaqueText(batch.token))
  } else {
    const { changes, token, resolved, uncovered } = batch
    for (const change of changes) {
      const id = opaqueText(change === changes.at(-1) ? token : events.tokenAfter(change))
      yield eventOf(change.data.value ? 'put' : 'delete', change.data, id)
    }
    const progress = { resolved, uncovered: uncovered || undefined }
    yield eventOf('progress', progress, opaqueText(token))
  }
}

function eventOf(name: string, data: object, id?: string): string {
  const line = jsonText(data).replace(
    UNICODE_LINE_BREAK,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
  return `event: ${name}\n${id === undefined ? '' : `id: ${id}\n`}data: ${line}\n\n`
}
