/**
 * Read-your-writes inside a transaction: applies its buffered writes of a key to the version that
 * it read, by the rules that the shard uses.
 *
 * The result of a merge depends on the release of the cluster and on the history that it retains.
 * A write with a context that has been read back is therefore _pinned_: it commits together with an
 * operation that makes the result the one that was read. The shard still evaluates the write
 * itself, and logs or rejects the conflict. The key is in the read set, so the result cannot hide a
 * later version.
 *
 * A put whose expiry has passed is a delete. The client decides that by its estimate of cluster
 * time, and commits the delete, so that the shard's clock cannot give another result.
 */
import { RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyText, NEVER, timestamp, type Timestamp } from '../../../base/ids.ts'
import { patchOf } from '../../../net/wire/patch-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { CONTEXT_OF_NOTHING, peekContext } from '../../../versions/context.ts'
import type { Edit } from '../../../versions/edit.ts'
import { blindVersion, evaluateWrite, type Evaluation } from '../../../versions/evaluate.ts'
import { NEWEST_RULES } from '../../../versions/evaluation-rules.ts'
import { parseJson } from '../../../versions/json/canonicalize.ts'
import { parsePatch } from '../../../versions/json/patch-steps.ts'
import { parseRules } from '../../../versions/json/rules.ts'
import {
  asList,
  listRange,
  notAList,
  popList,
  type ListBounds,
} from '../../../versions/list-access.ts'
import { editedVersion, editValue } from '../../../versions/operations.ts'
import { whole } from '../../../versions/outline.ts'
import { LIST, listLength } from '../../../versions/types/list.ts'
import type { Scalar, Value } from '../../../versions/value.ts'
import type { Version } from '../../../versions/version.ts'
import type { IncomingWrite, WriteInput } from '../../../versions/write-input.ts'
import type { ClusterClock } from '../../dispatch/cluster-clock.ts'
import { copyValue, decodeValue, encodeValue, typedValue, untypedValue } from '../../wire/values.ts'
import { expectList, type Entry } from '../../wire/entries.ts'
import type { ListPart } from '../writes/lists.ts'
import { readMergeInputs, versionOf } from './merge-inputs.ts'
import { decodePolicy, encodePolicy } from '../options/options.ts'
import type { FetchedRow } from './reservation.ts'
import type { TransactionReads } from './transaction-reads.ts'
import type { KeyName } from './wanted-keys.ts'

type Operation = wire.Operation.$Properties
/** A put or a delete. */
type Overwrite = wire.PutRequest.$Properties

/** A write in its encoded form, which shares nothing with the program's arguments. */
export interface BufferedWrite {
  readonly operation: Operation
  /** The key's version after this write, once it has been read back. */
  result?: Promise<Version | undefined>
  /** The operations to commit in its place. */
  pinned?: readonly Operation[]
  /** A read has found that its result had expired. This follows it in the commit. */
  deletion?: Operation
}

/** Only a blind put has an equivalent delete. With a context, it may repeat a renewed expiry. */
export function bufferedWrite(operation: Operation, clock: ClusterClock): BufferedWrite {
  const { put } = operation
  if (!put || !isBlind(operation) || !hasPassed(fixedExpiry(put), clock)) return { operation }
  return { operation: { delete: { keyspace: put.keyspace!, key: put.key! } } }
}

/** What the commit sends for a write. */
export function operationsOf({ operation, pinned, deletion }: BufferedWrite): readonly Operation[] {
  const operations = pinned ?? [operation]
  return deletion === undefined ? operations : [...operations, deletion]
}

/** The progress of applying a key's writes, which all its reads share. */
interface Replay {
  /** The index of the first write that matters. */
  readonly start: number
  /** It starts from the stored version. */
  readonly needsRow: boolean
  /** The index of the first write that `version` lacks. */
  next: number
  version: Version | undefined
  /** The `fixedExpiry` of the last put so far. */
  expiry: number
}

/** The buffered writes of one key. */
export class Overlay {
  readonly name: KeyName
  readonly writes: BufferedWrite[] = []
  private readonly reads: TransactionReads
  private readonly actor: string
  private replay = replayFrom(0, true)
  /** The number of writes that `replay` was chosen for. */
  private classified = 0

  constructor(name: KeyName, reads: TransactionReads, actor: string) {
    this.name = name
    this.reads = reads
    this.actor = actor
  }

  /** Reads the key with its writes applied. Throws as the shard would if an edit does not apply. */
  async read(): Promise<Entry | undefined> {
    const version = await this.version()
    if (version?.value === undefined) return undefined
    const value = copyValue(untypedValue(version.value))
    return { value, context: new Uint8Array(0), timestamp: 0, author: '', expiry: version.expiry }
  }

  /** Like `read`, but decodes only a part of a list. */
  async readList(bounds: ListBounds): Promise<ListPart> {
    const value = (await this.version())?.value
    const list = asList(value)
    // A value of another type fails as it does in `getList`.
    const part = list === undefined ? value! : listRange(list, bounds)
    const elements = expectList(keyText(this.name.key), copyValue(untypedValue(part)))
    return { length: listLength(list!), elements }
  }

