/** The gRPC ports of the upper cluster are those that the lower one prefers for its HTTP API. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RingKv } from '../../src/client/index.ts'
import { Child } from './harness/child.ts'
import { freeBasePort } from './harness/ports.ts'
import { kvctlProgram } from './harness/program.ts'

describe('two kvctl dev clusters whose base ports are 200 apart', () => {
  let directory = ''
  let basePort = 0
  const children: Child[] = []

  before(async () => {
    basePort = await freeBasePort(200)
  })
  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'ringkv-dev-'))))
  afterEach(async () => {
    for (const child of children) child.signal('SIGINT')
    const exits = await Promise.all(children.splice(0).map((child) => child.exit()))
    rmSync(directory, { recursive: true, force: true })
    assert.deepEqual(
      exits.map(({ code }) => code),
      [0, 0],
    )
  })

  async function start(name: 'lower' | 'upper', nodes = 1): Promise<Child> {
    const port = String(name === 'lower' ? basePort : basePort + 200)
    const args = [
      'dev',
      '--no-console',
      '--nodes',
      String(nodes),
      '--data',
      name,
      '--base-port',
      port,
    ]
    const child = new Child(kvctlProgram(), args, { cwd: directory })
    children.push(child)
    await child.waitForOutput('ctrl-C', 120_000)
    return child
  }

  /** The last address that a cluster has printed for the API of its first node. */
  const greetingAt = ({ stdout }: Child) =>
    `${[...stdout.matchAll(/(?:HTTP API at|node 1 is now at) ([^\s,;]+)/g)].at(-1)![1]!}/v1/keyspaces/default/keys/greeting`

  async function assertBothServe(lower: Child): Promise<void> {
    assert.equal((await fetch(greetingAt(lower), { method: 'PUT', body: 'hi' })).status, 200)
    for (const [port, value] of [
      [basePort + 1, 'hi'],
      [basePort + 201, undefined],
    ] as const) {
      const kv = await RingKv.connect([`127.0.0.1:${port}`])
      assert.equal((await kv.get('greeting').finally(() => kv.close()))?.value, value)
    }
    assert.doesNotMatch(lower.stdout, /died/)
  }

  /** Each of these starts needs a port that the lower cluster has borrowed. */
  async function assertRefusalsLeaveAlone(lower: Child): Promise<void> {
    const upper = ['--base-port', String(basePort + 200)]
    writeFileSync(join(directory, 'file'), '')
    for (const [reason, args, environment] of [
      [/the port is in use/, ['--base-port', String(basePort + 100)], {}],
      [/cannot create the data directory/, [...upper, '--data', 'file/data'], {}],
      [/console cannot listen/, [...upper, '--console-port', String(basePort + 1)], {}],
      [/RINGKV_MEMORY/, upper, { RINGKV_MEMORY: 'much' }],
    ] as const) {
      const words = ['dev', '--nodes', '1', ...args]
      const refused = new Child(kvctlProgram(), words, { cwd: directory, environment })
      assert.equal((await refused.exit()).code, 1)
      assert.match(refused.stderr, reason)
      assert.doesNotMatch(lower.stdout, /is now at/)
    }
  }

  it('both run if the lower one starts first, which has its usual ports until another can start', async () => {
    const lower = await start('lower', 2)
    assert.match(lower.stdout, new RegExp(`API at \\S+:${basePort + 201}, \\S+:${basePort + 202}`))
    await assertRefusalsLeaveAlone(lower)
    await start('upper')
    await assertBothServe(lower)
    const second = await fetch(
      `http://127.0.0.1:${basePort + 202}/v1/keyspaces/default/keys/greeting`,
    )
    assert.equal(await second.text(), 'hi')
  })

  it('both run if the upper one starts first', async () => {
    await start('upper')
    await assertBothServe(await start('lower'))
  })

  it('both run if they start at the same time', async () => {
    const [lower] = await Promise.all([start('lower'), start('upper')])
    await assertBothServe(lower)
  })
})
