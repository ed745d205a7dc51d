import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { useCluster } from './harness/cluster.ts'
import { deployProgram, kvctlProgram, kvdProgram } from './harness/program.ts'

/** The exit code of a program whose standard output and standard error have no reader. */
async function unread(...args: string[]): Promise<number | null> {
  const child = spawn(process.execPath, args, { timeout: 60_000, killSignal: 'SIGKILL' })
  child.stdout.destroy()
  child.stderr.destroy()
  await once(child, 'exit')
  return child.exitCode
}

describe('a closed pipe', () => {
  const cluster = useCluster()
  const kvctl = (...args: string[]) =>
    unread(kvctlProgram(), ...args, '--endpoints', cluster.current.endpoints.join())

  it('does not stop a revert', async () => {
    const kv = await cluster.current.connect()
    const keys = Array.from({ length: 600 }, (_, index) => `pipe:${index}`)
    await Promise.all(keys.map((key) => kv.put(key, 'good')))
    const to = String((await kv.put('pipe-mark', '')).timestamp)
    await Promise.all(keys.map((key) => kv.put(key, 'bad')))
    assert.equal(await kvctl('revert', '--prefix', 'pipe:', '--to', to, '--yes', '-o', 'json'), 0)
    const values = await Promise.all(keys.map(async (key) => (await kv.get(key))?.value))
    assert.deepEqual(new Set(values), new Set(['good']))
  })

  it('fails a pop, whose element is lost', async () => {
    await (await cluster.current.connect()).put('pipe-jobs', ['a', 'b'])
    assert.equal(await kvctl('list', 'pop', 'pipe-jobs'), 1)
    assert.equal(await kvctl('txn', 'pop pipe-jobs'), 1)
  })

  it('ends an endless read', async () => {
    assert.equal(await kvctl('node', 'list', '--watch'), 0)
  })

  it('leaves other exit codes as they are', async () => {
    assert.equal(await kvctl('get', 'pipe-missing'), 3)
    assert.equal(await unread(deployProgram(), 'template'), 0)
    const flags = ['--insecure', '--data', 'unused', '--join', cluster.current.node(1).listen]
    assert.equal(await unread(kvdProgram(), '--print-config', ...flags), 0)
  })
})
