/** Fuzz targets for messages between nodes. */
import {
  decodeAlarm,
  decodeDigestAnswer,
  decodeDigestRequest,
  decodeReport,
} from '../../../src/net/peer/check-codec.ts'
import { decodeForwardAnswer, decodeForwardRequest } from '../../../src/net/peer/forward-codec.ts'
import { decodeContacts, decodeJoin, decodeJoinAnswer } from '../../../src/net/peer/join-codec.ts'
import { decodeMembersAnswer, decodeMembersRequest } from '../../../src/net/peer/members-codec.ts'
import {
  decodeHeartbeat,
  decodeHeartbeatAnswer,
  decodeMapUpdate,
  decodePlacementAnswer,
  decodeRange,
  decodeRefusal,
  decodeReports,
  decodeStanding,
} from '../../../src/net/peer/placement-codec.ts'
import { decodeBeat } from '../../../src/net/peer/raft-beat-codec.ts'
import { decodeConfState, decodeRaft } from '../../../src/net/peer/raft-codec.ts'
import { decodeSnapshotRequest } from '../../../src/net/peer/snapshot-stream.ts'
import { decodeSurvivor } from '../../../src/net/peer/survivor-codec.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import type { Target } from '../target.ts'
import { message } from './message.ts'

export const PEER_TARGETS: readonly Target[] = [
  message('RaftFrame', wire.RaftFrame, [decodeRaft, decodeBeat, decodeStanding], (frame) => [
    frame.messages.map(decodeRaft),
    frame.beats.map(decodeBeat),
  ]),
  message('RaftConfState', wire.RaftConfState, [decodeConfState], decodeConfState),
  message('ForwardFrame', wire.ForwardFrame, [decodeForwardRequest], ({ requests }) =>
    requests.map(decodeForwardRequest),
  ),
  message('ForwardReplyFrame', wire.ForwardReplyFrame, [decodeForwardAnswer], ({ replies }) =>
    replies.map(decodeForwardAnswer),
  ),
  message('SnapshotRequest', wire.SnapshotRequest, [decodeSnapshotRequest], decodeSnapshotRequest),
  message('SurvivingReplica', wire.SurvivingReplica, [decodeSurvivor], decodeSurvivor),
  message(
    'ChangeMembersRequest',
    wire.ChangeMembersRequest,
    [decodeMembersRequest],
    decodeMembersRequest,
  ),
  message(
    'ChangeMembersResponse',
    wire.ChangeMembersResponse,
    [decodeMembersAnswer],
    decodeMembersAnswer,
  ),
  message('DigestRequest', wire.DigestRequest, [decodeDigestRequest], decodeDigestRequest),
  message('DigestResponse', wire.DigestResponse, [decodeDigestAnswer], decodeDigestAnswer),
  message('CheckShardResponse', wire.CheckShardResponse, [decodeReport], decodeReport),
  message(
    'HeartbeatRequest',
    wire.HeartbeatRequest,
    [decodeHeartbeat, decodeAlarm, decodeRange],
    decodeHeartbeat,
  ),
  message(
    'HeartbeatResponse',
    wire.HeartbeatResponse,
    [decodeHeartbeatAnswer, decodeRefusal],
    decodeHeartbeatAnswer,
  ),
  message(
    'PlacementResponse',
    wire.PlacementResponse,
    [decodePlacementAnswer],
    decodePlacementAnswer,
  ),
  message('MapUpdate', wire.MapUpdate, [decodeMapUpdate], decodeMapUpdate),
  message('ReportsResponse', wire.ReportsResponse, [decodeReports], decodeReports),
  message('JoinRequest', wire.JoinRequest, [decodeJoin], decodeJoin),
  message('JoinResponse', wire.JoinResponse, [decodeJoinAnswer], decodeJoinAnswer),
  message('Contacts', wire.Contacts, [decodeContacts], decodeContacts),
]
