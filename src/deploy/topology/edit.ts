/** Edits a topology file in place, preserving all other content exactly. */
import { isScalar, parseDocument } from 'yaml'

/** Replaces `cluster.version` in the text. */
export function withVersion(text: string, version: string): string {
  const value = parseDocument(text.replace(/\r(?!\n)/g, '\n')).getIn(['cluster', 'version'], true)
  if (!isScalar(value) || !value.range) throw new Error('the topology has no cluster.version')
  const [begin, end] = value.range
  return `${text.slice(0, begin)}${version}${text.slice(end)}`
}
