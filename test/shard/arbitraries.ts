/** Generators of random commands, batches, reads and replies. */
import * as fc from 'fast-check'
import { ABORT_CODES } from '../../src/txn/abort-codes.ts'
import { ByteWriter } from '../../src/base/bytes.ts'
import { ERROR_TABLE, type ErrorCode } from '../../src/base/errors.ts'
import {
  keyspaceId,
  nodeId,
  shardId,
  timestamp,
  token,
  type Key,
  type OperationId,
} from '../../src/base/ids.ts'
import {
  EVALUATION_VERSION,
  type Batch,
  type Command,
  type CommandKind,
  type CommandOf,
  type Compare,
  type KeyspaceRules,
  type TransactOperation,
  type WriteOperation,
} from '../../src/shard/messages/command.ts'
import type { CommandReply, Read, ReadReply, ReadRow } from '../../src/shard/messages/request.ts'
import type { ConflictRecord } from '../../src/shard/rows/conflict-codec.ts'
import type {
  DetectedConflict,
  Participant,
  ParticipantResponse,
  RangeCheck,
  ReadCheck,
  Rejection,
  WriteResult,
} from '../../src/txn/types.ts'
import { blindVersion } from '../../src/versions/evaluate.ts'
import { PATCH_OPS } from '../../src/versions/json/patch-steps.ts'
import { RULE_KINDS } from '../../src/versions/json/rules.ts'
import { writeRow } from '../../src/versions/row-block.ts'
import type { Scalar, Value } from '../../src/versions/value.ts'
import {
  POLICIES,
  type ConflictExplanation,
  type ConflictSide,
  type VectorClock,
  type WriteOutcome,
} from '../../src/versions/version.ts'
import { arbitraryDocument } from '../versions/json/support.ts'
import { LIMITS } from './replica.ts'

/** Generates objects with the ordinary prototype, like object literals. */
const plain = <T>(model: { [K in keyof T]: fc.Arbitrary<T[K]> }): fc.Arbitrary<T> =>
  fc.record(model, { noNullPrototype: true })

const aTimestamp = fc.nat({ max: Number.MAX_SAFE_INTEGER }).map(timestamp)
const aKeyspace = fc.integer({ min: 1, max: 2 ** 31 }).map(keyspaceId)
const aToken = fc.nat({ max: 2 ** 32 - 1 }).map(token)
const aText = fc.string({ unit: 'grapheme', maxLength: 20 })
const someBytes = fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes))

const aKey = fc
  .array(fc.nat(255), { maxLength: 12 })
  .map((bytes) => Buffer.from(bytes).toString('latin1') as Key)

const aScalar: fc.Arbitrary<Scalar> = fc.oneof(
  plain({
    type: fc.constant('int'),
    value: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
  }),
  plain({ type: fc.constant('string'), value: aText }),
  plain({ type: fc.constant('bytes'), value: someBytes }),
)

const aValue: fc.Arbitrary<Value> = fc.oneof(
  aScalar,
  plain({ type: fc.constant('list'), value: fc.array(aScalar, { maxLength: 4 }) }),
  arbitraryDocument,
)

const anId: fc.Arbitrary<OperationId> = plain({
  client: fc.uuid().map((uuid) => uuid.replaceAll('-', '')),
  sequence: fc.nat(2 ** 31),
  expiry: aTimestamp,
})

const aPolicy = fc.option(fc.constantFrom(...POLICIES), { nil: undefined })
const someDots = fc.array(fc.nat(), { maxLength: 3 })
const keyed = { keyspace: aKeyspace, key: aKey }

const putFields = {
  op: fc.constant('put'),
  ...keyed,
  value: aValue,
  expiry: aTimestamp,
  context: someBytes,
  ownDots: someDots,
  policy: aPolicy,
  ifAbsent: fc.boolean(),
}

const aPath = fc.array(aKey, { maxLength: 3 })
const aRule = plain({ path: aPath, kind: fc.constantFrom(...RULE_KINDS), name: aKey })
const aStep = plain({
  op: fc.constantFrom(...PATCH_OPS),
  path: aPath,
  from: aPath,
  value: arbitraryDocument.map(({ value }) => value),
})
const patchFields = { op: fc.constant('patch'), ...keyed, steps: fc.array(aStep, { maxLength: 3 }) }
const mergePatchFields = { op: fc.constant('mergePatch'), ...keyed, patch: arbitraryDocument }

