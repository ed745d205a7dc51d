/** Fuzz targets for messages between nodes. */
import {
  decodeAlarm,
  decodeCheckRequest,
  decodeDigestResponse,
  decodeDigestRequest,
  decodeReport,
} from '../../../src/net/peer/check-codec.ts'
import { decodeForwardResponse, decodeForwardRequest } from '../../../src/net/peer/forward-codec.ts'
import { decodeContacts, decodeJoin, decodeJoinResponse } from '../../../src/net/peer/join-codec.ts'
import { decodeMembersRequest } from '../../../src/net/peer/members-codec.ts'
import {
  decodeStatusReport,
  decodeStatusReportResponse,
  decodeRange,
  decodeRejection,
  decodeReports,
  decodeHealthFlags,
} from '../../../src/net/peer/placement-codec.ts'
import { decodePeerHeartbeat } from '../../../src/net/peer/peer-heartbeat-codec.ts'
import { decodeConfState, decodeRaft } from '../../../src/net/peer/raft-codec.ts'
import { decodeSnapshotRequest } from '../../../src/net/peer/snapshot-stream.ts'
import { decodeSurvivor } from '../../../src/net/peer/survivor-codec.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import type { Target } from '../target.ts'
import { message } from './message.ts'
import { fromWire } from '../../../src/net/peer/mirrored.ts'

export const PEER_TARGETS: readonly Target[] = [
  message(
    'RaftFrame',
    wire.RaftFrame,
    [decodeRaft, decodePeerHeartbeat, decodeHealthFlags],
    (frame) => [frame.messages.map(decodeRaft), frame.beats.map(decodePeerHeartbeat)],
  ),
  message('RaftConfState', wire.RaftConfState, [decodeConfState], decodeConfState),
  message('ForwardFrame', wire.ForwardFrame, [decodeForwardRequest], ({ requests }) =>
    requests.map(decodeForwardRequest),
  ),
  message('ForwardReplyFrame', wire.ForwardReplyFrame, [decodeForwardResponse], ({ replies }) =>
    replies.map(decodeForwardResponse),
  ),
  message('SnapshotRequest', wire.SnapshotRequest, [decodeSnapshotRequest], decodeSnapshotRequest),
  message('SurvivingReplica', wire.SurvivingReplica, [decodeSurvivor], decodeSurvivor),
  message(
    'ChangeMembersRequest',
    wire.ChangeMembersRequest,
    [decodeMembersRequest],
    decodeMembersRequest,
  ),
  message('ChangeMembersResponse', wire.ChangeMembersResponse, [], fromWire),
  message('DigestRequest', wire.DigestRequest, [decodeDigestRequest], decodeDigestRequest),
  message('DigestResponse', wire.DigestResponse, [decodeDigestResponse], decodeDigestResponse),
  message(
    'CheckReplicasRequest',
    wire.CheckReplicasRequest,
    [decodeCheckRequest],
    decodeCheckRequest,
  ),
  message('CheckShardResponse', wire.CheckShardResponse, [decodeReport], decodeReport),
  message(
    'HeartbeatRequest',
    wire.HeartbeatRequest,
    [decodeStatusReport, decodeAlarm, decodeRange],
    decodeStatusReport,
  ),
  message(
    'HeartbeatResponse',
    wire.HeartbeatResponse,
    [decodeStatusReportResponse, decodeRejection],
    decodeStatusReportResponse,
  ),
  message('PlacementResponse', wire.PlacementResponse, [], fromWire),
  message('MapUpdate', wire.MapUpdate, [], fromWire),
  message('ReportsResponse', wire.ReportsResponse, [decodeReports], decodeReports),
  message('JoinRequest', wire.JoinRequest, [decodeJoin], decodeJoin),
  message('JoinResponse', wire.JoinResponse, [decodeJoinResponse], decodeJoinResponse),
  message('Contacts', wire.Contacts, [decodeContacts], decodeContacts),
]
