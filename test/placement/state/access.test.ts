/** RBAC in the placement state machine: users, roles, and the permissions that they yield. */
import assert from 'node:assert/strict'
import { timestamp } from '../../../src/base/ids.ts'
import type { AccessChange, Grant } from '../../../src/placement/state/access.ts'
import { PlacementMachine } from '../../../src/placement/machine.ts'
import { UserPermissions } from '../../../src/placement/state/permissions.ts'
import type { TokenKey } from '../../../src/placement/state/token-keys.ts'
import { ClusterView } from '../../../src/placement/map/cluster-view.ts'
import { started } from '../sample-commands.ts'

const key = (id: string): TokenKey => ({
  id: id.repeat(8),
  secret: id.repeat(64),
  madeAt: timestamp(1000),
})
const password = { salt: 'aa'.repeat(16), hash: 'bb'.repeat(32) }
const readUsers: Grant = { right: 'read', keyspace: 'default', prefix: 'user:' }

/** A state machine with the initial user, and a copy of its view that is updated by deltas. */
class Rules {
  readonly machine: PlacementMachine = started()
  readonly copy = new ClusterView()
  private index = this.machine.appliedIndex

  constructor() {
    this.copy.apply(this.machine.deltaSince(0))
    this.apply({ kind: 'begin', admin: 'admin', key: key('a') })
  }

  /** Returns the rejection's error code, or `ok`. */
  apply(change: AccessChange, by?: string): string {
    const before = this.machine.version
    const { reply, changes } = this.machine.apply(++this.index, {
      kind: 'change-access',
      change,
      by,
    })
    assert.ok(this.copy.apply(changes))
    assert.deepEqual(this.copy.access, this.machine.view.access)
    if (reply.kind === 'error') assert.equal(this.machine.version, before)
    return reply.kind === 'error' ? reply.error : 'ok'
  }

  get access() {
    return this.machine.view.access!
  }

  get users(): string[] {
    return this.access.users.map(({ name, roles }) => `${name}: ${roles.join(', ')}`)
  }

  rightsOf(name: string): UserPermissions {
    return new UserPermissions(
      this.access.users.find((user) => user.name === name)!,
      this.access,
    )
  }
}

describe('users and roles', () => {
  it('are initialized once, with one root user that has no password', () => {
    const rules = new Rules()
    assert.deepEqual(rules.users, ['admin: root'])
    assert.equal(rules.access.users[0]!.password, undefined)
    const { version } = rules.machine
    assert.equal(rules.apply({ kind: 'begin', admin: 'eve', key: key('b') }), 'ok')
    assert.equal(rules.machine.version, version)
    assert.deepEqual(rules.users, ['admin: root'])
  })

  it('reject any change that would leave no root user', () => {
    const rules = new Rules()
    assert.equal(rules.apply({ kind: 'drop-user', name: 'admin' }), 'CONFLICT')
    const revoke = { kind: 'change-user', name: 'admin', grant: [], revoke: ['root'] } as const
    assert.equal(rules.apply(revoke), 'CONFLICT')
    assert.equal(rules.apply({ kind: 'drop-role', name: 'root' }), 'INVALID_ARGUMENT')
    rules.apply({ kind: 'add-user', name: 'ada', roles: ['root'], password: undefined })
    assert.equal(rules.apply(revoke), 'ok')
    assert.equal(rules.apply({ kind: 'drop-user', name: 'ada' }), 'CONFLICT')
    assert.deepEqual(rules.users, ['ada: root', 'admin: '])
  })

  it('are unchanged by a repeated command', () => {
    const rules = new Rules()
    const ada = { kind: 'add-user', name: 'ada', roles: [], password } as const
    const role = { kind: 'add-role', name: 'reader', grants: [readUsers] } as const
    for (const change of [ada, role]) {
      assert.equal(rules.apply(change), 'ok')
      const { revision } = rules.access
      assert.equal(rules.apply(change), 'ok')
      assert.equal(rules.access.revision, revision)
    }
    assert.equal(rules.apply({ ...ada, password: undefined }), 'ALREADY_EXISTS')
    assert.equal(rules.apply({ ...role, grants: [] }), 'ALREADY_EXISTS')
  })

  it('reject changes to unknown users and roles', () => {
    const rules = new Rules()
    for (const change of [
      { kind: 'drop-user', name: 'ada' },
      { kind: 'set-password', name: 'ada', password },
      { kind: 'add-user', name: 'ada', roles: ['none'], password },
      { kind: 'change-user', name: 'admin', grant: ['none'], revoke: [] },
      { kind: 'drop-role', name: 'none' },
      { kind: 'change-role', name: 'none', grant: [readUsers], revoke: [] },
    ] as const) {
      assert.equal(rules.apply(change), 'NOT_FOUND', change.kind)
    }
  })

  it('reject every malformed change', () => {
    const rules = new Rules()
    const wrong: readonly unknown[] = [
      ...[undefined, null, 7, {}, { kind: 'other' }, { kind: 'drop-user' }],
      { kind: 'add-user', name: 'node', roles: [] },
      { kind: 'add-user', name: 'ada', roles: 'root' },
      { kind: 'add-user', name: 'ada', roles: [], password: 'secret' },
      { kind: 'new-key', after: key('a').id, key: {} },
      { kind: 'add-role', name: 'x', grants: [{ right: 'everything' }] },
      { kind: 'add-role', name: 'x', grants: [{ right: 'read' }] },
      { kind: 'add-role', name: 'x', grants: [{ ...readUsers, keyspace: 'a b' }] },
      { kind: 'add-role', name: 'x', grants: [{ ...readUsers, prefix: '\u0100' }] },
    ]
    for (const change of wrong) {
      assert.equal(rules.apply(change as AccessChange), 'INVALID_ARGUMENT', JSON.stringify(change))
    }
  })

  it('survive in a snapshot, byte for byte', () => {
    const rules = new Rules()
    rules.apply({ kind: 'add-role', name: 'reader', grants: [readUsers] })
    rules.apply({ kind: 'add-user', name: 'ada', roles: ['reader'], password })
    const bytes = rules.machine.toSnapshot()
    const again = PlacementMachine.fromSnapshot(bytes)
    assert.deepEqual(again.toSnapshot(), bytes)
    assert.deepEqual(again.view.access, JSON.parse(JSON.stringify(rules.access)))
  })

  it('are sent to a node that missed some changes', () => {
    const rules = new Rules()
    const { version } = rules.machine
    rules.apply({ kind: 'add-user', name: 'ada', roles: [], password: undefined })
    assert.deepEqual(rules.machine.deltaSince(version).access, rules.access)
  })

  it('keep the previous token key, so that its tokens stay valid until they expire', () => {
    const rules = new Rules()
    const ids = () => rules.access.tokenKeys.map(({ id }) => id[0]).join('')
    rules.apply({ kind: 'new-key', after: key('a').id, key: key('b') })
    assert.equal(ids(), 'ba')
    rules.apply({ kind: 'new-key', after: key('a').id, key: key('c') })
    assert.equal(ids(), 'ba', 'the proposer did not know the latest key')
    rules.apply({ kind: 'new-key', after: key('b').id, key: key('c') })
    assert.equal(ids(), 'cb')
  })

  it('invalidate tokens when the password changes or the user is recreated', () => {
    const rules = new Rules()
    const since = () => rules.access.users.find(({ name }) => name === 'ada')!.since
    rules.apply({ kind: 'add-user', name: 'ada', roles: [], password })
    const first = since()
    rules.apply({
      kind: 'set-password',
      name: 'ada',
      password: { ...password, salt: 'cc'.repeat(16) },
    })
    const second = since()
    assert.ok(second > first)
    rules.apply({ kind: 'drop-user', name: 'ada' })
    rules.apply({ kind: 'add-user', name: 'ada', roles: [], password })
    assert.ok(since() > second)
  })

  it('reject a change by a user who lost the permission, even through a node with stale rules', () => {
    const rules = new Rules()
    rules.apply({ kind: 'add-user', name: 'mallory', roles: ['root'], password }, 'admin')
    assert.equal(rules.apply({ kind: 'drop-user', name: 'mallory' }, 'admin'), 'ok')
    const back: AccessChange = { kind: 'add-user', name: 'eve', roles: ['root'], password }
    assert.equal(rules.apply(back, 'mallory'), 'PERMISSION_DENIED')
    assert.deepEqual(rules.users, ['admin: root'])
  })
})