  /** Applies the writes that no earlier read has applied. */
  private async version(): Promise<Version | undefined> {
    const { writes } = this
    const count = writes.length
    const replay = this.currentReplay()
    if (replay.needsRow) {
      const row = await this.reads.point(this.name)
      if (replay.next === replay.start) replay.version = versionOf(row)
    }
    this.expire(replay)
    while (replay.next < count) {
      const { next, version } = replay
      const write = writes[next]!
      const result = compares(write.operation)
        ? await (write.result ??= this.compare(write, version))
        : this.apply(write.operation, version)
      // A concurrent read may have passed this write.
      if (replay.next !== next) continue
      replay.version = write.deletion ? this.apply(write.deletion, result) : result
      if (write.operation.put) replay.expiry = fixedExpiry(write.operation.put)
      replay.next++
      this.expire(replay)
    }
    // The program may have written the key while a read was in flight.
    return writes.length > count ? this.version() : replay.version
  }

  /** The expiry of a stored version is not evaluated here, but at the snapshot and the commit. */
  private expire(replay: Replay): void {
    const { version, expiry, next } = replay
    if (version?.value === undefined || version.expiry !== expiry) return
    // The result of the next write is pinned to this version.
    if (this.writes[next]?.result !== undefined) return
    if (!hasPassed(expiry, this.reads.context.core.dispatcher.clusterClock)) return
    const { keyspace, key } = this.name
    const deletion = { delete: { keyspace, key: keyBytes(key) } }
    this.writes[next - 1]!.deletion = deletion
    // A shard would not commit the edits of a value that has expired.
    for (let at = next - 1; !this.writes[at]!.operation.put; at--) this.writes[at]!.pinned = []
    replay.version = this.apply(deletion, version)
  }

  /** A blind write makes the stored version irrelevant, unless a later write compares with it. */
  private currentReplay(): Replay {
    for (; this.classified < this.writes.length; this.classified++) {
      const { operation } = this.writes[this.classified]!
      if (isBlind(operation)) this.replay = replayFrom(this.classified, false)
      else if (compares(operation) && !this.replay.needsRow)
        this.replay = replayFrom(this.replay.start, true)
    }
    return this.replay
  }

  private apply(operation: Operation, current: Version | undefined): Version | undefined {
    const at = this.timeAfter(current)
    const incarnation = ''
    const keyName = keyText(this.name.key)
    const overwrite = overwriteOf(operation)
    if (overwrite !== undefined) {
      const { value, expiry } = this.incoming(overwrite)
      return blindVersion(current, value, expiry, at, incarnation, '')
    }
    const { listPop, increment } = operation
    // This puts a long list into chunks, so that an edit does not visit all its elements.
    const before =
      current?.value?.type === 'list' ? LIST.withOwnBytes(current.value) : current?.value
    const value = listPop
      ? popped(keyName, before, listPop)
      : edited(keyName, before, editOf(operation))
    const expiry = increment?.ttlMicros ? timestamp(at + increment.ttlMicros) : NEVER
    return value === undefined
      ? current
      : editedVersion(current, value, at, incarnation, '', expiry)
  }

  /** Evaluates a write with a context, and pins its result. */
  private async compare(
    write: BufferedWrite,
    current: Version | undefined,
  ): Promise<Version | undefined> {
    const { operation } = write
    const request = overwriteOf(operation)!
    const incoming = this.incoming(request)
    const given = decodePolicy(request.onConflict)
    const seen = typeof incoming.context === 'string' ? CONTEXT_OF_NOTHING : incoming.context
    const head = await this.reads.point(this.name)
    const input: WriteInput = {
      current,
      incoming,
      policy: 'abort',
      evaluation: NEWEST_RULES,
      writeTimestamp: this.timeAfter(current),
      incarnation: (peekContext(head.context) ?? seen).incarnation,
      // The shard enforces its limits when it evaluates the write.
      clockActors: Infinity,
      valueByteLimit: Infinity,
      gcPoint: NEVER,
      // Only the shard knows them. If they hide an edit of this actor, it rejects the write.
      prunedDots: [],
      base: 'unfetched',
    }
    let evaluation = evaluateWrite(input)
    if (evaluation.kind === 'need-base' || isResolvable(evaluation)) {
      const { base, policy, storedRules } = await readMergeInputs(
        this.reads.context,
        this.name,
        seen.timestamp,
        given,
      )
      // The gateway attaches the stored rules in the same way.
      const mergeRules = [...(incoming.mergeRules ?? []), ...storedRules]
      const ruled = storedRules.length === 0 ? incoming : { ...incoming, mergeRules }
      // Only the shard knows whether the base was renewed in time, and it rejects the write if not.
      const baseSupersededAt = head.timestamp > seen.timestamp ? seen.timestamp + 1 : undefined
      evaluation = evaluateWrite({ ...input, incoming: ruled, policy, base, baseSupersededAt })
      const withPolicy = { ...request, onConflict: encodePolicy(policy) }
      write.pinned = [
        operation.put ? { put: withPolicy } : { delete: withPolicy },
        ...this.pin(request, evaluation, head),
      ]
    }
    // A rejected write reads back as it was given, and the commit explains the rejection.
    return 'version' in evaluation ? whole(evaluation.version) : this.apply(operation, current)
  }

