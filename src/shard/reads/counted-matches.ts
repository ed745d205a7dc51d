/** Also counts the matches that do not fit the page, so that a count walks a partition once. */
import type { Key } from '../../base/ids.ts'
import { partitionOf, type PartitionRule } from '../../model/token.ts'
import type { OrderedRead } from '../messages/request.ts'
import { FirstMatches } from './first-matches.ts'
import type { Candidate } from './page-rows.ts'

export class CountedMatches extends FirstMatches {
  count = 0
  private readonly rule: PartitionRule
  private last: Candidate | undefined
  private partition: Key | undefined
  private hasSeveralPartitions = false

  constructor(read: OrderedRead, rule: PartitionRule) {
    super(read)
    this.rule = rule
  }

  override add(match: Candidate): void {
    super.add(match)
    this.count++
    if (match.position! > (this.last?.position ?? '')) this.last = match
    const partition = partitionOf(match.key, this.rule)
    this.hasSeveralPartitions ||= partition !== (this.partition ??= partition)
  }

  /**
   * The first and the last match, which can stand for all. Undefined if there are no others, or if
   * partitions share the token, because only the gateway knows which of them is wanted.
   */
  get ends(): Candidate[] | undefined {
    return this.count <= 2 || this.hasSeveralPartitions ? undefined : [this.all()[0]!, this.last!]
  }
}
