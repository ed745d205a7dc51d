/**
 * One scenario for each evaluation rule, with its results before and from the version that
 * introduced the rule. Logs still hold entries of every version, so no row may ever change.
 *
 * Each scenario also runs with only its own rule flipped. That does the work of a mutant: it shows
 * that the row fails if the rule reaches older entries, or is missing from newer ones.
 */
import assert from 'node:assert/strict'
import { keyOfText, keyspaceId, timestamp, type Key } from '../../src/base/ids.ts'
import { tokenOf } from '../../src/model/token.ts'
import { decodeBatch } from '../../src/shard/entries/command-codec.ts'
import {
  EVALUATION_VERSION,
  type Command,
  type CommandOf,
  type WriteOperation,
} from '../../src/shard/messages/command.ts'
import type { CommandReply } from '../../src/shard/messages/request.ts'
import { isDelta } from '../../src/shard/rows/delta-rows.ts'
import { isHistoryKey } from '../../src/shard/rows/keys.ts'
import type { RangeCheck } from '../../src/txn/types.ts'
import { absentContext, markedUnseen, withHiddenExpiry } from '../../src/versions/context.ts'
import { rulesOf, type EvaluationRules } from '../../src/versions/evaluation-rules.ts'
import { parsePatch } from '../../src/versions/json/patch-steps.ts'
import { parseRules } from '../../src/versions/json/rules.ts'
import type { Value } from '../../src/versions/value.ts'
import { doc } from '../versions/json/support.ts'
import { list } from '../versions/support.ts'
import * as test from './replica.ts'

const { int, KEYSPACE, kindOf, plain, put, remove, SECOND, T0 } = test
const KEY = keyOfText('k')
const PLACE = { keyspace: KEYSPACE, key: KEY }
const NO_KEY = '' as Key
const NOTHING = absentContext(KEYSPACE, KEY, new Uint8Array(0))
const [PAST, SOON, LATER] = [timestamp(T0 - 1), timestamp(T0 + SECOND), timestamp(T0 + 9 * SECOND)]
const SIZES = { valueBytes: 1 << 20, transactionBytes: 8 << 20, transactionOperations: 64 }
const LIMITS = { ...test.LIMITS, ...SIZES, clockActors: 2 }
/** Two keys with one token. */
const COLLIDING = ['key-87300', 'key-118518'] as const

type PutParts = Parameters<typeof put>[2]
type Rule = keyof EvaluationRules

const letters = (text: string): Value => list(...text.split(''))
const longList = (length: number): Value =>
  list(...Array.from({ length }, (_, at) => String(at).padEnd(100)))
const rules = (...pairs: [string, string][]): PutParts => ({ mergeRules: parseRules(pairs) })

/** A shard whose entries all have one evaluation version, and writes of its key `k`. */
class Story extends test.TestShard {
  private readonly version: number
  private sequence = 0

  constructor(version: number) {
    super({ cacheBytes: 1 << 26 })
    this.version = version
    this.batchFields = {
      evaluationVersion: Math.min(version, EVALUATION_VERSION),
      limits: LIMITS,
    }
  }

  /** The decoder would refuse the version of a flipped rule. */
  override run(...commands: Command[]): readonly CommandReply[] {
    const batch = { ...decodeBatch(this.entry(...commands)), evaluationVersion: this.version }
    for (;;) {
      const result = this.machine.apply(this.machine.appliedIndex + 1, 1, batch)
      if (result.kind === 'applied') return result.replies
      assert(result.kind === 'needs')
      this.replica.fill(result.fetch)
    }
  }

  id() {
    return test.operationId(++this.sequence)
  }

  single(write: WriteOperation, author = 'ada'): Command {
    return { kind: 'write', id: this.id(), lowWater: 0, author, write }
  }

  transaction(parts: Partial<CommandOf<'transact'>>): Command {
    const empty = { reads: [], ranges: [], compares: [], then: [], otherwise: [] }
    return { kind: 'transact', id: this.id(), lowWater: 0, author: '', ...empty, ...parts }
  }

  /** The outcome, or else the cause or the reason of the conflict, or else the error. */
  write(operation: WriteOperation, author?: string): string {
    const reply = this.one(this.single(operation, author))
    if (reply.kind === 'written') return reply.result.outcome
    const conflict = reply.kind === 'rejected' ? reply.rejection.conflicts[0]?.conflict : undefined
    if (conflict === undefined) return kindOf(reply)
    return conflict.detail?.kind === 'unknown' ? conflict.detail.cause : conflict.reason
  }

