/**
 * Golden tests of the read-only commands in every output format, with one file per command in
 * golden/. To regenerate them, run `WRITE_GOLDEN=1 npx mocha test/cli/views.test.ts` and review the
 * diff.
 */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { RingKvError } from '../../src/base/errors.ts'
import { CliError, exitCodeOf } from '../../src/base/exit.ts'
import { FORMATS, Output, type Format } from '../../src/cli/kvctl/output/output.ts'
import { NODES } from '../../src/cli/kvctl/layouts/node.ts'
import { buildProgram } from '../../src/cli/kvctl/program.ts'
import { watchView } from '../../src/cli/kvctl/output/view.ts'
import { serveFixture, SETTINGS } from './admin-fixture.ts'

const COMMANDS = [
  ...['status', 'doctor', 'node list', 'node show 2', 'shard list', 'shard show 3'],
  ...['placement show', 'keyspace list', 'keyspace show users', 'config show'],
  'config set clockActors=128 --plan',
  ...['task list', 'task show 4', 'task wait 3', 'events', 'node drain 3 --plan'],
  ...['shard move 3 --from 3 --to 4', 'node safe-to-remove 3', 'rebalance --plan'],
  'node replace 3 --with 10.0.0.4:7401 --plan',
  ...['maintenance list', 'maintenance on --zone a --for 1h'],
  ...['cluster show', 'cluster finalize --plan', 'cluster replicas 2 --plan'],
  ...['user list', 'user show ada', 'role list', 'role show readers', 'whoami'],
  ...['cert revoked', 'node invite --list'],
]

describe('kvctl: golden output', () => {
  let address = ''
  let close = (): void => undefined

  before(async () => {
    ;({ address, close } = await serveFixture())
  })
  after(() => close())

  async function kvctl(words: readonly string[]): Promise<string> {
    let printed = ''
    const environment = {
      variables: { RINGKV_ENDPOINTS: address },
      isTerminal: false,
      isColored: false,
      write: (content: string | Uint8Array) => (printed += String(content)),
      ask: () => Promise.resolve(undefined),
    }
    const program = await buildProgram(environment, '', words)
    await program.parseAsync(words, { from: 'user' })
    return printed
  }

  for (const command of COMMANDS) {
    it(`matches for kvctl ${command}`, async () => {
      const words = command.split(' ')
      const sections: string[] = []
      for (const format of FORMATS) {
        const printed = await kvctl([...words, '-o', format])
        sections.push(`$ kvctl ${command} -o ${format}\n${printed}`)
      }
      const name = words.filter((word) => /^[a-z][a-z-]*$/.test(word)).slice(0, 2)
      const path = join(import.meta.dirname, 'golden', `${name.join('-')}.txt`)
      const text = sections.join('\n')
      if (process.env['WRITE_GOLDEN'] !== undefined) writeFileSync(path, text)
      assert.equal(text, readFileSync(path, 'utf8'))
    })
  }

  it('says that a revoked serial number was not checked against any certificate', async () => {
    const printed = await kvctl(['cert', 'revoke', '--serial', '4f:01'])
    assert.match(printed, /^OK revoked 4F01\nnot checked: whether a certificate has/)
  })

  it('names the pause after a cancelled rebalance, and takes it with no other mode', async () => {
    assert.match(await kvctl(['task', 'cancel', '5']), /automatic balancing.*rebalance --pause/)
    assert.match(await kvctl(['rebalance', '--pause']), /^OK rebalancing is paused/)
    for (const other of ['--resume', '--now', '--wait'])
      await assert.rejects(
        kvctl(['rebalance', '--pause', other]),
        (error) => exitCodeOf(error) === 2,
      )
  })

  it('says what a zero means for balance and snapshotRate', async () => {
    assert.equal(await kvctl(['rebalance', '--resume']), 'OK rebalancing is resumed\n')
    SETTINGS.push({ name: 'balance' }, { name: 'snapshotRate', value: 8 << 20 })
    try {
      assert.match(await kvctl(['rebalance', '--resume']), /only on request.*balance=1/)
      const printed = await kvctl(['--endpoints', address, 'rebalance', '--resume'])
      assert.match(printed, new RegExp(`"kvctl .*${address}.*"`))
      assert.match(await kvctl(['config', 'set', 'snapshotRate=8.0 MiB/s']), /OK changed/)
      await assert.rejects(kvctl(['config', 'set', 'snapshot-rate=8MiB']), /not a cluster setting/)
      assert.doesNotMatch(await kvctl(['task', 'cancel', '5']), /automatic balancing/)
      assert.match(await kvctl(['config', 'show']), /MiB\/s.*0 \(each node's own\)/)
    } finally {
      SETTINGS.splice(-2)
    }
  })

  it('tells an idle node from one whose CPU load is unknown', () => {
    const { text } = NODES.columns.find(({ title }) => title === 'cpu')!
    assert.deepEqual(
      [text({ cpuBusy: 0, cpuSpare: 1 }), text({ cpuBusy: 0, cpuSpare: 0 })],
      ['0%', '?'],
    )
  })

  it('reports a missing object with exit code 3', async () => {
    await assert.rejects(kvctl(['node', 'show', '9']), (error) => exitCodeOf(error) === 3)
    await assert.rejects(kvctl(['shard', 'show', '9']), /shard 9 not found/)
    await assert.rejects(kvctl(['node', 'show', 'two']), (error) => exitCodeOf(error) === 2)
  })
})

describe('kvctl: --watch', () => {
  /** The output of three polls, of which the second reaches no node. */
  async function watched(format: Format, isTerminal: boolean, rows = 10): Promise<string> {
    let written = ''
    const output = new Output(format, isTerminal, (text) => (written += String(text)), false)
    let polls = 0
    const poll = () => {
      if (++polls === 2) return Promise.reject(new RingKvError('NO_QUORUM', 'no node responded'))
      const data = { look: polls }
      const print = (to: Output): void => {
        if (to.structured) to.data(data)
        else for (const line of ['one', 'two', 'three']) to.line(`${line} ${polls}`)
      }
      return Promise.resolve({ print })
    }
    const wait = () => (polls === 3 ? Promise.reject(new CliError(0, '')) : Promise.resolve())
    await assert.rejects(
      watchView(output, poll, { rows: () => rows, wait }),
      (error) => exitCodeOf(error) === 0,
    )
    return written
  }

  it('appends in a pipe, with one line per poll and only data in structured formats', async () => {
    assert.equal(await watched('json', false), '{"look":1}\n{"look":3}\n')
    assert.equal(await watched('yaml', false), '- look: 1\n- look: 3\n')
    assert.equal(
      await watched('table', false),
      'one 1\ntwo 1\nthree 1\nerror: no node responded (NO_QUORUM)\none 3\ntwo 3\nthree 3\n',
    )
  })

  it('redraws in place on a terminal, truncated to the screen height', async () => {
    const frames = (await watched('table', true, 3)).split('\x1b[H')
    assert.deepEqual(frames.slice(1), [
      'one 1\x1b[K\n… 2 more lines\x1b[K\n\x1b[J',
      'error: no node responded (NO_QUORUM)\x1b[K\n\x1b[J',
      'one 3\x1b[K\n… 2 more lines\x1b[K\n\x1b[J',
    ])
  })

  it('stops when the request itself is invalid', async () => {
    const output = new Output('table', false, () => undefined)
    const poll = () => Promise.reject(new CliError(3, 'node 9 not found'))
    await assert.rejects(watchView(output, poll), /node 9 not found/)
  })
})
