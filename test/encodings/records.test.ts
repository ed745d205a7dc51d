/** Stored records, cursors and tokens. */
import * as fc from 'fast-check'
import { ERROR_TABLE, type ErrorCode } from '../../src/base/errors.ts'
import { DEFAULT_KEYSPACE, TOKEN_END } from '../../src/base/ids.ts'
import { decodeSyncToken, encodeSyncToken } from '../../src/net/wire/sync-token.ts'
import { decodeReply, encodeReply } from '../../src/placement/commands/command.ts'
import { decodeDelta, encodeDelta } from '../../src/placement/map/delta-codec.ts'
import { decodeConfChange, encodeConfChange } from '../../src/raft/conf-change.ts'
import {
  decodeCountCursor,
  decodeExportCursor,
  encodeCountCursor,
  encodeExportCursor,
} from '../../src/server/services/backup/cursors.ts'
import {
  decodePlacementRow,
  encodePlacementRow,
} from '../../src/server/store/placement/placement-row.ts'
import { decodeKeyCursor, encodeKeyCursor } from '../../src/net/wire/key-cursor.ts'
import { encodeResumeToken } from '../../src/net/wire/watch-token.ts'
import { decodeWatch } from '../../src/server/gateway/codec/watch-codec.ts'
import { headKey } from '../../src/shard/rows/keys.ts'
import { encodeHeadPointer, targetOf } from '../../src/shard/rows/large-rows.ts'
import { decodePrepareRecord, encodePrepareRecord } from '../../src/shard/rows/rows.ts'
import { decodeChunk, encodeChunk } from '../../src/shard/snapshot.ts'
import { DroppedKeyspaces } from '../../src/shard/state/dropped-keyspaces.ts'
import { decodeGarbageList, ListWriter } from '../../src/shard/state/garbage-lists.ts'
import { decodeMeta, encodeMeta } from '../../src/shard/state/meta-row.ts'
import {
  decodeMark,
  decodeOutcomes,
  encodeMark,
  encodeOutcomes,
} from '../../src/shard/state/outcome-rows.ts'
import { KeyspaceUsage } from '../../src/shard/state/usage.ts'
import { RowTally } from '../../src/versions/row-block.ts'
import {
  all,
  anyBound,
  anyBytes,
  anyId,
  anyKey,
  anyText,
  anyUint32,
  anyUint53,
  few,
  maybe,
  plain,
  unsigned,
} from '../domain.ts'
import { TEST_CONTEXT } from '../net/support.ts'
import { anyCommand, anyLog, machineAfter, send, started } from '../placement/sample-commands.ts'
import { arbitraryValue } from '../versions/support.ts'
import { roundTrips } from './round-trip.ts'

const aTime = anyUint53.filter((time) => time > 0)
const aRange = anyUint32.map((start) => ({ start, end: TOKEN_END }))
const aSigned = fc.tuple(unsigned(51), unsigned(51)).map(([a, b]) => a - b)
const aUsage = fc.tuple(aSigned, aSigned).map((counts) => new KeyspaceUsage(...counts))

describe('encoding and decoding a cursor', () => {
  const scopes = plain({
    kind: fc.constantFrom('scan', 'query'),
    clusterId: anyText,
    keyspace: anyId,
    reverse: fc.boolean(),
    bounds: few(anyBound),
  })
  roundTrips(
    'the position of a scan or query',
    fc.tuple(scopes, plain({ key: anyKey, at: aTime })),
    ([scope, cursor]) => [scope, decodeKeyCursor(scope, encodeKeyCursor(scope, cursor))],
  )

  const next = plain({ token: anyUint32, key: anyBound, since: maybe(aTime) })
  roundTrips('the position of an export', next, (position) =>
    decodeExportCursor('query', encodeExportCursor('query', position)),
  )

  const checksum = anyBytes.map((bytes) => Buffer.concat([bytes], 8).toString('hex'))
  const tally = plain({ ...all(anyUint53, 'rows', 'bytes'), checksum }).map((totals) =>
    new RowTally().addTotals(totals),
  )
  roundTrips(
    'the count of an import',
    plain({ range: aRange, closedAt: anyUint53, tally, usage: aUsage, next }),
    (count) => decodeCountCursor('query', encodeCountCursor('query', count)),
  )

  const resolvedRanges = fc
    .tuple(fc.uniqueArray(anyUint32), fc.iterator(aTime, { minLength: Infinity }))
    .map(([cuts, times]) => {
      const starts = [...new Set([0, ...cuts])].sort((a, b) => a - b)
      return [...times.take(starts.length)].map((resolved, at) => ({
        start: starts[at]!,
        end: starts[at + 1] ?? TOKEN_END,
        resolved,
      }))
    })
  roundTrips(
    'the position of a watch',
    resolvedRanges,
    (ranges) =>
      decodeWatch(TEST_CONTEXT, { token: encodeResumeToken(DEFAULT_KEYSPACE, ranges) }).from,
  )

  const positions = plain({
    keyspaceId: anyId,
    hasAllRows: fc.boolean(),
    ...all(anyUint53, 'retentionMs', 'at', 'nextAt', 'resolved'),
    ...all(anyBytes, 'after', 'earlierUpTo', 'changes'),
  })
  roundTrips(
    'the position of a watch with initial rows',
    fc.tuple(plain({ clusterId: anyText, selection: few(anyBytes) }), positions),
    ([scope, position]) => [scope, decodeSyncToken(scope, encodeSyncToken(scope, position))],
  )
})

