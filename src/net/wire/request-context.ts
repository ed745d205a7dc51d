/**
 * The state that request decoding depends on: the existing keyspaces and the current limits. Every
 * check that needs no stored data happens here, at the edge, so that bad input is rejected before
 * it costs a shard anything. Shards check the sizes of values and transactions again at apply time,
 * with the limits recorded in the log entry.
 */
import type { Collection } from '../../model/collections.ts'
import { invalid, RingKvError, type ErrorCode } from '../../base/errors.ts'
import type { Versioned } from '../../base/features.ts'
import { keyOfBytes, keyText, type Key, type KeyspaceId } from '../../base/ids.ts'
import type { PartitionRule } from '../../model/token.ts'
import { KEY_BYTES_MAX } from '../../base/size-limits.ts'
import { textPrefix } from '../../base/text.ts'
import type { Limits } from '../../shard/messages/command.ts'
import { actorProblem } from '../../versions/actor.ts'

/** The keyspace fields that request decoding needs. */
export interface KeyspaceRef {
  readonly id: KeyspaceId
  readonly partition: PartitionRule
  /** Sorted by prefix; undefined if there are none. */
  readonly collections?: readonly Collection[] | undefined
}

export interface RequestContext {
  /** The keyspace of this name; undefined if there is none. */
  keyspace(name: string): KeyspaceRef | undefined
  /** Whether a keyspace of this name is known to have been dropped. */
  wasDropped(name: string): boolean
  readonly limits: Limits
  readonly view: Versioned
}

export const DEFAULT_KEYSPACE_NAME = 'default'
const NO_BYTES = Buffer.alloc(0)

/**
 * A `bytes` field of a wire message is null, undefined or set. The rest of the codec sees an absent
 * one as empty.
 */
export function bytesOf(field: Uint8Array | null | undefined): Uint8Array {
  return field ?? NO_BYTES
}

/** @throws RingKvError KEYSPACE_UNKNOWN */
export function keyspaceOf(context: RequestContext, name: string | null | undefined): KeyspaceRef {
  const known = name === '' || name === null || name === undefined ? DEFAULT_KEYSPACE_NAME : name
  const keyspace = context.keyspace(known)
  if (keyspace === undefined) {
    const { code, message } = unknownKeyspace(context, known)
    throw new NotInMap(code, message, (later) => later.keyspace(known) !== undefined)
  }
  return keyspace
}

/**
 * This node knows no keyspace, collection or index of this name. It may just have been created
 * through another node, even if an earlier one of this name was dropped.
 */
export class NotInMap extends RingKvError {
  /** Whether a later map has it. */
  readonly isIn: (context: RequestContext) => boolean
  /** How long to wait for such a map, in milliseconds; undefined = as for a new keyspace. */
  readonly waitMs: number | undefined

  constructor(code: ErrorCode, message: string, isIn: NotInMap['isIn'], waitMs?: number) {
    super(code, message)
    this.isIn = isIn
    this.waitMs = waitMs
  }
}

export function unknownKeyspace(
  context: Pick<RequestContext, 'wasDropped'>,
  name: string,
): RingKvError {
  const message = context.wasDropped(name)
    ? `the keyspace "${name}" was dropped, with everything in it`
    : `there is no keyspace "${textPrefix(name, 100)}"; create it or check the name`
  return new RingKvError('KEYSPACE_UNKNOWN', message)
}

/**
 * A key to read, compare or remove from. It may have been stored before `keyBytes` was lowered.
 * @throws RingKvError KEY_INVALID if the key is empty, or longer than any stored key
 */
export function keyOf(context: RequestContext, bytes: Uint8Array | null | undefined): Key {
  return keyWithin(KEY_BYTES_MAX, context, bytes)
}

/** A key to store new data under. @throws RingKvError KEY_INVALID if it is empty or too long */
export function writtenKeyOf(context: RequestContext, bytes: Uint8Array | null | undefined): Key {
  return keyWithin(context.limits.keyBytes, context, bytes)
}

function keyWithin(
  bytesMax: number,
  context: RequestContext,
  bytes: Uint8Array | null | undefined,
): Key {
  const size = bytes?.length ?? 0
  if (size === 0 || size > bytesMax) throw keyInvalid(context, size)
  return keyOfBytes(bytes!)
}

/** The error for a key of `size` bytes that is empty or too long. */
export function keyInvalid({ limits }: RequestContext, size: number): RingKvError {
  const message = `a key of ${size} bytes: a key must have 1 to ${limits.keyBytes} bytes`
  return new RingKvError('KEY_INVALID', message)
}

/** Like `keyOf`, but the key may be empty. @throws RingKvError KEY_INVALID */
export function optionalKeyOf(context: RequestContext, bytes: Uint8Array | null | undefined): Key {
  return bytes?.length ? keyOf(context, bytes) : ('' as Key)
}

/**
 * A bound of a range. It may be empty, or be a key followed by a zero byte, which is the least
 * bound above that key even if the key has the maximum length.
 * @throws RingKvError KEY_INVALID
 */
export function boundOf(context: RequestContext, bytes: Uint8Array | null | undefined): Key {
  const followsLongestKey = bytes?.length === KEY_BYTES_MAX + 1 && bytes.at(-1) === 0
  return followsLongestKey ? keyOfBytes(bytes) : optionalKeyOf(context, bytes)
}

/** A value of `size` encoded bytes. @throws RingKvError VALUE_TOO_LARGE */
export function checkValueSize(context: RequestContext, key: Key, size: number): void {
  if (size > context.limits.valueBytes) {
    throw new RingKvError(
      'VALUE_TOO_LARGE',
      `the value for key "${keyText(key)}" has ${size} bytes encoded, more than the limit of ${context.limits.valueBytes}`,
    )
  }
}

/** The name of a writer: empty, or a valid actor. @throws RingKvError INVALID_ARGUMENT */
export function actorOf(actor: string | null | undefined): string {
  if (actor === null || actor === undefined || actor === '') return ''
  const problem = actorProblem(actor)
  if (problem !== undefined) throw invalid(`the actor is not valid: ${problem}`)
  return actor
}
