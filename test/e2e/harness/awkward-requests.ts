/**
 * Requests for every method of Kv and Admin, with text that is hard to shorten, encode or print.
 */
import { fileURLToPath } from 'node:url'
import * as fc from 'fast-check'
import protobuf from 'protobufjs'

const root = new protobuf.Root()
root.resolvePath = (_origin, file) =>
  fileURLToPath(new URL(`../../../proto/${file}`, import.meta.url))
root.loadSync(['ringkv/v1/kv.proto', 'ringkv/v1/admin.proto']).resolveAll()

/**
 * Reads the methods from proto/ rather than from the server's tables, so that none is overlooked.
 */
export function methodsOf(service: 'Kv' | 'Admin'): readonly protobuf.Method[] {
  return root.lookupService(`ringkv.v1.${service}`).methodsArray
}

/** The fields of a session's `Request` that hold a request. */
export const SESSION_BODIES = root.lookupType('ringkv.v1.Request').oneofs['body']!.fieldsArray

const CHARACTERS = [
  '😀',
  '👩‍👩‍👧',
  '語',
  'é',
  'e\u0301',
  '\0',
  '\n',
  '%',
  '"',
  '\\',
  '\u202e',
  '\ufeff',
]

/**
 * A run of one character after a prefix of any length. Whatever limit a message has, some of these
 * are cut in the middle of a character.
 */
export const awkwardText: fc.Arbitrary<string> = fc
  .tuple(
    fc.nat(3),
    fc.oneof(fc.constant('😀'), fc.constantFrom(...CHARACTERS, '\u{10ffff}', '\uffff')),
    fc.constantFrom(1, 30, 70, 300),
  )
  .map(([prefix, character, count]) => 'k'.repeat(prefix) + character.repeat(count))

const NAMES = ['', 'default', 'fuzz', 'read', 'zone']
const NUMBERS = [0, 0, 1, 2, 3, 1000, 60_000, 2 ** 31, 2 ** 32 - 1]
/** A surrogate in UTF-8, a truncated character, and a byte that UTF-8 never has. */
const NOT_UTF8 = ['eda0bd', 'f09f98', 'ff'].map((hex) => Buffer.from(hex, 'hex'))

const text = fc.oneof(
  { weight: 8, arbitrary: awkwardText },
  { weight: 4, arbitrary: fc.constantFrom(...NAMES) },
  { weight: 1, arbitrary: awkwardText.map((each) => each.repeat(40)) },
)
const bytes = fc.oneof(
  { weight: 8, arbitrary: text.map((each) => Buffer.from(each)) },
  { weight: 1, arbitrary: fc.constantFrom(...NOT_UTF8, Buffer.alloc(16, 1), Buffer.alloc(32, 2)) },
)

/** Random values in these fields nearly always fail validation before the rest is examined. */
const STRICTLY_CHECKED = new Set(['header', 'context', 'cursor', 'token', 'actor', 'floor', 'at'])

function mostly(common: unknown, other: fc.Arbitrary<unknown>): fc.Arbitrary<unknown> {
  return fc.oneof({ weight: 4, arbitrary: fc.constant(common) }, { weight: 1, arbitrary: other })
}

/** Generates arbitrary messages of this type. Most of them are invalid. */
export function anyMessage(type: protobuf.Type): fc.Arbitrary<object> {
  const fields = type.fieldsArray.map((field) => {
    const value = anyValue(field)
    const one =
      STRICTLY_CHECKED.has(field.name) && !field.repeated ? mostly(undefined, value) : value
    return [field.name, field.repeated ? fc.array(one, { maxLength: 3 }) : one] as const
  })
  return fc.record(Object.fromEntries(fields), { requiredKeys: [], noNullPrototype: true })
}

function anyValue(field: protobuf.Field): fc.Arbitrary<unknown> {
  const { resolvedType, type } = field
  if (field.map) return fc.dictionary(text, text, { maxKeys: 2, noNullPrototype: true })
  if (resolvedType instanceof protobuf.Type) return anyMessage(resolvedType)
  if (resolvedType instanceof protobuf.Enum) return fc.nat(Object.keys(resolvedType.values).length)
  if (type === 'string') return field.name === 'keyspace' ? mostly('', text) : text
  if (type === 'bytes') return bytes
  if (type === 'bool') return fc.boolean()
  if (type === 'double') return fc.constantFrom(0, -1, 0.5, 1e300, NaN)
  if (type === 'sint64') return fc.constantFrom(0n, 1n, -1n, 2n ** 63n - 1n, -(2n ** 63n))
  const largest = type.endsWith('64') ? [Number.MAX_SAFE_INTEGER] : []
  return fc.constantFrom(...NUMBERS, ...largest)
}

/** The bytes of the message, with every emoji turned into invalid UTF-8. */
export function withInvalidUtf8(message: Buffer): Buffer {
  return Buffer.from(message.toString('latin1').replaceAll('\xf0\x9f', '\xed\xa0'), 'latin1')
}

/** What earlier responses have returned. */
export interface Known {
  readonly now: number
  readonly shard: number
}