  /** Returns the context of the new version. */
  store(value: Value, parts?: PutParts): Uint8Array {
    assert.equal(this.write(put('k', value, parts)), 'APPLIED')
    return this.row('k').context
  }

  /** The merged value, or else as `write`. */
  late(value: Value, parts: PutParts): string | undefined {
    const outcome = this.write(put('k', value, parts))
    return outcome === 'MERGED' ? this.value('k') : outcome
  }

  merge(base: Value, theirs: Value, mine: Value, parts?: PutParts): string | undefined {
    const context = this.store(base)
    this.store(theirs)
    return this.late(mine, { context, ...parts })
  }

  /** The dots of an offline edit that is made now. */
  dots(): number[] {
    this.pass(1_000)
    return [this.now]
  }

  head() {
    return this.machine.internals.heads.peek(KEYSPACE, KEY)!.version!
  }

  /** Whether history stores a list as a delta, once a list of this length follows it. */
  storesDelta(length: number): boolean {
    for (const value of [longList(100), longList(length)]) this.store(value)
    this.replica.flush()
    return this.replica.engine.stored().some((row) => isHistoryKey(row.key) && isDelta(row.value))
  }

  /** Validates a scan of the partition of `name` that has listed only that key. */
  validate(name: string, listedAt: number): string {
    const key = keyOfText(name)
    const range: RangeCheck = {
      keyspace: KEYSPACE,
      token: tokenOf(KEYSPACE, key, test.RULES.partition),
      start: NO_KEY,
      end: NO_KEY,
      readAt: timestamp(this.now),
      rows: [{ key, timestamp: timestamp(listedAt) }],
    }
    return kindOf(this.one(this.transaction({ ranges: [range] })))
  }

  /** The reply to a command, in an entry that has already returned 9 MB. */
  afterLargeReads(last: Command): string {
    this.store({ type: 'bytes', value: Buffer.alloc(1_000_000) })
    const reads = Array.from({ length: 9 }, () => this.read())
    return kindOf(this.run(...reads, last).at(-1))
  }

  read(): Command {
    return this.transaction({ then: [{ op: 'get', ...PLACE }] })
  }
}

type Row = readonly [since: number, before: unknown, after: unknown, run: (s: Story) => unknown]