  /** The operation that must follow a conflicting write for `evaluation` to be its result. */
  private pin(request: Overwrite, evaluation: Evaluation, head: FetchedRow): Operation[] {
    const target = { keyspace: request.keyspace!, key: request.key! }
    if (evaluation.kind === 'conflict') {
      // If the shard accepts a write on a missing value, it stores the write as it reads back.
      if (evaluation.explanation.theirs?.value === undefined) return []
      // This has no effect after a rejection, and conflicts if the shard has accepted the write.
      const guard = { ...target, context: head.context, onConflict: encodePolicy('abort') }
      return head.context.length > 0 ? [{ delete: guard }] : []
    }
    if (evaluation.kind !== 'write') return []
    const { value, expiry } = evaluation.version
    // The base also decides whether a put that wins under `lww` keeps the stored expiry.
    const keptExpiry = evaluation.outcome === 'WON' && value && expiry !== (request.expiry ?? 0)
    if (evaluation.outcome !== 'MERGED' && !keptExpiry) return []
    if (value === undefined) return [{ delete: target }]
    const ttl = request.ttlMicros ? { ttlMicros: request.ttlMicros } : {}
    const encoded = encodeValue(untypedValue(value), this.name.key)
    return [{ put: { ...target, value: encoded, expiry, ...ttl } }]
  }

  private incoming(request: Overwrite): IncomingWrite {
    const { context, merge } = request
    return {
      value: valueOf(request.value),
      expiry: timestamp(request.expiry ?? 0),
      hasTtl: Boolean(request.ttlMicros),
      context: context ? (peekContext(context) ?? 'invalid') : 'none',
      actor: this.actor,
      ifAbsent: request.ifAbsent === true,
      author: '',
      mergeRules: merge ? parseRules(merge.map(({ path, rule }) => [path!, rule!])) : undefined,
    }
  }

  private timeAfter(version: Version | undefined): Timestamp {
    const now = this.reads.context.core.dispatcher.clusterClock.now()
    return timestamp(Math.max(now, (version?.timestamp ?? 0) + 1))
  }
}

function replayFrom(start: number, needsRow: boolean): Replay {
  return { start, needsRow, next: start, version: undefined, expiry: 0 }
}

/** 0 if the value never expires, or has a time to live, which starts with the commit. */
function fixedExpiry({ expiry, ttlMicros }: Overwrite): number {
  return ttlMicros ? 0 : (expiry ?? 0)
}

function hasPassed(expiry: number, clock: ClusterClock): boolean {
  return expiry !== 0 && expiry <= clock.now()
}

/** Whether another policy than `abort` could accept the write. */
function isResolvable(evaluation: Evaluation): boolean {
  return evaluation.kind === 'conflict' && evaluation.explanation.reason === 'POLICY_ABORT'
}

function overwriteOf(operation: Operation): Overwrite | undefined {
  return operation.put ?? operation.delete ?? undefined
}

/** Whether the shard compares the write with the versions that its writer has seen. */
function compares(operation: Operation): boolean {
  return Boolean(overwriteOf(operation)?.context)
}

/** Whether the result of a write does not depend on the stored version. */
function isBlind(operation: Operation): boolean {
  const request = overwriteOf(operation)
  return request !== undefined && request.ifAbsent !== true && !compares(operation)
}

function valueOf(encoded: wire.Value.$Properties | null | undefined): Value | undefined {
  return typeof encoded?.json === 'string'
    ? parseJson(encoded.json)
    : typedValue(decodeValue(encoded))
}

function editOf({ increment, patch, listAppend, listPrepend, listRemove }: Operation): Edit {
  if (increment) return { op: 'increment', by: increment.by! }
  if (patch) {
    const { op, text, ifExists } = patchOf(patch)
    const edit = op === 'patch' ? { op, steps: parsePatch(text) } : { op, patch: parseJson(text) }
    return ifExists ? { ...edit, ifExists } : edit
  }
  const { elements } = (listAppend ?? listPrepend ?? listRemove)!
  const op = listAppend ? 'append' : listPrepend ? 'prepend' : 'remove'
  return { op, elements: elements!.map(valueOf) as Scalar[] }
}

/** The rest of the list; undefined if the pop takes nothing. */
function popped(
  keyName: string,
  value: Value | undefined,
  { back, count }: wire.ListPopRequest.$Properties,
): Value | undefined {
  const list = asList(value)
  if (list !== undefined) return popList(list, { back: back!, count: count! }).rest
  throw new RingKvError('TYPE_MISMATCH', `key "${keyName}": ${notAList('pop', value!)}`)
}

/**
 * The value after an edit. Throws as the server would, except that only the server knows the value
 * size limit.
 */
export function edited(keyName: string, value: Value | undefined, edit: Edit): Value {
  const result = editValue(value, edit, Infinity)
  if (result.kind === 'edited') return result.value
  throw new RingKvError(result.code, `key "${keyName}": ${result.message}`)
}
