/**
 * Wire encoding of peer heartbeats. The coalesced Raft heartbeats are columnar both on the wire and
 * in memory, so each costs a few bytes per column and no object.
 */
import { decodeHealthFlags } from './placement-codec.ts'
import type { wire } from '../wire/protobuf.ts'
import { MalformedMessage } from './raft-codec.ts'
import type { HeartbeatColumns, LeaderAnnouncements, PeerHeartbeat } from './transport.ts'
import { fromWire, toWire } from './mirrored.ts'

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
    latencies,
    heartbeats,
    heartbeatResponses,
    announcements,
    clock,
    recoveryEpoch,
    mapVersion,
    pause,
    close,
  } = heartbeat
  return {
    bootId,
    era: recoveryEpoch,
    mapVersion,
    pause,
    close,
    ...healthFlags,
    latencies: latencies ?? null,
    heartbeats: encodeColumns(heartbeats),
    answers: encodeColumns(heartbeatResponses),
    news: toWire(announcements) ?? null,
    clock: clock ?? null,
  }
}

/** @throws MalformedMessage */
export function decodePeerHeartbeat(heartbeat: wire.RaftBeat.$Properties): PeerHeartbeat {
  const { clock, latencies } = fromWire(heartbeat)
  return {
    bootId: heartbeat.bootId ?? '',
    healthFlags: decodeHealthFlags(heartbeat),
    ...(latencies && { latencies }),
    heartbeats: decodeColumns(heartbeat.heartbeats),
    heartbeatResponses: decodeColumns(heartbeat.answers),
    announcements: decodeAnnouncements(heartbeat.news),
    clock: clock ?? undefined,
    recoveryEpoch: heartbeat.era ?? 0,
    mapVersion: heartbeat.mapVersion ?? 0,
    pause: heartbeat.pause ?? 0,
    close: heartbeat.close ?? false,
  }
}

function decodeAnnouncements(
  announcements: wire.LeadershipNews.$Properties | null | undefined,
): LeaderAnnouncements | undefined {
  if (announcements === null || announcements === undefined) return undefined
  const { shards, terms } = announcements
  if (shards?.length !== terms?.length) throw new MalformedMessage('columns of different lengths')
  return fromWire(announcements)
}

function encodeColumns(columns: HeartbeatColumns): wire.RaftHeartbeats.$Properties | null {
  return columns.shards.length === 0 ? null : toWire(columns)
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
  return fromWire(columns)
}
