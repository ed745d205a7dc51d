import assert from 'node:assert/strict'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { Metadata } from '@grpc/grpc-js'
import { systemClock } from '../../src/base/clock.ts'
import { RingKv } from '../../src/client/index.ts'
import { dial } from '../../src/net/grpc/channel.ts'
import { INTERNAL_SERVICE, RAFT_SERVICE } from '../../src/net/grpc/services.ts'
import { channelCredentials } from '../../src/net/grpc/tls.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import { readCredentials, type CredentialFiles } from '../../src/security/credentials.ts'
import { CA, CompanyPki, HAS_OPENSSL, NODE as AS_NODE, USER } from '../security/company-pki.ts'
import { CertificateSandbox, DAY_MS } from '../security/support.ts'
import { eventually } from './harness/eventually.ts'
import { Cluster, tlsFlags } from './harness/real-cluster.ts'

const NODE = 'node-127.0.0.1'

describe('a secure cluster', () => {
  const certificates = new CertificateSandbox()
  let cluster: Cluster

  before(async () => {
    await certificates.store('ca', Date.now() - 3 * DAY_MS).createAuthority('test', 3650 * DAY_MS)
    await certificates.store().create({ hosts: ['127.0.0.1'] }, 365 * DAY_MS)
    await certificates.store().create({ user: 'admin' }, 365 * DAY_MS)
    const foreign = certificates.store('foreign-ca', Date.now(), 'foreign')
    await foreign.createAuthority('foreign', 3650 * DAY_MS)
    await foreign.create({ user: 'eve' }, 365 * DAY_MS)
    const tls = { node: certificates.files(NODE), client: certificates.files('client-admin') }
    cluster = await Cluster.start({ nodes: 3, shards: 2, tls })
  })

  after(async () => {
    await cluster.destroy()
    certificates.remove()
  })

  const assertRejected = (tls: CredentialFiles | undefined, message: RegExp) =>
    assert.rejects(
      cluster.connect({ tls, connectTimeoutMs: 2000 }).then((kv) => kv.get('greeting')),
      (error: Error) => {
        assert.match(error.message, message)
        return true
      },
    )

  it('serves clients with a trusted certificate, and tells others what is missing', async () => {
    const kv = await cluster.connect()
    await kv.put('greeting', 'hello')
    assert.equal((await kv.get('greeting'))?.value, 'hello')
    await assertRejected(undefined, /requires TLS: specify a CA, certificate and key/)
    const eve = certificates.files('client-eve', 'foreign')
    await assertRejected(eve, /its certificate is signed by a CA that is not in your CA file/)
    // This client trusts the cluster's CA, but the cluster does not trust the client's.
    const both = `${readFileSync(eve.ca, 'utf8')}${readFileSync(certificates.files(NODE).ca, 'utf8')}`
    writeFileSync(`${eve.ca}.both`, both)
    await assertRejected(
      { ...eve, ca: `${eve.ca}.both` },
      /present a client certificate that the cluster trusts/,
    )
  })

  it('rejects an expired certificate, even if the client skips its own check', async () => {
    const past = certificates.store('ca', Date.now() - 2 * DAY_MS)
    await past.create({ user: 'late' }, DAY_MS)
    const files = certificates.files('client-late')
    await assertRejected(files, /client-late\.crt expired/)
    const late = readCredentials(files, Date.now() - 1.5 * DAY_MS)
    await assert.rejects(callAsNode(late, cluster.endpoints[0]!), { code: 7 })
  })

  it('rejects a user certificate on the node-to-node services', async () => {
    const user = readCredentials(certificates.files('client-admin'), Date.now())
    await assert.rejects(callAsNode(user, cluster.endpoints[0]!), { code: 7 })
    await assert.rejects(listenAsNode(user, cluster.endpoints[0]!), { code: 7 })
    const node = readCredentials(certificates.files(NODE), Date.now())
    await callAsNode(node, cluster.endpoints[0]!)
  })

  it('does not start a node with unsuitable certificate files', async () => {
    const own = certificates.files(NODE)
    const start = async (files: CredentialFiles) => {
      const flags = ['--data', `${certificates.directory}/none`, '--join', cluster.endpoints[0]!]
      const child = cluster.node(1).spawn([...flags, ...tlsFlags(files)])
      assert.equal((await child.exit()).code, 64)
      return child.stderr
    }
    assert.match(await start(certificates.files('client-admin')), /belongs to the user "admin"/)
    const mixed = { ...own, key: certificates.files('client-admin').key }
    assert.match(await start(mixed), /is not the key of the certificate/)
  })

  it('reloads certificates under load, and ignores a mismatched key and certificate', async () => {
    const kv = await cluster.connect()
    let writing = true
    let written = 0
    const load = (async () => {
      while (writing) await kv.put(`load:${written % 100}`, written++)
    })()
    const { key } = certificates.files(NODE)
    const before = readFileSync(key)
    await certificates.store().renew([`${NODE}.crt`], 100 * DAY_MS)
    const renewed = readFileSync(key)
    writeFileSync(key, before)
    const waitForLog = (text: string) =>
      eventually(`all nodes log: ${text}`, () =>
        Promise.resolve(cluster.nodes.every((node) => node.log().includes(text))),
      )
    await waitForLog('the previous ones stay in use')
    await (
      await RingKv.connect(cluster.endpoints, { tls: certificates.files('client-admin') })
    ).close()
    writeFileSync(key, renewed)
    await waitForLog('new connections use the new certificate')
    // A restarted node connects to its peers with the new certificate.
    await cluster.node(2).stop()
    cluster.node(2).start()
    await cluster.waitUntilHealthy()
    writing = false
    await load
    assert.ok(written > 0)
  })

  it('rotates its CA in three steps', async () => {
    const waitForLog = async (times: number) => {
      const text = 'new connections use the new certificate'
      await eventually(`${times} renewals`, () =>
        Promise.resolve(cluster.node(1).log().split(text).length > times),
      )
    }
    const before = cluster.node(1).log().split('new connections use').length - 1
    copyFileSync(
      certificates.files('client-admin').certificate,
      `${certificates.directory}/old.crt`,
    )
    copyFileSync(certificates.files('client-admin').key, `${certificates.directory}/old.key`)
    const old = {
      ca: certificates.files(NODE).ca,
      certificate: `${certificates.directory}/old.crt`,
      key: `${certificates.directory}/old.key`,
    }
    await certificates.store('ca-2').createAuthority('second', 3650 * DAY_MS)
    await waitForLog(before + 1)
    await certificates.store('ca-2').renew([], 365 * DAY_MS)
    await waitForLog(before + 2)
    await (await RingKv.connect(cluster.endpoints, { tls: old })).close()
    certificates.store('ca-2').retireOtherAuthorities()
    await waitForLog(before + 3)
    await assertRejected(old, /not signed by a CA/)
    await (
      await RingKv.connect(cluster.endpoints, { tls: certificates.files('client-admin') })
    ).close()
    await cluster.waitUntilHealthy()
  })
})

