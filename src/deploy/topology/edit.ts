/** Edits a topology file in place, preserving all other content exactly. */
import { isUtf8 } from 'node:buffer'
import { isScalar, parseDocument } from 'yaml'
import { decodeText, encodingOf } from '../../base/text-encoding.ts'

/** Replaces `cluster.version` in a file. UTF-16 becomes UTF-8; 8-bit comments keep their bytes. */
export function fileWithVersion(file: Buffer, version: string): Buffer {
  const { name, markBytes } = encodingOf(file)
  if (name !== 'utf-8' || isUtf8(file)) return Buffer.from(withVersion(decodeText(file), version))
  return Buffer.from(withVersion(file.toString('latin1', markBytes), version), 'latin1')
}

/** Replaces `cluster.version` in the text. */
export function withVersion(text: string, version: string): string {
  const value = parseDocument(text.replace(/\r(?!\n)/g, '\n')).getIn(['cluster', 'version'], true)
  if (!isScalar(value) || !value.range) throw new Error('the topology has no cluster.version')
  const [begin, end] = value.range
  return `${text.slice(0, begin)}${version}${text.slice(end)}`
}
