/** Tests authentication and role-based access control (RBAC) through kvctl and the SDK. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import type { LoginOptions } from '../../src/client/api/connection/login-options.ts'
import { isOutcomeUnknown, RingKv } from '../../src/client/index.ts'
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
  const filesOfCluster = () => ({
    node: certificates.files('node-127.0.0.1'),
    client: certificates.files('client-admin'),
  })

  before(async () => {
    await certificates.store().createAuthority('test', 3650 * DAY_MS)
    await certificates.store().create({ hosts: ['127.0.0.1'] }, 365 * DAY_MS)
    for (const user of ['admin', 'ada']) await certificates.store().create({ user }, 365 * DAY_MS)
    cluster = await Cluster.start({ nodes: 3, shards: 2, tls: filesOfCluster() })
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

  it('name themselves in an unknown outcome, which no other user can resolve', async () => {
    const admin = await cluster.connect()
    await kvctl('admin', ['user', 'add', 'cy', '--role', 'root', '--password'], `${PASSWORD}\n`)
    const login = { user: 'cy', password: PASSWORD }
    const byPassword = await eventually('cy logs in', () => withoutCertificate(login))
    const { token } = await cluster.node(1).admin.call('Login', login)
    const senders = [
      ['admin', admin, byPassword],
      ['cy', byPassword, admin],
      ['cy', await withoutCertificate({ token }), admin],
    ] as const
    for (const [user, sender, other] of senders) {
      const details = await eventually('a write is aborted after it was sent', async () => {
        const abort = new AbortController()
        setImmediate(() => setImmediate(() => abort.abort()))
        const result = await sender
          .put('lost', 'v', { signal: abort.signal })
          .catch((error: unknown) => error)
        return isOutcomeUnknown(result) && result.details
      })
      assert.equal(details.user, user)
      await assert.rejects(other.resolve(details), { code: 'PERMISSION_DENIED' })
      assert.match((await sender.resolve(details)).outcome, /^(committed|aborted)$/)
    }
    const words = ['resolve', `${'ab'.repeat(16)}/7/99`, 'k', '--user', 'cy']
    assert.match(await kvctl('admin', words), /^1: .*sent by user cy, and you are admin/)
  })

  it('never send a password or a token without TLS', async () => {
    for (const login of [{ user: 'cy', password: PASSWORD }, { token: 'rkv1.a.b' }]) {
      const refusal = { code: 'INVALID_ARGUMENT', message: /would be sent unencrypted/ }
      await assert.rejects(RingKv.connect(cluster.endpoints, login), refusal)
      await assert.rejects(RingKv.connectAdmin(cluster.endpoints, login), refusal)
    }
    const admin = new AdminClient(cluster.endpoints, { timeoutMs: 5000 })
    const changes = [
      admin.call('AddUser', { name: 'dee', password: PASSWORD }),
      admin.call('SetPassword', { name: 'cy', password: PASSWORD }),
      admin.call('SetPassword', { name: 'cy', oldPassword: PASSWORD }),
    ]
    await Promise.all(
      changes.map((change) => assert.rejects(change, /password would be sent unencrypted/)),
    ).finally(() => admin.close())
    for (const args of [['get', 'a:1'], ['status']]) {
      const child = new Child(kvctlProgram(), [...args, '--endpoints', cluster.endpoints[0]!], {
        environment: { RINGKV_USER: 'cy', RINGKV_PASSWORD: PASSWORD },
      })
      await child.exit()
      assert.match(child.stderr, /password would be sent unencrypted/)
    }
  })

  it('need a new certificate if an earlier user of their name was dropped', async () => {
    await kvctl('admin', ['user', 'drop', 'ada'])
    await kvctl('admin', ['user', 'add', 'ada', '--role', 'root'])
    await eventually('the old certificate is refused', async () =>
      /before an earlier user "ada" was dropped/.test(await kvctl('ada', ['get', 'a:1'])),
    )
    await certificates.store().renew(['client-ada.crt'], DAY_MS)
    await eventually('ada reads', async () => (await kvctl('ada', ['get', 'a:1'])) === 'v\n')
  })

  it('stay locked out by a revocation after a restore, even to an earlier moment', async () => {
    const repository = join(certificates.directory, 'repository')
    await kvctl('admin', ['backup', 'create', repository])
    const at = /\d{4}-\d\d-\d\dT[\d:.]+Z/.exec(
      await kvctl('admin', ['restore', repository, '--plan', '--replace', '-o', 'json']),
    )![0]
    await kvctl('admin', ['cert', 'revoke', certificates.files('client-ada').certificate])
    await kvctl('admin', ['backup', 'create', repository])
    await cluster.destroy()

    cluster = await Cluster.start({ nodes: 1, shards: 1, tls: filesOfCluster() })
    const restored = await kvctl('admin', ['restore', repository, '--with-users', '--at', at])
    assert.match(restored, /users.*ada/)
    assert.equal(await kvctl('admin', ['get', 'a:1']), 'v\n')
    assert.match(await kvctl('ada', ['get', 'a:1']), /^\d+: /)
    assert.match(await kvctl('admin', ['cert', 'revoked']), /ada/)
  })
})
