/**
 * Decides whether a request may use the console, which acts with the operator's credentials.
 *
 * The token keeps out other users of the machine. It is the first segment of every path, and not a
 * cookie, because browsers send a cookie to all ports of a host. The `Host` check defeats DNS
 * rebinding, and the `Origin` check other web pages.
 */
import { timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'

export const LOOPBACK = '127.0.0.1'

export interface Rejection {
  readonly status: number
  readonly reason: string
}

export function rejectionOf(
  { method, url = '', headers }: Pick<IncomingMessage, 'method' | 'url' | 'headers'>,
  port: number,
  token: string,
): Rejection | undefined {
  const hosts = [LOOPBACK, 'localhost'].map((name) => new URL(`http://${name}:${port}`).host)
  const host = headers.host ?? ''
  if (!hosts.includes(host)) {
    return { status: 403, reason: `the Host header must be ${hosts.join(' or ')}` }
  }
  if (headers.origin !== undefined && headers.origin !== `http://${host}`) {
    return { status: 403, reason: 'requests from other origins are not allowed' }
  }
  if (!isToken(/^\/([^/?]*)/.exec(url)?.[1] ?? '', token)) {
    return {
      status: 403,
      reason: 'the token is missing or wrong: open the whole address that the console printed',
    }
  }
  if (method !== 'GET' && method !== 'HEAD') {
    return { status: 405, reason: 'the console is read-only' }
  }
  return undefined
}

function isToken(given: string, token: string): boolean {
  const [left, right] = [Buffer.from(given), Buffer.from(token)]
  return left.length === right.length && timingSafeEqual(left, right)
}

/** Sent with every response. Trusted Types make any assignment of HTML text an error. */
export const SECURITY_HEADERS = {
  'content-security-policy': [
    "default-src 'none'",
    ...['script', 'style', 'img', 'connect'].map((kind) => `${kind}-src 'self'`),
    ...['base-uri', 'form-action', 'frame-ancestors'].map((name) => `${name} 'none'`),
    "require-trusted-types-for 'script'",
  ].join('; '),
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
} as const
