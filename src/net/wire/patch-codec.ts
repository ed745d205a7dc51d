/**
 * The `patch` of a `PatchRequest`. `ifExists` selects a member of that oneof instead of setting a
 * flag, so a node that does not know it finds no patch and rejects the request.
 */
import { invalid } from '../../base/errors.ts'
import type { DocumentEdit } from '../../versions/edit.ts'
import type { wire } from './protobuf.ts'

export interface PatchText {
  readonly op: DocumentEdit['op']
  readonly text: string
  readonly ifExists: boolean
}

const FIELDS = [
  { field: 'jsonPatch', op: 'patch', ifExists: false },
  { field: 'mergePatch', op: 'mergePatch', ifExists: false },
  { field: 'jsonPatchIfExists', op: 'patch', ifExists: true },
  { field: 'mergePatchIfExists', op: 'mergePatch', ifExists: true },
] as const

export function patchField({ op, text, ifExists }: PatchText): wire.PatchRequest.$Properties {
  const { field } = FIELDS.find((row) => row.op === op && row.ifExists === ifExists)!
  return { [field]: text }
}

export function patchTextOf(request: wire.PatchRequest.$Properties): string | undefined {
  for (const { field } of FIELDS) if (typeof request[field] === 'string') return request[field]
  return undefined
}

/** @throws RingKvError INVALID_ARGUMENT */
export function patchOf(request: wire.PatchRequest.$Properties): PatchText {
  for (const { field, op, ifExists } of FIELDS) {
    const text = request[field]
    if (typeof text === 'string') return { op, text, ifExists }
  }
  throw invalid('a patch needs json_patch or merge_patch')
}
