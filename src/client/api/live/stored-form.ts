/** Gives documents and filters the form in which a node compares them. */
import type { Index } from '../../../base/collections.ts'
import type { Key } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { QueryFilter } from '../../../versions/indexes/index-query.ts'
import type { ValueBound } from '../../../versions/indexes/types.ts'
import { parseJson } from '../../../versions/json/canonicalize.ts'
import type { Value } from '../../../versions/value.ts'
import { documentText, isDocument } from '../../wire/documents.ts'

export function storedDocument(value: unknown): Value | undefined {
  return isDocument(value) ? parseJson(documentText(value, () => 'a document')) : undefined
}

/** The node checks whether the filter fits the index. */
export function storedFilter(
  prefix: Key,
  { fields, types }: Index,
  { equals, gt, gte, lt, lte, startsWith }: wire.IndexFilter.$Properties,
): QueryFilter {
  const conditions = {
    equals: equals!.map((text) => parseJson(text).value),
    lower: boundOf(gt, false) ?? boundOf(gte, true),
    upper: boundOf(lt, false) ?? boundOf(lte, true),
    startsWith: startsWith ? parseJson(startsWith).value : undefined,
  }
  return new QueryFilter({ prefix, fields, types, ...conditions }, false)
}

function boundOf(text: string | null | undefined, inclusive: boolean): ValueBound | undefined {
  return text ? { value: parseJson(text).value, inclusive } : undefined
}
