/** The ways to start kvd, and what its process gets from each: heap, threads and addresses. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { FATAL_EXIT_CODES } from '../../src/base/errors.ts'
import { RingKv } from '../../src/client/index.ts'
import { TemporaryDirectory } from '../storage/temporary-directory.ts'
import { Child, killAll, type ChildOptions } from './harness/child.ts'
import { freePorts } from './harness/ports.ts'
import { kvdProgram } from './harness/program.ts'
import { ALLOCATOR } from './harness/real-cluster.ts'

const GIB = 2 ** 30

describe('kvd', () => {
  const directories = new TemporaryDirectory()
  let children: Child[]
  beforeEach(() => (children = []))
  afterEach(() => killAll(children))
  after(() => directories.removeAll())

  /** A symbolic link to kvd, as npm installs it. */
  function linked(): string {
    const link = join(directories.make(), 'kvd')
    symlinkSync(kvdProgram(), link)
    return link
  }

  /** Starts a cluster of one node with 32 GiB of memory, and returns its `node started` line. */
  async function startLarge(program: string, options: ChildOptions) {
    const data = directories.make()
    const listen = `127.0.0.1:${(await freePorts(1))[0]}`
    const settings = { data, listen, insecure: true, memory: '32GiB', logFileSize: '1MiB' }
    const bootstrap = { nodeId: 1, members: [`1=${listen}`], replicas: 1, initialShards: 1 }
    const file = join(data, 'kvd.yaml')
    writeFileSync(file, JSON.stringify({ ...settings, ...bootstrap }))
    const child = new Child(program, ['--config', file], options)
    children.push(child)
    await child.waitForOutput('node started')
    return { child, data, heapLimit: Number(/.*"heapLimit":(\d+)/s.exec(child.stderr)![1]) }
  }

  it('gets a heap of the size of memory as a command, and keeps its process id and signals', async () => {
    const { child, data, heapLimit } = await startLarge(linked(), { node: 'env' })
    assert.equal(Math.floor(heapLimit / GIB), 32)
    assert.doesNotMatch(child.stderr, /reduced/)
    assert.equal(Number(readFileSync(join(data, 'LOCK'), 'utf8')), child.pid)
    child.signal('SIGHUP')
    child.signal('SIGTERM')
    assert.deepEqual(await child.exit(), { code: 0, signal: null })
  })

  it("fits its caches to an administrator's heap limit, and says so", async () => {
    const environment = { NODE_OPTIONS: '--max-old-space-size=1024' }
    const { child, heapLimit } = await startLarge(linked(), { node: 'env', environment })
    assert.equal(Math.floor(heapLimit / GIB), 1)
    assert.match(child.stderr, /caches are reduced .*--max-old-space-size=32768/)
  })

  it("configures glibc's allocator, unless an administrator has", async function () {
    if (process.platform !== 'linux') this.skip()
    const allocator = async (environment: Record<string, string>) => {
      const { child } = await startLarge(linked(), { node: 'env', environment })
      const variables = readFileSync(`/proc/${child.pid}/environ`, 'utf8')
      const own = variables.split('\0').filter((variable) => variable.startsWith('MALLOC_'))
      return Object.fromEntries(own.map((variable) => variable.split('=') as [string, string]))
    }
    const chosen = Object.fromEntries(Object.keys(ALLOCATOR).map((name) => [name, '65536']))
    assert.deepEqual(await Promise.all([allocator({}), allocator(chosen)]), [ALLOCATOR, chosen])
  })

  it("runs without V8's memory reducer", async function () {
    if (process.platform !== 'linux') this.skip()
    const { child } = await startLarge(linked(), { node: 'env' })
    const args = readFileSync(`/proc/${child.pid}/cmdline`, 'utf8').split('\0')
    assert.equal(args[1], '--no-memory-reducer')
  })

  it('has eight threads in its pool, even when Node.js is given the file directly', async function () {
    if (process.platform !== 'linux') this.skip()
    const threads = async (environment: Record<string, string>): Promise<number> => {
      const { child } = await startLarge(kvdProgram(), { environment })
      return readdirSync(`/proc/${child.pid}/task`).length
    }
    const [own, four] = await Promise.all([threads({}), threads({ UV_THREADPOOL_SIZE: '4' })])
    assert.equal(own - four, 4)
  })

  it('reads a configuration from a pipe, which the launcher leaves unread', () => {
    const script = `printf 'data: x\\ninsecure: true\\n' | "$0" --config /dev/fd/3 --check 3<&0`
    const { stdout, stderr } = spawnSync('sh', ['-c', script, linked()], { encoding: 'utf8' })
    assert.equal(stdout, 'the configuration is valid\n', stderr)
  })

  it('fails --version in one line if Node.js or the engine cannot be loaded', () => {
    const directory = directories.make()
    const [node, preload] = [join(directory, 'node'), join(directory, 'preload.cjs')]
    writeFileSync(node, '#!/missing/ld-linux.so\n', { mode: 0o755 })
    writeFileSync(preload, 'process.dlopen = () => { throw new Error("invalid ELF header") }')
    for (const variables of [{ KVD_NODE: node }, { NODE_OPTIONS: `--require ${preload}` }]) {
      const env = { ...process.env, ...variables }
      const { status, stdout, stderr } = spawnSync(linked(), ['--version'], {
        env,
        encoding: 'utf8',
      })
      assert.deepEqual([status, stdout], [FATAL_EXIT_CODES['system-unsupported'], ''], stderr)
      assert.match(stderr, /^kvd: unsupported system: [^\n]+\n$/)
    }
  })

  it('forms a cluster of three nodes over IPv6', async function () {
    const own = Object.values(networkInterfaces()).flat()
    if (!own.some((it) => it?.address === '::1')) this.skip()
    const addresses = (await freePorts(4)).map((port) => `[::1]:${port}`)
    const http = addresses.pop()!
    const members = addresses.map((address, at) => `${at + 1}=${address}`).join(',')
    children = addresses.map((address, at) => {
      const own = ['--node-id', `${at + 1}`, '--listen', address, '--data', directories.make()]
      const common = ['--members', members, '--insecure', '--log-file-size', '1MiB']
      return new Child(kvdProgram(), [...own, ...common, ...(at === 0 ? ['--http', http] : [])])
    })
    await Promise.all(children.map((child) => child.waitForOutput('node started')))
    const kv = await RingKv.connect([addresses[2]!], { timeoutMs: 30_000 })
    try {
      for (const key of 'abcdef') await kv.put(key, key)
      assert.equal((await kv.get('f'))?.value, 'f')
    } finally {
      await kv.close()
    }
    assert.equal((await fetch(`http://${http}/metrics`)).status, 200)
  })
})
