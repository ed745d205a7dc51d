/** Converts the definitions of indexes to and from their messages. */
import {
  indexSpec,
  type CollectionSpec,
  type FieldType,
  type IndexSpec,
} from '../../model/collections.ts'
import { invalid } from '../../base/errors.ts'
import { keyOfBytes } from '../../base/ids.ts'
import type { wire } from './protobuf.ts'

type Definition = wire.IndexDefinition.$Properties

/** With a type, `fields` stays empty. */
export function encodeIndex({ name, fields, types }: IndexSpec): Definition {
  if (types === undefined) return { name, fields: [...fields] }
  return { name, typedFields: fields.map((path, at) => ({ path, type: types[at] ?? '' })) }
}

/** The result still needs validation. */
export function decodeIndex({ name, fields, typedFields }: Definition): IndexSpec {
  if (!typedFields?.length) return { name: name ?? '', fields: fields ?? [] }
  if (fields?.length) throw invalid('an index has fields or typed_fields, not both')
  return decodeIndexInfo({
    name: name ?? '',
    fields: typedFields.map(({ path }) => path ?? ''),
    types: typedFields.map(({ type }) => type ?? ''),
  })
}

export function decodeIndexInfo({ name, fields, types }: wire.IndexInfo.$Properties): IndexSpec {
  const decoded = (types ?? []).map((type) => (type === '' ? null : (type as FieldType)))
  return indexSpec({ name: name ?? '', fields: fields ?? [], types: decoded })
}

export function decodeCollection(info: wire.CollectionInfo.$Properties): CollectionSpec {
  return {
    name: info.name!,
    prefix: keyOfBytes(info.prefix!),
    merge: info.merge!.map(({ path, rule }) => ({ path: path!, rule: rule! })),
    indexes: info.indexes!.map(decodeIndexInfo),
  }
}
