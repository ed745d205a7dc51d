/**
 * The permission matrix: every permission against every request, RPC and key shape. The
 * requirements are restated here independently, so that a mistake in the tables of
 * src/server/access fails a test. So does a new RPC without an entry here.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { replacedName } from '../../../../src/base/replaced-name.ts'
import { RingKvError } from '../../../../src/base/errors.ts'
import { ADMIN_SERVICE, KV_SERVICE } from '../../../../src/net/grpc/services.ts'
import { ADMIN_CALLS } from '../../../../src/net/wire/admin-calls.ts'
import { encodeMessage, wire } from '../../../../src/net/wire/protobuf.ts'
import {
  CLUSTER_PERMISSIONS,
  KEY_PERMISSIONS,
  ROOT,
  type ClusterPermission,
  type Grant,
  type KeyPermission,
} from '../../../../src/placement/state/access.ts'
import { UserPermissions } from '../../../../src/placement/state/permissions.ts'
import type { ClusterView } from '../../../../src/placement/map/cluster-view.ts'
import { checkAdminCall } from '../../../../src/server/gateway/access/admin-permissions.ts'
import { Authorizer } from '../../../../src/server/gateway/access/authorizer.ts'
import { REQUESTS, specOf } from '../../../../src/server/gateway/access/request-table.ts'

type Body = Omit<wire.Request.$Properties, 'id'>
type Needed =
  | ClusterPermission
  | `observe or ${ClusterPermission}`
  | 'admin'
  | 'several'
  | 'nothing'
type Needs = readonly KeyPermission[]

const PROTO = join(import.meta.dirname, '../../../../proto/ringkv/v1')

function userWith(grants: readonly Grant[], roles = ['some']): Authorizer {
  const user = { name: 'ada', roles, password: undefined, since: 1 }
  return new Authorizer(new UserPermissions(user, { roles: [{ name: 'some', grants }] }))
}

/** The error that the check throws; undefined if it passes. */
function denial(check: () => void): RingKvError | undefined {
  try {
    check()
    return undefined
  } catch (error) {
    assert.ok(error instanceof RingKvError)
    assert.equal(error.code, 'PERMISSION_DENIED')
    return error
  }
}

function isAllowed(authorizer: Authorizer, body: Body): boolean {
  const request = wire.Request.decode(encodeMessage(wire.Request, { ...body, id: 1 }))
  const kind = request.body!
  const check = specOf(kind).authorize
  return denial(() => check(authorizer, request[kind], NAMES)) === undefined
}

const KEYSPACE = 'users'
const bytes = (text: string) => Buffer.from(text, 'latin1')
const at = (key: string) => ({ keyspace: KEYSPACE, key: bytes(key) })
/** The collection `ones` has the keys that start with a:1, in every keyspace. */
const NAMES = { keyspace: () => ({ collections: [{ name: 'ones', prefix: 'a:1' }] }) } as never
const FREE = { keyspace: KEYSPACE, key: bytes('a:free') }

