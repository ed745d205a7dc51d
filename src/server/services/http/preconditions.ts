/** Conditional requests (RFC 9110). The entity tag of a version is its context. */
import type { IncomingHttpHeaders } from 'node:http'
import { invalid, type RingKvError } from '../../../base/errors.ts'
import { decodeBase64 } from '../../../versions/json/notation.ts'
import { httpError } from './replies.ts'
import type { Conflict } from './results.ts'

const TAG = /^(W\/)?"([^"]*)"$/

export type Precondition =
  | { readonly kind: 'exists' | 'absent' }
  | { readonly kind: 'version'; readonly context: Buffer }
  /** The tag is weak, or is no context. */
  | { readonly kind: 'impossible' }

/** @throws RingKvError INVALID_ARGUMENT */
export function ifMatchOf({ 'if-match': header }: IncomingHttpHeaders): Precondition | undefined {
  if (header === undefined) return undefined
  if (header === '*') return { kind: 'exists' }
  const [, weak, tag] = TAG.exec(header) ?? []
  if (tag === undefined) throw invalid('If-Match takes * or one ETag, with its quotation marks')
  const context = weak === undefined ? decodeBase64(tag) : undefined
  // An empty context would make the write unconditional.
  return context?.length ? { kind: 'version', context } : { kind: 'impossible' }
}

/** @throws RingKvError INVALID_ARGUMENT */
export function preconditionOfWrite(headers: IncomingHttpHeaders): Precondition | undefined {
  const { 'if-none-match': ifNoneMatch } = headers
  if (ifNoneMatch === undefined) return ifMatchOf(headers)
  if (ifNoneMatch !== '*') throw invalid('on a write, If-None-Match takes only *')
  if (headers['if-match'] !== undefined) throw invalid('send If-Match or If-None-Match, not both')
  return { kind: 'absent' }
}

/** Whether the client of a read already has this version. Here weak tags match too. */
export function isNotModified(
  { 'if-none-match': header }: IncomingHttpHeaders,
  context: string,
): boolean {
  if (header === undefined) return false
  return header === '*' || header.split(',').some((tag) => TAG.exec(tag.trim())?.[2] === context)
}

const FAILURES: Readonly<Record<Precondition['kind'], string>> = {
  exists: 'the key has no value',
  absent: 'the key has a value',
  version:
    'the version in If-Match is not the newest, or is deleted or expired: read the key again, ' +
    'and use "If-None-Match: *" if it has no value',
  impossible:
    'the tag in If-Match is weak, or is not from this key: send the RingKV-Context of a read, in quotation marks',
}

export function preconditionFailed({ kind }: Precondition, conflicts?: Conflict[]): RingKvError {
  return httpError('CONFLICT', FAILURES[kind], { status: 412, conflicts })
}
