/**
 * The dependency graph of the participating transactions (Adya, 1999). An edge from T to U is:
 * - `ww`: U appended to a key directly after T;
 * - `wr`: U read a list that ended with T's append;
 * - `rw`: U appended directly after the list that T read (an anti-dependency);
 * - `process`: T ended before U started in the same process; `realtime`: likewise, in any process.
 *
 * All other dependencies of these kinds are paths of these edges.
 *
 * Time order, and readers of a list's end against later writers, would need a quadratic number of
 * edges. These edges share *relay* nodes instead: a path from T over relays to U counts as one
 * edge, of the kind that leaves T.
 */
import { unreachable } from '../../../src/base/assert.ts'
import { groupBy } from '../group-by.ts'
import { EdgeList } from './digraph.ts'
import type { KeyOrder } from './key-order.ts'
import type { Participant } from './observation.ts'

const EDGE_KINDS = ['ww', 'wr', 'rw', 'process', 'realtime', 'relay'] as const
export type EdgeKind = (typeof EDGE_KINDS)[number]

/** The time orders that a model can require in addition to data dependencies. */
export const TIME_ORDERS = ['none', 'process', 'realtime'] as const
export type TimeOrder = (typeof TIME_ORDERS)[number]

/** Extracts the kind from an edge label. The rest of the label is the index of its key order. */
const KIND_BITS = 3

export function edgeKind(label: number): EdgeKind {
  return EDGE_KINDS[label & ((1 << KIND_BITS) - 1)]!
}

/** Index of the key order that an edge of kind `ww`, `wr` or `rw` comes from. */
export function edgeOrder(label: number): number {
  return label >> KIND_BITS
}

export function edgeLabel(kind: EdgeKind, order = 0): number {
  return (order << KIND_BITS) | EDGE_KINDS.indexOf(kind)
}

export interface Dependencies {
  readonly edges: EdgeList
  /** Participants first, by their numbers; relays after them. */
  readonly nodeCount: number
}

export function dependencies(
  participants: readonly Participant[],
  orders: readonly KeyOrder[],
  time: TimeOrder,
): Dependencies {
  const builder = new Builder(participants.length)
  for (const [index, order] of orders.entries()) builder.addKey(order, index)
  switch (time) {
    case 'none':
      break
    case 'process':
      for (const ofProcess of groupBy(participants, ({ transaction }) => transaction.process)) {
        builder.addTime(ofProcess[1], 'process')
      }
      break
    case 'realtime':
      builder.addTime(participants, 'realtime')
      break
    default:
      unreachable(time)
  }
  return { edges: builder.edges, nodeCount: builder.nodeCount }
}

class Builder {
  readonly edges = new EdgeList()
  nodeCount: number

  constructor(participantCount: number) {
    this.nodeCount = participantCount
  }

  addKey(order: KeyOrder, index: number): void {
    const { blocks, readers, unread } = order
    const label = (kind: EdgeKind): number => edgeLabel(kind, index)
    // The chain of writers with a known position; `ends[i]` is the list length after writer i.
    const writers = blocks.map(({ writer }) => writer.number)
    const positions = blocks.map(({ position }) => position)
    if (order.successor !== undefined) {
      writers.push(order.successor.participant.number)
      positions.push(order.longest.length)
    }
    for (let i = 1; i < writers.length; i++) {
      this.add(writers[i - 1]!, writers[i]!, label('ww'))
    }
    const last = writers.at(-1)
    for (const { participant } of unread) {
      if (last !== undefined) this.add(last, participant.number, label('ww'))
    }
    const ofTheEnd: number[] = []
    for (const { participant, use } of readers) {
      const next = firstAtLeast(positions, use.found!.length)
      if (next > 0) this.add(writers[next - 1]!, participant.number, label('wr'))
      if (next < writers.length) this.add(participant.number, writers[next]!, label('rw'))
      else ofTheEnd.push(participant.number)
    }
    this.addEach(
      ofTheEnd,
      unread.map(({ participant }) => participant.number),
      index,
    )
  }

  /**
   * Adds `rw` from each reader to each writer. A participant that is both (a lost update) gets
   * direct edges, since a relay would lead back to it.
   */
  private addEach(readers: readonly number[], writers: readonly number[], index: number): void {
    if (readers.length === 0 || writers.length === 0) return
    const writing = new Set(writers)
    const relayed = readers.filter((reader) => !writing.has(reader))
    for (const reader of readers) {
      if (!writing.has(reader)) continue
      // Any two such participants violate every model, so a few edges suffice.
      for (const writer of writers.slice(0, LOST_UPDATE_EDGES_MAX)) {
        this.add(reader, writer, edgeLabel('rw', index))
      }
    }
    if (relayed.length === 0) return
    if (relayed.length === 1 || writers.length === 1) {
      for (const reader of relayed) {
        for (const writer of writers) this.add(reader, writer, edgeLabel('rw', index))
      }
      return
    }
    const relay = this.nodeCount++
    for (const reader of relayed) this.add(reader, relay, edgeLabel('rw', index))
    for (const writer of writers) this.add(relay, writer, edgeLabel('relay'))
  }

  /**
   * Links each transaction to all that started after its end, through a chain of one relay per end.
   */
  addTime(participants: readonly Participant[], kind: 'process' | 'realtime'): void {
    const ended = participants
      .filter(({ transaction }) => transaction.status === 'ok')
      .sort((one, other) => one.transaction.end - other.transaction.end)
    if (ended.length === 0 || participants.length < 2) return
    const ends = ended.map(({ transaction }) => transaction.end)
    const firstRelay = this.nodeCount
    this.nodeCount += ended.length
    for (const [index, { number }] of ended.entries()) {
      this.add(number, firstRelay + index, edgeLabel(kind))
      if (index > 0) this.add(firstRelay + index - 1, firstRelay + index, edgeLabel('relay'))
    }
    for (const { number, transaction } of participants) {
      const before = firstAtLeast(ends, transaction.start)
      if (before > 0) this.add(firstRelay + before - 1, number, edgeLabel('relay'))
    }
  }

  private add(from: number, to: number, label: number): void {
    if (from !== to) this.edges.add(from, to, label)
  }
}

const LOST_UPDATE_EDGES_MAX = 8

/**
 * Index of the first of the ascending `numbers` that is at least `bound`, or their count if none
 * is.
 */
function firstAtLeast(numbers: readonly number[], bound: number): number {
  let low = 0
  let high = numbers.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (numbers[middle]! >= bound) high = middle
    else low = middle + 1
  }
  return low
}
