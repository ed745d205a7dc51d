/** Backup and restore in a secure cluster: users, feature gates and audit records. */
import assert from 'node:assert/strict'
import { Metadata } from '@grpc/grpc-js'
import { BackupClient } from '../../../src/client/api/admin/backup-client.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { changeRules } from '../../../src/server/services/admin/access-rules.ts'
import { Audit } from '../../../src/server/services/admin/audit.ts'
import { guarded } from '../../../src/server/services/admin/guard.ts'
import { addRole, addUser, dropUser, login } from '../../../src/server/services/admin/users.ts'
import { rigTransport } from '../rig/rig-backup.ts'
import { RigCluster, type RigOptions } from '../rig/rig-cluster.ts'

const SETTINGS = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key', initialShards: 1 }
const PASSWORD = 'correct horse'
const ROLE = new wire.AddRoleRequest({ name: 'backups', rights: [{ name: 'backup' }] })

async function secureCluster(options: Partial<RigOptions> = {}) {
  const cluster = await RigCluster.started({ nodes: 1, settings: SETTINGS, ...options })
  const { node } = cluster.node(1)
  await cluster.time.until(() => node.cluster.view.access !== undefined, 'the first user')
  return { cluster, node, backup: new BackupClient([rigTransport(() => cluster.node(1))]) }
}

describe('users in a backup', () => {
  it('log in to another cluster with their passwords, and the caller stays unchanged', async () => {
    const source = await secureCluster()
    await source.cluster.waitFor(addRole(source.node, ROLE))
    const ada = new wire.AddUserRequest({ name: 'ada', roles: ['backups'], password: PASSWORD })
    await source.cluster.waitFor(addUser(source.node, ada))
    const access = (await source.cluster.waitFor(source.backup.metadata())).access!
    const { cluster, node, backup } = await secureCluster({ seed: 2 })
    await cluster.waitFor(backup.importAccess(access))
    const { revision } = node.cluster.view.access!
    await cluster.waitFor(backup.importAccess(access))
    assert.equal(node.cluster.view.access!.revision, revision)
    await cluster.waitFor(login(node, new wire.LoginRequest({ user: 'ada', password: PASSWORD })))
    const demotion = {
      kind: 'import',
      users: [{ name: 'admin', roles: [], password: undefined }],
      roles: [],
    } as const
    await cluster.waitFor(changeRules(node, demotion, 'admin'))
    assert.deepEqual(node.cluster.view.access!.users[1]?.roles, ['root'])
    const rejected = [
      [{ users: [{ name: 'admin', roles: [] }], roles: [] }, 'CONFLICT'],
      [{ users: [{ name: 'bob', roles: ['missing'] }], roles: [] }, 'NOT_FOUND'],
      [{ users: [], roles: [{ name: 'root', grants: [] }] }, 'INVALID_ARGUMENT'],
      [{ users: 7 }, 'INVALID_ARGUMENT'],
    ] as const
    for (const [bad, code] of rejected) {
      await assert.rejects(cluster.waitFor(backup.importAccess(bad as never)), { code })
    }
  })

  it('do not inherit the certificates of dropped users, in either cluster', async () => {
    const source = await secureCluster()
    const add = ({ cluster, node }, name) =>
      cluster.waitFor(addUser(node, new wire.AddUserRequest({ name })))
    const works = ({ node }, certificate, issuedMs) => {
      const { access } = node.requests
      return access.isStillValid(
        access.identify({ certificate, issuedMs, untilMs: Infinity, token: '' }),
      )
    }
    const nowMs = async () => {
      await source.cluster.time.pass(10)
      return source.node.clock.peek() / 1000
    }
    const before = await nowMs()
    for (const name of ['ada', 'bob']) {
      await add(source, name)
      assert.ok(works(source, name, before))
      await source.cluster.waitFor(dropUser(source.node, new wire.DropUserRequest({ name })))
    }
    const after = await nowMs()
    await add(source, 'ada')
    const target = await secureCluster({ seed: 2 })
    const { access } = await source.cluster.waitFor(source.backup.metadata())
    await target.cluster.waitFor(target.backup.importAccess(access!))
    for (const each of [source, target]) {
      await add(each, 'bob')
      await add(each, 'cy')
      const valid = ['ada', 'bob', 'cy'].map((name) => [
        works(each, name, before),
        works(each, name, after),
      ])
      assert.deepEqual(valid, [
        [false, true],
        [false, true],
        [true, true],
      ])
    }
  })
})

describe('the audit log of backups and restores', () => {
  it('has one repeated call per subject and minute, without rows or password hashes', async () => {
    const cluster = await RigCluster.started({ nodes: 1, settings: { initialShards: 1 } })
    const { node, time } = cluster.node(1)
    const lines: string[] = []
    const append = (line: string): number => lines.push(line)
    const audit = new Audit({
      node: () => 1,
      clock: time,
      append,
      required: true,
      failing: assert.ifError,
    })
    type Handler = (call: object, callback: (failure: null) => void) => void
    const done: Handler = (_call, callback) => callback(null)
    const names = [
      'ImportRows',
      'ImportAccess',
      'ExportMetadata',
      'ProtectBackup',
      'ShowProfile',
    ] as const
    const guards = new Map(names.map((name) => [name, guarded(node, name, done, audit)]))
    const call = (name: (typeof names)[number], request: object): void => {
      const context = { getPeer: () => '10.0.0.1:1', getPath: () => `/ringkv.v1.Admin/${name}` }
      const guard = guards.get(name) as Handler
      guard({ ...context, request, metadata: new Metadata() }, () => undefined)
    }
    const block = Buffer.from('confidential')
    for (const keyspace of [2, 2, 3, 2]) call('ImportRows', { keyspace, block })
    await cluster.time.pass(61_000)
    call('ImportRows', { keyspace: 2, block })
    call('ImportAccess', { accessJson: 'confidential' })
    for (const at of [5, 6]) call('ExportMetadata', { at })
    for (const name of ['a', 'b', 'a']) call('ProtectBackup', { name })
    // A read that is not sampled is recorded every time.
    for (const seconds of [1, 1]) call('ShowProfile', { seconds })
    const begun = lines
      .map((line) => JSON.parse(line) as { action: string; target?: object; outcome: string })
      .filter(({ outcome }) => outcome === 'begun')
    assert.deepEqual(
      begun.map(({ action, target }) => [action, target]),
      [
        ['ImportRows', { keyspace: 2 }],
        ['ImportRows', { keyspace: 3 }],
        ['ImportRows', { keyspace: 2 }],
        ['ImportAccess', {}],
        ['ExportMetadata', { at: 5 }],
        ['ProtectBackup', { name: 'a' }],
        ['ProtectBackup', { name: 'b' }],
        ['ShowProfile', { seconds: 1 }],
        ['ShowProfile', { seconds: 1 }],
      ],
    )
  })
})
