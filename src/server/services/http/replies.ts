/** Complete responses, and errors as problem details (RFC 9457). */
import { STATUS_CODES } from 'node:http'
import type { z } from 'zod'
import {
  ERROR_TABLE,
  errorCodeOfWire,
  rejectionError,
  type ErrorCode,
  type RingKvError,
} from '../../../base/errors.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { jsonText } from './json-writer.ts'
import { operationText } from './operation-header.ts'
import type { problem } from './response-schemas.ts'
import { conflictOf, type Conflict } from './results.ts'

export const JSON_TYPE = 'application/json'
export const PROBLEM_TYPE = 'application/problem+json'

/** The headers of every response. */
export const COMMON_HEADERS = {
  'x-content-type-options': 'nosniff',
  'cache-control': 'private, no-cache, no-transform',
}

/** Lowercase names. No value is stored text. */
export type Headers = Record<string, string | number>

export interface Reply {
  readonly status: number
  readonly headers: Headers
  readonly body?: Buffer
}

/** The `details` of an error that becomes a response. */
interface ProblemDetails {
  /** Default: that of the code. */
  readonly status?: number
  readonly headers?: Headers
  readonly retryAfterMs?: number | undefined
  readonly conflicts?: Conflict[] | undefined
  readonly operation?: string | undefined
}

const RETRY_AFTER_MS_DEFAULT = 1000

export function jsonReply(body: object, headers: Headers = {}): Reply {
  return {
    status: 200,
    headers: { 'content-type': JSON_TYPE, ...headers },
    body: Buffer.from(jsonText(body)),
  }
}

export function httpError(code: ErrorCode, message: string, details: ProblemDetails): RingKvError {
  return rejectionError(code, message, details)
}

/** Bad input for which HTTP has a more specific status than 400. */
export function badRequest(status: number, message: string, headers: Headers = {}): RingKvError {
  return httpError('INVALID_ARGUMENT', message, { status, headers })
}

export function errorOfResponse(error: wire.Error.$Properties): RingKvError {
  return httpError(errorCodeOfWire(error.code ?? 0), error.message ?? '', {
    retryAfterMs: error.retryAfterMs || undefined,
    conflicts: error.conflicts?.length ? error.conflicts.map(conflictOf) : undefined,
    operation: error.id ? operationText(error.id) : undefined,
  })
}

export function detailsOf(error: RingKvError): ProblemDetails {
  return error.details ?? {}
}

/** Whether the request had no effect, and may succeed when it is sent again. */
export function isTransient({ code }: RingKvError): boolean {
  const { http } = ERROR_TABLE[code]
  return http === 429 || http === 503
}

export function problemOf(error: RingKvError): z.infer<typeof problem> {
  const { code, retry, message } = error
  const { status = ERROR_TABLE[code].http, retryAfterMs, conflicts, operation } = detailsOf(error)
  return {
    title: STATUS_CODES[status]!,
    status,
    detail: message.toWellFormed(),
    code,
    retry,
    retryAfterMs: isTransient(error)
      ? Math.ceil(retryAfterMs ?? RETRY_AFTER_MS_DEFAULT)
      : undefined,
    conflicts,
    operation,
  }
}

export function problemReply(error: RingKvError): Reply {
  const body = problemOf(error)
  const { status, retryAfterMs } = body
  const headers: Headers = { 'content-type': PROBLEM_TYPE, ...detailsOf(error).headers }
  if (retryAfterMs !== undefined) headers['retry-after'] = Math.ceil(retryAfterMs / 1000)
  if (status === 401) headers['www-authenticate'] = 'Bearer'
  return { status, headers, body: Buffer.from(jsonText(body)) }
}

/** The member `warnings` of a reply, which is absent if there are none. */
export function warningsOf(texts: readonly (string | null | undefined)[]): { warnings?: string[] } {
  const warnings = [...new Set(texts.flatMap((text) => text || []))]
  return warnings.length === 0 ? {} : { warnings }
}
