/**
 * The snapshot of a transaction attempt. Its first reads choose the timestamp. The rows of a range
 * are final as of that; interval-snapshot.ts adds the point reads, which are cheaper.
 */
import { afterMicrotasks } from '../../../base/real-time.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import type { WireRequest, WireResponse } from '../../dispatch/session.ts'
import type { ReadRoute } from '../reads/query.ts'
import type { FetchedRow, TransactionContext } from './reservation.ts'
import type { KeyName } from './wanted-keys.ts'

const { CONSISTENCY_SNAPSHOT } = wire.Consistency

type SendRead = <Result>(
  request: WireRequest,
  route: ReadRoute,
  decode: (response: WireResponse) => Result,
) => Promise<Result>

export interface SnapshotSource {
  readonly context: TransactionContext
  readonly send: SendRead
  /** The timestamp may come from a clock that has missed a suspend, since the commit would tell. */
  readonly isValidatedLater: boolean
}

type ReadTime = Pick<wire.GetRequest.$Properties, 'at' | 'consistency' | 'floor'>

export abstract class Snapshot {
  /** The read timestamp; 0 = no read has succeeded yet. */
  at: number
  /** Other transactions were queuing to update a key when it was read. */
  sawContention = false
  protected readonly source: SnapshotSource
  /** The ranges that do not ask for a timestamp first. Others would wait for their whole read. */
  private directRangesLeft = 1
  /** Settles when the reads that are choosing the timestamp have ended. */
  private choosing: Promise<void> | undefined
  private beginning: Promise<void> | undefined

  constructor(source: SnapshotSource, at: number) {
    this.source = source
    this.at = at
  }

  /** The greatest timestamp at which all rows so far are known to be valid. */
  abstract get until(): number

  abstract point(name: KeyName): Promise<FetchedRow>

  /** Reads what is known to be valid only at `at`, such as a page of a scan or a part of a list. */
  async range<Result>(
    requestAt: (time: ReadTime) => WireRequest,
    route: ReadRoute,
    decode: (response: WireResponse) => Result,
  ): Promise<Result> {
    this.directRangesLeft--
    // Point reads go first, because they choose the timestamp without a log entry.
    if (this.at === 0) await new Promise<void>(afterMicrotasks)
    if (this.directRangesLeft < 0 && this.source.isValidatedLater) await this.begin()
    return this.inTurn(async () => {
      const reading = this.source.send(requestAt(this.readTime(true)), route, (response) => {
        const { scan, listRange, query, count } = response
        this.at ||= (scan ?? listRange ?? query ?? count)?.readAt ?? 0
        return decode(response)
      })
      return (await Promise.all([reading, this.finalize()]))[0]
    })
  }

  /** Waits until the reads that have started have chosen the timestamp, or have failed. */
  async chosen(): Promise<void> {
    if (this.at !== 0) return
    await new Promise<void>(afterMicrotasks)
    while (this.choosing !== undefined) await this.choosing
  }

  /**
   * Establishes that all rows, past and future, are those as of `at`.
   * @throws RingKvError RETRY if one is not
   */
  abstract finalize(): Promise<unknown>

  /** Until there is a timestamp, only one `read` runs at a time. */
  protected inTurn<Result>(read: () => Promise<Result>): Promise<Result> {
    if (this.choosing !== undefined) return this.choosing.then(() => this.inTurn(read))
    if (this.at !== 0) return read()
    const reading = read()
    const end = (): void => (this.choosing = undefined)
    this.choosing = reading.then(end, end)
    return reading
  }

  protected readTime(checksClock: boolean): ReadTime {
    if (this.at !== 0) return { at: this.at }
    const floor = this.source.context.core.dispatcher.newestTimestamp
    return checksClock ? { floor, consistency: CONSISTENCY_SNAPSHOT } : { floor }
  }

  /** Asks any node for a timestamp, unless another read chooses one first. */
  private begin(): Promise<void> {
    const { core, deadlineMs, signal } = this.source.context
    return (this.beginning ??= this.inTurn(async () => {
      const request = { begin: { floor: core.dispatcher.newestTimestamp } }
      const decode = ({ begin }: WireResponse): number => begin?.timestamp ?? 0
      this.at ||= await core.invoke({ kind: 'read', request }, deadlineMs, signal, decode)
    }))
  }
}
