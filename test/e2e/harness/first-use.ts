/**
 * A new user's first steps: start a cluster with one command, run the basic kvctl commands, stop it
 * with Ctrl-C, and start it again.
 */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync, type StdioOptions } from 'node:child_process'
import { closeSync, existsSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Child, isAlive } from './child.ts'
import { eventually } from './eventually.ts'
import { freeBasePort } from './ports.ts'
import { kvctlProgram } from './program.ts'

const EXIT_NOT_FOUND = 3
/** A device on which every write fails with ENOSPC. */
const FULL_DISK = '/dev/full'
const EXIT_CONFLICT = 4

/** @param findNode returns the Node.js executable that runs the programs */
export function firstUse(findNode: () => string): void {
  let node = ''
  let directory = ''
  let basePort = 0
  let dev: Child

  before(async () => {
    node = findNode()
    directory = mkdtempSync(join(tmpdir(), 'ringkv-first-use-'))
    basePort = await freeBasePort()
    dev = await startDev()
  })

  after(async () => {
    if (dev.running) await stopDev()
    rmSync(directory, { recursive: true, force: true })
  })

  afterEach(function () {
    if (this.currentTest?.state === 'failed') process.stderr.write(dev.stdout + dev.stderr)
  })

  async function startDev(): Promise<Child> {
    const startedAt = performance.now()
    const child = new Child(kvctlProgram(), ['dev', '--base-port', String(basePort)], {
      cwd: directory,
      node,
      ownGroup: true,
    })
    await child.waitForOutput('RingKV is running: 3 nodes')
    const readyMs = performance.now() - startedAt
    await child.waitForOutput('ctrl-C stops the cluster')
    console.log(`      ready after ${Math.round(readyMs)} ms`)
    return child
  }

  /** Sends SIGINT to the whole process group, as Ctrl-C does. */
  async function stopDev(): Promise<void> {
    dev.signal('SIGINT')
    const { code } = await dev.exit()
    assert.equal(code, 0, dev.stdout + dev.stderr)
  }

  async function kvctl(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await run(args)
    assert.equal(code, 0, stderr)
    return stdout
  }

  async function run(
    args: readonly string[],
    input = '',
  ): Promise<{ code: number | null; stdout: string; stderr: string }> {
    const child = new Child(kvctlProgram(), args, { cwd: directory, node })
    child.endInput(input)
    const { code } = await child.exit()
    return { code, stdout: child.stdout, stderr: child.stderr }
  }

  function nodePids(): number[] {
    return [...dev.stdout.matchAll(/^ {2}node \d .* pid (\d+)$/gm)].map((match) => Number(match[1]))
  }

  it('prints the nodes and suggests a first command', () => {
    assert.equal(nodePids().length, 3)
    assert.match(dev.stdout, /kvctl put greeting hello/)
    assert.equal(dev.stderr, '')
  })

  it('puts and gets', async () => {
    assert.equal(await kvctl('put', 'greeting', 'hello'), 'OK\n')
    assert.equal(await kvctl('get', 'greeting'), 'hello\n')
    const missing = await run(['get', 'nothing'])
    assert.deepEqual([missing.code, missing.stdout], [EXIT_NOT_FOUND, ''])
    assert.match(missing.stderr, /^[^\n]*key "nothing" not found\n$/)
  })

  it('increments a counter', async () => {
    assert.equal(await kvctl('incr', 'hits'), '1\n')
    assert.equal(await kvctl('incr', 'hits', '41'), '42\n')
    assert.equal(await kvctl('incr', 'hits', '--', '-2'), '40\n')
  })

  it('edits lists', async () => {
    assert.equal(await kvctl('list', 'append', 'todo', 'milk', 'bread'), 'OK 2 elements\n')
    assert.equal(await kvctl('list', 'prepend', 'todo', 'eggs'), 'OK 3 elements\n')
    assert.equal(await kvctl('list', 'remove', 'todo', 'milk'), 'OK 2 elements\n')
    assert.equal(await kvctl('list', 'show', 'todo'), 'eggs\nbread\n')
  })

  it('pops from a list, and reads its length and a range', async () => {
    const waiting = kvctl('list', 'pop', 'jobs', '--wait')
    await kvctl('list', 'append', 'jobs', 'a', 'b', 'c', 'd', 'e')
    assert.equal(await waiting, 'a\n')
    assert.equal(await kvctl('list', 'length', 'jobs'), '4\n')
    assert.equal(await kvctl('list', 'range', 'jobs', '--start', '1', '--end', '-1'), 'c\nd\n')
    assert.equal(await kvctl('list', 'pop', 'jobs', '--back', '--count', '2'), 'e\nd\n')
    const printed = await kvctl('txn', 'pop jobs', 'length jobs', 'range jobs -1', '-o', 'json')
    const { results } = JSON.parse(printed) as { results: { value: unknown }[] }
    assert.deepEqual(
      results.map(({ value }) => value),
      [['b'], 1, ['c']],
    )
  })

  it('runs a transaction, and changes nothing if its condition fails', async () => {
    assert.match(
      await kvctl('txn', 'put a 1 --int', 'incr b 5', 'get greeting'),
      /^committed at \d+/,
    )
    assert.equal(await kvctl('get', 'b'), '5\n')
    const rejected = await run(['txn', 'incr b 5', '--if', 'a > 1 --int'])
    assert.equal(rejected.code, EXIT_CONFLICT)
    assert.equal(await kvctl('get', 'b'), '5\n')
  })

  it('explains a conflict', async () => {
    await kvctl('put', 'doc', 'first')
    const { context } = JSON.parse(await kvctl('get', 'doc', '-o', 'json')) as { context: string }
    await kvctl('put', 'doc', 'second')
    const rejected = await run(['put', 'doc', 'third', '--context', context])
    assert.equal(rejected.code, EXIT_CONFLICT)
    assert.match(rejected.stderr, /second/)
    assert.match(rejected.stderr, /third/)
    assert.equal(await kvctl('get', 'doc'), 'second\n')
  })

  it('round-trips binary keys and values', async () => {
    const photo = join(directory, 'photo')
    const bytes = Buffer.from(Array.from({ length: 3000 }, (_, at) => (at * 7) % 256))
    writeFileSync(photo, bytes)
    const rejected = await run(['put', 'photo', '--from-file', photo])
    assert.equal(rejected.code, 2)
    assert.match(rejected.stderr, /not UTF-8 text; add --bytes/)
    await kvctl('put', 'photo', '--from-file', photo, '--bytes')
    const get = [kvctlProgram(), 'get', 'photo', '--raw']
    assert.deepEqual(execFileSync(node, get, { cwd: directory }), bytes)

    const name = 'raw:\\xff\\x1b[2J'
    await kvctl('put', name, 'a\u2028b')
    assert.equal(await kvctl('scan', 'raw:', '-o', 'name'), `${name}\n`)
    const dump = await kvctl('scan', 'raw:', '-o', 'json')
    await kvctl('del', name)
    assert.equal((await run(['load'], dump)).code, 0)
    assert.equal(await kvctl('get', name), 'a\u2028b\n')
  })

  it('reads each version at the time that history prints', async () => {
    const puts = Array.from({ length: 20 }, (_, at) => JSON.stringify({ key: 'often', value: at }))
    assert.equal((await run(['load'], puts.join('\n'))).code, 0)
    const table = await kvctl('history', 'often', '--limit', '3')
    const shown = [...table.matchAll(/(\S+Z) .* (\d+) +│ store [^│]+│$/gm)]
    assert.equal(shown.length, 3)
    for (const [, time, value] of shown) {
      assert.equal(await kvctl('get', 'often', '--at', time!), `${value!}\n`)
    }
  })

  it('lists the requested number of large versions, and truncates their values', async () => {
    const put = JSON.stringify({ key: 'large', value: 'v'.repeat(1_000_000) })
    assert.equal((await run(['load'], Array<string>(5).fill(put).join('\n'))).code, 0)
    const table = await kvctl('history', 'large', '--limit', '4')
    assert.equal(table.match(/"v{58}…/g)?.length, 4)
  })

  it('scans', async () => {
    await kvctl('put', 'user:1', 'Ada')
    await kvctl('put', 'user:2', 'Grace')
    const rows = await kvctl('scan', 'user:', '-o', 'json')
    assert.deepEqual(rows.trim().split('\n').toSorted(), [
      '{"key":"user:1","value":"Ada"}',
      '{"key":"user:2","value":"Grace"}',
    ])
  })

  it('fails with an error if its output goes to a full disk', function () {
    if (!existsSync(FULL_DISK)) this.skip()
    const output = openSync(FULL_DISK, 'w')
    const stdio: StdioOptions = ['ignore', output, 'pipe']
    const args = [kvctlProgram(), 'scan', '-o', 'json']
    const { status, stderr } = spawnSync(node, args, { cwd: directory, stdio })
    closeSync(output)
    assert.equal(status, 1)
    assert.match(stderr.toString(), /^error: cannot write the output: ENOSPC/)
  })

  it('shows the status, shards and nodes', async () => {
    const status = await kvctl('status')
    assert.match(status, /\bhealthy\b/)
    assert.match(status, /nodes +3 of 3 up/)
    assert.match(status, /shards +12 of 12 with a leader, 0 under-replicated \(3 replicas each\)/)
    const shards = JSON.parse(await kvctl('shard', 'list', '-o', 'json')) as unknown[]
    assert.equal(shards.length, 12)
    assert.equal((await kvctl('node', 'list', '-o', 'name')).trim(), '1\n2\n3')
  })

  it('keeps serving when a node is killed, and restarts it on a key press', async () => {
    const [pid] = nodePids()
    process.kill(pid!, 'SIGKILL')
    await dev.waitForOutput('node 1 died: killed by SIGKILL')
    assert.equal(await kvctl('get', 'greeting'), 'hello\n')
    dev.type('r\n')
    await eventually('the node is back', async () => {
      // The other nodes count it as up for a few seconds after its death, so ask the node itself.
      const status = await kvctl('status', '-o', 'json', '--endpoints', `127.0.0.1:${basePort + 1}`)
      const { nodesUp } = JSON.parse(status) as { nodesUp: number }
      return nodesUp === 3 && dev.stdout.includes('node 1 restarted')
    })
  })

  it('does not start twice', async () => {
    const twice = await run(['dev', '--base-port', String(basePort)])
    assert.equal(twice.code, 1)
    assert.match(twice.stderr, /already running|in use/)
  })

  it('stops all nodes on Ctrl-C, and keeps the data across a restart', async () => {
    const pids = nodePids()
    await stopDev()
    assert.match(dev.stdout, /stopped\n$/)
    assert.deepEqual(pids.filter(isAlive), [])
    const unreachable = await run(['get', 'greeting'])
    assert.notEqual(unreachable.code, 0)
    assert.match(unreachable.stderr, /^error: [^\n]*Check that the cluster is running/)
    dev = await startDev()
    assert.equal(await kvctl('get', 'greeting'), 'hello\n')
    assert.equal(await kvctl('get', 'hits'), '40\n')
    assert.equal(await kvctl('list', 'show', 'todo'), 'eggs\nbread\n')
  })
}
