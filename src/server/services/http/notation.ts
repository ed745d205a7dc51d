/** The keys and values of the gateway in the JSON notation (src/versions/json/notation.ts). */
import { isUtf8 } from 'node:buffer'
import type { wire } from '../../../net/wire/protobuf.ts'
import { ScalarRun } from '../../../net/wire/scalar-run.ts'
import { bytesOfBase64 } from '../../../versions/json/notation.ts'
import { RawJson } from './json-writer.ts'

type Value = wire.Value.$Properties
type Scalar = wire.Scalar.$Properties
type Bytes = Uint8Array | null | undefined
export type JsonKey = string | { readonly bytes: string }

export function keyOfJson(key: JsonKey): Buffer {
  return typeof key === 'string' ? Buffer.from(key) : bytesOfBase64(key.bytes, 'key')
}

function viewOf(bytes: Bytes): Buffer {
  return bytes ? Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length) : Buffer.alloc(0)
}

export function jsonOfKey(key: Bytes): JsonKey {
  const bytes = viewOf(key)
  return isUtf8(bytes) ? bytes.toString() : { bytes: bytes.toString('base64') }
}

/** A context, cursor or resume token as base64url; undefined if it is empty. */
export function opaqueText(bytes: Bytes): string | undefined {
  return bytes?.length ? viewOf(bytes).toString('base64url') : undefined
}

export function jsonOfValue(value: Value | null | undefined): RawJson | undefined {
  if (!value) return undefined
  if (typeof value.json === 'string') return new RawJson(`{"json":${value.json}}`)
  return value.list ? jsonOfList(value.list.elements) : new RawJson(scalarText(value))
}

export function jsonOfList(elements: readonly Scalar[] | null | undefined): RawJson {
  const parts = elements?.[0] instanceof ScalarRun ? elements[0].parts() : [elements ?? []]
  // Unlike `join`, concatenation does not copy the text.
  let text = ''
  for (const part of parts) text += `${text === '' ? '' : ','}${part.map(scalarText).join(',')}`
  return new RawJson(`[${text}]`)
}

/** An integer that a double cannot hold is tagged, so that no JSON library rounds it. */
function scalarText({ int, string, bytes }: Omit<Scalar, 'kind'>): string {
  if (typeof string === 'string') return JSON.stringify(string)
  if (bytes) return `{"bytes":"${viewOf(bytes).toString('base64')}"}`
  return Number.isSafeInteger(Number(int)) ? String(int) : `{"int":"${String(int)}"}`
}
