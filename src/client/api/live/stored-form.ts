/** Gives documents and filters the form in which a node compares them. */
import type { IndexSpec } from '../../../model/collections.ts'
import type { Key } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { IndexQuery, ValueBound } from '../../../versions/indexes/types.ts'
import { parseJson } from '../../../versions/json/canonicalize.ts'
import type { Value } from '../../../versions/value.ts'
import { documentText, isDocument } from '../../wire/documents.ts'

export function storedDocument(value: unknown): Value | undefined {
  return isDocument(value) ? parseJson(documentText(value, () => 'a document')) : undefined
}

/** The node checks whether the filter fits the index. */
export function storedQuery(
  prefix: Key,
  { fields, types }: IndexSpec,
  { equals, gt, gte, lt, lte, startsWith }: wire.IndexFilter.$Properties,
): IndexQuery {
  const conditions = {
    equals: equals!.map((text) => parseJson(text).value),
    lower: boundOf(gt, false) ?? boundOf(gte, true),
    upper: boundOf(lt, false) ?? boundOf(lte, true),
    startsWith: startsWith ? parseJson(startsWith).value : undefined,
  }
  return { prefix, fields, types, ...conditions }
}

function boundOf(text: string | null | undefined, inclusive: boolean): ValueBound | undefined {
  return text ? { value: parseJson(text).value, inclusive } : undefined
}
