/** Messages between nodes, through their protobuf bytes. */
import * as fc from 'fast-check'
import { ERROR_TABLE, type ErrorCode } from '../../src/base/errors.ts'
import { decodePartitionRule } from '../../src/client/dispatch/routes.ts'
import * as check from '../../src/net/peer/check-codec.ts'
import * as join from '../../src/net/peer/join-codec.ts'
import { decodeMembersRequest, encodeMembersRequest } from '../../src/net/peer/members-codec.ts'
import * as placement from '../../src/net/peer/placement-codec.ts'
import { decodeSnapshotRequest, encodeSnapshotRequest } from '../../src/net/peer/snapshot-stream.ts'
import { decodeSurvivor, encodeSurvivor } from '../../src/net/peer/survivor-codec.ts'
import { encodePartition } from '../../src/net/wire/partition-codec.ts'
import { encodeMessage, wire, wireReader, type MessageType } from '../../src/net/wire/protobuf.ts'
import { all, anyId, anyKey, anyText, anyUint32, anyUint53, few, maybe, plain } from '../domain.ts'
import { roundTrips } from './round-trip.ts'

function sent<Properties, Message>(
  type: MessageType<Properties, Message>,
  message: NoInfer<Properties>,
): Message {
  return type.decode(wireReader(encodeMessage(type, message)))
}

const aPlace = plain({ token: anyUint32, key: anyKey })
const aPositive = anyUint53.filter((count) => count > 0)
const rejection = plain({
  error: fc.constantFrom(...(Object.keys(ERROR_TABLE) as ErrorCode[])),
  message: anyText,
})
const profile = {
  ...all(anyId, 'node', 'protocol', 'capacity'),
  ...all(anyText, 'identity', 'version'),
  labels: fc.dictionary(anyText, anyText, { maxKeys: 3 }),
  speaks: plain(all(anyId, 'oldest', 'newest')).filter(({ oldest, newest }) => oldest <= newest),
}

