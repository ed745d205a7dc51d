/** The placement commands that define and drop collections. */
import assert from 'node:assert/strict'
import { collectionOfKey, type Collection } from '../../../src/model/collections.ts'
import { nodeId, timestamp, type Key } from '../../../src/base/ids.ts'
import type { PlacementCommand } from '../../../src/placement/commands/command.ts'
import { PlacementMachine } from '../../../src/placement/machine.ts'
import { ClusterView } from '../../../src/placement/map/cluster-view.ts'
import { decodeDelta, encodeDelta } from '../../../src/placement/map/delta-codec.ts'
import { dropKeyspace, keyspaceCommand, send, started } from '../sample-commands.ts'

const at = timestamp(9_000)
const VOTES = [{ path: '/votes', rule: 'counter' }]
const MINE = { name: 'mine', fields: ['/assignee', '/state'] }
const index = (name: string, ...fields: unknown[]) => ({ name, fields })
const times = <Each>(length: number, make: (at: number) => Each): Each[] =>
  Array.from({ length }, (_, number) => make(number))

function define(changes: object = {}, keyspace = 'default'): PlacementCommand {
  const definition = { name: 'issues', prefix: 'issue:', indexes: [], ...changes }
  return { kind: 'define-collection', at, keyspace, definition } as PlacementCommand
}

function drop(name: string, indexName?: string): PlacementCommand {
  return { kind: 'drop-collection', at, keyspace: 'default', name, index: indexName }
}

