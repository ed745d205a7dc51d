/** Tests a `kvctl dev` cluster that is started twice, moved to other ports, resized or orphaned. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Child, isAlive } from './harness/child.ts'
import { eventually } from './harness/eventually.ts'
import { freeBasePort, freePorts } from './harness/ports.ts'
import { kvctlProgram, kvdProgram } from './harness/program.ts'
import { ALLOCATOR } from './harness/real-cluster.ts'

const READY_TIMEOUT_MS = 60_000

describe('a kvctl dev cluster', () => {
  let directory = ''
  let basePort = 0
  let dev: Child

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ringkv-dev-'))
    basePort = await freeBasePort()
    dev = await started(basePort)
    await kvctl('put', 'greeting', 'hello')
  })

  after(async () => {
    dev.signal('SIGINT')
    await dev.exited
    rmSync(directory, { recursive: true, force: true })
  })

  afterEach(function () {
    if (this.currentTest?.state === 'failed') process.stderr.write(dev.stdout + dev.stderr)
  })

  function start(...args: string[]): Child {
    // The harness would otherwise choose the size of the log files. The PATH has no program.
    const environment = { RINGKV_LOG_FILE_SIZE: undefined, PATH: directory }
    return new Child(kvctlProgram(), ['dev', '--shards', '2', ...args], {
      cwd: directory,
      environment,
    })
  }

  async function started(port: number, ...args: string[]): Promise<Child> {
    const child = start('--base-port', String(port), ...args)
    await child.waitForOutput('RingKV is running', READY_TIMEOUT_MS)
    return child
  }

  async function kvctl(...args: string[]): Promise<string> {
    const child = new Child(kvctlProgram(), args, { cwd: directory })
    const { code } = await child.exit()
    assert.equal(code, 0, child.stderr + child.stdout)
    return child.stdout
  }

  async function assertStartFails(reason: RegExp, ...args: string[]): Promise<void> {
    const child = start(...args)
    const { code } = await child.exit()
    assert.notEqual(code, 0)
    assert.match(child.stderr, reason)
  }

  const endpoints = (): string => readFileSync(join(directory, 'data', 'endpoints'), 'utf8')

  const nodePids = (): number[] =>
    [...dev.stdout.matchAll(/^ {2}node \d .* pid (\d+)$/gm)].map((match) => Number(match[1]))

  it('takes under 60 MB of disk while it is almost empty', () => {
    const kib = parseInt(execFileSync('du', ['-sk', 'data'], { cwd: directory, encoding: 'utf8' }))
    assert.ok(kib < 60e6 / 1024, `${kib} KiB`)
  })

  it("runs its nodes with the launcher's settings of the allocator and of V8", function () {
    if (process.platform !== 'linux') this.skip()
    assert.equal(nodePids().length, 3)
    for (const pid of nodePids()) {
      const words = (file: string) => readFileSync(`/proc/${pid}/${file}`, 'utf8').split('\0')
      assert.ok(words('cmdline').includes('--no-memory-reducer'))
      for (const [name, value] of Object.entries(ALLOCATOR))
        assert.ok(words('environ').includes(`${name}=${value}`), name)
    }
  })

  it('is not disturbed by a second start on the same or other ports', async () => {
    const before = endpoints()
    const other = String(await freeBasePort())
    await assertStartFails(/already running \(node 1 at .*, process \d+/, '--base-port', other)
    await assertStartFails(/already running/, '--base-port', String(basePort))
    await assertStartFails(/has 3 nodes/, '--base-port', other, '--nodes', '2')
    assert.equal(endpoints(), before)
    assert.equal(await kvctl('get', 'greeting'), 'hello\n')
  })

  it('creates no files if its ports are unavailable', async () => {
    const data = join(directory, 'new', 'data')
    await assertStartFails(/the port is in use/, '--base-port', String(basePort), '--data', data)
    await assertStartFails(/--base-port must be at most/, '--base-port', '70000', '--data', data)
    assert.equal(existsSync(join(directory, 'new')), false)
  })

  it('names the file that is corrupt', async () => {
    const data = join(directory, 'damaged')
    mkdirSync(data)
    writeFileSync(join(data, 'founded.json'), '{"nodes":')
    const port = String(await freeBasePort())
    await assertStartFails(/founded\.json is corrupt/, '--data', data, '--base-port', port)
  })

  it('leaves no node behind when kvctl is killed before its nodes run', async () => {
    const [port] = await freePorts(1)
    const listen = `127.0.0.1:${port}`
    const data = join(directory, 'orphan')
    const args = ['--cluster-id', 'orphan', '--node-id', '1', '--members', `1=${listen}`]
    const place = ['--listen', listen, '--data', data, '--replicas', '1', '--insecure']
    const node = spawn(process.execPath, [kvdProgram(), ...args, ...place], {
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    })
    const exited = once(node, 'exit')
    node.disconnect()
    assert.deepEqual(await exited, [0, null])
  })

  it('exits when kvctl is killed, and restarts on shifted ports', async () => {
    const pids = nodePids()
    assert.equal(pids.length, 3)
    dev.signal('SIGKILL')
    await eventually('its nodes exit', () => !pids.some(isAlive))
    dev = await started(basePort + 1)
    assert.match(endpoints(), new RegExp(`^127.0.0.1:${basePort + 2},`))
    assert.equal(await kvctl('get', 'greeting'), 'hello\n')
    assert.match(await kvctl('status'), /\bhealthy\b/)
  })

  it('grows by a node that joins while it runs, and by --nodes at its next start', async () => {
    const join = new Child(kvctlProgram(), ['dev', 'join'], { cwd: directory })
    await join.waitForOutput('node 4 has joined')
    assert.equal(endpoints().split(',').length, 4)
    assert.match(await kvctl('status'), /4 of 4 up/)
    for (const child of [join, dev]) {
      child.signal('SIGINT')
      await child.exited
    }
    await assertStartFails(/has 4 nodes.*kvctl node remove/, '--nodes', '3')
    dev = await started(basePort, '--nodes', '5')
    assert.match(await kvctl('status'), /5 of 5 up/)
    assert.equal(await kvctl('get', 'greeting'), 'hello\n')
  })

  it('exits with an error when all nodes have died and standard input is closed', async () => {
    dev.endInput('')
    for (const pid of nodePids()) process.kill(pid, 'SIGKILL')
    assert.equal((await dev.exit()).code, 1)
    assert.match(dev.stderr, /all nodes have died/)
    dev = await started(basePort)
  })

  it('continues without a removed node, also after a restart', async () => {
    await kvctl('node', 'remove', '4', '--wait')
    await dev.waitForOutput('node 4 was removed')
    dev.signal('SIGINT')
    await dev.exited
    dev = await started(basePort)
    assert.match(await kvctl('status'), /4 of 4 up/)
    assert.equal(await kvctl('get', 'greeting'), 'hello\n')
  })
})
