/**
 * The Admin RPCs for taking backups: named protected timestamps and the export of metadata. Rows
 * are exported by src/server/backup/.
 */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { timestamp, type Timestamp } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  backupCommandProblem,
  type BackupCommand,
} from '../../../placement/commands/backup-command.ts'
import type { PlacementReply } from '../../../placement/commands/command.ts'
import type { ProtectedTimestamp } from '../../../placement/state/protected-timestamps.ts'
import type { Node } from '../../node/node.ts'
import { expectReply, PROPAGATION_TIMEOUT_MS, proposeWithRetry } from './propose.ts'
import { maxSkewMicros } from '../../../base/clock-skew.ts'

type Info = wire.BackupInfo.$Properties

const MAX_AGE_MS_DEFAULT = 3 * 86_400_000

/** @throws RingKvError INVALID_ARGUMENT, SNAPSHOT_TOO_OLD, CLOCK_AHEAD, OVERLOADED */
export async function protectBackup(node: Node, request: wire.ProtectBackupRequest): Promise<Info> {
  const { name, keyspaces, backedUpTo } = request
  const maxAgeMs = request.maxAgeMs || MAX_AGE_MS_DEFAULT
  pastTimestamp(node, backedUpTo)
  const readAt = pastTimestamp(node, request.at)
  const { hold } = await proposeFor(node, 'hold', {
    kind: 'protect-backup',
    at: node.clock.now(),
    name,
    readAt,
    maxAgeMs,
    keyspaces,
    backedUpTo,
    staleAfterMs: request.staleAfterMs || Math.ceil(maxAgeMs / 2),
    ...(request.problem !== '' && { problem: request.problem }),
  })
  const text = JSON.stringify(hold)
  const { view } = node.cluster
  await node.membership.placement.waitForMap(
    () => view.protectedTimestamps.some((record) => JSON.stringify(record) === text),
    PROPAGATION_TIMEOUT_MS,
  )
  return infoOf(node, hold)
}

export async function releaseBackup(node: Node, { name }: wire.ReleaseBackupRequest) {
  await proposeFor(node, 'done', { kind: 'release-backup', at: node.clock.now(), name })
  await node.membership.placement.waitForMap(
    () => listBackups(node).every((backup) => backup.name !== name),
    PROPAGATION_TIMEOUT_MS,
  )
  return {}
}

export function listBackups(node: Node): Info[] {
  const records = node.cluster.view.protectedTimestamps
  return records.filter(({ backup }) => backup !== undefined).map((each) => infoOf(node, each))
}

/** @throws RingKvError INVALID_ARGUMENT, SNAPSHOT_TOO_OLD, CLOCK_AHEAD */
export async function exportMetadata(
  node: Node,
  { at, after }: wire.ExportMetadataRequest,
): Promise<wire.ExportMetadataResponse.$Properties> {
  // The previous interval may have been ended by a node whose clock is slightly ahead.
  pastTimestamp(node, after)
  const command = { kind: 'export-metadata', at: pastTimestamp(node, at), after } as const
  const { metadata } = await proposeFor(node, 'metadata', command)
  const clusterVersion = node.cluster.view.clusterVersion.number
  return { json: JSON.stringify({ ...metadata, clusterVersion }) }
}

/**
 * Returns the caller's timestamp, or the current one for 0. Later timestamps of this node are above
 * it.
 * @throws RingKvError CLOCK_AHEAD
 */
export function pastTimestamp({ clock, cluster }: Node, at: number): Timestamp {
  if (at === 0) return clock.now()
  if (clock.mergeNear(timestamp(at), maxSkewMicros(cluster.limits))) return timestamp(at)
  const aheadSeconds = Math.ceil((at - clock.peek()) / 1_000_000)
  throw new RingKvError(
    'CLOCK_AHEAD',
    `timestamp ${at} is ${aheadSeconds} s ahead of this cluster's time: check the clocks, or wait`,
  )
}

/**
 * Proposes a command and returns its reply, which must be of the given kind.
 * @throws RingKvError placement's rejection, INVALID_ARGUMENT, NO_QUORUM, OUTCOME_UNKNOWN
 */
export async function proposeFor<Kind extends PlacementReply['kind']>(
  node: Node,
  kind: Kind,
  command: BackupCommand,
): Promise<Extract<PlacementReply, { kind: Kind }>> {
  const problem = backupCommandProblem(command)
  if (problem !== undefined) throw invalid(problem)
  const reply = await proposeWithRetry(node, command)
  expectReply(reply, kind)
  return reply
}

function infoOf(node: Node, { purpose, readAt, expiresAt, backup }: ProtectedTimestamp): Info {
  const { backedUpTo, staleAfterMs, problem = '' } = backup!
  const maxAgeMs = (expiresAt - readAt) / 1000
  return {
    name: purpose,
    at: readAt,
    maxAgeMs,
    backedUpTo,
    staleAfterMs,
    problem,
    now: node.clock.peek(),
  }
}
