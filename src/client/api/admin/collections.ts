/** Defines, reads and drops collections. These are calls of the Admin service. */
import {
  FIELD_TYPES,
  indexSpec,
  isFieldType,
  type FieldType,
  type IndexSpec,
} from '../../../model/collections.ts'
import { describeTyped } from '../../../base/describe-value.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes, keyString } from '../../../base/ids.ts'
import type { AdminFields, AdminMethod, AdminResponse } from '../../../net/wire/admin-calls.ts'
import { decodeIndexInfo, encodeIndex } from '../../../net/wire/index-definitions.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { isDocument } from '../../wire/documents.ts'
import { toKeyBound, type KeyInput } from '../../wire/keys.ts'
import { checkText } from '../../wire/texts.ts'
import { onAbort, reasonOf } from '../abort.ts'
import type { ClientCore } from '../client-core.ts'
import { decodeRules, encodeRules } from '../options/document-options.ts'
import { KnownKeys } from '../options/known-keys.ts'
import { flagOf, type KeyspaceOptions, type MergeRules } from '../options/options.ts'

/** An indexed field with a type. A range on it selects only values of that type. */
export interface TypedField<Path = string, Type = FieldType> {
  /** The field, as a JSON Pointer. */
  readonly path: Path
  /** The type of its values. */
  readonly type: Type
}

/** The definition of a collection, and the options of the call. */
export interface DefineCollectionOptions extends KeyspaceOptions {
  /**
   * The keys with this prefix belong to the collection. No prefix in a keyspace may start with
   * another, and it cannot be changed.
   */
  readonly prefix: KeyInput
  /**
   * The rules for every write with a context, after the write's own. They replace the stored rules.
   * Default: the stored rules stay.
   */
  readonly merge?: MergeRules | undefined
  /**
   * A `merge` that the collection has had before is taken for that of an earlier version of the
   * application, and removes or changes no stored rule. This applies it nevertheless.
   * Default: false.
   */
  readonly replaceMerge?: boolean | undefined
  /**
   * Accept a new prefix or pointer that looks like a mistake, such as `user:*` or `/at desc`.
   * Default: false.
   */
  readonly exactNames?: boolean | undefined
  /**
   * Indexes by name, at most 16. Each has 1 to 4 fields, as JSON Pointers. One field may contain
   * `*`, which indexes every element. Stored indexes that are not listed stay. Default: none.
   */
  readonly indexes?: Readonly<Record<string, readonly string[]>> | undefined
  /**
   * Wait until every node that is up has built the listed indexes. Only `signal` limits the wait.
   * Default: false.
   */
  readonly wait?: boolean | undefined
}

/** The stored definition of a collection. */
export interface CollectionInfo {
  /** The collection's name. */
  readonly name: string
  /** The name of its keyspace. */
  readonly keyspace: string
  /** The key prefix as text. Bytes that are not UTF-8 are escaped as `\xHH`. */
  readonly prefix: string
  /** The exact bytes of the prefix. */
  readonly prefixBytes: Uint8Array
  /** The stored merge rules. */
  readonly merge: MergeRules
  /** The indexes by name, oldest first. */
  readonly indexes: Readonly<Record<string, IndexInfo>>
}

/** An index of a collection. */
export interface IndexInfo {
  /** The indexed fields, as JSON Pointers. */
  readonly fields: readonly string[]
  /** The type of each field, or null. Absent if no field has one. */
  readonly types?: readonly (FieldType | null)[]
  /** The build on the slowest node that is up, from 0 to 1. It is 1 only when all have finished. */
  readonly progress: number
}

type Call = <Name extends AdminMethod>(
  name: Name,
  request: AdminFields<Name>,
) => Promise<AdminResponse<Name>>

