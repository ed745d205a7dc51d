/** One signed S3 request over HTTP, and the XML of its response. */
import { createHash } from 'node:crypto'
import * as http from 'node:http'
import * as https from 'node:https'
import { parseXml, XmlElement } from '@rgrove/parse-xml'
import { AwsV4Signer } from 'aws4fetch'
import { systemScheduler, type Scheduler, type Timer } from '../../base/clock.ts'
import type { S3Settings } from './s3-settings.ts'
import { FILE_BYTES_MAX } from './store.ts'

/** A request fails after this long without a byte in either direction, in milliseconds. */
const IDLE_MS = 30_000
/** An upload is written in pieces of this size, since only the end of a write shows progress. */
const PIECE_BYTES = 64 * 1024
/**
 * Written pieces can wait in socket buffers and proxies, where their progress is invisible. Each
 * extends the idle time, up to the number that such buffers hold.
 */
const BUFFERED = { msPerPiece: 1000, piecesMax: 128 }
/**
 * The time to connect to one of several addresses. The default of 250 ms fails on distant links.
 */
const ADDRESS_ATTEMPT_MS = 2000

export interface S3Request {
  readonly method: 'GET' | 'PUT' | 'DELETE'
  /** The encoded key or query, relative to the bucket's URL. */
  readonly target: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: Buffer
}

export interface S3Response {
  readonly status: number
  readonly headers: http.IncomingHttpHeaders
  readonly body: Buffer
}

/** Rejects if the connection fails or the response is incomplete. Redirects are not followed. */
export async function sendS3Request(
  settings: S3Settings,
  { method, target, headers, body = Buffer.alloc(0) }: S3Request,
  signal?: AbortSignal,
  scheduler: Pick<Scheduler, 'after'> = systemScheduler,
): Promise<S3Response> {
  const signed = await new AwsV4Signer({
    ...settings.credentials,
    service: 's3',
    region: settings.region,
    method,
    url: settings.bucketUrl + target,
    headers: {
      ...headers,
      'x-amz-content-sha256': createHash('sha256').update(body).digest('hex'),
    },
  }).sign()
  const options = {
    method,
    headers: {
      ...Object.fromEntries(signed.headers),
      ...(method === 'PUT' && { 'content-length': body.length }),
    },
    autoSelectFamilyAttemptTimeout: ADDRESS_ATTEMPT_MS,
    signal,
    ca: settings.ca,
  }
  const request = (signed.url.protocol === 'https:' ? https : http).request(signed.url, options)
  return exchange(request, body, scheduler)
}

async function exchange(
  request: http.ClientRequest,
  body: Buffer,
  scheduler: Pick<Scheduler, 'after'>,
): Promise<S3Response> {
  let timer: Timer | undefined
  let hasEnded = false
  const expectProgressIn = (ms: number): void => {
    timer?.cancel()
    if (hasEnded) return
    timer = scheduler.after(ms, () => request.destroy(new Error(`no response for ${ms / 1000} s`)))
  }
  const write = (index: number): void => {
    expectProgressIn(IDLE_MS + Math.min(index, BUFFERED.piecesMax) * BUFFERED.msPerPiece)
    const rest = body.subarray(index * PIECE_BYTES)
    if (rest.length <= PIECE_BYTES) request.end(rest)
    else {
      request.write(rest.subarray(0, PIECE_BYTES), (error) => {
        if (!error && !hasEnded) write(index + 1)
      })
    }
  }
  try {
    return await new Promise((resolve, reject) => {
      request.on('error', reject)
      request.on('response', (response) => {
        readResponse(response, () => expectProgressIn(IDLE_MS)).then(resolve, reject)
      })
      write(0)
    })
  } finally {
    hasEnded = true
    timer?.cancel()
    // A server can refuse an upload without reading it.
    if (!request.writableFinished) request.destroy()
  }
}

async function readResponse(
  response: http.IncomingMessage,
  onProgress: () => void,
): Promise<S3Response> {
  onProgress()
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    onProgress()
    bytes += chunk.length
    if (bytes > FILE_BYTES_MAX) throw new Error('the response is too large')
    chunks.push(chunk)
  }
  return {
    status: response.statusCode ?? 0,
    headers: response.headers,
    body: Buffer.concat(chunks),
  }
}

/** The root element of a response; undefined if it is not well-formed XML with this root. */
export function rootOf(body: Buffer, name: string): XmlElement | undefined {
  try {
    const { root } = parseXml(body.toString('utf8'))
    return root?.name === name ? root : undefined
  } catch {
    return undefined
  }
}

export function childrenOf(parent: XmlElement | undefined, name: string): XmlElement[] {
  return (parent?.children ?? []).filter(
    (child): child is XmlElement => child instanceof XmlElement && child.name === name,
  )
}

/** The text of the first child with this name; empty if there is none. */
export function textOf(parent: XmlElement | undefined, name: string): string {
  return childrenOf(parent, name)[0]?.text ?? ''
}