const someEditTimes = plain({
  since: aTimestamp,
  fields: fc.array(plain({ location: aKey, theirs: fc.nat(), mineIsLater: fc.boolean() }), {
    maxLength: 2,
  }),
})

const aTime = fc.integer({ min: 1 })

const offlineFields = {
  edits: fc.array(
    plain({ writer: fc.string({ minLength: 16, maxLength: 16 }), first: aTime, last: aTime }),
    { maxLength: 2 },
  ),
  date: aTimestamp,
  since: aTimestamp,
  start: fc.constantFrom('same', 'deleted', 'expired'),
  relative: fc.boolean(),
  ownAt: aTimestamp,
  createdBy: aTimestamp,
  tests: fc.array(aStep, { maxLength: 2 }),
}
const baseSplice = plain({
  header: someBytes,
  keepStart: fc.nat(),
  middle: someBytes,
  keepEnd: fc.nat(),
})
const baseDigest = fc.uint8Array({ minLength: 8, maxLength: 8 }).map((bytes) => Buffer.from(bytes))
const offline = fc.oneof(
  plain(offlineFields),
  plain({ ...offlineFields, baseSplice }),
  plain({ ...offlineFields, baseSplice, read: plain({ author: fc.string(), expiry: aTimestamp }) }),
  plain({
    ...offlineFields,
    baseSplice,
    added: plain({ prepended: fc.nat(), appended: fc.nat() }),
  }),
  plain({ ...offlineFields, baseSplice, baseDigest }),
  plain({ ...offlineFields, receiptsOnly: fc.constant(true) }),
)

const aWrite = fc.oneof(
  plain({ ...putFields, offline, keepExpiry: fc.constant(true) }),
  plain({
    ...putFields,
    offline,
    editTimes: someEditTimes,
    examinedAt: aTime,
    mergeRules: fc.array(aRule, { minLength: 1, maxLength: 1 }),
  }),
  plain({
    op: fc.constant('delete'),
    ...keyed,
    context: someBytes,
    ownDots: someDots,
    policy: aPolicy,
    offline,
  }),
  plain({ ...putFields, deletedAt: aTime }),
  plain({ ...putFields, editTimes: someEditTimes, deletedAt: aTime, examinedAt: aTime }),
  plain({ ...putFields, editTimes: someEditTimes }),
  plain({
    ...putFields,
    editTimes: someEditTimes,
    mergeRules: fc.array(aRule, { minLength: 1, maxLength: 1 }),
  }),
  plain({
    ...putFields,
    ttlMicros: aTimestamp,
    mergeRules: fc.array(aRule, { minLength: 1, maxLength: 3 }),
  }),
  plain(patchFields),
  plain({ ...patchFields, omitValue: fc.constant(true) }),
  plain({ ...patchFields, ifExists: fc.constant(true) }),
  plain({ ...mergePatchFields, ifExists: fc.constant(true), omitValue: fc.constant(true) }),
  plain(mergePatchFields),
  plain({ ...mergePatchFields, omitValue: fc.constant(true) }),
  plain({ op: fc.constant('increment'), ...keyed, by: fc.constant(1n), ttlMicros: aTimestamp }),
  plain(putFields),
  plain({ ...putFields, ttlMicros: aTimestamp }),
  plain({ ...putFields, keepExpiry: fc.constant(true) }),
  plain({
    op: fc.constant('delete'),
    ...keyed,
    context: someBytes,
    ownDots: someDots,
    policy: aPolicy,
  }),
  plain({
    op: fc.constant('increment'),
    ...keyed,
    by: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
  }),
  plain({
    op: fc.constantFrom('append', 'prepend', 'remove'),
    ...keyed,
    elements: fc.array(aScalar, { maxLength: 4 }),
  }),
  plain({
    op: fc.constantFrom('append', 'prepend', 'remove'),
    ...keyed,
    elements: fc.array(aScalar, { maxLength: 4 }),
    omitValue: fc.constant(true),
  }),
  plain({
    op: fc.constant('pop'),
    ...keyed,
    back: fc.boolean(),
    count: fc.integer({ min: 1, max: 2 ** 32 - 1 }),
  }),
) as fc.Arbitrary<WriteOperation>