const ROWS: Record<Rule, Row> = {
  storesDeltas: [3, false, true, (s) => s.storesDelta(101)],
  validatesByPartition: [3, 'RETRY', 'transacted', scanBesideOtherPartition],
  checksMoves: [
    4,
    '[b,c,d,a]',
    'OVERLAPPING_EDITS',
    (s) => s.merge(letters('abcd'), letters('bcda'), letters('bcd')),
  ],
  keepsUnchangedExpiry: [4, SOON, LATER, expiryAfterRepeatingIt],
  allowsSkewedDots: [
    4,
    'CLOCK_AHEAD',
    'APPLIED',
    (s) => s.late(int(1), { ownDots: [T0 + 700_000] }),
  ],
  hasAbsentContexts: [5, 'MALFORMED', 'APPLIED', (s) => s.late(int(1), { context: NOTHING })],
  returnsContexts: [5, false, true, (s) => 'context' in s.one(s.single(put('k', 'v')))],
  appliesRulesEverywhere: [
    6,
    '{"n":1}',
    '{"n":2}',
    (s) => s.merge(doc(null), doc({ n: 1 }), doc({ n: 1 }), rules(['/n', 'counter'])),
  ],
  comparesNumbers: [6, 'PATCH_FAILED', 'APPLIED', testDoubleAgainstInteger],
  datesFields: [6, '{"n":1,"views":1}', 'OVERLAPPING_EDITS', editBetweenTwoVersions],
  fencesReuse: [6, 'prepared', 'rejected', prepareUnderReusedSequence],
  respectsDeletions: [8, '[c,a,b]', 'INCOMPATIBLE', putAfterRecreation],
  datesExpiries: [8, false, true, compareWithTimeOfExpiry],
  keepsPrunedDots: [8, 'PRUNED', 'APPLIED', repeatPrunedEdit],
  comparesTimes: [
    8,
    '"2020-01-01T10:00:00+02:00"',
    '"2020-01-01T09:00:00Z"',
    (s) => {
      const [earlier, later] = [doc('2020-01-01T10:00:00+02:00'), doc('2020-01-01T09:00:00Z')]
      return s.merge(doc(''), earlier, later, rules(['', 'max']))
    },
  ],
  validatesEmptyRanges: [8, 'RETRY', 'transacted', (s) => s.validate('k', 0)],
  deletesExpiredPuts: [9, '1', undefined, storedValueOfExpiredPut],
  keepsRenewedBases: [9, 'BASE_GONE', '[c,a,b]', putAfterRenewal],
  ignoresEmptyDeletes: [9, 'INCOMPATIBLE', 'APPLIED', createAfterEmptyDelete],
  validatesFilteredRanges: [9, 'RETRY', 'transacted', scanThatFiltersLiveKey],
  limitsRewrites: [9, 'transacted', 'deferred', (s) => s.afterLargeReads(s.read())],
  boundsDeltas: [9, true, false, (s) => s.storesDelta(45)],
  boundsPrepares: [9, false, true, truncatesPreparedConflict],
  countsDocumentsOnce: [10, 'TXN_TOO_LARGE', 'transacted', patchOneDocumentOften],
  admitsSmallCommands: [
    10,
    'deferred',
    'written',
    (s) => s.afterLargeReads(s.single(put('small', 'v', { ifAbsent: true }))),
  ],
  sparesUnseenWrites: [
    10,
    'WON',
    'INCOMPATIBLE',
    (s) => s.merge(int(1), int(2), int(3), { policy: 'lww', expiry: PAST }),
  ],
  checksAssumedExpiries: [10, '[c,a,b]', 'INCOMPATIBLE', editAfterAssumedExpiry],
  hasUnseenContexts: [
    11,
    'MALFORMED',
    'UNSEEN_VALUE',
    (s) => s.late(int(2), { context: markedUnseen(s.store(int(1))) }),
  ],
  dividesHistory: [12, false, true, historyStaysAfterSplit],
  collectsConflicts: [11, 1, 0, conflictsOfDroppedKeyspace],
  datesCreations: [11, undefined, T0, creationTimeAfterOverwrite],
  addsOnlyCounts: [11, '8', 'INCOMPATIBLE', (s) => s.merge(int(10), int(9), int(9))],
  checksAmbiguity: [
    11,
    '[a,x,c]',
    'OVERLAPPING_EDITS',
    (s) => s.merge(letters('abc'), letters('axc'), letters('axc')),
  ],
  separatesEqualChanges: [
    11,
    '{"n":1}',
    'OVERLAPPING_EDITS',
    (s) => s.merge(doc({}), doc({ n: 1 }), doc({ n: 1 })),
  ],
  ordersRules: [
    11,
    '{"n":2}',
    '{"n":3}',
    (s) =>
      s.merge(doc({ n: 0 }), doc({ n: 1 }), doc({ n: 2 }), rules(['/*', 'lww'], ['/n', 'counter'])),
  ],
  keepsUnseenExpiry: [11, 0, LATER, expiryAfterMissingIt],
  detectsMovedEdits: [
    12,
    '["a",{"n":3},{"n":2}]',
    'OVERLAPPING_EDITS',
    (s) => s.merge(doc([{ n: 1 }, 'a']), doc(['a', { n: 2 }]), doc(['a', { n: 3 }])),
  ],
  detectsCorrections: [
    12,
    '[6,7,8,8]',
    'OVERLAPPING_EDITS',
    (s) => s.merge(list(8, 8), list(7, 8, 8), list(6, 8, 8)),
  ],
  keepsHiddenExpiry: [12, 0, LATER, expiryAfterHidingIt],
  explainsExpiries: [12, undefined, LATER, expiryInConflict],
  ignoresRepeatedExpiry: [13, SOON, 0, expiryAfterCopyingIt],
  mergesListsAsArrays: [
    13,
    '[9,5]',
    'OVERLAPPING_EDITS',
    (s) => s.merge(list(10, 5), list(9, 5), list(9, 5), rules(['', 'position'])),
  ],
  keepsExpiredWinner: [13, 0, SOON, expiryAfterLosingToIt],
  datesRejections: [13, false, true, isRejectionDated],
}

/** The child gets all of the heads, and by the first share none of the history. */
function historyStaysAfterSplit(s: Story): boolean {
  for (const value of [1, 2]) s.store(int(value))
  const shares = [0, 1_000_000].map((millionths) => ({ keyspace: KEYSPACE, millionths }))
  s.run(test.split(s.machine, 1, { shares }))
  const [left] = s.machine.usage()
  assert.equal(left!.keys, 0)
  return left!.historyBytes > 0
}

