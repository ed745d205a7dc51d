/**
 * Keeps the first of a query's matches, which arrive in any order. It keeps one more than fit the
 * page, so that the page does not seem to be the last.
 */
import type { OrderedRead } from '../messages/request.ts'
import { orderOf } from './ordered-scan.ts'
import { overlay, type Candidate } from './page-rows.ts'

export class FirstMatches {
  private readonly read: OrderedRead
  private matches: Candidate[] = []
  /** The bytes of the positions that were added since the matches were last sorted. */
  private addedBytes = 0
  /** The position of the match that does not fit the page, as of then. */
  private beyond: string | undefined

  constructor(read: OrderedRead) {
    this.read = read
  }

  /** @param match has its position */
  add(match: Candidate): void {
    const { limit, maxBytes } = this.read
    this.addedBytes += match.position!.length
    if (this.matches.push(match) > 2 * limit || this.addedBytes > maxBytes) this.all()
  }

  /** True only if the page ends before all positions that start with these bytes. */
  excludes(start: string): boolean {
    const { beyond } = this
    if (beyond === undefined || beyond.startsWith(start)) return false
    return this.read.reverse ? start < beyond : start > beyond
  }

  /** Whether `all` has returned every match. */
  get hasAll(): boolean {
    return this.beyond === undefined
  }

  /** In the order of the read. */
  all(): readonly Candidate[] {
    const { limit, maxBytes } = this.read
    const sorted = overlay([], this.matches, orderOf(this.read))
    let count = 0
    for (let bytes = 0; count < Math.min(limit, sorted.length) && bytes < maxBytes; count++)
      bytes += sorted[count]!.position!.length
    this.addedBytes = 0
    this.beyond = sorted[count]?.position
    return (this.matches = sorted.slice(0, count + 1))
  }
}
