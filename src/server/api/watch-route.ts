/**
 * A watch as server-sent events. The gateway is polled only when the client has taken the previous
 * events, so a slow client makes the watch fall behind and not the node's memory grow.
 */
import { z } from 'zod'
import { invalid, RingKvError } from '../../base/errors.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { bytesOfBase64 } from '../../versions/json/notation.ts'
import { jsonText } from './json-writer.ts'
import { EVENTS_TYPE } from './media-types.ts'
import { opaqueText } from './notation.ts'
import { detailsOf, isTransient, problemOf, problemReply, type Reply } from './replies.ts'
import { watchQuery } from './request-schemas.ts'
import { rowOf } from './results.ts'
import { KEYSPACE_PATH, type ApiRequest, type Route } from './route.ts'
import { bytesOfParameter } from './target.ts'

type WatchQuery = z.infer<typeof watchQuery>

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
        'Events named put and delete, whose data is a Row; progress, with a Progress; and failure, with a Problem.',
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
  const body = watchRequestOf(request)
  const resumedAt = opaqueText(body.token)
  const poll = (timeoutMs: number): Promise<string> =>
    exchange.ask(
      'watch',
      body,
      ({ watch: batch }) => {
        body.token = batch!.token!
        return eventsOf(batch!)
      },
      timeoutMs,
    )
  request.detach()
  // The first response of a new watch has no changes, so every stream starts with `progress`.
  const first = await poll(resumedAt === undefined ? exchange.leftMs : RESUME_CHECK_MS)
  if (responder.isHead) return { status: 200, headers: HEADERS }
  const start = resumedAt === undefined ? '' : eventOf('progress', {}, resumedAt)
  responder.open(HEADERS)
  const comments = scheduler.every(timeouts.commentMs, () => responder.writeIfIdle(':\n\n'))
  try {
    await responder.write(`retry: ${RECONNECT_MS}\n${start}${first}`)
    while (exchange.connected) await responder.write(await poll(0))
  } catch (error) {
    if (!(error instanceof RingKvError)) throw error
    await responder.write(eventOf('failure', problemOf(error)))
  } finally {
    comments.cancel()
  }
  responder.close()
  return undefined
}

function watchRequestOf({
  keyspace,
  query,
  headers,
}: ApiRequest<WatchQuery>): wire.WatchRequest.$Properties {
  if (query.token !== undefined && query.from !== undefined)
    throw invalid('send from or token, not both')
  const token = String(headers['last-event-id'] ?? '') || query.token
  return {
    keyspace,
    key: bytesOfParameter(query.key),
    prefix: bytesOfParameter(query.prefix),
    start: bytesOfParameter(query.start),
    end: bytesOfParameter(query.end),
    partitionOf: bytesOfParameter(query.partitionOf),
    progressIntervalMs: query.progressIntervalMs ?? 0,
    ...(token === undefined
      ? { from: query.from ?? 0 }
      : { token: bytesOfBase64(token, 'the event id') }),
  }
}

/** The token resumes after the whole batch, so only its last event may have it. */
function eventsOf({
  events,
  token,
  resolved,
  uncoveredCount,
}: wire.WatchResponse.$Properties): string {
  const changes = (events ?? []).map((row) => eventOf(row.value ? 'put' : 'delete', rowOf(row)))
  const progress = { resolved: resolved || undefined, uncovered: uncoveredCount || undefined }
  return changes.join('') + eventOf('progress', progress, opaqueText(token))
}

function eventOf(name: string, data: object, id?: string): string {
  const line = jsonText(data).replace(
    UNICODE_LINE_BREAK,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
  return `event: ${name}\n${id === undefined ? '' : `id: ${id}\n`}data: ${line}\n\n`
}
