/** Output layouts for collections and their indexes. */
import { fieldLabels } from '../../../model/collections.ts'
import { decodeIndexInfo } from '../../../net/wire/index-definitions.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { jsonOfKey } from '../../../syntax/exact-json.ts'
import { nameOfKey } from '../../../syntax/key-names.ts'
import type { Layout, Output } from '../output/output.ts'

export type Collection = wire.CollectionInfo.$Properties
type Index = wire.IndexInfo.$Properties

export const COLLECTIONS: Layout<Collection> = {
  columns: [
    { title: 'collection', text: ({ name }) => name! },
    { title: 'keyspace', text: ({ keyspace }) => keyspace! },
    { title: 'prefix', text: prefixText },
    { title: 'indexes', text: ({ indexes }) => indexes!.map(indexSummary).join(', ') },
    { title: 'merge', text: rulesText, wide: true },
  ],
  data: (collection) => ({
    name: collection.name,
    keyspace: collection.keyspace,
    prefix: jsonOfKey(collection.prefix!),
    merge: Object.fromEntries(collection.merge!.map(({ path, rule }) => [path!, rule!])),
    indexes: collection.indexes!.map(INDEXES.data),
  }),
  name: ({ name }) => name!,
  empty: 'no collections',
}

const INDEXES: Layout<Index> = {
  columns: [
    { title: 'index', text: ({ name }) => name! },
    { title: 'fields', text: (index) => fieldLabels(decodeIndexInfo(index)).join(', ') },
    { title: 'state', text: stateText },
  ],
  data: ({ name, fields, types, progress, building }) => ({
    name,
    fields,
    ...(types!.length > 0 && { types: types!.map((type) => type || null) }),
    progress,
    building: building!.map((build) => ({ node: build.node, progress: build.progress })),
  }),
  name: ({ name }) => name!,
  empty: 'no indexes',
}

export function printCollection(output: Output, collection: Collection): void {
  if (output.structured) output.data(COLLECTIONS.data(collection))
  else if (output.format === 'name') output.line(collection.name!)
  else {
    output.fields([
      ['collection', collection.name!],
      ['keyspace', collection.keyspace!],
      ['prefix', prefixText(collection)],
      ['merge', rulesText(collection)],
    ])
    output.list({ ...INDEXES, rows: collection.indexes! })
  }
}

export function indexSummary({ name, progress }: Index): string {
  return progress === 1 ? name! : `${name} (${percent(progress!)})`
}

function stateText({ building }: Index): string {
  const nodes = building!.map(({ node, progress }) => `node ${node} ${percent(progress!)}`)
  return nodes.length === 0 ? 'ready' : `building: ${nodes.join(', ')}`
}

function prefixText({ prefix }: Collection): string {
  return nameOfKey(prefix!) || '(all keys)'
}

function rulesText({ merge }: Collection): string {
  return merge!.map(({ path, rule }) => `${path}=${rule}`).join(', ')
}

function percent(progress: number): string {
  return `${Math.floor(progress * 100)}%`
}
