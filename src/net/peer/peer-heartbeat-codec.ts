/**
 * Wire encoding of peer heartbeats. The coalesced Raft heartbeats are columnar both on the wire and
 * in memory, so each costs a few bytes per column and no object.
 */
import type { ReplicaId, ShardId } from '../../base/ids.ts'
import { decodeHealthFlags } from './placement-codec.ts'
import type { wire } from '../wire/protobuf.ts'
import { MalformedMessage } from './raft-codec.ts'
import type {
  ClockSample,
  HeartbeatColumns,
  LeaderAnnouncements,
  PeerHeartbeat,
} from './transport.ts'

const EMPTY: HeartbeatColumns = {
  shards: [],
  from: [],
  to: [],
  terms: [],
  commits: [],
  rounds: [],
  asleep: [],
  closed: [],
  closedIndexes: [],
}

export function encodePeerHeartbeat(heartbeat: PeerHeartbeat): wire.RaftBeat.$Properties {
  const {
    bootId,
    healthFlags,
    heartbeats,
    heartbeatResponses,
    announcements,
    clock,
    recoveryEpoch,
    pause,
    close,
  } = heartbeat
  return {
    bootId,
    era: recoveryEpoch,
    pause,
    close,
    ...healthFlags,
    heartbeats: encodeColumns(heartbeats),
    answers: encodeColumns(heartbeatResponses),
    news: announcements === undefined ? null : encodeAnnouncements(announcements),
    clock: clock ?? null,
  }
}

/** @throws MalformedMessage */
export function decodePeerHeartbeat(heartbeat: wire.RaftBeat.$Properties): PeerHeartbeat {
  return {
    bootId: heartbeat.bootId ?? '',
    healthFlags: decodeHealthFlags(heartbeat),
    heartbeats: decodeColumns(heartbeat.heartbeats),
    heartbeatResponses: decodeColumns(heartbeat.answers),
    announcements: decodeAnnouncements(heartbeat.news),
    clock: decodeClock(heartbeat.clock),
    recoveryEpoch: heartbeat.era ?? 0,
    pause: heartbeat.pause ?? 0,
    close: heartbeat.close ?? false,
  }
}

function decodeClock(
  clock: wire.RaftClock.$Properties | null | undefined,
): ClockSample | undefined {
  if (clock === null || clock === undefined) return undefined
  return {
    wallMicros: clock.wallMicros ?? 0,
    agreedMicros: clock.agreedMicros ?? 0,
    confirmed: clock.confirmed ?? false,
    sentMicros: clock.sentMicros ?? 0,
    echoMicros: clock.echoMicros ?? 0,
    heldMicros: clock.heldMicros ?? 0,
  }
}

function encodeAnnouncements({
  shards,
  terms,
  ...plain
}: LeaderAnnouncements): wire.LeadershipNews.$Properties {
  return { ...plain, shards: [...shards], terms: [...terms] }
}

function decodeAnnouncements(
  announcements: wire.LeadershipNews.$Properties | null | undefined,
): LeaderAnnouncements | undefined {
  if (announcements === null || announcements === undefined) return undefined
  const { shards, terms, upTo, heard, heardOf } = announcements
  if (shards?.length !== terms?.length) throw new MalformedMessage('columns of different lengths')
  return {
    shards: (shards ?? []) as ShardId[],
    terms: terms ?? [],
    upTo: upTo ?? 0,
    heard: heard ?? 0,
    heardOf: heardOf ?? '',
  }
}

function encodeColumns(columns: HeartbeatColumns): wire.RaftHeartbeats.$Properties | null {
  if (columns.shards.length === 0) return null
  // The encoder only reads.
  return columns as { [Name in keyof HeartbeatColumns]: HeartbeatColumns[Name][number][] }
}

function decodeColumns(
  columns: wire.RaftHeartbeats.$Properties | null | undefined,
): HeartbeatColumns {
  if (columns === null || columns === undefined) return EMPTY
  const { shards, from, to, terms, commits, rounds, asleep, closed, closedIndexes } = columns
  const count = shards?.length ?? 0
  for (const column of [from, to, terms, commits, rounds, asleep]) {
    if (column?.length !== count) throw new MalformedMessage('columns of different lengths')
  }
  for (const column of [closed, closedIndexes]) {
    // Heartbeat responses leave this column empty.
    const length = column?.length ?? 0
    if (length !== 0 && length !== count) {
      throw new MalformedMessage('columns of different lengths')
    }
  }
  return {
    shards: shards as ShardId[],
    from: from as ReplicaId[],
    to: to as ReplicaId[],
    terms: terms!,
    commits: commits!,
    rounds: rounds!,
    asleep: asleep!,
    closed: closed ?? [],
    closedIndexes: closedIndexes ?? [],
  }
}
