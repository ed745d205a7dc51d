import assert from 'node:assert/strict'
import { mkdtempSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Child } from './harness/child.ts'
import { freeBasePort } from './harness/ports.ts'
import { kvctlProgram } from './harness/program.ts'

describe('kvctl dev --secure', () => {
  const directory = mkdtempSync(join(tmpdir(), 'ringkv-dev-'))
  let basePort = 0
  let dev: Child

  before(async () => {
    basePort = await freeBasePort()
  })

  afterEach(async () => {
    dev.signal('SIGINT')
    await dev.exited
  })
  after(() => rmSync(directory, { recursive: true, force: true }))

  async function start(...args: string[]): Promise<void> {
    const words = ['dev', '--nodes', '1', '--shards', '2', '--base-port', String(basePort)]
    dev = new Child(kvctlProgram(), [...words, ...args], { cwd: directory })
    await dev.waitForOutput('RingKV is running', 60_000)
  }

  async function kvctl(...args: string[]): Promise<string> {
    const child = new Child(kvctlProgram(), args, { cwd: directory })
    const { code } = await child.exit()
    return code === 0 ? child.stdout : `${code}: ${child.stderr}`
  }

  it('accepts its admin user, and rejects clients without a certificate', async () => {
    await start('--secure')
    assert.equal(await kvctl('put', 'greeting', 'hello'), 'OK\n')
    assert.equal(await kvctl('get', 'greeting'), 'hello\n')
    const address = `127.0.0.1:${basePort + 1}`
    assert.match(await kvctl('get', 'greeting', '--endpoints', address), /^1: .*requires TLS/)
    assert.match(await kvctl('status', '--endpoints', address), /^1: .*requires TLS/)
    const certs = join(directory, 'data', 'certs')
    renameSync(join(certs, 'client-admin.key'), join(certs, 'away.key'))
    assert.match(await kvctl('get', 'greeting'), /^3: .*private key is missing/)
    renameSync(join(certs, 'away.key'), join(certs, 'client-admin.key'))
  })

  it('stays secure when restarted without --secure', async () => {
    await start()
    assert.equal(await kvctl('get', 'greeting'), 'hello\n')
    assert.match(dev.stdout, /clients need a certificate/)
  })
})