describe('permissions', () => {
  const bytes = (text: string) => Buffer.from(text, 'latin1')

  function granted(...grants: readonly Grant[]): UserPermissions {
    const rules = new Rules()
    rules.apply({ kind: 'add-role', name: 'some', grants })
    rules.apply({ kind: 'add-user', name: 'ada', roles: ['some'], password: undefined })
    return rules.rightsOf('ada')
  }

  it('deny everything that no role grants', () => {
    const permissions = granted()
    assert.equal(permissions.coversKey('read', 'default', bytes('a')), false)
    assert.equal(permissions.allows('observe'), false)
  })

  it('cover keys with the prefix, and ranges entirely within it', () => {
    const permissions = granted(readUsers)
    const key = (text: string) => permissions.coversKey('read', 'default', bytes(text))
    assert.deepEqual(['user:', 'user:1', 'user', 'uses:1'].map(key), [true, true, false, false])
    assert.equal(permissions.coversKey('write', 'default', bytes('user:1')), false)
    assert.equal(permissions.coversKey('read', 'other', bytes('user:1')), false)
    const range = (start: string, end: string) =>
      permissions.coversRange('read', 'default', bytes(start), bytes(end))
    assert.ok(range('user:', 'user;'))
    assert.ok(range('user:1', 'user:2'))
    assert.ok(!range('user:', 'user;\0'))
    assert.ok(!range('user:1', 'v'))
    assert.ok(!range('user:1', ''))
    assert.ok(!range('', ''))
    assert.ok(!range('user', 'user:2'))
  })

  it('cover unbounded ranges if the prefix has no upper bound', () => {
    const permissions = granted({ right: 'read', keyspace: 'default', prefix: '\xff\xff' })
    assert.ok(permissions.coversRange('read', 'default', bytes('\xff\xff'), bytes('')))
    assert.ok(!permissions.coversRange('read', 'default', bytes('\xff'), bytes('')))
  })

  it('on all keyspaces add to those on a specific one', () => {
    const permissions = granted(readUsers, { right: 'read', keyspace: '*', prefix: 'free:' })
    assert.ok(permissions.coversKey('read', 'default', bytes('free:1')))
    assert.ok(permissions.coversKey('read', 'default', bytes('user:1')))
    assert.ok(permissions.coversKey('read', 'new', bytes('free:1')))
    assert.ok(!permissions.coversKey('read', 'new', bytes('user:1')))
  })
})
