/**
 * Reads the placement commands and snapshots of RingKV 0.1.0 by converting them to today's shapes.
 * Nothing is rewritten on disk: the next checkpoint replaces the snapshot, and truncation removes
 * the log entries.
 *
 * Replicas have checkpoints at different log indexes. Converting a snapshot must therefore give the
 * same state as converting and applying the commands that led to it.
 */
import { MalformedBytes, type ByteReader } from '../base/bytes.ts'
import { nodeId, type NodeId } from '../base/ids.ts'
import { isRecord } from '../base/is-record.ts'
import { parseRecord } from '../base/parse-record.ts'
import { decodeCommand, type PlacementCommand } from '../placement/commands/command.ts'
import { initialVotersOf, initialGroup } from '../placement/state/initial-group.ts'
import type { NodeBoot } from '../placement/state/nodes.ts'
import { readList } from '../shard/rows/field-codecs.ts'

type Fields = Record<string, unknown>

/** Format 1 did not record process runs. Every later start has a boot counter above 1. */
const FIRST_BOOT: NodeBoot = { counter: 1, id: 'format-1' }
const NOT_REGISTERED: NodeBoot = { counter: 0, id: '' }

/** Like `decodeCommand`, for an entry that any release may have written. */
export function decodeLoggedCommand(bytes: Uint8Array, newest?: number): PlacementCommand {
  return decodeCommand(bytes, newest, upgradeCommand)
}

function upgradeCommand(command: Fields): Fields {
  switch (command['kind']) {
    case 'bootstrap':
      return { ...command, members: withSortedVoters(recordsIn(command, 'members')) }
    case 'register-node':
      return { ...command, boot: FIRST_BOOT }
    // Only the failure detector proposed it: 0.1.0 could not drain or remove a node.
    case 'set-node-state':
      return { ...command, kind: 'set-node-liveness' }
    case 'operator-add':
      return upgradeOperator(command)
    case 'update-descriptor':
      return { ...command, descriptors: recordsIn(command, 'descriptors').map(upgradeDescriptor) }
    default:
      return command
  }
}

/**
 * Reads the end of a placement row of format 1, where the group's voters precede the snapshot.
 * Returns a snapshot of version 3.
 * @throws MalformedBytes
 */
export function readFormat1Snapshot(reader: ByteReader): Buffer {
  const voters = readList(reader, (from) => nodeId(from.varint()))
  const snapshot = upgradeSnapshot(parseRecord(reader.bytes(), 'placement snapshot'), voters)
  return Buffer.from(JSON.stringify({ ...snapshot, version: 3 }), 'utf8')
}

function upgradeSnapshot(snapshot: Fields, voters: readonly NodeId[]): Fields {
  const { cluster, view } = snapshot
  if (!isRecord(view)) throw new MalformedBytes('placement snapshot without a view')
  const sorted = voters.toSorted((a, b) => a - b)
  return {
    ...snapshot,
    operators: recordsIn(snapshot, 'operators').map(upgradeOperator),
    view: {
      ...view,
      descriptors: recordsIn(view, 'descriptors').map(upgradeDescriptor),
      nodes: recordsIn(view, 'nodes').map(upgradeNode),
      placement: isRecord(cluster) ? initialGroup(String(cluster['id']), sorted) : undefined,
    },
  }
}

/** A snapshot does not record the order in which the voters were listed. */
function withSortedVoters(members: readonly Fields[]): Fields[] {
  const voters = initialVotersOf(members).toSorted((a, b) => Number(a['id']) - Number(b['id']))
  return [...voters, ...members.slice(voters.length)]
}

function upgradeNode({ state, ...node }: Fields): Fields {
  const boot = node['identity'] === '' ? NOT_REGISTERED : FIRST_BOOT
  return { ...node, liveness: state, intent: 'member', boot }
}

/** The only operators were splits that an administrator requested. */
function upgradeOperator(operator: Fields): Fields {
  return { ...operator, reason: 'asked' }
}

/** Memberships never changed. */
function upgradeDescriptor(descriptor: Fields): Fields {
  return { ...descriptor, settled: true }
}

function recordsIn(record: Fields, name: string): Fields[] {
  const list = record[name]
  if (Array.isArray(list) && list.every(isRecord)) return list
  throw new MalformedBytes(`placement data of format 1: ${name} is not a list of objects`)
}