const CALL = { keyspace: 1, timeoutMs: 1, signal: 1 }
const CALL_KEYS = new KnownKeys<KeyspaceOptions>('the options of this call', CALL)
const DEFINE_KEYS = new KnownKeys<DefineCollectionOptions>('the definition of a collection', {
  ...CALL,
  prefix: 1,
  merge: 1,
  replaceMerge: 1,
  exactNames: 1,
  indexes: 1,
  wait: 1,
})
const FIELD_KEYS = new KnownKeys<TypedField>('an indexed field', { path: 1, type: 1 })
/** Interval at which `wait` asks for the progress, in milliseconds. */
const POLL_MS = 250
/** The warnings of superseded merge rules that were emitted, one for each collection. */
const warned = new Set<string>()

/** See `RingKvClient.defineCollection`. */
export async function defineCollection(
  core: ClientCore,
  name: string,
  options: DefineCollectionOptions,
): Promise<CollectionInfo> {
  const definition = encodeDefinition(options)
  const { wait = false, signal } = options
  if (typeof wait !== 'boolean') throw invalid('wait must be true or false')
  const target = { keyspace: core.keyspaceOf(options), name: checkName('a collection', name) }
  return withAdmin(core, options, async (call) => {
    const { collection, mapVersion, warnings } = await call('DefineCollection', {
      ...target,
      ...definition,
    })
    for (const warning of warnings.filter((text) => !warned.has(text))) {
      warned.add(warning)
      process.emitWarning(`RingKV: ${warning}`, { code: 'RINGKV_DEFINITION' })
    }
    const names = wait ? definition.indexes.map((index) => index.name!) : []
    let info = collectionInfo(core, collection!)
    while (!names.every((index) => isBuilt(info, index))) {
      await core.pause(POLL_MS, signal)
      info = collectionInfo(core, await call('ShowCollection', { ...target, mapVersion }))
    }
    return info
  })
}

/** See `RingKvClient.getCollection`. */
export async function getCollection(
  core: ClientCore,
  name: string,
  options: KeyspaceOptions,
): Promise<CollectionInfo> {
  CALL_KEYS.require(options)
  const request = { keyspace: core.keyspaceOf(options), name: checkName('a collection', name) }
  return collectionInfo(
    core,
    await withAdmin(core, options, (call) => call('ShowCollection', request)),
  )
}

/** See `RingKvClient.listCollections`. */
export async function listCollections(
  core: ClientCore,
  options: KeyspaceOptions,
): Promise<CollectionInfo[]> {
  CALL_KEYS.require(options)
  const request = { keyspace: core.keyspaceOf(options) }
  const { collections } = await withAdmin(core, options, (call) => call('ListCollections', request))
  return collections.map((info) => collectionInfo(core, info))
}

/** See `RingKvClient.dropCollection`. */
export async function dropCollection(
  core: ClientCore,
  name: string,
  options: KeyspaceOptions,
): Promise<void> {
  CALL_KEYS.require(options)
  const request = { keyspace: core.keyspaceOf(options), name: checkName('a collection', name) }
  await withAdmin(core, options, (call) => call('DropCollection', request))
}

/** See `RingKvClient.dropIndex`. */
export async function dropIndex(
  core: ClientCore,
  collection: string,
  index: string,
  options: KeyspaceOptions,
): Promise<void> {
  CALL_KEYS.require(options)
  const request = {
    keyspace: core.keyspaceOf(options),
    name: checkName('a collection', collection),
    index: checkName('an index', index),
  }
  await withAdmin(core, options, (call) => call('DropIndex', request))
}

/** Aborting the signal, or closing the client, ends the call in flight. */
export async function withAdmin<Result>(
  core: ClientCore,
  options: KeyspaceOptions,
  use: (call: Call) => Promise<Result>,
): Promise<Result> {
  const { signal } = options
  signal?.throwIfAborted()
  const admin = core.openAdmin(core.timeoutMs(options))
  const stopOnClose = core.dispatcher.onClose(() => admin.close())
  const stopOnAbort = signal && onAbort(signal, () => admin.close())
  try {
    return await use((name, request) => admin.call(name, request))
  } catch (error) {
    const isUnknown = error instanceof RingKvError && error.code === 'OUTCOME_UNKNOWN'
    throw signal?.aborted === true && !isUnknown ? reasonOf(signal) : error
  } finally {
    stopOnClose()
    stopOnAbort?.()
    admin.close()
  }
}