describe('sending a message to a peer', () => {
  roundTrips(
    'a request for a digest',
    plain({
      ...all(anyId, 'shard', 'keyspace', 'rangeEpoch', 'cutBytes'),
      ...all(anyUint53, 'index', 'settledAt', 'collectedUpTo'),
      start: aPlace,
      end: maybe(aPlace),
    }),
    (request) =>
      check.decodeDigestRequest(sent(wire.DigestRequest, check.encodeDigestRequest(request))),
  )

  roundTrips(
    'a digest',
    plain({
      kind: fc.constant('digest'),
      digest: anyText,
      ...all(anyUint53, 'versions', 'bytes'),
      ...all(maybe(aPlace), 'end', 'first', 'last'),
    }),
    (digest) =>
      check.decodeDigestResponse(sent(wire.DigestResponse, check.encodeDigestResponse(digest))),
  )

  const report = plain({
    ...all(anyId, 'shard', 'ranges'),
    ...all(anyUint53, 'check', 'versions', 'bytes'),
    state: fc.constantFrom('running', 'done', 'given-up'),
    reason: anyText,
    replicas: few(
      plain({ node: anyId, state: fc.constantFrom('equal', 'differs', 'unclear', 'silent') }),
    ),
    differences: few(plain({ keyspace: anyId, first: anyKey, last: anyKey, nodes: few(anyId) })),
  })
  const last = plain({ keyspace: anyId, end: maybe(aPlace) })
  const progress = plain({ report, term: anyUint53, rangeEpoch: anyId, voters: few(anyId), last })
  roundTrips(
    'the progress of a replica check',
    plain({ shard: anyId, check: anyUint53, progress }),
    (request) =>
      check.decodeCheckRequest(sent(wire.CheckReplicasRequest, check.encodeCheckRequest(request))),
  )

  roundTrips(
    'a request to join',
    plain({
      ...profile,
      clusterId: anyText,
      listening: fc.boolean(),
      addresses: plain(all(anyText, 'rpc', 'http')),
      boot: plain({ counter: anyUint32, id: anyText }),
    }),
    (request) => join.decodeJoin(sent(wire.JoinRequest, join.encodeJoin(request))),
  )

  roundTrips(
    'the rejection of a join',
    plain({ kind: fc.constant('rejected'), rejection }),
    (response) =>
      join.decodeJoinResponse(sent(wire.JoinResponse, join.encodeJoinResponse(response))),
  )

  roundTrips(
    'the status of a node',
    plain({
      ...profile,
      ...all(anyText, 'address', 'httpAddress', 'bootId'),
      ...all(anyUint32, 'bootCounter', 'uptimeSeconds'),
      ...all(anyUint53, 'diskFreeBytes', 'diskTotalBytes', 'diskReserveBytes'),
      ...all(anyUint53, 'memoryBytes', 'memoryLimitBytes', 'mapVersion'),
      shards: fc.constant([]),
      full: fc.boolean(),
      healthFlags: fc.oneof(
        plain(all(fc.boolean(), 'stopping', 'diskFull', 'diskStalled', 'resting')),
        plain({
          ...all(fc.boolean(), 'stopping', 'diskFull', 'diskStalled', 'resting'),
          slow: fc.constantFrom('disk' as const, 'link' as const, 'distance' as const),
        }),
      ),
      alarms: few(plain({ shard: anyId, node: anyId, text: anyText })),
    }),
    (status) =>
      placement.decodeStatusReport(
        sent(wire.HeartbeatRequest, placement.encodeStatusReport(status)),
      ),
  )

  roundTrips(
    'the response to a status',
    plain({
      ...all(fc.boolean(), 'notLeader', 'wantFull', 'certain'),
      ...all(anyUint53, 'wallMicros', 'mapVersion'),
      leader: anyId,
      identity: anyText,
      rejection: maybe(rejection),
    }),
    (response) =>
      placement.decodeStatusReportResponse(
        sent(wire.HeartbeatResponse, placement.encodeStatusReportResponse(response)),
      ),
  )

  const step = fc.oneof(
    plain({ kind: fc.constant('add-learner'), node: anyId }),
    plain({ kind: fc.constantFrom('catch-up', 'remove-learner'), replica: anyId }),
    plain({ kind: fc.constant('lead'), replica: anyId, forBalance: fc.boolean() }),
    plain({ kind: fc.constant('swap'), add: anyId, remove: anyId }),
  )
  roundTrips(
    'a change of members',
    plain({ shard: anyId, epoch: plain(all(anyUint32, 'config', 'range')), step }),
    (request) =>
      decodeMembersRequest(sent(wire.ChangeMembersRequest, encodeMembersRequest(request))),
  )

  const resume = maybe(plain({ index: aPositive, chunks: anyUint32 }))
  roundTrips(
    'a request for a snapshot',
    plain({ shard: anyId, replica: anyId, resume, roomBytes: aPositive }),
    (request) =>
      decodeSnapshotRequest(sent(wire.SnapshotRequest, encodeSnapshotRequest('c', 1, 2, request))),
  )

  const undecided = plain({
    ...all(anyUint32, 'token', 'keyCount'),
    shard: anyId,
    id: plain({ client: anyKey, sequence: anyUint53, expiry: anyUint53 }),
    preparedAt: anyUint53,
    keys: few(anyKey),
  })
  const survivors = plain({
    ...all(anyId, 'node', 'replica'),
    ...all(anyUint53, 'lastTerm', 'lastIndex', 'committed', 'applied', 'completeUpTo'),
    isJoint: fc.boolean(),
    undecided: few(undecided),
  })
  roundTrips('a surviving replica', maybe(survivors), (survivor) =>
    decodeSurvivor(sent(wire.SurvivingReplica, encodeSurvivor(survivor))),
  )

  roundTrips(
    'a partition rule',
    fc.oneof(
      plain({ kind: fc.constantFrom('key', 'all') }),
      plain({ kind: fc.constant('first'), parts: anyId, separator: anyText }),
    ),
    (rule) => decodePartitionRule(sent(wire.PartitionRule, encodePartition(rule))),
  )
})
