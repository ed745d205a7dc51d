/** One signed S3 request over HTTP, and the XML of its response. */
import { createHash } from 'node:crypto'
import * as http from 'node:http'
import * as https from 'node:https'
import { parseXml, XmlElement } from '@rgrove/parse-xml'
import { AwsV4Signer } from 'aws4fetch'
import type { S3Settings } from './s3-settings.ts'
import { FILE_BYTES_MAX } from './store.ts'

/** A request fails after this long without a byte in either direction, in milliseconds. */
const IDLE_MS = 30_000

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
    timeout: IDLE_MS,
    ca: settings.ca,
  }
  return new Promise((resolve, reject) => {
    const request = (signed.url.protocol === 'https:' ? https : http).request(signed.url, options)
    request.on('timeout', () => request.destroy(new Error(`no response for ${IDLE_MS / 1000} s`)))
    request.on('error', reject)
    request.on('response', (response) => void readResponse(response).then(resolve, reject))
    request.end(body)
  })
}

async function readResponse(response: http.IncomingMessage): Promise<S3Response> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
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
