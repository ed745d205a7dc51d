/** What a user who may only read some keys can learn from denials, and write to the audit log. */
import assert from 'node:assert/strict'
import type { Identity } from '../../../../src/net/grpc/caller.ts'
import type { AdminMethod } from '../../../../src/net/wire/admin-calls.ts'
import { adminService } from '../../../../src/server/services/admin/admin-service.ts'
import { Audit, type AuditEntry } from '../../../../src/server/services/admin/audit.ts'
import { localAdmin } from '../../../../src/server/services/admin/local-call.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'

const SETTINGS = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key', initialShards: 1 }
const PASSWORD = 'correct horse battery'
const OWN = { name: 'own', prefix: Buffer.from('ada:') }
const OVERSIZED = {
  ...OWN,
  indexes: [{ name: 'a', fields: new Array<string>(100).fill('/'.repeat(1000)) }],
}

function identityOf(user: string): Identity {
  return { user, untilMs: Infinity, since: undefined, problem: undefined }
}

describe('a user who may only read some keys', () => {
  let cluster: RigCluster
  let call: (user: string, name: AdminMethod, request: object) => Promise<unknown>
  const lines: string[] = []
  const outcomes = () => lines.map((line) => (JSON.parse(line) as AuditEntry).outcome)

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 1, settings: SETTINGS })
    const { node, time } = cluster.node(1)
    const { access } = node.requests
    await cluster.time.until(() => access.isReady, 'the first user')
    const audit = new Audit({
      node: () => 1,
      clock: { monotonicMs: () => 1, wallMicros: () => 1 },
      append: (line) => lines.push(line),
      required: true,
      failing: () => undefined,
    })
    access.denials.listen(({ user: subject, address, action, reason: target }) =>
      audit.denied({ subject, address, action, target }),
    )
    const admin = localAdmin(adminService(node, { clock: time, scheduler: time, audit }))
    call = (user, name, request) =>
      cluster.waitFor(
        admin(name as never, request as never, {
          identity: identityOf(user),
          peer: 'rig',
          deadline: Infinity,
        }),
      )
    const rights = [{ name: 'read', keyspace: 'default', prefix: OWN.prefix }]
    await call('admin', 'AddRole', { name: 'reader', rights })
    await call('admin', 'AddUser', { name: 'ada', roles: ['reader'], password: PASSWORD })
    await call('admin', 'DefineCollection', OWN)
    lines.length = 0
  })

  it('adds one short audit entry with any number of definitions and wrong passwords', async () => {
    const guess = { name: 'ada', password: PASSWORD, oldPassword: 'a wrong guess' }
    for (let i = 0; i < 3; i++) {
      await assert.rejects(call('ada', 'DefineCollection', OVERSIZED))
      await assert.rejects(call('ada', 'DefineCollection', { ...OWN, name: 'other' }))
      await assert.rejects(call('ada', 'SetPassword', guess))
      await call('ada', 'DefineCollection', OWN)
    }
    assert.deepEqual(outcomes(), ['denied'])
    assert.ok(lines[0]!.length < 2000)
  })

  it('is audited when it changes its password', async () => {
    await call('ada', 'SetPassword', {
      name: 'ada',
      password: `${PASSWORD}!`,
      oldPassword: PASSWORD,
    })
    assert.deepEqual(outcomes(), ['begun', 'ok'])
  })

  it('differs from an administrator, whose long arguments are logged if they take effect', async () => {
    await assert.rejects(call('admin', 'DefineCollection', OVERSIZED))
    assert.ok(lines.join('').length < 3000)
    const rights = Array.from({ length: 40 }, (_, at) => ({
      name: 'read',
      keyspace: 'default',
      prefix: Buffer.from(`grant-${at}`.padEnd(1000, '.')),
    }))
    await call('admin', 'AddRole', { name: 'wide', rights })
    assert.deepEqual(outcomes(), ['begun', 'INVALID_ARGUMENT', 'begun', 'ok'])
    assert.match(lines[3]!, /grant-39/)
  })

  it('does not learn the prefix of a hidden collection from a query or a count', async () => {
    await call('admin', 'DefineCollection', { name: 'deals', prefix: Buffer.from('secret:') })
    const client = cluster.client(1)
    client.identity = identityOf('ada')
    const hidden = { collection: 'deals', index: 'any' }
    for (const body of [{ query: hidden }, { count: hidden }, { count: { collection: 'deals' } }]) {
      await assert.rejects(cluster.waitFor(client.ask(body)), {
        code: 'PERMISSION_DENIED',
        message:
          'user "ada" lacks the permission "read" on collection "deals" of keyspace "default"',
      })
    }
  })
})
