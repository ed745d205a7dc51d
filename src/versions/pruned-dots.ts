/**
 * The record of the entries that pruning has removed from a key's clock. With it, a write is
 * compared as if the clock were complete, for as long as history reaches back to its context.
 *
 * A version carries one page of the record. When the page is full, the next version starts a new
 * one that points to its predecessor, so versions stay bounded and garbage collection needs no
 * knowledge of pages. Every pruning raises the clock's `dropped`, which therefore orders the
 * prunings and the contexts of a key.
 */
import { NEVER, type Timestamp } from '../base/ids.ts'
import type { AnyVersion } from './outline.ts'
import { counterOf } from './vector-clock.ts'
import type { Dot, PrunedPage, Version } from './version.ts'

/** The page of the key's version with this timestamp; undefined if history no longer has it. */
export type PageLookup = (at: Timestamp) => PrunedPage | undefined

/**
 * The pages with the entries that were pruned since the clock's `dropped` was `since`, newest
 * first; undefined if the record does not reach back that far.
 */
export function pagesSince(
  head: AnyVersion,
  since: number,
  pageAt: PageLookup,
): readonly PrunedPage[] | undefined {
  const pages: PrunedPage[] = []
  if (head.clock.dropped <= since) return pages
  for (let page = head.pruned; page !== undefined; page = pageAt(page.previous)) {
    pages.push(page)
    if (page.droppedBefore <= since) return pages
    if (page.previous === NEVER) break
  }
  return undefined
}

/** As `pagesSince`, but the entries themselves. */
export function dotsPrunedSince(
  head: AnyVersion,
  since: number,
  pageAt: PageLookup,
): readonly Dot[] | undefined {
  return pagesSince(head, since, pageAt)?.flatMap(({ dots }) =>
    dots.filter(({ dropped }) => dropped > since),
  )
}

/** The dot of an offline edit, if the clock of its version could not hold it. */
export function prunedDotOf(dot: Dot, { clock }: Version): Dot | undefined {
  return dot.counter <= clock.dropped ? dot : undefined
}

/**
 * The page of `version`, the successor of `previous`.
 * @param pageSize a page with this many entries stays with `previous`
 */
export function nextPage(
  previous: AnyVersion,
  version: Version,
  gcPoint: Timestamp,
  pageSize: number,
): PrunedPage | undefined {
  const { clock: before, pruned } = previous
  // A context from before the last pruning has lost its base by now.
  let page = pruned !== undefined && pruned.timestamp > gcPoint ? pruned : undefined
  const droppedBefore = before.dropped
  if (page !== undefined && page.dots.length >= pageSize) {
    page = { timestamp: page.timestamp, droppedBefore, previous: previous.timestamp, dots: [] }
  }
  const { clock, prunedDot, timestamp } = version
  if (clock.dropped === droppedBefore) return page
  const removed = before.actors
    .map((actor, at) => ({ actor, counter: before.counters[at]! }))
    .filter(({ actor }) => counterOf(clock, actor) === 0)
  const dots = (prunedDot === undefined ? removed : [prunedDot, ...removed])
    .map(({ actor, counter }) => ({ actor, counter, dropped: clock.dropped }))
    .concat(page?.dots ?? [])
  return { droppedBefore, previous: NEVER, ...page, timestamp, dots }
}
