/** Commands that are printed for copying, read back by a real shell and by the real parsers. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import type { Command } from 'commander'
import { quotedWord } from '../../src/base/hints.ts'
import { RingKvError } from '../../src/base/errors.ts'
import { timestamp } from '../../src/base/ids.ts'
import { buildProgram as buildDeploy } from '../../src/cli/deploy/program.ts'
import { deployHints } from '../../src/cli/deploy/session.ts'
import { describeError } from '../../src/cli/kvctl/output/describe-error.ts'
import { findingsOf } from '../../src/doctor/diagnose.ts'
import { printFindings } from '../../src/cli/kvctl/diagnostics/doctor-command.ts'
import { CliError, exitCodeOf, Failures } from '../../src/base/exit.ts'
import { kvctlHints } from '../../src/cli/kvctl/common/hints.ts'
import { bytesOfName } from '../../src/syntax/key-names.ts'
import { Output } from '../../src/cli/kvctl/output/output.ts'
import { printPlanned } from '../../src/cli/kvctl/tasks/planned.ts'
import { buildProgram } from '../../src/cli/kvctl/program.ts'
import { outcomeUnknown } from '../../src/client/wire/errors.ts'
import { NODES, SHARDS, STATUS } from './admin-fixture.ts'

const CONTEXT = {
  endpoints: '[::1]:7401,db.example:7402',
  tlsCa: "/it's a/$(ca).crt",
  tlsCert: '-o',
  tlsKey: 'k\x1b[2J\\n\u202e.key',
  actor: '--keyspace=x y',
}
const HINTS = kvctlHints(CONTEXT)
const KEYS = [
  ...['plain', '-', '--', '-5', '-ojson', '--keyspace=other', '--help', '=x', '~', '*', '#'],
  ...['a b', `it's "$(x)" \`y\`;`, 'line\nfeed\t\x1b[2J\0', '\\x41\\', 'é😀', '"kvctl status"'],
].map((text) => Buffer.from(text))
KEYS.push(Buffer.of(0x2d, 0xff, 0xc3))
const ID = { client: 'ab'.repeat(16), sequence: 7, expiry: timestamp(99) }
const ENVIRONMENT = {
  variables: {},
  isTerminal: false,
  isColored: false,
  user: '',
  write: () => undefined,
  notify: () => undefined,
  ask: () => Promise.resolve(undefined),
}

/** Splits a line into words with a real POSIX shell. */
function shellWords(line: string): string[] {
  const printed = execFileSync('sh', ['-c', `printf '%s\\0' ${line}`], { encoding: 'utf8' })
  return printed.split('\0').slice(0, -1)
}

/** Parses the line with its program's real parser, without running an action. */
async function parsed(line: string) {
  const [name, ...words] = shellWords(line)
  const program =
    name === 'kvctl' ? await buildProgram(ENVIRONMENT, '', words) : buildDeploy(ENVIRONMENT)
  let called: Command | undefined
  const intercept = (command: Command): void => {
    command.exitOverride().action(() => void (called = command))
    command.commands.forEach(intercept)
  }
  intercept(program)
  await program.parseAsync(words, { from: 'user' })
  const options = called!.optsWithGlobals<Record<string, unknown>>()
  return { name: called!.name(), operands: called!.args, options }
}

async function parsedWithContext(line: string | undefined) {
  assert.ok(line !== undefined, 'no hint was printed')
  const found = await parsed(line)
  assert.deepEqual({ ...found.options, ...CONTEXT }, found.options, line)
  return found
}

function printedBy(print: (output: Output) => void): string {
  return new Output('table', false, () => undefined, false, HINTS).rendered(print)
}

const unknown = (...keys: readonly Buffer[]): RingKvError =>
  outcomeUnknown({ id: ID, keys: keys.map((key) => ({ keyspace: 'bank', key })) }, 'no response')

