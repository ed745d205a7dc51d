/** Tests joining with a single-use token, and the revocation of certificates. */
import assert from 'node:assert/strict'
import { copyFileSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import { CertificateSandbox, DAY_MS } from '../security/support.ts'
import { Child, killAll } from './harness/child.ts'
import { eventually } from './harness/eventually.ts'
import { freePorts } from './harness/ports.ts'
import { kvctlProgram, kvdProgram } from './harness/program.ts'
import { Cluster } from './harness/real-cluster.ts'

describe('an invited node', () => {
  const certificates = new CertificateSandbox()
  const children: Child[] = []
  let cluster: Cluster
  let listen: string
  let other: string
  let token: string

  before(async () => {
    await certificates.store().createAuthority('test', 3650 * DAY_MS)
    await certificates.store().create({ hosts: ['127.0.0.1'] }, 365 * DAY_MS)
    await certificates.store().create({ user: 'admin' }, 365 * DAY_MS)
    const tls = {
      node: certificates.files('node-127.0.0.1'),
      client: certificates.files('client-admin'),
    }
    cluster = await Cluster.start({ nodes: 3, shards: 2, tls })
    const [first, second] = await freePorts(2)
    listen = `127.0.0.1:${first}`
    other = `127.0.0.1:${second}`
  })

  after(async () => {
    await killAll(children)
    await cluster.destroy()
    certificates.remove()
  })

  /** Runs kvctl with a password on standard input, for the commands that prompt for one. */
  async function kvctl(...args: string[]): Promise<string> {
    const { ca, certificate, key } = certificates.files('client-admin')
    const child = new Child(kvctlProgram(), args, {
      cwd: certificates.directory,
      environment: {
        RINGKV_ENDPOINTS: cluster.endpoints.join(','),
        RINGKV_TLS_CA: ca,
        RINGKV_TLS_CERT: certificate,
        RINGKV_TLS_KEY: key,
      },
    })
    child.endInput('correct horse battery\n')
    const { code } = await child.exit()
    return code === 0 ? child.stdout : `${code}: ${child.stderr}`
  }

  function kvd(address: string, data: string, ...flags: string[]): Child {
    const place = ['--listen', address, '--data', join(cluster.directory, data)]
    const child = new Child(kvdProgram(), [...place, ...flags])
    children.push(child)
    return child
  }

  async function nodeIdAt(address: string): Promise<number> {
    const admin = new AdminClient([address], {
      timeoutMs: 2_000,
      tls: certificates.files('client-admin'),
    })
    try {
      return await eventually(
        `a node responds at ${address}`,
        async () => (await admin.call('Status')).nodeId,
      )
    } finally {
      admin.close()
    }
  }

  it('joins with only its token, and restarts without it', async () => {
    const invited = JSON.parse(await kvctl('node', 'invite', '127.0.0.1', '-o', 'json')) as {
      readonly token: string
      readonly join: readonly string[]
    }
    token = invited.token
    const child = kvd(listen, 'invited', '--join', invited.join.join(','), '--join-token', token)
    assert.equal(await nodeIdAt(listen), 4)
    const { mode } = statSync(join(cluster.directory, 'invited/tls/node.key'))
    assert.equal(mode & 0o777, 0o600)
    child.signal('SIGTERM')
    assert.equal((await child.exited).code, 0)
    assert.equal(child.stderr.includes(token), false)
    kvd(listen, 'invited')
    assert.equal(await nodeIdAt(listen), 4)
  })

  it('is rejected if its token is already used, mistyped, or for another host', async () => {
    const rejection = async (joinToken: string, address = other): Promise<string> => {
      const child = kvd(
        address,
        'refused',
        '--join',
        cluster.endpoints[0]!,
        '--join-token',
        joinToken,
      )
      assert.equal((await child.exit()).code, 64, child.stderr)
      return child.stderr
    }
    assert.match(await rejection(token), /has been used by another data directory/)
    assert.match(await rejection(`${token.slice(0, -1)}!`), /join token is mistyped/)
    const elsewhere = (await kvctl('node', 'invite', 'db9.example', '-o', 'name')).trim()
    assert.match(await rejection(elsewhere), /is for db9\.example, but this node advertises 127/)
    assert.match(await kvctl('node', 'invite', '--list'), /127\.0\.0\.1 .* used[^]*db9\.example/)
  })

  it('is locked out when its certificate is revoked, until it has a new one', async () => {
    const own = join(cluster.directory, 'invited/tls/node.crt')
    const password = 'correct horse battery'
    const added = await kvctl('user', 'add', 'ada', '--role', 'root', '--password')
    assert.match(added, /password/)
    const { ca } = certificates.files('client-admin')
    const ada = await cluster.connect({ tls: { ca }, user: 'ada', password })
    await ada.put('by', 'password')
    const invited = children[1]!
    assert.equal(invited.stderr.includes('peer-disconnected'), false)
    assert.match(await kvctl('cert', 'revoke', own), /^OK revoked node 127\.0\.0\.1 [0-9A-F]+\n$/)
    assert.match(await kvctl('cert', 'revoked'), /node 127\.0\.0\.1/)
    await invited.waitForOutput('peer-disconnected')
    await invited.waitForOutput('the cluster rejects this node: this certificate has been revoked')
    const isDown = async () => {
      const nodes = await cluster.node(1).admin.list('nodes')
      return nodes.find(({ id }) => id === 4)!.liveness !== 'up'
    }
    await eventually('the other nodes no longer consider it up', isDown, 15_000)
    const kv = await cluster.connect()
    await kv.put('still', 'served')
    // The revocation invalidates all access tokens, so the SDK has to log in again.
    await eventually('ada is served', () => ada.put('by', 'the next token').catch(() => undefined))
    await kvctl('cert', 'renew', 'node-127.0.0.1-2.crt')
    const { certificate, key } = certificates.files('node-127.0.0.1-2')
    copyFileSync(key, own.replace('.crt', '.key'))
    copyFileSync(certificate, own)
    await invited.waitForOutput('the cluster now accepts this node')
  })

  it("rejects revoking the caller's or the serving node's own certificate", async () => {
    const rejection = /^4: .*you are using this certificate/
    assert.match(await kvctl('cert', 'revoke', 'client-admin.crt'), rejection)
    assert.match(
      await kvctl('cert', 'revoke', 'node-127.0.0.1.crt'),
      /^4: .*renew their certificates first/,
    )
    assert.equal(
      readFileSync(certificates.files('node-127.0.0.1').key, 'utf8').includes('PRIVATE'),
      true,
    )
  })
})