const anOperation: fc.Arbitrary<TransactOperation> = fc.oneof(
  aWrite,
  plain({ op: fc.constant('get'), ...keyed }),
)

const aRelation = fc.constantFrom('=', '!=', '<', '>', '<=', '>=')

const aCompare = fc.oneof(
  plain({ kind: fc.constantFrom('exists', 'absent'), ...keyed }),
  plain({ kind: fc.constant('value'), ...keyed, relation: aRelation, value: aValue }),
  plain({
    kind: fc.constant('timestamp'),
    ...keyed,
    relation: aRelation,
    timestamp: aTimestamp,
  }),
) as fc.Arbitrary<Compare>

const aReadCheck: fc.Arbitrary<ReadCheck> = plain({
  ...keyed,
  timestamp: aTimestamp,
  readAt: aTimestamp,
})

const aRangeCheck: fc.Arbitrary<RangeCheck> = plain({
  keyspace: aKeyspace,
  token: aToken,
  start: aKey,
  end: aKey,
  readAt: aTimestamp,
  rows: fc.array(plain({ key: aKey, timestamp: aTimestamp }), { maxLength: 3 }),
})

const aParticipant: fc.Arbitrary<Participant> = plain({
  shard: fc.nat(2 ** 31).map(shardId),
  token: aToken,
})

const few = <T>(each: fc.Arbitrary<T>): fc.Arbitrary<T[]> => fc.array(each, { maxLength: 3 })

/** Half of the values have the fields of `optional` too. */
function withOptional<Base, Optional>(base: fc.Arbitrary<Base>, optional: fc.Arbitrary<Optional>) {
  return fc
    .tuple(base, optional, fc.boolean())
    .map(([one, other, has]) => (has ? { ...one, ...other } : one))
}

const aLastStep = withOptional(
  plain({ after: aTimestamp, leastExpiry: aTimestamp, compares: few(aCompare) }),
  plain({ abortRecord: plain({ code: fc.constantFrom(...ABORT_CODES), message: aText }) }),
)
const identified = { id: anId, lowWater: fc.nat(), author: aText }

const commandsByKind: { readonly [Kind in CommandKind]: fc.Arbitrary<CommandOf<Kind>> } = {
  write: plain({ kind: fc.constant('write'), ...identified, write: aWrite }),
  transact: withOptional(
    plain({
      kind: fc.constant('transact' as const),
      ...identified,
      reads: few(aReadCheck),
      ranges: few(aRangeCheck),
      compares: few(aCompare),
      then: few(anOperation),
      otherwise: few(anOperation),
    }),
    plain({ expected: fc.boolean() }),
  ),
  prepare: withOptional(
    fc
      .tuple(
        plain({
          kind: fc.constant('prepare' as const),
          ...identified,
          age: aTimestamp,
          succeeded: fc.boolean(),
          plan: aTimestamp,
          participants: few(aParticipant),
          reads: few(aReadCheck),
          ranges: few(aRangeCheck),
          writes: few(aWrite),
        }),
        fc.option(plain({ node: fc.nat().map(nodeId), bootCounter: fc.nat() }), { nil: undefined }),
      )
      .map(([command, coordinator]) => (coordinator ? { ...command, coordinator } : command)),
    plain({ last: aLastStep }),
  ),
  commit: plain({ kind: fc.constant('commit'), id: anId, at: aTimestamp }),
  abort: plain({
    kind: fc.constant('abort'),
    id: anId,
    participants: few(aParticipant),
    abortRecord: plain({
      code: fc.constantFrom(...ABORT_CODES),
      message: aText,
    }),
  }),
  resolve: plain({
    kind: fc.constant('resolve'),
    id: anId,
    participants: few(aParticipant),
    tokens: few(aToken),
  }),
  forget: plain({ kind: fc.constant('forget'), ids: few(anId) }),
  'raise-read-bound': fc.constant({ kind: 'raise-read-bound' }),
  collect: plain({ kind: fc.constant('collect'), keyspace: aKeyspace, point: aTimestamp }),
  'collect-conflicts': plain({
    kind: fc.constant('collect-conflicts'),
    keyspace: aKeyspace,
    keys: few(aKey),
  }),
  'drop-keyspaces': plain({ kind: fc.constant('drop-keyspaces'), from: aKeyspace, to: aKeyspace }),
  'fence-names': plain({
    kind: fc.constant('fence-names'),
    mapVersion: fc.nat(),
    keyspaces: few(aKeyspace),
  }),
  acknowledge: plain({
    kind: fc.constant('acknowledge'),
    marks: few(anId.map(({ client, sequence }) => ({ client, lowWater: sequence }))),
  }),
  keep: plain({ kind: fc.constant('keep'), id: anId }),
  settle: plain({ kind: fc.constant('settle'), config: fc.nat(2 ** 31 - 1) }),
  import: fc.tuple(aKeyspace, few(fc.tuple(aKey, aValue))).map(([keyspace, rows]) => {
    const writer = new ByteWriter()
    const asOf = timestamp(1_000)
    for (const [key, value] of rows) {
      writeRow(writer, `k${key}` as Key, blindVersion(undefined, value, timestamp(0), asOf, '', ''))
    }
    return { kind: 'import', keyspace, asOf, block: Buffer.from(writer.finish()) }
  }),
  'finish-import': plain({
    kind: fc.constant('finish-import'),
    keyspace: aKeyspace,
    asOf: aTimestamp,
    range: plain({ start: aToken, end: aToken }),
    counted: fc.constantFrom(undefined, Buffer.from([1, 2, 8, 0, 0])),
  }),
  split: plain({
    kind: fc.constant('split'),
    child: fc.integer({ min: 1, max: 2 ** 31 - 1 }).map(shardId),
    token: aToken,
    epoch: plain({ config: fc.nat(), range: fc.nat() }),
    shares: few(plain({ keyspace: aKeyspace, millionths: fc.nat(1_000_000) })),
  }),
  'delete-range': plain({
    kind: fc.constant('delete-range'),
    ...identified,
    keyspace: aKeyspace,
    partition: aKey,
    token: aToken,
    start: aKey,
    end: aKey,
  }),
}

