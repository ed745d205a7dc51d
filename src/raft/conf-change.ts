/**
 * Membership changes (etcd's ConfChangeV2; Raft, section 6; thesis, chapter 4) and their encoding
 * in a log entry:
 *
 *   format u8 (1) · transition u8 · count varint · count × (kind u8 · replica id varint) ·
 *   context bytes
 *
 * A change that only leaves a joint membership and has no context encodes to zero bytes, so no size
 * limit can reject it.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../base/bytes.ts'
import { replicaId, type ReplicaId } from '../base/ids.ts'

/**
 * How a change uses joint consensus:
 *
 * - `auto`: a single change is applied directly; several use a joint membership that is left
 *   automatically.
 * - `implicit`: always joint, and left automatically.
 * - `explicit`: always joint, and left by a later, empty `auto` change.
 */
export type ConfChangeTransition = 'auto' | 'implicit' | 'explicit'

export type ConfChangeKind = 'add-voter' | 'remove' | 'update' | 'add-learner'

export interface ConfChangeSingle {
  readonly kind: ConfChangeKind
  /** With id 0 the change has no effect. */
  readonly id: ReplicaId
}

export interface ConfChange {
  readonly transition: ConfChangeTransition
  /** Applied in order. An empty list with `auto` leaves the joint membership. */
  readonly changes: readonly ConfChangeSingle[]
  /** Opaque to the core. The state machine receives it when the change is applied. */
  readonly context: Uint8Array
}

const FORMAT = 1
const TRANSITIONS: readonly ConfChangeTransition[] = ['auto', 'implicit', 'explicit']
const KINDS: readonly ConfChangeKind[] = ['add-voter', 'remove', 'update', 'add-learner']
const NO_BYTES = new Uint8Array(0)

/** The change that leaves a joint membership. */
export const LEAVE_JOINT: ConfChange = { transition: 'auto', changes: [], context: NO_BYTES }

/** Whether the change only leaves a joint membership. */
export function leavesJoint(change: ConfChange): boolean {
  return change.transition === 'auto' && change.changes.length === 0
}

/** Whether the change passes through a joint membership. */
export function entersJoint(change: ConfChange): boolean {
  return change.transition !== 'auto' || change.changes.length > 1
}

export function encodeConfChange(change: ConfChange): Uint8Array {
  if (leavesJoint(change) && change.context.length === 0) return NO_BYTES
  const writer = new ByteWriter()
    .u8(FORMAT)
    .u8(TRANSITIONS.indexOf(change.transition))
    .varint(change.changes.length)
  for (const single of change.changes) writer.u8(KINDS.indexOf(single.kind)).varint(single.id)
  return writer.bytes(change.context).finish()
}

/** Throws `MalformedBytes` on anything that `encodeConfChange` did not write. */
export function decodeConfChange(data: Uint8Array): ConfChange {
  if (data.length === 0) return LEAVE_JOINT
  const reader = new ByteReader(data)
  const format = reader.u8()
  if (format !== FORMAT) throw new MalformedBytes(`unknown membership change format ${format}`)
  const transition = nameOfCode(TRANSITIONS, reader.u8())
  const changes: ConfChangeSingle[] = []
  for (let remaining = reader.varint(); remaining > 0; remaining--) {
    changes.push({ kind: nameOfCode(KINDS, reader.u8()), id: replicaId(reader.varint()) })
  }
  const context = Uint8Array.from(reader.bytes())
  reader.expectEnd()
  return { transition, changes, context }
}

function nameOfCode<Name extends string>(names: readonly Name[], code: number): Name {
  const name = names[code]
  if (name === undefined) throw new MalformedBytes(`unknown code ${code} in a membership change`)
  return name
}
