import assert from 'node:assert/strict'
import type { Command } from 'commander'
import { parse } from 'yaml'
import { RingKvError, type ErrorCode } from '../../src/base/errors.ts'
import { timestamp } from '../../src/base/ids.ts'
import { printableLines } from '../../src/base/printable.ts'
import { completionWords } from '../../src/cli/kvctl/completion.ts'
import { problemsOf } from '../../src/doctor/status-problems.ts'
import { parsePartition, parseRetention } from '../../src/cli/kvctl/keyspaces/keyspace-commands.ts'
import { describeError } from '../../src/cli/kvctl/output/describe-error.ts'
import { describeExit } from '../../src/local-cluster/dev-node.ts'
import { CliError, exitCodeOf } from '../../src/base/exit.ts'
import {
  Output,
  parseFormat,
  type Format,
  type Listing,
} from '../../src/cli/kvctl/output/output.ts'
import { buildProgram, commandsCalled } from '../../src/cli/kvctl/program.ts'
import { findEndpoints } from '../../src/cli/kvctl/common/session.ts'
import { printHistory } from '../../src/cli/kvctl/keys/why-command.ts'
import type { Conflict, LoggedConflict } from '../../src/client/wire/conflicts.ts'
import { outcomeUnknown } from '../../src/client/wire/errors.ts'
import type { Value } from '../../src/client/wire/values.ts'

interface Thing {
  readonly id: number
  readonly name: string
}

const LISTING: Listing<Thing> = {
  rows: [
    { id: 1, name: 'one' },
    { id: 20, name: 'twenty' },
  ],
  columns: [
    { title: 'id', text: ({ id }) => String(id), right: true },
    { title: 'name', text: ({ name }) => name },
    { title: 'more', text: ({ id }) => `+${id}`, wide: true },
  ],
  data: (thing) => thing,
  name: ({ name }) => name,
  empty: 'no things',
}

function rendered(format: Format, listing: Listing<Thing> = LISTING): string {
  let text = ''
  new Output(format, false, (piece) => (text += String(piece))).list(listing)
  return text
}

describe('kvctl: output', () => {
  it('is a table by default, with more columns when wide', () => {
    assert.equal(
      rendered('table'),
      [
        '┌────┬────────┐',
        '│ id │ name   │',
        '├────┼────────┤',
        '│  1 │ one    │',
        '│ 20 │ twenty │',
        '└────┴────────┘',
        '',
      ].join('\n'),
    )
    assert.match(rendered('wide'), /│ 20 │ twenty │ \+20 {2}│/)
  })

  it('is structured data in the machine-readable formats', () => {
    assert.deepEqual(JSON.parse(rendered('json')), LISTING.rows)
    assert.equal(rendered('yaml'), '- id: 1\n  name: one\n- id: 20\n  name: twenty\n')
    assert.equal(rendered('name'), 'one\ntwenty\n')
  })

  it('prints the empty message only in table formats', () => {
    const empty = { ...LISTING, rows: [] }
    assert.equal(rendered('table', empty), 'no things\n')
    assert.equal(rendered('json', empty), '[]\n')
    assert.equal(rendered('name', empty), '')
  })

  it('uses colors only on a terminal', () => {
    const plain = new Output('table', false, () => undefined)
    const terminal = new Output('table', true, () => undefined)
    assert.equal(plain.paint('red', 'x'), 'x')
    assert.notEqual(terminal.paint('red', 'x'), 'x')
  })

  it('escapes control characters on a terminal, and preserves them for scripts', () => {
    const nasty = { id: 1, name: 'a\x1b[2J\n\x9b\u202e' }
    const listing = { ...LISTING, rows: [nasty] }
    const shown = 'a\\x1b[2J\\x0a\\xc2\\x9b\\xe2\\x80\\xae'
    assert.ok(rendered('table', listing).includes(`│ ${shown} │`))
    const json = rendered('json', listing)
    assert.deepEqual(JSON.parse(json), [nasty])
    assert.equal(printableLines(json), json)

    const written = (isTerminal: boolean, use: (output: Output) => void): string => {
      let text = ''
      use(new Output('table', isTerminal, (piece) => (text += String(piece)), false))
      return text
    }
    assert.equal(
      written(true, (output) => output.plain('a\x1b[2J\n\tb')),
      'a\\x1b[2J\n\tb\n',
    )
    assert.equal(
      written(false, (output) => output.plain('a\x1b[2J\n\tb')),
      'a\x1b[2J\n\tb\n',
    )
    const fields = written(true, (output) => output.fields([['author', nasty.name]]))
    assert.equal(fields, `author  ${shown}\n`)
    assert.equal(
      describeError(new Error(`"${nasty.name}"`)),
      `error: "${shown}"`.replace('\\x0a', '\n'),
    )
  })

  it('escapes C1 and bidirectional controls in YAML, which reads back the same', () => {
    const data = {
      'k\u202e': ['a\u009bb', 'two\nlines\u2066', 'x\u0085\u007f'.repeat(50), 'plain'],
    }
    let text = ''
    new Output('yaml', true, (content) => (text += String(content))).data(data)
    assert.match(text, /^[\n -~]*$/)
    assert.deepEqual(parse(text), data)
  })

  it('rejects unknown formats', () => {
    assert.throws(() => parseFormat('xml'), /table, wide, json, yaml, name/)
  })
})

