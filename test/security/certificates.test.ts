import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { chmodSync, copyFileSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ErrorCode } from '../../src/base/errors.ts'
import { readCredentials, readNodeCredentials } from '../../src/security/credentials.ts'
import { RenewedCredentials } from '../../src/security/renewal.ts'
import { CertificateSandbox, DAY_MS } from './support.ts'

const NODE = 'node-127.0.0.1'
const NOW_MS = Date.UTC(2027, 0, 1)

describe('certificates', () => {
  let sandbox: CertificateSandbox

  beforeEach(async () => {
    sandbox = new CertificateSandbox()
    await sandbox.store('ca', NOW_MS).createAuthority('test', 3650 * DAY_MS)
    await sandbox.store('ca', NOW_MS).create({ hosts: ['127.0.0.1', 'db1.example'] }, 365 * DAY_MS)
    await sandbox.store('ca', NOW_MS).create({ user: 'ada' }, 365 * DAY_MS)
  })

  afterEach(() => sandbox.remove())

  const read = (name: string, nowMs = NOW_MS) => readCredentials(sandbox.files(name), nowMs)

  it('are for the names and addresses of a host, or for one user', () => {
    const node = new X509Certificate(readFileSync(sandbox.files(NODE).certificate))
    assert.equal(node.subject, 'CN=node')
    assert.equal(node.checkIP('127.0.0.1'), '127.0.0.1')
    assert.equal(node.checkHost('db1.example'), 'db1.example')
    assert.equal(node.checkHost('db2.example'), undefined)
    assert.equal(readNodeCredentials(sandbox.files(NODE), NOW_MS).name, 'node')
    assert.equal(read('client-ada').name, 'ada')
  })

  it('never let a user pose as a node', async () => {
    assertRejects(() => readNodeCredentials(sandbox.files('client-ada'), NOW_MS), /user "ada"/)
    for (const user of ['node', 'NODE', '', 'a,CN=node', '../ada', 'a\nb', 'x'.repeat(65)]) {
      await assert.rejects(sandbox.store().create({ user }, DAY_MS), { code: 'INVALID_ARGUMENT' })
    }
  })

  it('are stored without a key for a node that keeps its own, and replace nothing in use', async () => {
    const store = sandbox.store('ca', NOW_MS)
    const files = () => store.list().map(({ file }) => file)
    const before = readFileSync(sandbox.files(NODE).certificate, 'utf8')
    const first = await store.issueFor(['127.0.0.1'], DAY_MS)
    assert.equal(files().length, 3)
    store.keepWithoutKey(['127.0.0.1'], first.certificate)
    assert.equal(readFileSync(sandbox.files(NODE).certificate, 'utf8'), before)
    const second = await store.issueFor(['127.0.0.1'], DAY_MS)
    store.keepWithoutKey(['127.0.0.1'], second.certificate)
    assert.deepEqual(files(), ['ca.crt', 'client-ada.crt', `${NODE}-2.crt`, `${NODE}.crt`])
    const { serialNumber } = new X509Certificate(first.certificate)
    const replaced = join(sandbox.directory, 'certs', 'replaced', `${NODE}-2-${serialNumber}.crt`)
    assert.equal(readFileSync(replaced, 'utf8'), first.certificate)
    await store.renew([`${NODE}-2.crt`], DAY_MS)
    assert.equal(readNodeCredentials(sandbox.files(`${NODE}-2`), NOW_MS).name, 'node')
  })

  it('are not issued for an invalid host name', async () => {
    for (const host of ['127.0.0.1:7401', 'a b', '', '-a.example']) {
      const made = sandbox.store().create({ hosts: [host] }, DAY_MS)
      await assert.rejects(made, { code: 'INVALID_ARGUMENT' })
    }
  })

  it('have keys that only their owner can read, and other keys are rejected', () => {
    const { key } = sandbox.files(NODE)
    for (const path of [key, join(sandbox.directory, 'ca', 'ca.key')]) {
      assert.equal(statSync(path).mode & 0o777, 0o600)
    }
    chmodSync(key, 0o640)
    assertRejects(() => read(NODE), /chmod 600/, 'PERMISSION_DENIED')
  })

  it('are rejected with the file name if missing, corrupt, expired or mismatched', async () => {
    const { ca, certificate, key } = sandbox.files(NODE)
    assertRejects(() => read('client-bob'), /client-bob\.crt/, 'NOT_FOUND')
    assertRejects(() => read(NODE, NOW_MS + 366 * DAY_MS), /node-127\.0\.0\.1\.crt expired/)
    assertRejects(() => read(NODE, NOW_MS - DAY_MS), /not valid before/)
    const good = readFileSync(key)
    copyFileSync(sandbox.files('client-ada').key, key)
    assertRejects(() => read(NODE), /is not the key of the certificate/)
    writeFileSync(key, 'no key')
    assertRejects(() => read(NODE), /no readable private key/)
    writeFileSync(key, good)
    await sandbox.store('foreign', NOW_MS, 'elsewhere').createAuthority('test', DAY_MS)
    copyFileSync(join(sandbox.directory, 'elsewhere', 'ca.crt'), ca)
    assertRejects(() => read(NODE), /not signed by a CA/)
    writeFileSync(certificate, '')
    assertRejects(() => read(NODE), /no certificate/)
  })

  it('expire no later than their CA', async () => {
    const made = await sandbox.store('ca', NOW_MS).create({ user: 'bob' }, 36500 * DAY_MS)
    assert.equal(made.expiresMs, NOW_MS + 3650 * DAY_MS)
  })

  it('stay valid throughout a three-step CA rotation', async () => {
    // 1: both are trusted.
    await sandbox.store('ca-2', NOW_MS).createAuthority('second', 3650 * DAY_MS)
    assert.equal(read(NODE).name, 'node')
    const next = sandbox.store('ca-2', NOW_MS)
    assert.throws(() => next.retireOtherAuthorities(), { code: 'CONFLICT' })
    // 2: the second CA re-signs everything.
    const renewed = await next.renew([], 365 * DAY_MS)
    assert.deepEqual(
      renewed.map(({ name }) => name),
      ['ada', '127.0.0.1, db1.example'],
    )
    assert.equal(read(NODE).name, 'node')
    // 3: the first CA is no longer trusted.
    next.retireOtherAuthorities()
    assert.equal(read('client-ada').name, 'ada')
    assert.deepEqual(
      next.list().map(({ kind, name }) => `${kind} ${name}`),
      ['CA second', 'client ada', 'node 127.0.0.1, db1.example'],
    )
  })

  it('are not overwritten, and the CA key is never stored among them', async () => {
    const exists = { code: 'ALREADY_EXISTS' }
    await assert.rejects(sandbox.store().createAuthority('again', DAY_MS), exists)
    await assert.rejects(sandbox.store().create({ user: 'ada' }, DAY_MS), exists)
    assert.throws(() => sandbox.store('certs'), /use a separate directory/)
    await assert.rejects(sandbox.store('none').create({ user: 'eve' }, DAY_MS), {
      code: 'NOT_FOUND',
    })
  })

  it('are reloaded in a running program only when all three files are consistent', async () => {
    const said: string[] = []
    const credentials = new RenewedCredentials({
      files: sandbox.files(NODE),
      read: (files) => readNodeCredentials(files, NOW_MS),
      onRenewed: () => said.push('renewed'),
      onRejected: (reason) => said.push(reason),
    })
    const before = credentials.current
    credentials.reload()
    assert.deepEqual(said, [])
    const { key } = sandbox.files(NODE)
    const oldKey = readFileSync(key)
    await sandbox.store('ca', NOW_MS).renew([`${NODE}.crt`], 30 * DAY_MS)
    const newKey = readFileSync(key)
    writeFileSync(key, oldKey)
    credentials.reload()
    credentials.reload()
    assert.equal(said.length, 1, 'the same reason is said once')
    assert.match(said[0]!, /is not the key of the certificate/)
    assert.equal(credentials.current, before)
    writeFileSync(key, newKey)
    credentials.reload()
    assert.equal(said[1], 'renewed')
    assert.equal(credentials.current.expires, new Date(NOW_MS + 30 * DAY_MS).toISOString())
  })
})

function assertRejects(
  run: () => unknown,
  message: RegExp,
  code: ErrorCode = 'INVALID_ARGUMENT',
): void {
  assert.throws(run, (error: Error & { code?: string }) => {
    assert.match(error.message, message)
    assert.equal(error.code, code)
    return true
  })
}
