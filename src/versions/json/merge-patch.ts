/**
 * Applies a JSON Merge Patch (RFC 7396). The result is nested no deeper than the document or the
 * patch. The rejection message is stored in abort records and must not change (see
 * txn/stored-messages.ts).
 */
import type { EditResult } from '../edit.ts'
import { JsonNode, NO_CHILDREN } from './node.ts'
import { memberText, objectText } from './text.ts'

/** @param bytesMax the size to which the text may grow */
export function applyMergePatch(text: string, patch: string, bytesMax: number): EditResult {
  const value = patched(new JsonNode(text), new JsonNode(patch))
  const parsedBytes = text.length + patch.length
  if (value.length <= Math.max(bytesMax, text.length)) {
    return { kind: 'edited', value: { type: 'json', value }, parsedBytes }
  }
  const message = `the document would have ${value.length} bytes, the limit is ${bytesMax}`
  return { kind: 'rejected', code: 'VALUE_TOO_LARGE', message, parsedBytes }
}

function patched(target: JsonNode | undefined, patch: JsonNode): string {
  if (!patch.isObject) return patch.text
  const old = target?.isObject === true ? target.children() : NO_CHILDREN
  const members: string[] = []
  let next = 0
  patch.visitChildren((change, name) => {
    const from = next
    while (next < old.count && old.name(next) < name) next++
    if (next > from) members.push(old.text(from, next))
    const member = next < old.count && old.name(next) === name ? old.node(next++) : undefined
    if (change.text !== 'null') members.push(memberText(name, patched(member, change)))
  })
  if (next < old.count) members.push(old.text(next, old.count))
  return objectText(members)
}
