import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Child } from './harness/child.ts'
import { freePorts } from './harness/ports.ts'
import { kvctlProgram, kvdProgram } from './harness/program.ts'

describe('the audit file of a running node', () => {
  const directory = mkdtempSync(join(tmpdir(), 'ringkv-audit-'))
  after(() => rmSync(directory, { recursive: true }))

  it('records changes, and with --audit-required rejects changes that it cannot record', async () => {
    const [port] = await freePorts(1)
    const address = `127.0.0.1:${port}`
    const file = join(directory, 'audit')
    const node = new Child(kvdProgram(), [
      ...['--insecure', '--node-id', '1', '--members', `1=${address}`, '--replicas', '1'],
      ...['--initial-shards', '1', '--listen', address, '--data', join(directory, 'data')],
      ...['--audit-file', file, '--audit-required'],
    ])
    await node.waitForOutput('node started')
    const kvctl = async (...args: string[]) => {
      const child = new Child(kvctlProgram(), [...args, '--endpoints', address])
      const { code } = await child.exit()
      return { code, output: child.stdout + child.stderr }
    }
    assert.equal((await kvctl('keyspace', 'create', 'users')).code, 0)
    const entries = readFileSync(file, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { action: string; outcome: string })
    assert.deepEqual(
      entries.map(({ action, outcome }) => `${action} ${outcome}`),
      ['start ok', 'CreateKeyspace begun', 'CreateKeyspace ok'],
    )
    rmSync(file)
    mkdirSync(file)
    const rejected = await kvctl('keyspace', 'create', 'orders')
    assert.equal(rejected.code, 1)
    assert.match(rejected.output, /cannot write its audit log/)
    assert.equal((await kvctl('put', 'a', 'data writes still succeed')).code, 0)
    node.signal('SIGTERM')
    assert.equal((await node.exit()).code, 0)
  })
})