export const aCommand: fc.Arbitrary<Command> = fc.oneof(...Object.values(commandsByKind))

const someRules = plain({
  id: aKeyspace,
  partition: fc.oneof(
    fc.constantFrom({ kind: 'key' }, { kind: 'all' }),
    plain({
      kind: fc.constant('first'),
      parts: fc.integer({ min: 1, max: 9 }),
      separator: fc.constantFrom(':', '/', '--'),
    }),
  ),
  policy: fc.constantFrom(...POLICIES),
  retentionMicros: fc.nat(),
  full: fc.option(
    fc.record(
      { name: fc.string(), usedBytes: fc.nat(), quotaBytes: fc.nat() },
      { noNullPrototype: true },
    ),
    {
      nil: undefined,
    },
  ),
}) as fc.Arbitrary<KeyspaceRules>

export const aBatch: fc.Arbitrary<Batch> = plain({
  writeTimestamp: aTimestamp,
  readBound: aTimestamp,
  rangeEpoch: fc.nat(),
  evaluationVersion: fc.integer({ min: 1, max: EVALUATION_VERSION }),
  limits: fc.constant(LIMITS),
  keyspaces: few(someRules),
  commands: few(aCommand),
})

const aPosition = plain({
  token: aToken,
  key: aKey,
  since: fc.constantFrom(undefined, timestamp(7)),
})

const someTokenRanges = fc.uniqueArray(aToken, { maxLength: 6 }).map((tokens) => {
  const ends = [...tokens.sort((a, b) => a - b), 2 ** 32]
  return ends.flatMap((end, at) => (at % 2 === 1 ? [{ start: ends[at - 1]!, end }] : []))
})

const orUndefined = <Value>(some: fc.Arbitrary<Value>) => fc.option(some, { nil: undefined })
const aNonEmptyText = aKey.filter((key) => key !== '')
const aBound = orUndefined(plain({ value: aNonEmptyText, inclusive: fc.boolean() }))
const QUERY = {
  prefix: aKey,
  fields: few(fc.string({ unit: 'grapheme' })),
  equals: few(aNonEmptyText),
  lower: aBound,
  upper: aBound,
  startsWith: orUndefined(aNonEmptyText),
  after: orUndefined(aNonEmptyText),
}
const aType = fc.constantFrom(null, 'number', 'string', 'boolean', 'time')
const aQuery = fc.oneof(
  plain(QUERY),
  plain({ ...QUERY, types: fc.array(aType, { minLength: 1, maxLength: 4 }) }),
)