type WellFormed = (text: string, known: Known) => object

const b = (each: string): Buffer => Buffer.from(each)
const put = (each: string) => ({ key: b(each), value: { string: each } })
const list: WellFormed = (each) => ({ key: b(`list${each}`), elements: [{ string: each }] })
const scan: WellFormed = (each) => ({ prefix: b(each) })
const reserved: WellFormed = (each, { now }) => ({
  id: { client: Buffer.alloc(16, 8), sequence: 1, expiry: now + 60_000_000 },
  keys: [{ key: b(`reserved${each}`) }],
})
const none: WellFormed = () => ({})
const permission = (each: string) => ({ name: 'read', keyspace: 'default', prefix: b(each) })

/** The index that the valid queries need. */
export const AWKWARD_INDEX = { collection: 'awkward', index: 'byText' }

/** A valid request of each method. They succeed when they are sent in this order. */
export const KV_REQUESTS: Readonly<Record<string, WellFormed>> = {
  Put: put,
  Get: (each) => ({ key: b(each) }),
  BatchGet: (each) => ({ keys: [b(each), b(`${each}2`)] }),
  ScanPage: scan,
  Scan: scan,
  Watch: (each, { now }) => ({ key: b(each), from: now }),
  History: (each) => ({ key: b(each) }),
  Receipts: (each) => ({ ids: [{ key: b(each), writer: Buffer.alloc(16) }] }),
  Conflicts: (each) => ({ key: b(each) }),
  Increment: (each) => ({ key: b(`count${each}`) }),
  ListAppend: list,
  ListPrepend: list,
  ListWait: (each) => ({ key: b(`list${each}`), waitMs: 1 }),
  ListLength: (each) => ({ key: b(`list${each}`) }),
  ListRange: (each) => ({ key: b(`list${each}`) }),
  ListPop: (each) => ({ key: b(`list${each}`) }),
  ListRemove: list,
  Patch: (each) => ({ key: b(`json${each}`), mergePatch: JSON.stringify({ [each]: each }) }),
  Query: (each) => ({ ...AWKWARD_INDEX, filter: { gte: JSON.stringify(each) } }),
  Count: (each) => ({ ...AWKWARD_INDEX, filter: { equals: [JSON.stringify(each)] } }),
  QueryPartition: (each) => ({ ...AWKWARD_INDEX, partitionOf: b(`json${each}`) }),
  CountPartition: (each) => ({ ...AWKWARD_INDEX, partitionOf: b(`json${each}`) }),
  BatchPut: (each) => ({ puts: [put(each), put(`${each}2`)] }),
  Transact: (each) => ({ then: [{ put: put(each) }, { put: put(`${each}3`) }] }),
  Reserve: reserved,
  RenewReservation: reserved,
  ReleaseReservation: reserved,
  Begin: none,
  Commit: (each) => ({ writes: [{ put: put(each) }] }),
  Resolve: (each, { now }) => ({
    id: { client: Buffer.alloc(16, 9), sequence: 1, expiry: now + 60_000_000 },
    keys: [{ key: b(each) }],
  }),
  Acknowledge: () => ({ marks: [{ client: Buffer.alloc(16, 9), lowWater: 1 }] }),
  DeleteRange: (each) => ({ partitionOf: b(`${each}2`) }),
  Delete: (each) => ({ key: b(`${each}3`) }),
}

/**
 * Well-formed requests that a shard rejects once the key holds a text. Their errors name the key.
 */
export const REJECTED_KV_REQUESTS: readonly (readonly [string, WellFormed])[] = [
  ['Put', (each) => ({ ...put(each), value: { string: 'other' }, ifAbsent: true })],
  ['Increment', (each) => ({ key: b(each), by: 1n })],
  ['ListAppend', (each) => ({ key: b(each), elements: [{ string: each }] })],
  ['ListPop', (each) => ({ key: b(each) })],
  ['Patch', (each) => ({ key: b(each), mergePatch: '{}' })],
  [
    'Patch',
    (each) => ({
      key: b(`none${each}`),
      jsonPatch: JSON.stringify([{ op: 'remove', path: `/${each}` }]),
    }),
  ],
  ['ListRange', (each) => ({ key: b(each) })],
  ['Transact', (each) => ({ then: [{ put: put('k') }, { increment: { key: b(each), by: 1n } }] })],
  ['Commit', (each) => ({ reads: [{ key: b(each), readAt: 1 }], writes: [{ put: put(each) }] })],
  ['Get', (each) => ({ keyspace: each, key: b(each) })],
]