type Material = Parameters<typeof channelCredentials>[0]

function callAsNode(material: Material, address: string): Promise<void> {
  const client = dial(address, channelCredentials(material), 1 << 20)
  const { path, requestSerialize, responseDeserialize } = INTERNAL_SERVICE.Join
  const deadline = systemClock.wallMicros() / 1000 + 5000
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      path,
      requestSerialize,
      responseDeserialize,
      new wire.JoinRequest({ clusterId: 'another' }),
      new Metadata(),
      { deadline },
      (error) => {
        client.close()
        if (error === null) resolve()
        else reject(error)
      },
    )
  })
}

function listenAsNode(material: Material, address: string): Promise<void> {
  const client = dial(address, channelCredentials(material), 1 << 20)
  const { path, requestSerialize, responseDeserialize } = RAFT_SERVICE.Listen
  const hello = new wire.RaftHello({})
  return new Promise<void>((resolve, reject) => {
    client
      .makeServerStreamRequest(path, requestSerialize, responseDeserialize, hello, new Metadata())
      .on('error', reject)
      .on('data', () => resolve())
  }).finally(() => client.close())
}

describe('a cluster with certificates from another PKI', () => {
  it('serves clients that trust the root, while its nodes trust only an intermediate', async function () {
    if (!HAS_OPENSSL) this.skip()
    const pki = new CompanyPki()
    const root = pki.issue('root', CA, { key: 'genrsa 2048' })
    const [own, other] = ['own', 'other'].map((name) => pki.issue(name, CA, { by: root }))
    const issuing = pki.issue('issuing', CA, { by: own! })
    const node = pki.credentials(
      [own!],
      [pki.issue('node', AS_NODE, { by: issuing }), issuing, own!],
    )
    const client = pki.credentials([root], [pki.issue('admin', USER, { by: own! }), own!])
    const cluster = await Cluster.start({ nodes: 3, shards: 1, tls: { node, client } })
    try {
      const kv = await cluster.connect()
      await kv.put('greeting', 'hello')
      assert.equal((await kv.get('greeting'))?.value, 'hello')
      const tls = pki.credentials([root], [pki.issue('admin', USER, { by: other! }), other!, root])
      await assert.rejects(
        cluster
          .connect({ tls, connectTimeoutMs: 2000 })
          .then((stranger) => stranger.get('greeting')),
        { code: 'UNAUTHENTICATED' },
      )
    } finally {
      await cluster.destroy()
      pki.remove()
    }
  })
})
