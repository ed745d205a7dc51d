/** What callers, especially unauthenticated ones, can cause a node to write to its audit log. */
import assert from 'node:assert/strict'
import { Metadata } from '@grpc/grpc-js'
import { RingKvError } from '../../../../src/base/errors.ts'
import { ADMIN_SERVICE } from '../../../../src/net/grpc/services.ts'
import { encodeError, statusOfError } from '../../../../src/net/wire/error-codec.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import { UndecodableRequest } from '../../../../src/net/wire/request-check.ts'
import { Audit } from '../../../../src/server/services/admin/audit.ts'
import { guarded } from '../../../../src/server/services/admin/guard.ts'
import { addUser } from '../../../../src/server/services/admin/users.ts'
import type { PlacementCommand } from '../../../../src/placement/commands/command.ts'
import type { Node } from '../../../../src/server/node/node.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'

const SETTINGS = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key' }

const CERTIFICATE = {
  subject: { CN: 'admin' },
  valid_from: 'Jan 1 2020',
  valid_to: 'Jan 1 2100',
  serialNumber: '01',
  raw: Buffer.from('30023000', 'hex'),
}
/** The grpc-js internals of a call on a connection with the verified certificate of `admin`. */
const AS_ADMIN = {
  stream: { session: { socket: { authorized: true, getPeerCertificate: () => CERTIFICATE } } },
}

type Handler = (call: object, callback: (failure: object | null) => void) => void

describe('the guard of the Admin service', () => {
  /** An audit log that appends to `lines`. */
  function auditInto(lines: string[]): Audit {
    return new Audit({
      node: () => 1,
      clock: { monotonicMs: () => 1, wallMicros: () => 1 },
      append: (line) => lines.push(line),
      required: true,
      failing: () => undefined,
    })
  }

  it('logs who changes a password, but not the password', async () => {
    const cluster = await RigCluster.started({ nodes: 1, settings: SETTINGS })
    const { node } = cluster.node(1)
    await cluster.time.until(() => node.requests.access.isReady, 'the first user')
    const lines: string[] = []
    const done: Handler = (_call, callback) => callback(null)
    const guard = guarded(node, 'SetPassword', done, auditInto(lines)) as Handler
    const fields = { name: 'admin', password: 'the new one', oldPassword: 'the old one' }
    const call = {
      request: new wire.SetPasswordRequest(fields),
      metadata: new Metadata(),
      getPeer: () => '10.0.0.1:1',
      getPath: () => '/ringkv.v1.Admin/SetPassword',
      call: AS_ADMIN,
    }
    await new Promise((resolve) => guard(call, resolve))
    const entries = lines.map((line) => JSON.parse(line) as Record<string, unknown>)
    assert.deepEqual(
      entries.map(({ subject, action, outcome }) => [subject, action, outcome]),
      [
        ['admin', 'SetPassword', 'begun'],
        ['admin', 'SetPassword', 'ok'],
      ],
    )
    assert.doesNotMatch(lines.join(''), /the (new|old) one/)
  })

  it('survives an undecodable request to every RPC', async () => {
    for (const settings of [SETTINGS, {}]) {
      const cluster = await RigCluster.started({ nodes: 1, settings })
      const { node } = cluster.node(1)
      const fails: Handler = (_call, callback) => callback({ code: 3, metadata: new Metadata() })
      const names = Object.keys(ADMIN_SERVICE) as (keyof typeof ADMIN_SERVICE)[]
      for (const name of names) {
        const call = {
          request: new UndecodableRequest(new RingKvError('INVALID_ARGUMENT', 'no message')),
          metadata: new Metadata(),
          getPeer: () => '10.0.0.9:1',
          getPath: () => `/ringkv.v1.Admin/${name}`,
        }
        let responses = 0
        const handler = guarded(node, name, fails, auditInto([])) as Handler
        handler(call, () => responses++)
        assert.equal(responses, 1, name)
      }
    }
  })

  it('rate-limits the entries for failed logins, so that they cannot displace others', async () => {
    const cluster = await RigCluster.started({ nodes: 1, settings: SETTINGS })
    const { node } = cluster.node(1)
    const lines: string[] = []
    const audit = auditInto(lines)
    node.requests.access.denials.listen(({ user: subject, address, action, reason: target }) => {
      audit.denied({ subject, address, action, target })
    })
    const failure = { code: 16, metadata: new Metadata() }
    const fails: Handler = (_call, callback) => callback(failure)
    const login = guarded(node, 'Login', fails, audit) as Handler
    for (let port = 0; port < 100; port++) {
      const call = {
        request: new wire.LoginRequest({ user: 'ada', password: 'guess' }),
        metadata: new Metadata(),
        getPeer: () => `10.0.0.9:${port}`,
        getPath: () => '/ringkv.v1.Admin/Login',
      }
      login(call, () => undefined)
    }
    assert.equal(lines.length, 1)
  })

  it('aggregates rate-limited logins by address, whatever names they claim', async () => {
    const cluster = await RigCluster.started({ nodes: 1, settings: SETTINGS })
    const { node } = cluster.node(1)
    const lines: string[] = []
    const audit = auditInto(lines)
    node.requests.access.denials.listen(({ user: subject, address, action, reason: target }) => {
      audit.denied({ subject, address, action, target })
    })
    const limited = statusOfError(encodeError(new RingKvError('OVERLOADED', 'too many')))
    const fails: Handler = (_call, callback) => callback(limited)
    const login = guarded(node, 'Login', fails, audit) as Handler
    for (let i = 0; i < 100; i++) {
      const request = new wire.LoginRequest({ user: `user-${i}`, password: 'guess' })
      login({ request, metadata: new Metadata(), getPeer: () => `10.0.0.9:${i}` }, () => undefined)
    }
    assert.equal(lines.length, 1)
    assert.match(lines[0]!, /rate-limited/)
  })

  it('passes the caller to placement, which rechecks the permission for changes to users', async () => {
    const cluster = await RigCluster.started({ nodes: 1, settings: SETTINGS })
    const { node } = cluster.node(1)
    await cluster.time.until(() => node.requests.access.isReady, 'the first user')
    const proposed: (string | undefined)[] = []
    const request = new wire.AddUserRequest({ name: 'eve', roles: ['root'] })
    const placement = {
      propose: (command: PlacementCommand) => {
        if (command.kind === 'change-access') proposed.push(command.by)
        return Promise.resolve({ kind: 'error', error: 'PERMISSION_DENIED', message: 'gone' })
      },
    }
    const seen = Object.create(node, { membership: { value: { placement } } }) as Node
    const add: Handler = (_call, callback) => {
      addUser(seen, request).then(
        () => callback(null),
        (error: unknown) => callback(error as Error),
      )
    }
    const guard = guarded(node, 'AddUser', add, undefined) as Handler
    const call = {
      request,
      metadata: new Metadata(),
      getPeer: () => '10.0.0.1:1',
      call: AS_ADMIN,
    }
    await cluster.waitFor(new Promise((resolve) => guard(call, resolve)))
    assert.deepEqual(proposed, ['admin'])
  })
})