describe('kvctl: exit codes', () => {
  it('follow the table of errors', () => {
    const codes: [ErrorCode, number][] = [
      ['TYPE_MISMATCH', 1],
      ['KEY_INVALID', 2],
      ['KEYSPACE_UNKNOWN', 3],
      ['CONFLICT', 4],
      ['NO_QUORUM', 5],
      ['OUTCOME_UNKNOWN', 5],
    ]
    for (const [code, exit] of codes)
      assert.equal(exitCodeOf(new RingKvError(code, '')), exit, code)
    assert.equal(exitCodeOf(new CliError(3, '')), 3)
    assert.equal(exitCodeOf(new Error('bug')), 1)
  })
})

describe('kvctl: error messages', () => {
  it('are one line with the code, without a stack', () => {
    assert.equal(
      describeError(new RingKvError('NO_QUORUM', 'the shard has no leader')),
      'error: the shard has no leader (NO_QUORUM)',
    )
    assert.equal(describeError(new CliError(4, '')), '')
  })

  const side = (value: Value, author: string, at: number) => {
    return { timestamp: at, value, author, truncated: false, clock: {}, clockDropped: 0 }
  }
  const conflict: Conflict = {
    keyspace: 'default',
    key: "ada's doc",
    keyBytes: Buffer.from("ada's doc"),
    relation: 'STALE',
    reason: 'OVERLAPPING_EDITS',
    detail: { kind: 'overlap', start: 1, end: 2 },
    base: side(['milk', 'eggs'], 'ada', 5_000_000),
    theirs: side(['milk', 'six eggs'], 'bob', 9_000_000),
    mine: side(['milk', 'no eggs', 'salt'], '', 10_000_000),
    newestContext: Uint8Array.of(1, 2, 253),
  }

  it('explain conflicts in full: what each side changed, and what to type next', () => {
    const error = new RingKvError('CONFLICT', 'the write conflicts', { conflicts: [conflict] })
    assert.deepEqual(describeError(error).split('\n'), [
      'error: the write conflicts (CONFLICT)',
      '',
      'CONFLICT on "ada\'s doc": the key was modified after it was read.',
      '',
      '  base    ["milk", "eggs"]',
      '          written 1970-01-01T00:00:05.000000Z by "ada"',
      '  theirs  ["milk", "six eggs"]',
      '          written 1970-01-01T00:00:09.000000Z by "bob"',
      '            - "eggs"',
      '            + "six eggs"',
      '  mine    ["milk", "no eggs", "salt"]',
      '          rejected 1970-01-01T00:00:10.000000Z',
      '            - "eggs"',
      '            + "no eggs"',
      '            + "salt"',
      '',
      '  relation  STALE',
      '  reason    OVERLAPPING_EDITS: both sides changed the same part, or equal elements make that possible',
      '            both changed element 2 of the base',
      '            | "eggs"',
      '',
      'What you can do:',
      '  - Reapply your change to their value and write it with their context:',
      "      kvctl put 'ada'\\''s doc' VALUE --json --context AQL9",
      '  - To let the last write win, add --on-conflict lww.',
      "  - To overwrite their value: kvctl put 'ada'\\''s doc' VALUE --json, without --context; theirs stays in history.",
    ])
  })

  it('advise rules for the conflicting fields of a document, quoted for a shell', () => {
    const field = (path: string, theirs: string | number | undefined, mine: string | number) => {
      return { path, base: 0, theirs, mine, truncated: false }
    }
    const document = side({ items: [{ qty: 0 }, { qty: 0 }], 7: {} } as never, 'ada', 5)
    const fields = [
      ...[field('/items/0/qty', 1, 2), field('/items/1/qty', 1, 2)],
      ...[field("/7/it's $(a)", 'x', 'y'), field('/gone', undefined, 1)],
      { ...field(`/${'long'.repeat(127)}`, 1, 2), truncated: true },
    ]
    const sides = { base: document, theirs: document, mine: document }
    const conflicts = [{ ...conflict, ...sides, detail: undefined, fields, fieldCount: 5 }]
    const text = describeError(new RingKvError('CONFLICT', 'the write conflicts', { conflicts }))
    assert.deepEqual(text.split('\n').slice(-6, -1), [
      '  - To add up both changes of each integer, and keep the later edit of each other field, repeat the write with:',
      "      --merge '/items/*/qty=counter' --merge '/7/it'\\''s $(a)=lww'",
      '  - To keep the later edit of each conflicting field, repeat the write with:',
      "      --merge '/items/*/qty=lww' --merge '/7/it'\\''s $(a)=lww'",
      '  - No rule merges a field that one side removed.',
    ])
    assert.doesNotMatch(text, /--on-conflict/)
  })

  it('advise rules for the members of objects that both sides put in place of null', () => {
    const theirs = { likes: 1, by: 'ada', kind: 'post', day: { views: 2 }, extra: 1 }
    const mine = { likes: 1, by: 'bob', kind: 'post', day: { views: 3 } }
    const fields = [{ path: '/stats', base: null, theirs, mine, truncated: false }]
    const conflicts = [{ ...conflict, detail: undefined, fields, fieldCount: 1 }]
    assert.match(
      describeError(new RingKvError('CONFLICT', 'the write conflicts', { conflicts })),
      /--merge \/stats\/by=lww --merge \/stats\/day\/views=counter --merge \/stats\/likes=counter\n/,
    )
  })

  it('name a non-default keyspace, and explain how to see truncated values', () => {
    const theirs = { ...side('y', 'bob', 9_000_000), truncated: true }
    const elsewhere = { ...conflict, keyspace: 'notes', theirs, newestContext: new Uint8Array() }
    const details = { conflicts: [elsewhere] }
    const text = describeError(new RingKvError('CONFLICT', 'the write conflicts', details))
    assert.match(
      text,
      /\(truncated; full value: kvctl why 'ada.*doc' --keyspace notes --at 10000000\)/,
    )
    assert.match(text, /Read it again with kvctl get 'ada.*doc' --keyspace notes --context/)
  })

  it("list a key's conflicts, their outcomes, and how far back the conflict log goes", () => {
    const logged: LoggedConflict = {
      ...conflict,
      reason: 'RESOLVED',
      detail: undefined,
      at: 11_000_000,
      outcome: 'MERGED',
      policy: 'auto',
      merged: side(['milk', 'six eggs', 'salt'], 'bob', 11_000_000),
      id: { client: 'ab'.repeat(16), sequence: 7, expiry: timestamp(99) },
    }
    const history = { conflicts: [logged], since: 5_000_000 }
    const [table, ids, json] = (['table', 'name', 'json'] as const).map((format) => {
      let text = ''
      printHistory(new Output(format, false, (part) => (text += String(part))), 'doc', history)
      return text
    })
    const lines = table!.split('\n')
    assert.equal(lines[0], '1970-01-01T00:00:11.000000Z  merged, policy auto')
    assert.equal(
      lines[2],
      'Resolved conflict on "ada\'s doc": the key was modified after it was read.',
    )
    assert.deepEqual(lines.slice(-9), [
      '',
      '  result  ["milk", "six eggs", "salt"]',
      '          version 1970-01-01T00:00:11.000000Z (11000000)',
      '            - "eggs"',
      '            + "six eggs"',
      '            + "salt"',
      '',
      "the shard's conflict log goes back to 1970-01-01T00:00:05.000000Z",
      '',
    ])
    assert.equal(ids, '11000000\n')
    const { since, conflicts } = JSON.parse(json!) as {
      since: number
      conflicts: { mine: object }[]
    }
    assert.equal(since, 5_000_000)
    assert.deepEqual(Object.keys(conflicts[0]!.mine), [
      ...['timestamp', 'time', 'value', 'deleted', 'author', 'truncated', 'clock', 'clockText'],
    ])
  })

  it('explain how to resolve an unknown outcome', () => {
    const id = { client: 'ab'.repeat(16), sequence: 7, expiry: timestamp(99) }
    const operation = { id, keys: [{ keyspace: '', key: Buffer.from('k') }] }
    const text = describeError(outcomeUnknown(operation, 'no response before the deadline'))
    assert.match(
      text,
      /^error: no response before the deadline; it may or may not have been applied/,
    )
    assert.ok(text.endsWith(`kvctl resolve ${'ab'.repeat(16)}/7/99 k`))
  })

  it('state only once that the write may have been applied', () => {
    const id = { client: 'ab'.repeat(16), sequence: 7, expiry: timestamp(99) }
    const cause = 'shard 1 did not respond in time; the request may still take effect'
    const error = outcomeUnknown({ id, keys: [] }, `${cause}: resolve its operation id`)
    assert.equal(describeError(error).split('\n')[0], `error: ${cause} (OUTCOME_UNKNOWN)`)
  })
})