const ORDERED_READ = {
  kind: fc.constant('ordered'),
  keyspace: aKeyspace,
  start: aKey,
  end: aKey,
  at: aTimestamp.filter((at) => at > 0),
  limit: fc.integer({ min: 1 }),
  maxBytes: fc.integer({ min: 1 }),
  keysOnly: fc.boolean(),
  reverse: fc.boolean(),
  anyReplica: fc.boolean(),
  ranges: someTokenRanges,
  shards: few(fc.nat(1000)),
}

const aReservationMode = fc.constantFrom('read', 'write', 'update')

export const aRead = fc.oneof(
  plain(ORDERED_READ),
  plain({ ...ORDERED_READ, query: aQuery }),
  plain({ ...ORDERED_READ, query: aQuery, at: aTimestamp, mayWalk: fc.constant(true) }),
  plain({ ...ORDERED_READ, query: aQuery, at: aTimestamp, isCount: fc.constant(true) }),
  plain({ ...ORDERED_READ, query: aQuery, currentAt: aTimestamp }),
  plain({
    kind: fc.constant('export'),
    keyspace: aKeyspace,
    at: aTimestamp.filter((at) => at > 0),
    after: aTimestamp,
    liveAt: aTimestamp,
    from: aPosition,
    end: fc.constant(2 ** 32),
    maxBytes: fc.integer({ min: 1 }),
  }),
  plain({
    kind: fc.constant('get'),
    keyspace: aKeyspace,
    keys: few(aKey),
    at: aTimestamp,
    anyReplica: fc.boolean(),
  }),
  plain({
    kind: fc.constant('get'),
    keyspace: aKeyspace,
    keys: few(aKey),
    at: aTimestamp,
    anyReplica: fc.boolean(),
    minValidUntil: aTimestamp,
  }),
  plain({
    kind: fc.constant('get'),
    keyspace: aKeyspace,
    keys: few(aKey),
    at: aTimestamp,
    anyReplica: fc.boolean(),
    withCreation: fc.constant(true),
  }),
  plain({
    kind: fc.constant('get'),
    keyspace: aKeyspace,
    keys: few(aKey),
    at: aTimestamp,
    anyReplica: fc.boolean(),
    sizesOnly: fc.constant(true),
    pop: plain({ back: fc.boolean(), count: fc.nat() }),
  }),
  plain({
    kind: fc.constant('scan'),
    keyspace: aKeyspace,
    token: fc.option(aToken, { nil: undefined }),
    start: aKey,
    end: aKey,
    after: fc.option(plain({ token: aToken, key: aKey }), { nil: undefined }),
    at: aTimestamp,
    limit: fc.nat(),
    maxBytes: fc.nat(),
    keysOnly: fc.boolean(),
    reverse: fc.boolean(),
    anyReplica: fc.boolean(),
  }),
  plain({
    kind: fc.constant('confirm'),
    reads: few(aReadCheck),
    ranges: few(aRangeCheck),
    at: aTimestamp,
  }),
  plain({ kind: fc.constantFrom('renew', 'release'), id: anId, at: aTimestamp }),
  plain({
    kind: fc.constant('reserve'),
    id: anId,
    age: aTimestamp,
    at: aTimestamp,
    waitMs: fc.nat(),
    isOrdered: fc.boolean(),
    isLast: fc.boolean(),
    keys: few(
      fc.oneof(
        plain({ ...keyed, mode: aReservationMode, withRow: fc.boolean() }),
        plain({
          ...keyed,
          mode: aReservationMode,
          withRow: fc.constant(false),
          isCommitTurn: fc.constant(true),
        }),
        plain({ ...keyed, mode: aReservationMode, token: aToken, start: aKey, end: aKey }).map(
          ({ keyspace, key, mode, ...bounds }) => {
            return { keyspace, key, mode, withRow: false, range: { keyspace, ...bounds } }
          },
        ),
      ),
    ),
  }),
  plain({ kind: fc.constant('unused-ids'), at: aTimestamp, ids: fc.array(anId) }),
  plain({ kind: fc.constant('conflicts'), ...keyed, at: aTimestamp, limit: fc.nat() }),
) as fc.Arbitrary<Read>