/** A well-formed request of each method. The state of the cluster decides whether it succeeds. */
export const ADMIN_REQUESTS: Readonly<Record<string, WellFormed>> = {
  Status: none,
  ListNodes: none,
  ListShards: none,
  ListTasks: none,
  ListEvents: none,
  ListMaintenance: none,
  ListUndecided: none,
  ListKeyspaces: none,
  ListHolds: none,
  ListSettings: none,
  ShowVersion: none,
  WhoAmI: none,
  ListUsers: none,
  ListRoles: none,
  ListInvitations: none,
  ListRevoked: none,
  AdoptClock: none,
  ListBackups: none,
  ListImports: none,
  ExportMetadata: none,
  ListNodeMetrics: none,
  ListSlowRequests: none,
  ListConflicts: none,
  ListOperators: none,
  ListShardLoads: none,
  ListSymptoms: none,
  ListLogLines: none,
  ShowConfig: none,
  ShowHistory: (name) => ({ names: [name] }),
  ListHotKeys: (order) => ({ order }),
  ShowShard: (_each, { shard }) => ({ shard }),
  ShowProfile: () => ({ node: 1_000, seconds: 1 }),
  ProtectBackup: (name) => ({ name, maxAgeMs: 60_000 }),
  ReleaseBackup: (name) => ({ name }),
  ExportRows: (_each, { now }) => ({ format: 1, keyspace: 1, end: 2 ** 32, at: now }),
  BeginImport: (note, { now }) => ({ label: 'valid', note, asOf: now, lastSourceId: 1 }),
  NoteImport: (note) => ({ keyspace: 1, note }),
  ImportRows: (each) => ({ format: 1, keyspace: 1, block: b(each) }),
  FinishImport: () => ({ keyspace: 1, end: 2 ** 32 }),
  PublishImports: (name, { now }) => ({ keyspaces: [{ keyspace: 1, name, finishedAt: now }] }),
  AbortImport: () => ({ keyspace: 1 }),
  ImportAccess: (accessJson) => ({ accessJson }),
  RenameKeyspace: (newName) => ({ name: 'default', newName }),
  SplitShard: (each, { shard }) => ({ shard, key: { key: b(each) }, plan: true }),
  DrainNode: (by) => ({ node: 1, plan: true, by }),
  ReplaceNode: (address) => ({ node: 1, address, plan: true }),
  RestNode: () => ({ node: 1, forMs: 1000, plan: true }),
  UndrainNode: () => ({ node: 1, plan: true }),
  CheckRemoval: () => ({ nodes: [1] }),
  MoveReplica: (by, { shard }) => ({ shard, from: 1, to: 2, plan: true, by }),
  SetReplicas: (by) => ({ replicas: 1, plan: true, by }),
  Rebalance: (by) => ({ by }),
  TransferLeader: (_each, { shard }) => ({ shard, to: 1, plan: true }),
  CancelTask: (by) => ({ id: 1, by }),
  SetMaintenance: (value) => ({ labels: [{ name: 'zone', value }], forMs: 1000 }),
  CheckShard: (_each, { shard }) => ({ shard }),
  RecoverShard: (_each, { shard }) => ({ shard, plan: true }),
  DecideTransaction: () => ({ client: 'ab'.repeat(16), sequence: 1 }),
  CreateKeyspace: () => ({ name: 'valid' }),
  AlterKeyspace: () => ({ name: 'valid', quotaBytes: 2 ** 30 }),
  ShowKeyspace: () => ({ name: 'valid' }),
  DefineCollection: (each) => ({
    keyspace: 'valid',
    name: 'notes',
    prefix: b(each),
    indexes: [{ name: 'byText', fields: [`/${each}`] }],
  }),
  ListCollections: () => ({ keyspace: 'valid' }),
  ShowCollection: (name) => ({ keyspace: 'valid', name }),
  DropIndex: (index) => ({ keyspace: 'valid', name: 'notes', index }),
  DropCollection: (name) => ({ keyspace: 'valid', name }),
  DropKeyspace: () => ({ name: 'valid' }),
  TakeHold: (_each, { now }) => ({
    keyspace: 'default',
    readAt: now,
    purpose: 'test',
    lifeMs: 60_000,
  }),
  RenewHold: () => ({ id: 1, lifeMs: 60_000 }),
  ReleaseHold: () => ({ id: 1 }),
  ChangeSettings: () => ({ settings: [{ name: 'keyBytes', value: 4096 }], plan: true }),
  FinalizeVersion: () => ({ plan: true }),
  AddRole: (each) => ({ name: 'valid', rights: [permission(each)] }),
  ChangeRole: (each) => ({ name: 'valid', grant: [permission(`${each}2`)] }),
  AddUser: (each) => ({ name: 'valid', password: `long enough ${each}` }),
  Login: (each) => ({ user: 'valid', password: `long enough ${each}` }),
  SetPassword: (each) => ({ name: 'valid', password: `and another ${each}` }),
  ChangeUser: () => ({ name: 'valid', grant: ['valid'] }),
  DropUser: () => ({ name: 'valid' }),
  DropRole: () => ({ name: 'valid' }),
  InviteNode: (each) => ({
    hosts: ['127.0.0.1'],
    secretHash: Buffer.alloc(32, 1),
    sealed: b(each),
    lifeMs: 60_000,
  }),
  TakeInvitation: (directory) => ({ secretHash: Buffer.alloc(32, 1), directory }),
  WithdrawInvitation: (id) => ({ id }),
  RevokeCertificates: (name, { now }) => ({
    certificates: [{ serial: 'AB12', name, endsAt: now + 60_000_000, ofUser: true }],
  }),
}