const program = await buildProgram(
  {
    variables: {},
    isTerminal: false,
    isColored: false,
    write: () => undefined,
    ask: () => Promise.resolve(undefined),
  },
  '0.0.0',
)

describe('kvctl: commands', () => {
  it('are all registered and known to shell completion', () => {
    const words = completionWords(program)
    const top = words.get('')!.words
    for (const name of [
      'get',
      'put',
      'del',
      'incr',
      'list',
      'txn',
      'scan',
      'load',
      'status',
      'dev',
    ]) {
      assert.ok(top.includes(name), name)
    }
    assert.ok(words.get('put')!.words.includes('--if-absent'))
    assert.ok(words.get('put')!.words.includes('--endpoints'))
    assert.ok(words.get('keyspace')!.words.includes('create'))
    assert.ok(words.get('keyspace create')!.words.includes('--partition'))
    assert.equal(words.get('keyspace show')!.values, 'keyspace list')
    assert.equal(words.get('shard split')!.values, 'shard list')
  })

  it('all show examples in their help', () => {
    const without = (command: Command): string[] => {
      if (command.commands.length > 0) return command.commands.flatMap(without)
      let help = ''
      command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp()
      const name = `${command.parent!.name()} ${command.name()}`
      return /^Examples?:|\. Examples?:/m.test(help) ? [] : [name]
    }
    assert.deepEqual(without(program), [])
  })

  it('are listed in groups', async () => {
    const environment = { variables: {}, isTerminal: false, isColored: false, write: () => true }
    const help = (await buildProgram(environment, '')).helpInformation()
    const groups = help.split('\n\n').slice(3)
    assert.match(groups[0]!, /^Keys:\n {2}get /)
    assert.match(groups.at(-1)!, /^Local tools:\n {2}dev [^]*\n {2}help /)
    for (const group of groups) assert.ok(group.match(/^ {2}\w/gm)!.length <= 10, group)
  })

  it('are loaded only when they are called', () => {
    assert.deepEqual(commandsCalled(['-o', 'json', '--actor', 'put', 'get', 'x']), ['get'])
    assert.deepEqual(commandsCalled(['--version']), [])
    for (const args of [[], ['--help'], ['help', 'get'], ['completion', 'bash'], ['gte'], ['-o']]) {
      assert.ok(commandsCalled(args).length > 20, args.join(' '))
    }
  })

  it('find the cluster by flag, environment, then the default ports', () => {
    assert.deepEqual(findEndpoints('a:1,b:2', { RINGKV_ENDPOINTS: 'c:3' }), ['a:1', 'b:2'])
    assert.deepEqual(findEndpoints(undefined, { RINGKV_ENDPOINTS: 'c:3 d:4' }), ['c:3', 'd:4'])
    assert.throws(() => findEndpoints('nonsense', {}), /HOST:PORT/)
    assert.throws(() => findEndpoints(',', {}), /empty/)
    assert.throws(() => findEndpoints('', { RINGKV_ENDPOINTS: 'c:3' }), /empty/)
    assert.throws(() => findEndpoints('a:99999', {}), /"a:99999".*at most 65535/)
    const inEnvironment = { RINGKV_ENDPOINTS: 'a:99999' }
    assert.throws(() => findEndpoints(undefined, inEnvironment), /in RINGKV_ENDPOINTS is not/)
  })

  it('reject a zero retention instead of using the default', () => {
    assert.equal(parseRetention('1m'), 60_000)
    for (const text of ['0s', '0.1ms', '999999999999d']) {
      assert.throws(() => parseRetention(text), /greater than 0/)
    }
  })

  it('parse partition rules', () => {
    assert.deepEqual(parsePartition('first:2'), { kind: 'first', parts: 2, separator: ':' })
    assert.deepEqual(parsePartition('first:1:/'), { kind: 'first', parts: 1, separator: '/' })
    assert.deepEqual(parsePartition('all'), { kind: 'all' })
    assert.throws(() => parsePartition('first:0'), /partition rule/)
    assert.equal(describeExit({ code: 71, signal: null }), 'exit code 71 (address-in-use)')
    assert.equal(describeExit({ code: null, signal: 'SIGKILL' }), 'killed by SIGKILL')
  })

  it('report a cluster as healthy only when it has no problems', () => {
    const healthy = {
      nodes: 3,
      nodesUp: 3,
      shards: 32,
      shardsWithLeader: 32,
      underReplicated: 0,
      placementLeader: 1,
    }
    assert.deepEqual(problemsOf(healthy), [])
    assert.deepEqual(problemsOf({ ...healthy, nodesUp: 2, shardsWithLeader: 30 }), [
      '1 node is not up',
      '2 shards have no leader',
    ])
    assert.deepEqual(
      problemsOf({ ...healthy, nodeId: 5, shardsWithLeader: 20, shardsLeaderUnknown: 11 }),
      ['1 shard has no leader', 'node 5 does not know the leader of 11 shards'],
    )
    const full = { kind: 'disk-full', node: 2, text: 'the disk of node 2 is nearly full' }
    assert.deepEqual(problemsOf({ ...healthy, problems: [full] }), [full.text])
    assert.deepEqual(problemsOf({ ...healthy, placementLeader: 0 }), [
      'the placement group has no leader',
    ])
    const wrongClocks = [
      { node: 3, aheadMs: 30 * 86_400_000 },
      { node: 2, aheadMs: -700 },
    ]
    assert.deepEqual(problemsOf({ ...healthy, wrongClocks, timeAgreed: true }), [
      'the clock of node 3 is 30d 0h ahead; correct it',
      'the clock of node 2 is 700 ms behind; correct it',
    ])
    assert.deepEqual(problemsOf({ ...healthy, shardAhead: 5, shardAheadMs: 30 * 86_400_000 }), [
      'shard 5 has timestamps 30d 0h ahead of cluster time, so its values do not expire; see "kvctl clock adopt"',
    ])
    assert.deepEqual(problemsOf({ ...healthy, timeAgreed: false }), [
      'no majority of nodes agrees on the time',
    ])
  })
})
