/**
 * Infers the version order of each key. A list contains its whole history, so the longest list read
 * is a prefix of the order of all elements, and every other list read must be a prefix of it.
 *
 * Unread elements follow all elements that were read, or they would have been read too. Their order
 * among themselves is unknown, with one exception: a transaction that read the longest list and
 * appended to it follows that list directly. An append in between would make it a lost update,
 * which no model checked here allows.
 */
import type { Element } from '../history.ts'
import type { KeyUse, Observation, Participant } from './observation.ts'

/** A participant that read or appended to a key. */
export interface User {
  readonly participant: Participant
  readonly use: KeyUse
}

/** Consecutive elements from one transaction. */
interface Block {
  readonly writer: Participant
  readonly elements: readonly Element[]
  /** How many elements of any writer come before the block. */
  readonly position: number
}

export interface KeyOrder {
  readonly key: string
  /** The longest list read. */
  readonly longest: readonly Element[]
  /** A participant that read `longest`; `undefined` if none read the key. */
  readonly longestReader: User | undefined
  /** `longest` split by writer, omitting elements with no writer or from failed transactions. */
  readonly blocks: readonly Block[]
  /** The participant, at most one, that read the longest list and appended directly after it. */
  readonly successor: User | undefined
  /** The other participants whose appends were never read. Their order is unknown. */
  readonly unread: readonly User[]
  readonly readers: readonly User[]
  readonly writers: readonly User[]
}

export function keyOrders(observation: Observation): readonly KeyOrder[] {
  const users = new Map<string, User[]>()
  for (const participant of observation.participants) {
    for (const [key, use] of participant.uses) {
      const ofKey = users.get(key)
      if (ofKey === undefined) users.set(key, [{ participant, use }])
      else ofKey.push({ participant, use })
    }
  }
  return [...users].map(([key, ofKey]) => keyOrder(observation, key, ofKey))
}

function keyOrder(observation: Observation, key: string, users: readonly User[]): KeyOrder {
  const readers = users.filter(({ use }) => use.found !== undefined)
  const writers = users.filter(({ use }) => use.appended.length > 0)
  let longestReader: User | undefined
  for (const reader of readers) {
    if (reader.use.found!.length > (longestReader?.use.found!.length ?? -1)) longestReader = reader
  }
  const longest = longestReader?.use.found ?? []
  const found = new Set(longest)
  const unread = writers.filter(({ use }) => use.appended.some((element) => !found.has(element)))
  const successors = unread.filter(({ use }) => use.found?.length === longest.length)
  const successor = successors.length === 1 ? successors[0] : undefined
  return {
    key,
    longest,
    longestReader,
    blocks: blocksOf(observation, key, longest, writers),
    successor,
    unread: unread.filter((writer) => writer !== successor),
    readers,
    writers,
  }
}

function blocksOf(
  observation: Observation,
  key: string,
  longest: readonly Element[],
  writers: readonly User[],
): readonly Block[] {
  const participants = new Map(
    writers.map(({ participant }) => [participant.transaction, participant]),
  )
  const blocks: { writer: Participant; elements: Element[]; position: number }[] = []
  for (const [position, element] of longest.entries()) {
    const appender = observation.appenders.get(key)?.get(element)
    const writer = appender && participants.get(appender.transaction)
    if (writer === undefined) continue
    const last = blocks.at(-1)
    if (last?.writer === writer) last.elements.push(element)
    else blocks.push({ writer, elements: [element], position })
  }
  return blocks
}