/** Requests that touch a given key, with the permissions that they need on it. */
const OF_KEY: readonly (readonly [Needs, (key: string) => Body])[] = [
  [['read'], (key) => ({ get: at(key) })],
  [['read'], (key) => ({ batchGet: { keyspace: KEYSPACE, keys: [FREE.key, bytes(key)] } })],
  [['read'], (key) => ({ watch: at(key) })],
  [['read'], (key) => ({ conflicts: at(key) })],
  [['read'], (key) => ({ history: at(key) })],
  [['read'], () => ({ query: { keyspace: KEYSPACE, collection: 'ones' } })],
  [['read'], () => ({ count: { keyspace: KEYSPACE, collection: 'ones', prefix: FREE.key } })],
  [['read'], (key) => ({ count: { keyspace: KEYSPACE, prefix: bytes(key) } })],
  [['read'], () => ({ queryPartition: { keyspace: KEYSPACE, collection: 'ones' } })],
  [['read'], () => ({ countPartition: { keyspace: KEYSPACE, collection: 'ones' } })],
  [['read'], (key) => ({ countPartition: { keyspace: KEYSPACE, prefix: bytes(key) } })],
  [['write'], (key) => ({ put: at(key) })],
  [['read', 'write'], (key) => ({ put: { ...at(key), ifAbsent: true } })],
  [['read', 'write'], (key) => ({ put: { ...at(key), context: bytes('c') } })],
  [['read', 'write'], (key) => ({ put: { ...at(key), offline: {} } })],
  [['write'], (key) => ({ delete: at(key) })],
  [['read', 'write'], (key) => ({ transact: { then: [{ delete: { ...at(key), offline: {} } }] } })],
  [['read', 'write'], (key) => ({ delete: { ...at(key), context: bytes('c') } })],
  [['read', 'write'], (key) => ({ increment: at(key) })],
  [['read', 'write'], (key) => ({ listAppend: at(key) })],
  [['read', 'write'], (key) => ({ listPrepend: at(key) })],
  [['read', 'write'], (key) => ({ listRemove: at(key) })],
  [['read', 'write'], (key) => ({ listPop: at(key) })],
  [['read', 'write'], (key) => ({ patch: at(key) })],
  [['read', 'write'], (key) => ({ transact: { then: [{ patch: at(key) }] } })],
  [['read', 'write'], (key) => ({ commit: { writes: [{ patch: at(key) }] } })],
  [['read'], (key) => ({ listLength: at(key) })],
  [['read'], (key) => ({ listRange: at(key) })],
  [['read'], (key) => ({ listWait: at(key) })],
  [['read'], (key) => ({ resolve: { keys: [at(key)], pop: at(key) } })],
  [['read', 'write'], (key) => ({ transact: { then: [{ listPop: at(key) }] } })],
  [['read', 'write'], (key) => ({ commit: { writes: [{ listPop: at(key) }] } })],
  [['read'], (key) => ({ transact: { then: [{ listLength: at(key) }] } })],
  [['read'], (key) => ({ transact: { otherwise: [{ listRange: at(key) }] } })],
  [['write'], (key) => ({ batchPut: { puts: [FREE, at(key)] } })],
  [['read'], (key) => ({ transact: { compare: [FREE, at(key)] } })],
  [['read'], (key) => ({ transact: { then: [{ get: at(key) }] } })],
  [['write'], (key) => ({ transact: { then: [{ put: FREE }, { put: at(key) }] } })],
  [['write'], (key) => ({ transact: { otherwise: [{ delete: at(key) }] } })],
  [['read', 'write'], (key) => ({ transact: { otherwise: [{ increment: at(key) }] } })],
  [['read', 'write'], (key) => ({ transact: { then: [{ listAppend: at(key) }] } })],
  [['read', 'write'], (key) => ({ transact: { then: [{ listPrepend: at(key) }] } })],
  [['read', 'write'], (key) => ({ transact: { then: [{ listRemove: at(key) }] } })],
  [['write'], (key) => ({ reserve: { keys: [FREE, at(key)] } })],
  [['read'], (key) => ({ commit: { reads: [FREE, at(key)] } })],
  [['write'], (key) => ({ commit: { writes: [{ put: FREE }, { put: at(key) }] } })],
]

type Range = Pick<wire.ScanRequest.$Properties, 'keyspace' | 'prefix' | 'start' | 'end'>

const OF_RANGE: readonly (readonly [Needs, (range: Range) => Body])[] = [
  [['read'], (range) => ({ scan: range })],
  [['read'], (range) => ({ scan: { ...range, cursor: bytes('x'), partitionOf: bytes('a:1') } })],
  [['read'], (range) => ({ watch: range })],
  [['read', 'write'], (range) => ({ deleteRange: { ...range, partitionOf: bytes('a:1') } })],
]