function scanBesideOtherPartition(s: Story): string {
  for (const name of COLLIDING) s.write(put(name, 'v'))
  return s.validate(COLLIDING[0], s.row(COLLIDING[0]).timestamp)
}

function expiryAfterRepeatingIt(s: Story): number {
  const context = s.store(letters('a'), { expiry: SOON })
  s.store(letters('ab'), { expiry: LATER })
  s.late(letters('ca'), { context, ownDots: s.dots(), expiry: SOON })
  return s.head().expiry
}

function testDoubleAgainstInteger(s: Story): string {
  s.store(doc(1e16))
  const steps = parsePatch('[{"op":"test","path":"","value":10000000000000000}]')
  return s.write({ op: 'patch', ...PLACE, steps })
}

/** Either version may have set `n`, so the later edit is unknown. */
function editBetweenTwoVersions(s: Story) {
  const context = s.store(doc({ n: 0 }))
  s.store(doc({ n: 1 }))
  const ownDots = s.dots()
  s.pass(1_000)
  s.store(doc({ n: 1, views: 1 }))
  return s.late(doc({ n: 2 }), { context, ownDots, ...rules(['/n', 'lww']) })
}

function prepareUnderReusedSequence(s: Story): string {
  const reused = test.operationId(1, LATER)
  s.run(test.resolve(test.operationId(1, SOON)), test.resolve(reused))
  s.pass(5 * SECOND)
  return kindOf(s.one(test.prepare(reused, [put('k', 'v')])))
}

function putAfterRecreation(s: Story) {
  const context = s.store(letters('a'))
  s.write(remove('k'))
  s.store(letters('ab'))
  return s.late(letters('ca'), { context })
}

function compareWithTimeOfExpiry(s: Story): boolean {
  s.store(int(1), { expiry: SOON })
  s.pass(2 * SECOND)
  const compare = { kind: 'timestamp', ...PLACE, relation: '=', timestamp: SOON } as const
  const reply = s.one(s.transaction({ compares: [compare] }))
  return reply.kind === 'transacted' && reply.succeeded
}

function repeatPrunedEdit(s: Story): string {
  const edit = (context: Uint8Array) => put('k', int(1), { context, ownDots: s.dots() })
  const first = edit(s.store(int(0)))
  s.write(first, 'ada')
  for (const author of ['bob', 'cy']) s.write(edit(s.row('k').context), author)
  return s.write(first, 'ada')
}

function storedValueOfExpiredPut(s: Story) {
  s.store(int(1), { expiry: PAST })
  return plain(s.head().value)
}

function putAfterRenewal(s: Story) {
  const context = s.store(letters('a'), { expiry: SOON })
  s.store(letters('ab'), { expiry: LATER })
  s.pass(2 * SECOND)
  return s.late(letters('ca'), { context })
}

function createAfterEmptyDelete(s: Story) {
  s.write(remove('k'))
  return s.late(int(1), { context: NOTHING })
}

function scanThatFiltersLiveKey(s: Story): string {
  s.store(int(1))
  return s.validate('k', 0)
}

function truncatesPreparedConflict(s: Story): boolean {
  const context = s.store(longList(300))
  s.store(longList(301))
  s.one(test.prepare(s.id(), [put('k', longList(302), { context })]))
  const [record] = s.machine.preparedRecords()
  return record!.conflicts[0]!.explanation.base!.truncated === true
}

function patchOneDocumentOften(s: Story): string {
  s.store({ type: 'json', value: `{"body":"${'b'.repeat(1_000_000)}"}` })
  const patch = { op: 'mergePatch', ...PLACE, patch: doc({ a: 1 }), omitValue: true } as const
  return kindOf(s.one(s.transaction({ then: Array<WriteOperation>(34).fill(patch) })))
}

function editAfterAssumedExpiry(s: Story) {
  const context = absentContext(KEYSPACE, KEY, s.store(letters('a')))
  s.store(letters('ab'))
  return s.late(letters('c'), { context, ownDots: s.dots() })
}

function conflictsOfDroppedKeyspace(s: Story): number {
  s.merge(int(1), int(2), int(3), { policy: 'abort' })
  s.one({ kind: 'drop-keyspaces', from: KEYSPACE, to: keyspaceId(KEYSPACE + 1) })
  return s.machine.internals.conflicts.latest(9).length
}

function creationTimeAfterOverwrite(s: Story): number | undefined {
  for (const value of [1, 2]) s.store(int(value))
  return s.head().recreatedAt
}

