/**
 * Pops, waits and partial reads of lists. A waiting pop alternates between a pop, which never
 * waits, and a wait, which takes nothing. An element is therefore removed only on the request of a
 * client that is still there to receive it.
 */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Pop } from '../../../versions/list-access.ts'
import { isOutcomeUnknown } from '../../wire/errors.ts'
import { toKey, type KeyInput } from '../../wire/keys.ts'
import { decodeValue, type Scalar } from '../../wire/values.ts'
import type { ClientCore } from '../client-core.ts'
import { KnownKeys } from '../options/known-keys.ts'
import {
  checkListOptions,
  checkWait,
  popOf,
  popRequest,
  rangeRequest,
  type ListEditOptions,
  type ListPopOptions,
  type ListPositions,
  type ListRangeOptions,
  type ListWaitOptions,
} from '../options/list-options.ts'
import type { KeyName } from '../transactions/wanted-keys.ts'
import { pollList } from './list-polls.ts'
import {
  actorField,
  anyReplicaOf,
  readTime,
  type CallOptions,
  type ReadOptions,
} from '../options/options.ts'

const KEYSPACE = { timeoutMs: 1, signal: 1, keyspace: 1 }
const WRITE = { ...KEYSPACE, actor: 1 }

export const LIST_OPTIONS = {
  edit: new KnownKeys<ListEditOptions>('the options of this write', { ...WRITE, omitValue: 1 }),
  pop: new KnownKeys<ListPopOptions>('the options of a pop', { ...WRITE, from: 1, waitMs: 1 }),
  wait: new KnownKeys<ListWaitOptions>('the options of listWait', { ...KEYSPACE, waitMs: 1 }),
  range: new KnownKeys<ListRangeOptions>('the options of listRange', {
    ...KEYSPACE,
    at: 1,
    consistency: 1,
    maxStalenessMs: 1,
    floor: 1,
    start: 1,
    end: 1,
  }),
}

/** The result of a `length` or `range` operation. */
export interface ListPart {
  /** The length of the whole list. */
  readonly length: number
  /** The elements of the range; none for `length`. */
  readonly elements: readonly Scalar[]
}

/** See `RingKvClient.listPopMany`. */
export async function popElements(
  core: ClientCore,
  key: KeyInput,
  count: number,
  given: ListPopOptions,
): Promise<Scalar[]> {
  // An ignored option could take from the wrong end.
  LIST_OPTIONS.pop.require(given)
  const options = LIST_OPTIONS.pop.copy(given)
  const target = { keyspace: core.keyspaceOf(options), key: toKey(key) }
  const pop = popOf(options, count)
  const endMs = core.dispatcher.nowMs() + checkWait(options.waitMs ?? 0)
  for (;;) {
    const elements = await popOnce(core, target, pop, options)
    if (elements.length > 0 || core.dispatcher.nowMs() >= endMs) return elements
    // Pop even if the time runs out: the list may have an element for which another was woken.
    await waitUntil(core, target, endMs, options)
  }
}

async function popOnce(
  core: ClientCore,
  target: KeyName,
  pop: Pop,
  options: ListPopOptions,
): Promise<Scalar[]> {
  const actor = actorField(options)
  const deadlineMs = core.deadline(options)
  const header = core.newHeader(deadlineMs)
  const request = { listPop: { ...popRequest(target.keyspace, target.key, pop), ...actor, header } }
  try {
    return await core.invoke(
      { kind: 'write', request, header, ...target },
      deadlineMs,
      options.signal,
      ({ written }) => decodeElements(written?.value?.list),
    )
  } catch (error) {
    if (!isOutcomeUnknown(error)) throw error
    Object.assign(error.details, { pop: { from: pop.back ? 'back' : 'front', count: pop.count } })
    throw error
  }
}

/** See `RingKvClient.listWait`. */
export async function waitForElement(
  core: ClientCore,
  key: KeyInput,
  options: ListWaitOptions,
): Promise<boolean> {
  checkListOptions('listWait', options)
  LIST_OPTIONS.wait.require(options)
  const target = { keyspace: core.keyspaceOf(options), key: toKey(key) }
  const endMs = core.dispatcher.nowMs() + checkWait(options.waitMs ?? Infinity)
  return waitUntil(core, target, endMs, LIST_OPTIONS.wait.copy(options))
}

async function waitUntil(
  core: ClientCore,
  target: KeyName,
  endMs: number,
  options: CallOptions,
): Promise<boolean> {
  do {
    if (await pollList(core, target, endMs, options)) return true
  } while (core.dispatcher.nowMs() < endMs)
  return false
}

/** Reads the length of a list and the elements at `positions`. */
export async function readListPart(
  core: ClientCore,
  keyInput: KeyInput,
  positions: ListPositions,
  options: ReadOptions,
): Promise<ListPart> {
  const keyspace = core.keyspaceOf(options)
  const key = toKey(keyInput)
  const range = rangeRequest(keyspace, key, positions)
  const listRange = { ...range, at: readTime(options.at), ...core.consistency(options) }
  return core.invoke(
    { kind: 'read', request: { listRange }, keyspace, key, anyReplica: anyReplicaOf(options) },
    core.deadline(options),
    options.signal,
    (response) => decodeListPart(response.listRange!),
  )
}

export function decodeListPart(range: wire.ListRangeResponse.$Properties): ListPart {
  return { length: range.length ?? 0, elements: decodeElements(range) }
}

export function decodeElements(list: wire.List.$Properties | null | undefined): Scalar[] {
  return decodeValue({ list: { elements: list?.elements ?? [] } }) as Scalar[]
}
