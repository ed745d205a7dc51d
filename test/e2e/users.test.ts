/** Tests authentication and role-based access control (RBAC) through kvctl and the SDK. */
import assert from 'node:assert/strict'
import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import type { LoginOptions } from '../../src/client/api/connection/login-options.ts'
import { RingKv } from '../../src/client/index.ts'
import { signToken } from '../../src/security/access-token.ts'
import { CertificateSandbox, DAY_MS } from '../security/support.ts'
import { Child } from './harness/child.ts'
import { eventually } from './harness/eventually.ts'
import { kvctlProgram } from './harness/program.ts'
import { Cluster } from './harness/real-cluster.ts'

const PASSWORD = 'correct horse battery'

describe('users of a secure cluster', () => {
  const certificates = new CertificateSandbox()
  let cluster: Cluster

  before(async () => {
    await certificates.store().createAuthority('test', 3650 * DAY_MS)
    await certificates.store().create({ hosts: ['127.0.0.1'] }, 365 * DAY_MS)
    for (const user of ['admin', 'ada']) await certificates.store().create({ user }, 365 * DAY_MS)
    const tls = {
      node: certificates.files('node-127.0.0.1'),
      client: certificates.files('client-admin'),
    }
    cluster = await Cluster.start({ nodes: 3, shards: 2, tls })
  })

  after(async () => {
    await cluster.destroy()
    certificates.remove()
  })

  /** Runs kvctl as this user. Returns its output, or the exit code and the error if it fails. */
  async function kvctl(user: string, args: readonly string[], input = ''): Promise<string> {
    const { ca, certificate, key } = certificates.files(`client-${user}`)
    const login = { RINGKV_USER: user, RINGKV_PASSWORD: PASSWORD }
    const child = new Child(kvctlProgram(), args, {
      cwd: cluster.directory,
      environment: {
        RINGKV_ENDPOINTS: cluster.endpoints.join(','),
        RINGKV_TLS_CA: ca,
        ...(user === 'bob' ? login : { RINGKV_TLS_CERT: certificate, RINGKV_TLS_KEY: key }),
      },
    })
    child.endInput(input)
    const { code } = await child.exit()
    return code === 0 ? child.stdout : `${code}: ${child.stderr}`
  }

  const withoutCertificate = (login: LoginOptions) =>
    cluster.connect({ tls: { ca: certificates.files('client-admin').ca }, ...login })

  it('have the permissions of their roles, by certificate or password, and are told which they lack', async () => {
    assert.match(await kvctl('ada', ['get', 'a:1']), /^1: .*"ada" is not a user of this cluster/)
    await kvctl('admin', ['role', 'add', 'readers'])
    await kvctl('admin', ['role', 'grant', 'readers', 'read', '--prefix', 'a:'])
    await kvctl('admin', ['role', 'add', 'writers'])
    await kvctl('admin', ['role', 'grant', 'writers', 'read', 'write', '--prefix', 'a:'])
    assert.match(await kvctl('admin', ['user', 'add', 'ada', '--role', 'readers']), /certificate/)
    const add = ['user', 'add', 'bob', '--role', 'writers', '--password', '-o', 'json']
    assert.equal(
      (JSON.parse(await kvctl('admin', add, `${PASSWORD}\n`)) as { name: string }).name,
      'bob',
    )

    await eventually('bob writes', async () => (await kvctl('bob', ['put', 'a:1', 'v'])) === 'OK\n')
    await eventually('ada reads', async () => (await kvctl('ada', ['get', 'a:1'])) === 'v\n')
    assert.match(
      await kvctl('ada', ['put', 'a:1', 'w']),
      /^1: .*"ada" lacks the permission "write" on key "a:1" of keyspace "default"/,
    )
    assert.match(await kvctl('ada', ['scan']), /"read" on all keys of keyspace "default"/)
    assert.match(await kvctl('bob', ['get', 'b:1']), /"read" on key "b:1"/)
    assert.match(await kvctl('bob', ['status']), /"observe" on the cluster/)
    assert.match(await kvctl('bob', ['user', 'list']), /"security" on the cluster/)
    assert.match(await kvctl('bob', ['whoami']), /bob[^]*writers[^]*write on default a:…[^]*token/)
    assert.match(await kvctl('admin', ['whoami']), /admin[^]*root[^]*all[^]*certificate/)
  })

  it('need their current password to change it', async () => {
    const passwd = (old: string, next: string) =>
      kvctl('bob', ['user', 'passwd', '-o', 'name'], `${old}\n${next}\n`)
    assert.match(
      await passwd('a guess', 'battery staple'),
      /current password of user "bob" is incorrect/,
    )
    assert.equal(await passwd(PASSWORD, 'battery staple'), 'bob\n')
    await eventually('the old password is rejected', async () => {
      return (await kvctl('bob', ['whoami'])).includes('invalid user name or password')
    })
    assert.match(await kvctl('admin', ['user', 'passwd', 'bob'], `${PASSWORD}\n`), /bob/)
    await eventually('the original password works again', async () =>
      (await kvctl('bob', ['whoami'])).includes('bob'),
    )
  })

  it('cannot be impersonated', async () => {
    const assertRejected = async (login: LoginOptions, reason: RegExp) => {
      const read = async () => (await withoutCertificate(login)).get('a:1')
      await assert.rejects(read(), (error: Error & { code?: string }) => {
        assert.equal(error.code, 'UNAUTHENTICATED')
        assert.match(error.message, reason)
        return true
      })
    }
    await assertRejected({}, /present a client certificate that the cluster trusts, or log in/)
    await assertRejected({ user: 'bob', password: 'a wrong one' }, /invalid user name or password/)
    await assertRejected({ user: 'eve', password: 'a wrong one' }, /invalid user name or password/)
    const key = { id: 'aa'.repeat(8), secret: 'bb'.repeat(32) }
    const claims = {
      cluster: cluster.clusterId,
      user: 'admin',
      since: 1,
      untilMs: Date.now() + DAY_MS,
    }
    await assertRejected({ token: signToken(claims, key) }, /not issued by this cluster/)
    await assertRejected(
      { token: signToken({ ...claims, cluster: 'other' }, key) },
      /belongs to another cluster/,
    )
    const admin = new AdminClient(cluster.endpoints, {
      timeoutMs: 5_000,
      tls: { ca: certificates.files('client-admin').ca },
      token: 'nonsense',
    })
    await assert.rejects(admin.call('Status'), { code: 'UNAUTHENTICATED' })
    admin.close()
  })

  it('lose access within seconds of being dropped, including open streams', async () => {
    const bob = await withoutCertificate({ user: 'bob', password: PASSWORD })
    await bob.put('a:2', 'v')
    const watching = (async () => {
      for await (const event of bob.watch({ prefix: 'a:' })) assert.equal(event.type, 'put')
    })()
    const ended = assert.rejects(watching, { code: 'UNAUTHENTICATED' })
    assert.match(await kvctl('admin', ['user', 'drop', 'bob']), /dropped bob/)
    await ended
    await assert.rejects(bob.get('a:2'), { code: 'UNAUTHENTICATED' })
    await assert.rejects(
      RingKv.connect(cluster.endpoints, {
        tls: { ca: certificates.files('client-admin').ca },
        user: 'bob',
        password: PASSWORD,
      }),
      { code: 'UNAUTHENTICATED' },
    )
    assert.match(
      await kvctl('admin', ['user', 'drop', 'admin']),
      /^4: .*no user would have the role root/,
    )
  })
})