function expiryAfterMissingIt(s: Story): number {
  const context = s.store(letters('a'))
  s.store(letters('ab'), { expiry: LATER })
  s.late(letters('ca'), { context })
  return s.head().expiry
}

function expiryAfterHidingIt(s: Story): number {
  const context = withHiddenExpiry(KEYSPACE, KEY, s.store(letters('a'), { expiry: LATER }))
  s.store(letters('ab'), { context })
  return s.head().expiry
}

function expiryInConflict(s: Story): number | undefined {
  s.store(letters('a'), { expiry: LATER })
  const reply = s.one(s.single(put('k', letters('b'), { ifAbsent: true })))
  assert(reply.kind === 'rejected')
  return reply.rejection.conflicts[0]!.conflict.theirs!.expiry
}

function expiryAfterCopyingIt(s: Story): number {
  const context = s.store(letters('a'), { expiry: SOON })
  s.store(letters('ab'))
  s.late(letters('ca'), { context, expiry: SOON })
  return s.head().expiry
}

function expiryAfterLosingToIt(s: Story): number {
  const context = s.store(int(1))
  const ownDots = s.dots()
  s.pass(1_000)
  s.store(int(2), { expiry: SOON })
  s.pass(2 * SECOND)
  assert.equal(s.late(int(3), { context, ownDots, policy: 'lww' }), 'LOST')
  return s.head().expiry
}

function isRejectionDated(s: Story): boolean {
  s.store(letters('a'))
  const reply = s.one(test.prepare(s.id(), [put('k', letters('b'), { ifAbsent: true })]))
  assert(reply.kind === 'participant' && reply.response.kind === 'rejected')
  return reply.response.at === s.machine.lastTimestamp
}

let lastSpareVersion = 1000

/** A spare evaluation version that has the rules of `version`, except for one. */
function flipped(version: number, rule: Rule): number {
  const own = rulesOf(version)
  Object.assign(rulesOf(++lastSpareVersion), own, { [rule]: !own[rule] })
  return lastSpareVersion
}

describe('the evaluation rules', () => {
  it('all have a scenario', () => {
    assert.deepEqual(Object.keys(ROWS).sort(), Object.keys(rulesOf(1)).sort())
  })

  for (const [rule, [since, before, after, run]] of Object.entries(ROWS) as [Rule, Row][]) {
    it(`${rule} decides a result from version ${since} on, and not before`, () => {
      const under = (version: number): unknown => run(new Story(version))
      assert.deepEqual([since - 1, since, EVALUATION_VERSION].map(under), [before, after, after])
      assert.notDeepEqual(under(flipped(since - 1, rule)), before, 'with the rule')
      assert.notDeepEqual(under(flipped(since, rule)), after, 'without the rule')
    })
  }
})

describe('a merged put with a TTL', () => {
  it('sets it, even if it ends with the expiry of its base', () => {
    const s = new Story(EVALUATION_VERSION)
    const end = timestamp(Number.MAX_SAFE_INTEGER)
    const context = s.store(letters('a'), { expiry: end })
    s.store(letters('ab'))
    assert.equal(s.late(letters('ca'), { context, ttlMicros: end }), '[c,a,b]')
    assert.equal(s.head().expiry, end)
  })
})

describe('a put that has missed a re-creation by a two-phase commit', () => {
  const recreations: Record<string, [expiry: number, writes: WriteOperation[]]> = {
    deletion: [0, [remove('k'), put('k', letters('ab'))]],
    expiry: [SOON, [put('k', letters('ab'))]],
  }
  for (const [cause, [expiry, writes]] of Object.entries(recreations)) {
    it(`conflicts with the ${cause} while the GC point is between the two phases`, () => {
      for (let version = 8; version <= EVALUATION_VERSION; version++) {
        const s = new Story(version)
        const context = s.store(letters('a'), { expiry: timestamp(expiry) })
        s.pass(2 * SECOND)
        const id = s.id()
        const point = test.prepareTimestampOf(s.one(test.prepare(id, writes)))
        s.one(test.commit(id, point + 10))
        s.one({ kind: 'collect', keyspace: KEYSPACE, point })
        const reply = s.one(s.single(put('k', letters('ca'), { context })))
        assert(reply.kind === 'rejected', `merged in version ${version}`)
        const { reason, recreatedAt } = reply.rejection.conflicts[0]!.conflict
        const createdAt = version < 11 ? point : point + 10
        assert.deepEqual([reason, recreatedAt], ['INCOMPATIBLE', createdAt], `version ${version}`)
      }
    })
  }
})