describe('commands that are printed for copying', () => {
  it('quote any text so that a shell reads it back, without control characters', () => {
    const texts = [
      '',
      '%s\\0101\x01',
      "'\x7f'\n.",
      'ends\n\n',
      '\u2028😀',
      ...Object.values(CONTEXT),
    ]
    const line = texts.map(quotedWord).join(' ')
    assert.deepEqual(shellWords(line), texts)
    assert.doesNotMatch(line.replaceAll('\n', ''), /[\p{Cc}\u2028\u202e]/u)
  })

  it('resolve names the end and the count of a pop', async () => {
    const pop = { from: 'back', count: 3 } as const
    const error = outcomeUnknown({ id: ID, keys: [{ keyspace: '', key: KEYS[0]! }], pop }, 'lost')
    const hint = /find out with: (.*)$/.exec(describeError(error, HINTS))?.[1]
    const { options } = await parsedWithContext(hint)
    assert.deepEqual([options['pop'], options['count']], ['back', '3'])
  })

  it('resolve names the cluster, the keyspace and every key of the write', async () => {
    for (const keys of [...KEYS.map((key) => [key]), KEYS]) {
      const hint = /find out with: (.*)$/.exec(describeError(unknown(...keys), HINTS))?.[1]
      const { name, operands, options } = await parsedWithContext(hint)
      assert.deepEqual([name, operands[0]], ['resolve', `${ID.client}/7/99`])
      assert.equal(options['keyspace'], 'bank')
      const named = operands.slice(1).map((each) => Buffer.from(bytesOfName(each)))
      assert.deepEqual(named, keys)
    }
  })

  it('resolve names the user who sent the write', async () => {
    for (const user of ['ada', undefined]) {
      const error = outcomeUnknown({ ...unknown(KEYS[0]!).details!, ...(user && { user }) }, 'lost')
      const { options } = await parsedWithContext(
        /find out with: (.*)$/.exec(describeError(error, HINTS))?.[1],
      )
      assert.equal(options['user'], user)
    }
  })

  it('each of several failed writes gets its own resolve command', () => {
    const failures = new Failures([unknown(Buffer.from('a')), unknown(Buffer.from('b'))])
    const keys = [...describeError(failures).matchAll(/kvctl resolve \S+ (\w)/g)]
    assert.deepEqual(
      keys.map(([, key]) => key),
      ['a', 'b'],
    )
    assert.equal(exitCodeOf(failures), exitCodeOf(unknown()))
  })

  it('the commands of a conflict name the cluster, the keyspace and the key', async () => {
    const side = {
      value: 'v',
      author: '',
      timestamp: 5,
      clock: {},
      clockDropped: 0,
      truncated: true,
    }
    const patterns = [
      /^ +(kvctl put .*)$/m,
      /Read it again with (.*), reapply your change/,
      /overwrite their value: (.*), without --context/,
      /full value: (.*)\)$/m,
    ]
    for (const keyBytes of KEYS) {
      // The first context is `-oAA` in base64url; the second is too short to be offered.
      const conflicts = [Buffer.from('-oAA', 'base64url'), Buffer.of()].map((newestContext) => ({
        keyspace: 'bank',
        key: 'k',
        keyBytes,
        newestContext,
        theirs: side,
        mine: side,
        relation: 'STALE',
        reason: 'OVERLAPPING_EDITS',
      }))
      const text = describeError(new RingKvError('CONFLICT', 'conflict', { conflicts }), HINTS)
      for (const pattern of patterns) {
        const { operands, options } = await parsedWithContext(pattern.exec(text)?.[1])
        assert.deepEqual(Buffer.from(bytesOfName(operands[0]!)), keyBytes)
        assert.equal(options['keyspace'], 'bank')
        if (pattern === patterns[0]) assert.equal(options['context'], '-oAA')
      }
    }
  })

  it('doctor, plans, tasks and the errors of nodes name the cluster', async () => {
    const nodes = NODES.map((node) => ({ ...node, liveness: node.id === 1 ? 'up' : 'down' }))
    const findings = findingsOf({ status: STATUS, nodes, shards: SHARDS })
    const text = [
      printedBy((output) => printFindings(output, findings)),
      printedBy((output) => printPlanned(output, { plan: '5ad8' }, true, false)),
      printedBy((output) => printPlanned(output, { task: { id: 3 } }, false)),
      describeError(new RingKvError('UNIMPLEMENTED', 'see "kvctl cluster show" for more'), HINTS),
      describeError(new CliError(1, 'see "kvctl shard list" for more'), HINTS),
    ].join('\n')
    const lines = [...text.matchAll(/^ +(kvctl .*)$|"(kvctl .*)"(?: |$)/gm)]
    const names = new Set<string>()
    for (const [, alone, quoted] of lines)
      names.add((await parsedWithContext(alone ?? quoted)).name)
    assert.deepEqual([...names].sort(), ['list', 'rebalance', 'recover', 'remove', 'show', 'wait'])
  })

  it('ringkv-deploy repeats a topology file and an ssh configuration that were given', async () => {
    const given = { file: "-my shop's.yaml", sshConfig: 'ssh config' }
    const sentence = deployHints(given).within('"ringkv-deploy resume" goes on')
    const { name, options } = await parsed(/"(.*)"/.exec(sentence)![1]!)
    assert.deepEqual(
      [name, options['file'], options['sshConfig']],
      ['resume', ...Object.values(given)],
    )
    assert.equal(deployHints({ file: 'cluster.yaml' }).command('resume'), 'ringkv-deploy resume')
  })
})