describe('the definition of a collection', () => {
  let machine: PlacementMachine

  const stored = (keyspace = 'default'): readonly Collection[] =>
    machine.view.keyspaceNamed(keyspace)!.collections ?? []
  const ids = (): number[] => stored().flatMap(({ indexes }) => indexes.map(({ id }) => id))
  const stateText = (): string => String(machine.toSnapshot()).replace(/"appliedIndex":\d+/, '')

  function accept(command: PlacementCommand): void {
    const reply = send(machine, command)
    assert.notEqual(reply.kind, 'error', JSON.stringify(reply))
  }

  function refuse(command: PlacementCommand, code: string, message: RegExp): void {
    const before = stateText()
    const reply = send(machine, command)
    assert(reply.kind === 'error', `accepted ${JSON.stringify(command)}`)
    assert.equal(reply.error, code)
    assert.match(reply.message, message)
    assert.equal(stateText(), before)
  }

  beforeEach(() => {
    machine = started()
    accept(define({ merge: VOTES, indexes: [MINE] }))
  })

  it('changes nothing when it is repeated, also without its rules, prefix or indexes', () => {
    const before = stateText()
    for (const changes of [{ merge: VOTES, indexes: [MINE] }, {}, { prefix: undefined }]) {
      const reply = send(machine, define(changes))
      assert(reply.kind === 'keyspace' && reply.existed, 'the definition changed')
    }
    assert.equal(stateText(), before)
  })

  it('adds indexes and sets the rules, and never drops an index', () => {
    const merge = [{ path: '/at', rule: 'max' }]
    accept(define({ merge, indexes: [index('byLabel', '/labels/*')] }))
    const indexes = [
      { id: 1, ...MINE },
      { id: 2, name: 'byLabel', fields: ['/labels/*'] },
    ]
    assert.deepEqual(stored(), [{ name: 'issues', prefix: 'issue:', merge, indexes }])
    accept(define({ merge: [] }))
    assert.deepEqual(stored(), [{ name: 'issues', prefix: 'issue:', merge: [], indexes }])
  })

  it('keeps the types of an index for a definition without them, and refuses others', () => {
    const typed = (...types: unknown[]) =>
      define({ indexes: [{ ...index('at', '/a', '/b'), types }] })
    refuse(typed('date', null), 'INVALID_ARGUMENT', /one of string, number/)
    refuse(typed('time'), 'INVALID_ARGUMENT', /for each field/)
    accept(typed(null, 'time'))
    accept(define({ indexes: [index('at', '/a', '/b')] }))
    assert.deepEqual(stored()[0]!.indexes[1]!.types, [null, 'time'])
    refuse(typed(null, 'string'), 'ALREADY_EXISTS', /another name/)
    refuse(typed('string', 'time'), 'ALREADY_EXISTS', /another name/)
  })

  it('lets a superseded set of rules add rules, but not remove or change one', () => {
    // A step is the rules that are defined, and after ">" those that result if they differ. A small
    // letter is a counter and a capital a maximum. "!" is replaceMerge, and "?" an old log entry.
    const rulesOf = (letters: string) =>
      (letters.match(/[a-z]/gi) ?? []).map((letter) => ({
        path: `/${letter.toLowerCase()}`,
        rule: letter < 'a' ? 'max' : 'counter',
      }))
    for (const steps of [
      'a ab a>ab abc ba>abc a>abc',
      'a A a>A a! A>a',
      'ab a ab a>ab b',
      'a - a - a',
      '- a ->a -! a -',
      '-! a -',
      'a? ab? a? ab a>ab',
    ]) {
      accept(drop('issues'))
      for (const step of steps.split(' ')) {
        const [asked = '', expected = asked] = step.split('>')
        const replaceMerge = asked.includes('?') ? undefined : asked.includes('!')
        accept(define({ merge: rulesOf(asked), replaceMerge }))
        assert.deepEqual(stored()[0]!.merge, rulesOf(expected), `${step} of ${steps}`)
      }
    }
  })

  it('stores a rule before those that would hide it, except in an old log entry', () => {
    const merge = ['/*/*', '/a/*', '/a/b', '/c'].map((path) => ({ path, rule: 'max' }))
    accept(define({ merge }))
    assert.deepEqual(stored()[0]!.merge, merge)
    accept(define({ merge, replaceMerge: false }))
    assert.deepEqual(
      stored()[0]!.merge.map(({ path }) => path),
      ['/a/b', '/a/*', '/*/*', '/c'],
    )
  })

  it('refuses another prefix, and other fields of an index', () => {
    refuse(define({ prefix: 'bug:' }), 'ALREADY_EXISTS', /prefix "issue:", not "bug:": choose/)
    for (const fields of [['/assignee'], ['/state', '/assignee']]) {
      const indexes = [index('new', '/a'), index('mine', ...fields)]
      refuse(define({ indexes, merge: [] }), 'ALREADY_EXISTS', /give the new index another name/)
    }
  })

  it('refuses prefixes that nest, but only within a keyspace', () => {
    for (const prefix of ['', 'iss', 'issue:', 'issue:old:']) {
      refuse(define({ name: 'other', prefix }), 'INVALID_ARGUMENT', /overlaps the prefix "issue:"/)
    }
    accept(define({ name: 'other', prefix: 'issue;' }))
    accept(keyspaceCommand('shop'))
    accept(define({ prefix: '' }, 'shop'))
  })

  it('refuses merge rules together with a policy that never merges', () => {
    for (const policy of ['lww', 'abort'] as const) {
      const changes = { policy, retentionMs: undefined, quotaBytes: undefined }
      const alter = { kind: 'alter-keyspace', name: 'default', id: 0, ...changes } as const
      refuse(alter, 'INVALID_ARGUMENT', /never merges/)
      accept(keyspaceCommand(policy, { policy }))
      refuse(define({ merge: VOTES }, policy), 'INVALID_ARGUMENT', /never merges/)
      accept(define({ indexes: [MINE] }, policy))
    }
  })

  it('refuses bad names, pointers and rules', () => {
    const cases: [object, RegExp][] = [
      [{ name: '' }, /name of a collection/],
      [{ name: 'a/b' }, /name of a collection/],
      [{ name: 'new', prefix: undefined }, /needs a key prefix/],
      [{ name: 'new', prefix: 'x'.repeat(70_000) }, /like a key/],
      [{ name: 'new', prefix: 'x'.repeat(60_000) }, /like a key/],
      [{ prefix: 7 }, /not a key/],
      [{ indexes: null }, /not a list/],
      [{ indexes: [index('__proto__', '/a')] }, /name of an index/],
      [{ indexes: [index('a', '/a'), index('a', '/a')] }, /appears twice/],
      [{ indexes: [index('a')] }, /1 to 4 fields, not 0/],
      [{ indexes: [index('a', '/a', '/b', '/c', '/d', '/e')] }, /1 to 4 fields, not 5/],
      [{ indexes: [index('a', 7)] }, /list of JSON Pointers/],
      ...['', 'state', '/a~', '/\ud800', `/${'é'.repeat(128)}`].map((field): [object, RegExp] => [
        { indexes: [index('a', field)] },
        /is not a JSON Pointer/,
      ]),
      [{ indexes: [index('a', '/a', '/a')] }, /twice/],
      [{ indexes: [index('a', '/a/*', '/b/*/c')] }, /only one field/],
      [{ merge: [{ path: 'votes', rule: 'max' }] }, /not a JSON Pointer/],
      [{ merge: [{ path: '/votes', rule: 'sum' }] }, /must be one of/],
      [{ merge: [...VOTES, ...VOTES] }, /two merge rules/],
      [{ merge: times(33, (n) => ({ path: `/${n}`, rule: 'max' })) }, /at most 32/],
      [{ merge: times(5, (n) => ({ path: `/${n}`.padEnd(900), rule: 'max' })) }, /4096 bytes/],
    ]
    for (const [changes, message] of cases) refuse(define(changes), 'INVALID_ARGUMENT', message)
    refuse(define({}, 'nowhere'), 'KEYSPACE_UNKNOWN', /no keyspace/)
  })

  it('limits the indexes of a collection, and the number and size of collections', () => {
    accept(define({ indexes: times(15, (n) => index(`i${n}`, '/a')) }))
    refuse(define({ indexes: [index('more', '/a')] }), 'INVALID_ARGUMENT', /17 indexes/)
    const numbered = (n: number, changes = {}) =>
      define({ name: `c${n}`, prefix: `${n}:`, ...changes })
    times(63, (n) => accept(numbered(n)))
    refuse(numbered(63), 'INVALID_ARGUMENT', /at most 64 collections/)
    const fields = times(4, (n) => `/${n}`.padEnd(256, 'x'))
    const indexes = times(16, (n) => index(`i${n}`, ...fields))
    times(7, (n) => accept(numbered(n, { indexes })))
    refuse(numbered(7, { indexes }), 'INVALID_ARGUMENT', /bytes together/)
  })

  it('drops an index or itself, and refuses a name that it lacks', () => {
    accept(define({ indexes: [index('other', '/a')] }))
    refuse(drop('issue'), 'NOT_FOUND', /use one of issues/)
    refuse(drop('issues', 'mien'), 'NOT_FOUND', /use one of mine, other/)
    refuse(drop('issues', ''), 'INVALID_ARGUMENT', /name of an index/)
    accept(drop('issues', 'mine'))
    assert.deepEqual(ids(), [2])
    accept(drop('issues'))
    assert.deepEqual(stored(), [])
  })

  it('never reuses the id of an index, also after a snapshot', () => {
    accept(drop('issues'))
    machine = PlacementMachine.fromSnapshot(machine.toSnapshot())
    accept(define({ indexes: [MINE, index('other', '/a')] }))
    assert.deepEqual(ids(), [2, 3])
  })

  it('skips the ids that the members lost in a recovery may have used', () => {
    for (const survivor of [machine, started()]) {
      machine = survivor
      machine.startRecoveryEpoch(machine.appliedIndex, nodeId(1))
      accept(define({ indexes: [index('late', '/a')] }))
      assert(ids().at(-1)! > 1000)
    }
  })

  it('records the map version of its last change of rules, and of no other change', () => {
    const rulesVersion = () => machine.view.keyspaceNamed('default')!.rulesVersion
    assert.equal(rulesVersion(), machine.version)
    const first = rulesVersion()
    accept(define({ merge: VOTES, indexes: [index('other', '/a')] }))
    accept(drop('issues', 'other'))
    assert.equal(rulesVersion(), first)
    accept(drop('issues'))
    assert.equal(rulesVersion(), machine.version)
  })

  it('follows its keyspace through deltas, changes and a rename, and ends with it', () => {
    const copy = new ClusterView()
    const catchUp = () => copy.apply(decodeDelta(encodeDelta(machine.deltaSince(copy.version))))
    accept(keyspaceCommand('shop'))
    catchUp()
    accept(define({ prefix: '\xff\x00', indexes: [MINE] }, 'shop'))
    const defined = stored('shop')
    const changes = { policy: 'lww', retentionMs: undefined, quotaBytes: undefined } as const
    accept({ kind: 'alter-keyspace', name: 'shop', id: 0, ...changes })
    accept({ kind: 'rename-keyspace', at, name: 'shop', id: 0, newName: 'store' })
    catchUp()
    assert.deepEqual(copy.keyspaceNamed('store')!.collections, defined)
    accept(dropKeyspace('store'))
    accept(keyspaceCommand('store'))
    assert.deepEqual(stored('store'), [])
  })

  it('is found for exactly the keys with its prefix', () => {
    const prefixes = ['z', 'a:', '\xff', 'issue;', 'b']
    prefixes.forEach((prefix, n) => accept(define({ name: `c${n}`, prefix })))
    for (const key of ['a', 'a:', 'a:1', 'a;', 'bb', 'issue', 'issue:1', 'issue;', 'zz', '\xff1']) {
      const expected = stored().find(({ prefix }) => key.startsWith(prefix))
      assert.equal(collectionOfKey(stored(), key as Key), expected, key)
    }
  })
})