const anOutcome = fc.constantFrom<WriteOutcome>('APPLIED', 'MERGED', 'WON', 'LOST')
const maybeValue = fc.option(aValue, { nil: undefined })

const aResult: fc.Arbitrary<WriteResult> = plain({
  outcome: anOutcome,
  timestamp: aTimestamp,
  value: maybeValue,
})

const aRow: fc.Arbitrary<ReadRow> = plain({
  key: aKey,
  timestamp: aTimestamp,
  value: maybeValue,
  expiry: aTimestamp,
  author: aText,
  context: someBytes,
}).chain((row) =>
  fc
    .subarray([{ editedSince: 7 }, { prunedDot: { actor: 'phöne', counter: 9 } }, { createdAt: 5 }])
    .map((optional) => Object.assign({ ...row }, ...optional) as ReadRow),
)

const aClock: fc.Arbitrary<VectorClock> = fc
  .uniqueArray(fc.constantFrom('@first', 'phone', 'tablet'), { maxLength: 3 })
  .chain((actors) =>
    plain({
      actors: fc.constant([...actors].sort()),
      counters: fc.array(fc.integer({ min: 1, max: 1000 }), {
        minLength: actors.length,
        maxLength: actors.length,
      }),
      dropped: fc.constant(0),
    }),
  )

const aSide: fc.Arbitrary<ConflictSide> = fc
  .record({
    timestamp: aTimestamp,
    clock: aClock,
    value: maybeValue,
    author: aText,
    truncated: fc.boolean(),
    expiry: aTimestamp,
  })
  .map(({ truncated, expiry, ...side }) => ({
    ...side,
    ...(truncated && { truncated }),
    ...(expiry % 2 === 1 && { expiry }),
  }))

const anExplanation: fc.Arbitrary<ConflictExplanation> = fc
  .record({
    relation: fc.constantFrom('STALE', 'CONCURRENT', 'EXISTS', 'UNKNOWN'),
    reason: fc.constantFrom('EXISTS', 'OVERLAPPING_EDITS', 'UNKNOWN_CONTEXT', 'RESOLVED'),
    base: fc.option(aSide, { nil: undefined }),
    theirs: fc.option(aSide, { nil: undefined }),
    mine: aSide,
    detail: fc.constantFrom(
      undefined,
      { kind: 'unknown', cause: 'PRUNED' },
      { kind: 'overlap', start: 3, end: 400 },
      {
        kind: 'fields',
        count: 20,
        fields: [
          {
            path: '/größe',
            base: undefined,
            theirs: { type: 'json', value: 'null' },
            mine: { type: 'json', value: '[1]' },
            truncated: true,
          },
        ],
      },
    ),
  })
  .map(({ detail, ...rest }) => (detail === undefined ? rest : { ...rest, detail }))
  .chain((explanation) => fc.constantFrom(explanation, { ...explanation, recreatedAt: 2 ** 50 }))
  .chain((explanation) => fc.constantFrom(explanation, { ...explanation, endsAt: 2 ** 49 }))

const aMetConflict: fc.Arbitrary<DetectedConflict> = plain({
  ...keyed,
  policy: fc.constantFrom(...POLICIES),
  outcome: fc.option(anOutcome, { nil: undefined }),
  explanation: anExplanation,
  merged: fc.option(aSide, { nil: undefined }),
})

export const aLoggedConflict: fc.Arbitrary<ConflictRecord> = fc
  .record({ met: aMetConflict, at: aTimestamp, id: anId })
  .map(({ met, ...rest }) => ({ ...met, ...rest }))

const aCode = fc.constantFrom(...(Object.keys(ERROR_TABLE) as ErrorCode[]))

const aRejection: fc.Arbitrary<Rejection> = plain({
  code: aCode,
  message: aText,
  conflicts: few(plain({ ...keyed, conflict: anExplanation, newest: someBytes })),
})

const VOTE = {
  kind: fc.constant('prepared'),
  prepareTimestamp: aTimestamp,
  leastExpiry: aTimestamp,
  succeeded: fc.boolean(),
  plan: aTimestamp,
  participants: few(aParticipant),
  results: few(aResult),
}

