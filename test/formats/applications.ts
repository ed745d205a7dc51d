/**
 * Fixtures of one node, for state that the clusters of contents.ts lack: that of a secure cluster,
 * and the jobs of a work queue. `write` runs on the earlier release, and `check` on today's.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { Client, credentials } from '@grpc/grpc-js'
import type * as Sdk from '../../src/client/index.ts'
import { KV_SERVICE } from '../../src/net/grpc/services.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import type { CredentialFiles } from '../../src/security/credentials.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { DAY_MS, type CertificateSandbox } from '../security/support.ts'

export interface Deployment {
  readonly sdk: typeof Sdk
  readonly kv: Sdk.RingKvClient
  readonly address: string
  /** The files of the user `admin`; undefined in an insecure cluster. */
  readonly tls: CredentialFiles | undefined
  kvctl(args: string[], input?: string): Promise<string>
}

interface Application {
  readonly isSecure: boolean
  /** Returns what `check` needs, as JSON. */
  write(deployment: Deployment): Promise<unknown>
  check(deployment: Deployment, saved: never): Promise<void>
}

const PASSWORD = 'correct horse battery'
const SERIAL = '4F019C22'

const secure: Application = {
  isSecure: true,
  async write(deployment) {
    const { kv } = deployment
    await deployment.kvctl(['role', 'add', 'readers'])
    await deployment.kvctl(['role', 'grant', 'readers', 'read', '--prefix', 'a:'])
    await deployment.kvctl(
      ['user', 'add', 'bob', '--role', 'readers', '--password'],
      `${PASSWORD}\n`,
    )
    await deployment.kvctl(['cert', 'revoke', '--serial', SERIAL])
    const expiry = (await kv.put('a:1', 'for readers')).timestamp + 9 * 60_000_000
    await incrementOnce(deployment, expiry)
    return expiry
  },
  async check(deployment, expiry: number) {
    const { sdk, kv, address, tls } = deployment
    const bob = await eventually('bob logs in', () =>
      sdk.RingKv.connect([address], { tls: { ca: tls!.ca }, user: 'bob', password: PASSWORD }),
    )
    try {
      assert.equal(await bob.getString('a:1'), 'for readers')
      await assert.rejects(bob.get('orders'), { code: 'PERMISSION_DENIED' })
    } finally {
      await bob.close()
    }
    assert.match(await deployment.kvctl(['cert', 'revoked']), new RegExp(SERIAL))
    // Its outcome was stored under an id that is not bound to the user.
    await incrementOnce(deployment, expiry)
    assert.equal(await kv.getInt('orders'), 1n)
  },
}

/** Sends the same increment, under the same operation id, each time that it is called. */
async function incrementOnce({ address, tls }: Deployment, expiry: number): Promise<void> {
  const [ca, key, certificate] = [tls!.ca, tls!.key, tls!.certificate].map((it) => readFileSync(it))
  const client = new Client(address, credentials.createSsl(ca, key, certificate), {
    // TLS allows no IP address as the server name.
    'grpc.ssl_target_name_override': 'localhost',
  })
  const { path, requestSerialize, responseDeserialize } = KV_SERVICE.Increment
  const header = { id: { client: Buffer.alloc(16, 7), sequence: 1, expiry } }
  const request = new wire.IncrementRequest({ header, key: Buffer.from('orders'), by: 1n })
  await new Promise<void>((resolve, reject) => {
    client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error) =>
      error === null ? resolve() : reject(error),
    )
  }).finally(() => client.close())
}

const jobs: Application = {
  isSecure: false,
  async write({ sdk, kv }) {
    const queue = new sdk.WorkQueue<string>(kv, 'mail', { maxAttempts: 1 })
    const dead = await queue.enqueue('dead')
    await (await queue.receive({ waitMs: 5_000 }))!.fail('no such address')
    const patient = new sdk.WorkQueue<string>(kv, 'mail')
    const active = await patient.enqueue('active')
    await patient.receive({ waitMs: 5_000 })
    const waiting = await patient.enqueue('waiting')
    const delayed = await patient.enqueue('delayed', { delayMs: 30 * DAY_MS })
    return { dead, active, waiting, delayed }
  },
  async check({ sdk, kv }, ids: Record<string, string>) {
    const queue = new sdk.WorkQueue<string>(kv, 'mail')
    for (const [payload, id] of Object.entries(ids))
      assert.equal((await queue.get(id))?.payload, payload)
    assert.ok(await queue.requeue(ids['dead']!))
    assert.ok(await queue.cancel(ids['delayed']!))
    const done: string[] = []
    while (done.length < 3) {
      const job = await queue.receive({ waitMs: 60_000 })
      done.push(job!.payload)
      await job!.ack()
    }
    assert.deepEqual(done.sort(), ['active', 'dead', 'waiting'])
    assert.deepEqual(await queue.count(), { waiting: 0, active: 0, dead: 0 })
  },
}

/** By the name of the fixture. */
export const APPLICATIONS: Readonly<Record<string, Application>> = {
  '3-secure': secure,
  '9-jobs': jobs,
  '10-jobs': jobs,
}

/** A fixture has no keys: stored data does not depend on the CA, so each run makes its own. */
export async function issueCertificates(sandbox: CertificateSandbox, nowMs: number) {
  const [store, forMs] = [sandbox.store('ca', nowMs), 36_500 * DAY_MS]
  await store.createAuthority('fixture', forMs)
  await store.create({ hosts: ['127.0.0.1', 'localhost'] }, forMs)
  await store.create({ user: 'admin' }, forMs)
  return { node: sandbox.files('node-127.0.0.1'), client: sandbox.files('client-admin') }
}

export function tlsFlags({ ca, certificate, key }: CredentialFiles): string[] {
  return ['--tls-ca', ca, '--tls-cert', certificate, '--tls-key', key]
}