export function redefinedError(name: string): RingKvError {
  return new RingKvError(
    'NOT_FOUND',
    `collection "${name}" has been defined again with another prefix: get a new handle with kv.collection()`,
  )
}

function isBuilt({ name, indexes }: CollectionInfo, index: string): boolean {
  if (Object.hasOwn(indexes, index)) return indexes[index]!.progress === 1
  throw new RingKvError('NOT_FOUND', `index "${index}" of "${name}" was dropped during its build`)
}

/** Checks the types. The node checks the contents. */
function encodeDefinition(options: DefineCollectionOptions) {
  if (!isDocument(options) || (options.prefix as unknown) === undefined) {
    throw invalid('a collection needs a key prefix, such as { prefix: "issue:" }')
  }
  DEFINE_KEYS.require(options)
  const { prefix, merge, indexes = {}, replaceMerge = false } = options
  if (typeof replaceMerge !== 'boolean') throw invalid('replaceMerge must be true or false')
  if (!isDocument(indexes)) {
    throw invalid('indexes must be an object of fields by name, such as { byState: ["/state"] }')
  }
  return {
    prefix: keyBytes(toKeyBound(prefix, 'the prefix')),
    replaceMerge,
    exactNames: flagOf('exactNames', options.exactNames),
    merge: merge === undefined ? null : { rules: encodeRules(merge, 'a collection') },
    indexes: Object.entries<unknown>(indexes).map(([name, fields]) =>
      encodeIndex(checkIndex(name, fields)),
    ),
  }
}

function checkIndex(name: string, fields: unknown): IndexSpec {
  const index = `index ${describeTyped(name)}`
  const list = Array.isArray(fields)
    ? Array.from(
        fields,
        (field: unknown) => (isDocument(field) ? field : { path: field }) as TypedField,
      )
    : undefined
  if (!list?.every(({ path }) => typeof path === 'string')) {
    throw invalid(
      `the fields of ${index} must be an array of JSON Pointers, such as ["/state"] or [{ path: "/at", type: "time" }]`,
    )
  }
  const types = list.map((field) => {
    FIELD_KEYS.require(field)
    checkText(field.path, `a field of ${index}`)
    const type = (field.type as unknown) ?? null
    if (type === null || isFieldType(type)) return type
    throw invalid(
      `a type in ${index} must be one of ${FIELD_TYPES.join(', ')}, not ${describeTyped(type)}`,
    )
  })
  return indexSpec({ name, fields: list.map(({ path }) => path), types })
}

function checkName(of: string, name: unknown): string {
  if (typeof name === 'string') return name
  throw invalid(`the name of ${of} must be a string, not ${describeTyped(name)}`)
}

/** Decodes a definition, and records its prefix for the client's handles. */
function collectionInfo(core: ClientCore, info: wire.CollectionInfo.$Properties): CollectionInfo {
  core.dispatcher.routes.collections.applyDefinition(info)
  const prefixBytes = new Uint8Array(info.prefix ?? [])
  const indexes = (info.indexes ?? []).map((index) => {
    const { name, ...spec } = decodeIndexInfo(index)
    return [name, { ...spec, progress: index.progress ?? 0 }]
  })
  return {
    name: info.name ?? '',
    keyspace: info.keyspace ?? '',
    prefix: keyString(keyOfBytes(prefixBytes)),
    prefixBytes,
    merge: decodeRules(info.merge),
    indexes: Object.fromEntries(indexes) as CollectionInfo['indexes'],
  }
}
