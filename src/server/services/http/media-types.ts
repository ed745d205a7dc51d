/** Values as the bodies of requests and responses. The media type selects the type of the value. */
import { isUtf8 } from 'node:buffer'
import { describeTyped } from '../../../base/describe-value.ts'
import { invalid, type RingKvError } from '../../../base/errors.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { jsonOfValue } from './notation.ts'
import { badRequest, JSON_TYPE } from './replies.ts'
import { withoutMark } from './target.ts'

export const TEXT_TYPE = 'text/plain'
export const BYTES_TYPE = 'application/octet-stream'
export const NOTATION_TYPE = 'application/vnd.ringkv.value+json'
export const JSON_PATCH_TYPE = 'application/json-patch+json'
export const MERGE_PATCH_TYPE = 'application/merge-patch+json'
export const EVENTS_TYPE = 'text/event-stream'
/** What curl and Python send when no type is given. It says nothing about the body. */
const DEFAULT_TYPE = 'application/x-www-form-urlencoded'

const CHARSET = /;\s*charset\s*=\s*"?([^\s";]*)/i
const UTF8_CHARSET = /^(utf-?8|us-ascii)$/i
const LOOKS_LIKE_JSON = /^\s*[{[]/

/**
 * The media type of a request, without parameters; empty if the client chose none.
 * @param accepted may include the empty type
 * @throws RingKvError INVALID_ARGUMENT with status 415
 */
export function mediaTypeOf(header: string | undefined, accepted: readonly string[]): string {
  const named = (header ?? '').split(';', 1)[0]!.trim().toLowerCase()
  const type = named === DEFAULT_TYPE ? '' : named
  if (!accepted.includes(type)) {
    throw unsupported(
      type === '' ? 'the body needs a type' : `this request does not take ${describeTyped(type)}`,
      accepted,
    )
  }
  const charset = CHARSET.exec(header ?? '')?.[1]
  if (charset === undefined || type === BYTES_TYPE || UTF8_CHARSET.test(charset)) return type
  throw badRequest(415, `text must be UTF-8, not ${describeTyped(charset)}`)
}

function unsupported(problem: string, types: readonly string[]): RingKvError {
  const headers = types.filter((type) => type !== '').map((type) => `"Content-Type: ${type}"`)
  return badRequest(415, `${problem}: add the header ${headers.join(' or ')}`)
}

/** The value of a body that is not in the notation. @throws RingKvError INVALID_ARGUMENT */
export function valueOfBody(type: string, body: Buffer): wire.Value.$Properties {
  if (type === BYTES_TYPE) return { bytes: body }
  if (!isUtf8(body)) {
    throw invalid(`the body is not UTF-8 text: to store bytes, send "Content-Type: ${BYTES_TYPE}"`)
  }
  const text = body.toString()
  if (type === JSON_TYPE) return { json: withoutMark(text) }
  if (type === TEXT_TYPE || !LOOKS_LIKE_JSON.test(text)) return { string: text }
  throw unsupported('the body could be a document or a string', [JSON_TYPE, TEXT_TYPE])
}

export function bodyOfValue(value: wire.Value.$Properties): { type: string; body: Buffer } {
  const { json, string, bytes } = value
  if (typeof json === 'string') return { type: JSON_TYPE, body: Buffer.from(json) }
  if (typeof string === 'string')
    return { type: `${TEXT_TYPE}; charset=utf-8`, body: Buffer.from(string) }
  if (bytes) return { type: BYTES_TYPE, body: Buffer.from(bytes) }
  return { type: NOTATION_TYPE, body: Buffer.from(jsonOfValue(value)!.text) }
}