const ALL_ROLES: readonly Needs[] = Array.from({ length: 2 ** KEY_PERMISSIONS.length }, (_, set) =>
  KEY_PERMISSIONS.filter((_permission, bit) => (set & (1 << bit)) !== 0),
)

/** Scopes of a grant, and whether each covers the keys that start with a:1. */
const PLACES = [
  { keyspace: KEYSPACE, prefix: '', covers: true },
  { keyspace: KEYSPACE, prefix: 'a:', covers: true },
  { keyspace: '*', prefix: 'a:1', covers: true },
  { keyspace: KEYSPACE, prefix: 'a:12', covers: false },
  { keyspace: KEYSPACE, prefix: 'a:2', covers: false },
  { keyspace: 'default', prefix: '', covers: false },
] as const

/** Grants of every permission on the key `FREE`. */
const ON_FREE: readonly Grant[] = KEY_PERMISSIONS.map((permission) => {
  return { right: permission, keyspace: KEYSPACE, prefix: 'a:free' }
})

function rpcsIn(file: string): string[] {
  const text = readFileSync(join(PROTO, file), 'utf8')
  return [...text.matchAll(/^ {2}rpc (\w+)\(/gm)].map(([, name]) => name!).sort()
}

describe('permissions of client requests', () => {
  it('are defined for every kind of request', () => {
    const text = readFileSync(join(PROTO, 'kv.proto'), 'utf8')
    const [, oneof] = /message Request \{[^]*?oneof body \{([^]*?)\}/.exec(text)!
    const kinds = [...oneof!.matchAll(/\w+ (\w+) = \d+;/g)]
      .map(([, name]) => name!.replaceAll(/_(\w)/g, (_all, letter: string) => letter.toUpperCase()))
      .sort()
    assert.deepEqual(Object.keys(REQUESTS).sort(), kinds)
    const bodies = [...OF_KEY.map(([, of]) => of('x')), ...OF_RANGE.map(([, of]) => of({}))]
    const tested = bodies.map((body) => Object.keys(body)[0])
    const all = new Set([
      ...tested,
      'begin',
      'resolve',
      'acknowledge',
      'renew',
      'release',
      'receipts',
    ])
    assert.deepEqual([...all].sort(), kinds)
    assert.deepEqual(Object.keys(KV_SERVICE).sort(), rpcsIn('kv.proto'))
  })

  it('are exactly those on the keys that the request touches', () => {
    for (const [needs, bodyOf] of OF_KEY) {
      for (const permissions of ALL_ROLES) {
        for (const { covers, ...place } of PLACES) {
          const grants = permissions.map((permission): Grant => ({ right: permission, ...place }))
          const expected = covers && needs.every((permission) => permissions.includes(permission))
          const body = bodyOf('a:1')
          const notified = `${JSON.stringify(body)} with ${permissions.join()} on ${place.keyspace} ${place.prefix}`
          assert.equal(isAllowed(userWith([...grants, ...ON_FREE]), body), expected, notified)
        }
      }
    }
  })

  it('do not show a user without any key of a keyspace which collections it has', () => {
    const stranger = userWith([{ right: 'read', keyspace: 'default', prefix: '' }])
    const messages = ['ones', 'unknown'].map((collection) => {
      const query = { keyspace: KEYSPACE, collection }
      return denial(() => REQUESTS.query.authorize(stranger, query, NAMES))?.message
    })
    const message = 'user "ada" lacks the permission "read" on keyspace "users"'
    assert.deepEqual(messages, [message, message])
  })

  it('must cover a whole range: with a narrower grant the request is rejected, not filtered', () => {
    const ranges: readonly (readonly [Range, boolean | 'in a scan'])[] = [
      [{ prefix: bytes('a:1') }, true],
      [{ start: bytes('a:1'), end: bytes('a:2') }, true],
      [{ start: bytes('a:1'), end: bytes('a:1\xff') }, true],
      [{}, false],
      [{ prefix: bytes('a') }, false],
      [{ start: bytes('a:1') }, false],
      [{ end: bytes('a:2') }, false],
      [{ start: bytes('a:1'), end: bytes('a:3') }, false],
      [{ prefix: bytes('a:1'), end: bytes('b') }, 'in a scan'],
    ]
    for (const [needs, bodyOf] of OF_RANGE) {
      for (const [range, narrow] of ranges) {
        for (const permissions of ALL_ROLES) {
          const body = bodyOf({ keyspace: KEYSPACE, ...range })
          // Only a scan intersects a prefix with other bounds.
          const isNarrow = narrow === 'in a scan' ? 'scan' in body : narrow
          const has = needs.every((permission) => permissions.includes(permission))
          const on = (prefix: string) =>
            isAllowed(
              userWith(
                permissions.map((permission) => ({
                  right: permission,
                  keyspace: KEYSPACE,
                  prefix,
                })),
              ),
              body,
            )
          const notified = `${JSON.stringify(body)} with ${permissions.join()}`
          assert.equal(on('a:1'), has && isNarrow, notified)
          assert.equal(on('a:12'), false, notified)
          assert.equal(on(''), has, notified)
        }
      }
    }
  })

  it('of a commit cover the ranges that it has read', () => {
    const reader = userWith([{ right: 'read', keyspace: KEYSPACE, prefix: 'a:' }])
    const commit = (start: string, end: string) => {
      const range = {
        keyspace: KEYSPACE,
        partitionOf: bytes('a:1'),
        start: bytes(start),
        end: bytes(end),
      }
      return { commit: { ranges: [range] } }
    }
    assert.equal(isAllowed(reader, commit('a:', 'a;')), true)
    assert.equal(isAllowed(reader, commit('a:', '')), false)
  })

  it('of an operation with several kinds at once are those of all kinds', () => {
    const operation = { get: FREE, put: at('secret') }
    const { transact, commit } = REQUESTS
    const authorizer = userWith(ON_FREE)
    const denials = [
      denial(() => transact.authorize(authorizer, new wire.TransactRequest({ then: [operation] }))),
      denial(() => commit.authorize(authorizer, new wire.CommitRequest({ writes: [operation] }))),
    ]
    assert.deepEqual(
      denials.map((error) => error?.code),
      ['PERMISSION_DENIED', 'PERMISSION_DENIED'],
    )
  })

  it('for an own operation or an optional reservation are read or write on its keys', () => {
    const keys = [{ ...at('a:1'), optional: true }]
    for (const kind of ['resolve', 'reserve', 'renew', 'release']) {
      const body = { [kind]: { keys } }
      for (const right of ['read', 'write'] as const) {
        assert.equal(isAllowed(userWith([{ right, keyspace: KEYSPACE, prefix: 'a' }]), body), true)
      }
      assert.equal(isAllowed(userWith(ON_FREE), body), false)
    }
    assert.equal(isAllowed(userWith([]), { begin: {} }), true)
  })

  it('for a receipt are read or write on its key', () => {
    const body = {
      receipts: { keyspace: KEYSPACE, ids: [{ key: FREE.key }, { key: bytes('a:1') }] },
    }
    for (const right of ['read', 'write'] as const) {
      assert.equal(isAllowed(userWith([{ right, keyspace: KEYSPACE, prefix: 'a' }]), body), true)
      assert.equal(isAllowed(userWith([{ right, keyspace: 'default', prefix: '' }]), body), false)
    }
    assert.equal(isAllowed(userWith(ON_FREE), body), false)
  })

  it('are all granted to root', () => {
    const root = userWith([], [ROOT])
    for (const [, bodyOf] of OF_KEY) assert.equal(isAllowed(root, bodyOf('a:1')), true)
    for (const [, bodyOf] of OF_RANGE) assert.equal(isAllowed(root, bodyOf({})), true)
  })

  it('that are missing are named in the error, which reveals nothing else', () => {
    const error = denial(() => REQUESTS.get.authorize(userWith([]), new wire.GetRequest(at('a:1'))))
    assert.equal(
      error?.message,
      'user "ada" lacks the permission "read" on key "a:1" of keyspace "users"',
    )
  })
})

/** The permission that each Admin RPC needs: a cluster permission, or `admin` on the keyspace. */
const ADMIN: Readonly<Record<keyof typeof ADMIN_SERVICE, Needed>> = {
  ProtectBackup: 'backup',
  ReleaseBackup: 'backup',
  ListBackups: 'observe or backup',
  ExportMetadata: 'backup',
  ExportRows: 'backup',
  ListImports: 'observe or restore',
  BeginImport: 'restore',
  NoteImport: 'restore',
  AbortImport: 'restore',
  ImportRows: 'restore',
  FinishImport: 'restore',
  PublishImports: 'restore',
  ImportAccess: 'several',
  RenameKeyspace: 'several',
  Status: 'observe',
  ListNodes: 'observe',
  ListShards: 'observe',
  CheckRemoval: 'observe',
  ListTasks: 'observe',
  ListEvents: 'observe',
  ListMaintenance: 'observe',
  ListKeyspaces: 'observe',
  ShowKeyspace: 'observe',
  ListHolds: 'observe',
  ListSettings: 'observe',
  SplitShard: 'operate',
  DrainNode: 'operate',
  ReplaceNode: 'operate',
  RestNode: 'operate',
  UndrainNode: 'operate',
  MoveReplica: 'operate',
  Rebalance: 'operate',
  SetReplicas: 'operate',
  TransferLeader: 'operate',
  CancelTask: 'operate',
  SetMaintenance: 'operate',
  CheckShard: 'operate',
  RecoverShard: 'operate',
  ListUndecided: 'operate',
  DecideTransaction: 'operate',
  AdoptClock: 'operate',
  ChangeSettings: 'operate',
  ListNodeMetrics: 'observe',
  ShowHistory: 'observe',
  ListSlowRequests: 'observe',
  ListHotKeys: 'observe',
  ListConflicts: 'observe',
  ListOperators: 'observe',
  ListShardLoads: 'observe',
  ShowShard: 'observe',
  ListSymptoms: 'observe',
  ListLogLines: 'operate',
  ShowConfig: 'operate',
  ShowProfile: 'operate',
  ShowVersion: 'observe',
  FinalizeVersion: 'operate',
  CreateKeyspace: 'admin',
  AlterKeyspace: 'admin',
  DropKeyspace: 'admin',
  // The handlers of these add checks: test/cluster/data-model/collection-definitions.test.ts.
  DefineCollection: 'observe',
  ShowCollection: 'observe',
  ListCollections: 'observe',
  DropCollection: 'admin',
  DropIndex: 'admin',
  TakeHold: 'admin',
  RenewHold: 'admin',
  ReleaseHold: 'admin',
  Login: 'nothing',
  WhoAmI: 'nothing',
  ListUsers: 'security',
  AddUser: 'security',
  InviteNode: 'security',
  ListInvitations: 'security',
  WithdrawInvitation: 'security',
  TakeInvitation: 'nothing',
  RevokeCertificates: 'security',
  ListRevoked: 'security',
  DropUser: 'security',
  SetPassword: 'security',
  ChangeUser: 'security',
  ListRoles: 'security',
  AddRole: 'security',
  DropRole: 'security',
  ChangeRole: 'security',
}

describe('permissions of Admin RPCs', () => {
  const PROTECTED_TIMESTAMP = 7
  const withProtectedTimestamp = {
    protectedTimestamps: [{ id: PROTECTED_TIMESTAMP, keyspace: 1 }],
    keyspace: () => ({ name: KEYSPACE }),
    keyspaceNamed: () => undefined,
  } as unknown as ClusterView
  const allows = (authorizer: Authorizer, name: keyof typeof ADMIN, request: object): boolean => {
    return (
      denial(() => checkAdminCall(name, authorizer, request, withProtectedTimestamp)) === undefined
    )
  }
  const on = (keyspace: string, prefix: string): Grant => ({ right: 'admin', keyspace, prefix })

  it("let a keyspace's admin show it, and learn that a protected timestamp no longer exists", () => {
    const owner = userWith([on(KEYSPACE, '')])
    assert(allows(owner, 'ShowKeyspace', { name: KEYSPACE }))
    assert(!allows(owner, 'ShowKeyspace', { name: 'default' }))
    assert(allows(owner, 'RenewHold', { id: PROTECTED_TIMESTAMP + 1 }))
    assert(!allows(userWith([]), 'RenewHold', { id: PROTECTED_TIMESTAMP + 1 }))
  })

  it('are defined for every RPC', () => {
    assert.deepEqual(Object.keys(ADMIN).sort(), rpcsIn('admin.proto'))
    assert.deepEqual(Object.keys(ADMIN_CALLS).sort(), rpcsIn('admin.proto'))
  })

  it("are not needed to change one's own password with the old one", () => {
    const ada = userWith([])
    const change = { name: 'ada', password: 'new', oldPassword: 'old' }
    assert(allows(ada, 'SetPassword', change))
    assert(!allows(ada, 'SetPassword', { ...change, oldPassword: '' }))
    assert(!allows(ada, 'SetPassword', { ...change, name: 'bob' }))
  })

  it('include both restore and security for importing users', () => {
    assert(
      allows(userWith([{ right: 'restore' }, { right: 'security' }]), 'ImportAccess', {}),
      'denied',
    )
  })

  it('let no one gain access to keys by renaming their keyspace', () => {
    const all = KEY_PERMISSIONS.map((right): Grant => ({ right, keyspace: KEYSPACE, prefix: '' }))
    const grants = [...all, on('other', '')]
    const renames = (some: Grant[]) =>
      allows(userWith(some), 'RenameKeyspace', { name: KEYSPACE, newName: 'other' })
    assert.equal(renames(grants), true)
    for (const missing of grants)
      assert.equal(renames(grants.filter((it) => it !== missing)), false)
  })

  it('do not let restore move a replaced keyspace to a name that the caller may read', () => {
    const caller = userWith([{ right: 'restore' }, { right: 'read', keyspace: 'mine', prefix: '' }])
    const publishes = (name: string, replaced: string) =>
      allows(caller, 'PublishImports', { keyspaces: [{ name, replacedName: replaced }] })
    assert.equal(publishes(KEYSPACE, 'mine'), false)
    assert.equal(publishes(KEYSPACE, replacedName('mine', 1, 1)), false)
    assert.equal(publishes(KEYSPACE, ''), true)
    for (const name of [KEYSPACE, 'x'.repeat(64)])
      for (const number of [1, 12])
        assert.equal(publishes(name, replacedName(name, 1, number)), true)
  })

  it('are exactly the one that the RPC needs', () => {
    for (const [name, needed] of Object.entries(ADMIN) as [keyof typeof ADMIN, string][]) {
      const request = {
        name: KEYSPACE,
        keyspace: KEYSPACE,
        id: PROTECTED_TIMESTAMP,
        oldPassword: '',
        newName: 'other',
        keyspaces: [],
      }
      for (const permission of CLUSTER_PERMISSIONS) {
        const expected = needed.split(' or ').includes(permission) || needed === 'nothing'
        assert.equal(
          allows(userWith([{ right: permission }]), name, request),
          expected,
          `${name} with ${permission}`,
        )
      }
      assert.equal(allows(userWith([], [ROOT]), name, request), true)
      if (needed !== 'admin') continue
      assert.equal(allows(userWith([on(KEYSPACE, '')]), name, request), true, name)
      assert.equal(allows(userWith([on('*', '')]), name, request), true, name)
      assert.equal(allows(userWith([on(KEYSPACE, 'a')]), name, request), false, name)
      assert.equal(allows(userWith([on('default', '')]), name, request), false, name)
    }
  })
})
