/**
 * Applies a JSON Merge Patch (RFC 7396). The result is nested no deeper than the document or the
 * patch. The rejection message is stored in abort records and must not change (see
 * txn/stored-messages.ts).
 */
import type { EditResult } from '../edit.ts'
import { JsonNode } from './node.ts'
import { objectText } from './text.ts'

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
  const changes = patch.members()
  const members = new Map<string, string>()
  const changed = new Map<string, JsonNode>()
  if (target?.isObject === true) {
    target.visitChildren((member, name) => {
      if (changes.has(name)) changed.set(name, member)
      else members.set(name, member.text)
    })
  }
  for (const [name, change] of changes) {
    if (change.text !== 'null') members.set(name, patched(changed.get(name), change))
  }
  return objectText(members)
}