const aResponse = fc.oneof(
  plain(VOTE),
  withOptional(
    plain({ ...VOTE, isFinished: fc.constant(true) }),
    plain({ previousWrite: plain({ ...keyed, at: aTimestamp }) }),
  ),
  plain({ kind: fc.constant('rejected'), rejection: aRejection, at: aTimestamp }),
  plain({
    kind: fc.constant('committed'),
    at: aTimestamp,
    succeeded: fc.boolean(),
    participants: few(aParticipant),
    outcomes: few(anOutcome),
  }),
  plain({ kind: fc.constant('rejected'), rejection: aRejection }),
  plain({ kind: fc.constant('other-list'), participants: few(aParticipant) }),
  plain({
    kind: fc.constant('no-vote'),
    code: fc.constantFrom('ALREADY_ANSWERED', 'OUTCOME_EXPIRED'),
  }),
  plain({ kind: fc.constant('locked'), holder: anId }),
  fc.constantFrom({ kind: 'gone' }, { kind: 'stale-epoch' }),
) as fc.Arbitrary<ParticipantResponse>

export const aReply = fc.oneof(
  plain({ kind: fc.constant('written'), result: aResult }),
  plain({ kind: fc.constant('written'), result: aResult, context: someBytes }),
  plain({
    kind: fc.constant('transacted'),
    succeeded: fc.boolean(),
    results: few(fc.oneof(aResult, aRow)),
    timestamp: aTimestamp,
  }),
  plain({
    kind: fc.constant('recorded'),
    succeeded: fc.boolean(),
    outcomes: few(anOutcome),
    at: aTimestamp,
    id: anId,
  }),
  plain({ kind: fc.constant('rejected'), rejection: aRejection, recorded: fc.boolean() }),
  plain({ kind: fc.constant('participant'), response: aResponse }),
  plain({ kind: fc.constant('locked'), holder: anId, age: aTimestamp, ...keyed }),
  fc.constantFrom({ kind: 'stale-epoch' }, { kind: 'deferred' }, { kind: 'done' }),
  plain({ kind: fc.constant('range-deleted'), deleted: fc.nat(), timestamp: aTimestamp }),
) as fc.Arbitrary<CommandReply>

const anOrderedReply = plain({
  kind: fc.constant('ordered'),
  rows: few(aRow),
  readAt: aTimestamp,
  isIndexed: fc.boolean(),
  covered: someTokenRanges,
  completeTo: orUndefined(aNonEmptyText),
})

export const aReadReply = fc.oneof(
  anOrderedReply,
  anOrderedReply.map((reply) => ({
    ...reply,
    isIndexed: true,
    positions: reply.rows.map(({ key }) => `at ${key}`),
  })),
  anOrderedReply.map((reply) => ({ ...reply, isIndexed: false, progress: reply.rows.length / 8 })),
  plain({ kind: fc.constant('export'), block: someBytes, next: aPosition, readAt: aTimestamp }),
  plain({ kind: fc.constant('rows'), rows: few(aRow), readAt: aTimestamp }),
  plain({
    kind: fc.constant('rows'),
    rows: few(aRow),
    readAt: aTimestamp,
    valid: plain({ from: aTimestamp, until: aTimestamp }),
  }),
  plain({
    kind: fc.constant('page'),
    rows: few(aRow),
    readAt: aTimestamp,
    next: fc.option(plain({ token: aToken, key: aKey }), { nil: undefined }),
  }),
  plain({
    kind: fc.constant('confirmed'),
    changed: fc.option(aKey, { nil: undefined }),
    readAt: aTimestamp,
  }),
  plain({
    kind: fc.constant('reserved'),
    isHeld: fc.constant(true),
    hasWaited: fc.constant(true),
    rows: few(aRow),
    readAt: aTimestamp,
  }),
  plain({
    kind: fc.constant('reserved'),
    isHeld: fc.boolean(),
    rows: few(aRow),
    readAt: aTimestamp,
  }),
  plain({
    kind: fc.constant('conflicts'),
    records: few(aLoggedConflict),
    since: aTimestamp,
    readAt: aTimestamp,
  }),
) as fc.Arbitrary<ReadReply>
