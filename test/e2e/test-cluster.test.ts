/** `startTestCluster` of `ringkv/testing`, used by programs as a test would use it. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Child, isAlive } from './harness/child.ts'
import { eventually } from './harness/eventually.ts'
import { kvdProgram } from './harness/program.ts'

const DISK_KIB_MAX = 20e6 / 1024

describe('startTestCluster', () => {
  let directory = ''

  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'ringkv-testing-'))))
  afterEach(() => rmSync(directory, { recursive: true, force: true }))

  function start(body: string, environment = {}): Child {
    const dist = (path: string) => new URL(`../${path}`, pathToFileURL(kvdProgram())).href
    const file = join(directory, 'program.mjs')
    writeFileSync(
      file,
      `import { RingKv } from '${dist('client/index.js')}'
      import { startTestCluster } from '${dist('local-cluster/testing.js')}'
      ${body}`,
    )
    return new Child(file, [], {
      environment: { TMPDIR: directory, ...environment },
      ownGroup: true,
    })
  }

  async function outputOf(child: Child): Promise<string> {
    assert.equal((await child.exit()).code, 0, child.stderr)
    return child.stdout
  }

  function clusters(): string[] {
    const names = readdirSync(directory).filter((name) => name.startsWith('ringkv-test-'))
    return names.map((name) => join(directory, name))
  }

  it('runs separate clusters in parallel, whatever the variables of the test, and stops them', async () => {
    const program = start(
      `const clusters = await Promise.all([startTestCluster(), startTestCluster()])
      for (const { endpoints, httpUrls, stop } of clusters) {
        const kv = await RingKv.connect(endpoints)
        console.log(endpoints.length, (await kv.increment('runs')).value)
        console.log(await (await fetch(httpUrls[0] + '/v1/keyspaces/default/keys/runs')).json())
        await kv.close()
        await Promise.all([stop(), stop()])
        await stop()
      }
      console.log((await import('node:fs')).readdirSync(process.env.TMPDIR).filter((name) => /-test-/.test(name)))`,
      { RINGKV_TLS_CA: '/missing/ca.crt', RINGKV_JOIN_TOKEN: 'none' },
    )
    assert.equal(await outputOf(program), '1 1n\n1\n1 1n\n1\n[]\n')
  })

  for (const [nodes, how, kill] of [
    [3, 'is killed', (child: Child) => process.kill(child.pid, 'SIGKILL')],
    [1, 'is killed with its process group', (child: Child) => child.signal('SIGKILL')],
    [1, 'ends without stopping it', (child: Child) => child.endInput()],
  ] as const) {
    it(`takes under 20 MB with ${nodes} node(s), and is gone when the process ${how}`, async () => {
      const program = start(
        `const { endpoints } = await startTestCluster({ nodes: ${nodes} })
        const kv = await RingKv.connect(endpoints)
        for (const key of ['a', 'b', 'c']) await kv.put(key, key)
        await kv.close()
        console.log('ready')
        process.stdin.resume()`,
      )
      await program.waitForOutput('ready')
      const [data] = clusters()
      const pids = Array.from({ length: nodes }, (_, index) => {
        return Number(readFileSync(join(data!, `node-${index + 1}`, 'LOCK'), 'utf8'))
      })
      assert.ok(pids.every(isAlive))
      const kib = parseInt(execFileSync('du', ['-sk', data!], { encoding: 'utf8' }))
      assert.ok(kib < DISK_KIB_MAX, `${kib} KiB`)
      kill(program)
      await program.exit()
      await eventually('the data is gone', () => clusters().length === 0)
      await eventually('the nodes are gone', () => !pids.some(isAlive))
    })
  }

  it('starts again on other ports if one is taken before the node listens', async () => {
    const program = start(
      `import { createServer, Server } from 'node:net'
      const { close } = Server.prototype
      Server.prototype.close = function (closed) {
        const { port } = this.address()
        Server.prototype.close = close
        console.log('taken')
        return this.close(() => createServer((it) => it.destroy()).listen(port, '127.0.0.1', closed).unref())
      }
      const kv = await RingKv.connect((await startTestCluster()).endpoints)
      console.log((await kv.increment('runs')).value)
      await kv.close()`,
    )
    assert.equal(await outputOf(program), 'taken\n1n\n')
    await eventually('the data is gone', () => clusters().length === 0)
  })

  it('rejects invalid options and creates nothing', async () => {
    const program = start(
      `for (const options of [{ nodes: 2 }, { node: 3 }, 3])
        await startTestCluster(options).catch((error) => console.log(String(error)))`,
    )
    assert.deepEqual((await outputOf(program)).trim().split('\n'), [
      'TypeError: nodes must be the number 1 or 3, not 2',
      'TypeError: "node" is not an option of startTestCluster; use nodes',
      'TypeError: the options of startTestCluster must be an object, such as { nodes: 3 }',
    ])
    assert.deepEqual(clusters(), [])
  })
})