describe('encoding and decoding a record', () => {
  roundTrips(
    'a membership change',
    plain({
      transition: fc.constantFrom('auto', 'implicit', 'explicit'),
      changes: few(
        plain({ kind: fc.constantFrom('add-voter', 'remove', 'update', 'add-learner'), id: anyId }),
      ),
      context: anyBytes,
    }),
    (change) => decodeConfChange(encodeConfChange(change)),
  )

  roundTrips(
    'the row of placement',
    plain({ appliedIndex: anyUint53, appliedTerm: anyUint53, snapshot: anyBytes }),
    (row) => decodePlacementRow(encodePlacementRow(row)),
  )
  roundTrips(
    'a reply of placement',
    anyCommand.map((command) => send(started(), command)),
    (reply) => decodeReply(encodeReply(reply)),
  )
  roundTrips(
    'the cluster map',
    anyLog.map((log) => machineAfter(log).view.toDelta()),
    (delta) => decodeDelta(encodeDelta(delta)),
    20,
  )

  const segment = 7 as never
  const aHeadKey = fc.tuple(anyId, anyUint32, anyKey).map((parts) => headKey(segment, ...parts))
  roundTrips('the rows of a snapshot', few(plain({ key: aHeadKey, value: anyBytes })), (rows) =>
    decodeChunk(encodeChunk(rows), segment),
  )

  roundTrips(
    'the size in a pointer to a large row',
    plain({ key: aHeadKey, at: aTime, bytes: anyUint32 }),
    (pointer) => ({
      ...pointer,
      bytes: targetOf(pointer.key, encodeHeadPointer(pointer))?.bytes,
    }),
  )

  const descriptor = plain({
    shard: anyId,
    range: aRange,
    epoch: plain(all(anyId, 'config', 'range')),
    incarnation: anyText.filter((text) => text !== ''),
    nextReplica: anyId.filter((id) => id > 1 && id < 2 ** 30),
    settled: fc.boolean(),
    replicas: fc.tuple(
      plain({ replica: fc.constant(1 as never), node: anyId, role: fc.constant('voter') }),
    ),
  })
  const rule = all(anyUint53, 'bytes', 'since')
  const bareRule = plain({ ...rule, hasOutlines: fc.constant(false) })
  const metaRows = anyId.chain((keyspace) =>
    plain({
      ...all(anyId, 'segment', 'replaces'),
      ...all(anyUint53, 'appliedIndex', 'appliedTerm', 'garbageLists', 'readBound'),
      ...all(anyUint53, 'lastTimestamp', 'maxCommitTimestamp', 'replacedAt'),
      descriptor,
      confState: plain({
        ...all(few(anyId), 'voters', 'votersOutgoing', 'learners', 'learnersNext'),
        autoLeave: fc.boolean(),
      }),
      closed: plain(all(anyUint53, 'timestamp', 'index')),
      gcPoints: anyUint53.map((point) => new Map([[keyspace, point]])),
      usage: aUsage.map((usage) => new Map([[keyspace, usage]])),
      dropped: fc.constant(new DroppedKeyspaces()),
      inherits: few(anyId),
      large: maybe(
        fc.oneof(
          bareRule,
          plain({ ...rule, hasOutlines: fc.constant(true), earlier: maybe(bareRule) }),
        ),
      ),
      listedSince: anyUint53,
      nameFences: fc.tuple(plain({ keyspace: anyId, mapVersion: anyUint53 })),
    }),
  )
  roundTrips('the state of a replica', metaRows, (meta) => decodeMeta(encodeMeta(meta)))

  roundTrips(
    'a garbage list',
    few(
      plain({
        kind: fc.constantFrom('history', 'pointer'),
        token: anyUint32,
        key: anyKey,
        timestamp: aTime,
      }),
    ),
    (rows) => {
      const writer = new ListWriter()
      for (const row of rows)
        writer.history(row.kind, { keyspace: 1, ...row } as never, row.timestamp, row.timestamp)
      return [...writer.lists()].flatMap(({ bytes }) => decodeGarbageList(bytes))
    },
  )

  roundTrips("a client's mark", plain({ mark: anyUint53, greatestExpiry: anyUint53 }), (mark) =>
    decodeMark(encodeMark(mark)),
  )

  const decided = {
    at: aTime,
    succeeded: fc.boolean(),
    outcomes: few(fc.constantFrom('APPLIED', 'MERGED', 'WON', 'LOST')),
  }
  const participants = few(plain({ shard: anyId, token: anyUint32 }))
  // Its reads, versions and conflicts have the codecs of commands and heads.
  const prepared = plain({
    id: plain({ client: anyKey, sequence: anyUint53, expiry: aTime }),
    ...all(anyUint53, 'age', 'prepareTimestamp', 'leastExpiry'),
    ...all(fc.constant([]), 'reads', 'ranges', 'intents', 'conflicts'),
    succeeded: fc.boolean(),
    plan: unsigned(30),
    participants,
    results: few(
      plain({ outcome: fc.constant('MERGED'), timestamp: anyUint53, value: maybe(arbitraryValue) }),
    ),
  })
  roundTrips('a prepared transaction', prepared, (record) =>
    decodePrepareRecord(encodePrepareRecord(record, 'i'), 'i'),
  )

  const code = fc.constantFrom(...(Object.keys(ERROR_TABLE) as ErrorCode[]))
  const outcome = fc.oneof(
    plain({ kind: fc.constant('applied'), ...decided }),
    plain({ kind: fc.constant('committed'), ...decided, participants }),
    plain({ kind: fc.constant('rejected'), code, message: anyText }),
  )
  const records = plain({
    client: anyKey,
    sequence: anyUint53,
    expiry: aTime,
    outcome,
    forgotten: fc.boolean(),
  })
  roundTrips(
    'the outcomes of operations',
    few(records.filter((record) => !record.forgotten || record.outcome.kind === 'committed')),
    (row) => decodeOutcomes(encodeOutcomes(row)),
  )
})
