/**
 * Scatter-gather for point reads: groups keys by shard, reads the shards in parallel and
 * reassembles the rows.
 */
import { RingKvError } from '../../../base/errors.ts'
import { timestamp, type Key, type Timestamp, type Token } from '../../../base/ids.ts'
import { RESPONSE_BYTES_MAX, responseTooLarge } from '../../../net/wire/response-size.ts'
import type { PointRead } from '../codec/read-codec.ts'
import type { ReadRow, ValidInterval } from '../../../shard/messages/request.ts'
import { oversizedKey, rowBytes } from '../../common/calls/row-bytes.ts'
import type { GatewayContext } from '../shared/context.ts'
import { isSingleShard } from '../shared/shard-fragments.ts'
import type { ResultOf, ReplyTo } from '../../common/routing/replies.ts'

/** The rows, in the order of the requested keys, or an error. */
export type ReadKeysResult =
  | {
      readonly rows: readonly ReadRow[]
      /** The greatest read timestamp of any shard. */
      readonly readAt: Timestamp
      /** For each row, the read timestamp of its shard. */
      readonly rowsReadAt: readonly Timestamp[]
      /** With `minValidUntil`: the intersection of the shards' intervals, which may be empty. */
      readonly valid?: ValidInterval | undefined
    }
  | { readonly error: RingKvError }

/**
 * The result is not a consistent snapshot across shards unless `read.at` is set. Never throws: if
 * the keyspace has been dropped, `done` receives the error.
 */
export function readKeys(
  context: GatewayContext,
  read: PointRead,
  deadlineMs: number,
  done: (result: ReadKeysResult) => void,
): void {
  new MultiKeyRead(context, read, deadlineMs, done).start()
}

class MultiKeyRead {
  private readonly context: GatewayContext
  private readonly read: PointRead
  private readonly deadlineMs: number
  private readonly done: (result: ReadKeysResult) => void
  private readonly rows: ReadRow[]
  private readonly rowsReadAt: Timestamp[]
  private readAt = 0
  private valid: ValidInterval | undefined
  private bytes = 0
  /** Number of shards that have not responded yet. */
  private pending = 0
  private failed = false

  constructor(
    context: GatewayContext,
    read: PointRead,
    deadlineMs: number,
    done: (result: ReadKeysResult) => void,
  ) {
    this.context = context
    this.read = read
    this.deadlineMs = deadlineMs
    this.done = done
    this.rows = new Array<ReadRow>(read.keys.length)
    this.rowsReadAt = new Array<Timestamp>(read.keys.length)
  }

  start(): void {
    const { keyspace, keys, at } = this.read
    if (keys.length === 0) {
      this.done({ rows: [], readAt: at, rowsReadAt: [] })
      return
    }
    let tokens: readonly Token[]
    try {
      tokens = keys.map((key) => this.context.tokenOf(keyspace, key))
    } catch (error) {
      if (!(error instanceof RingKvError)) throw error
      this.fail(error)
      return
    }
    this.dispatch(tokens, keys, [...keys.keys()])
  }

  /** @param positions the indexes of these keys in the result */
  private dispatch(
    tokens: readonly Token[],
    keys: readonly Key[],
    positions: readonly number[],
  ): void {
    const { shards } = this.context
    const requests = new Map<number, ShardKeys>()
    tokens.forEach((token, i) => {
      const slot = shards.slotOf(token)
      let request = requests.get(slot)
      if (request === undefined)
        requests.set(slot, (request = { tokens: [], keys: [], positions: [] }))
      request.tokens.push(token)
      request.keys.push(keys[i]!)
      request.positions.push(positions[i]!)
    })
    this.pending += requests.size
    for (const request of requests.values()) this.send(request)
  }

  private send({ tokens, keys, positions }: ShardKeys): void {
    const { context, read, deadlineMs } = this
    const span = {
      isSingleShard: () => isSingleShard(context.shards, tokens),
      onSplit: () => {
        if (this.failed) return
        this.pending--
        this.dispatch(tokens, keys, positions)
      },
    }
    const done = (reply: ResultOf<'get'>): void => {
      if (this.failed) return
      if (reply instanceof RingKvError) this.fail(reply)
      else this.addRows(positions, reply)
    }
    context.router.read(tokens[0]!, { ...read, keys }, deadlineMs, done, { span })
  }

  private addRows(positions: readonly number[], { rows, readAt, valid }: ReplyTo<'get'>): void {
    for (const row of rows) this.bytes += rowBytes(row)
    if (this.bytes > RESPONSE_BYTES_MAX) {
      this.fail(responseTooLarge(this.bytes, oversizedKey(rows)))
      return
    }
    positions.forEach((position, i) => {
      this.rows[position] = rows[i]!
      this.rowsReadAt[position] = readAt
    })
    this.readAt = Math.max(this.readAt, readAt)
    if (valid !== undefined) this.valid = intersection(valid, this.valid ?? valid)
    if (--this.pending > 0) return
    const result = { rows: this.rows, readAt: timestamp(this.readAt), rowsReadAt: this.rowsReadAt }
    this.done(this.valid === undefined ? result : { valid: this.valid, ...result })
  }

  private fail(error: RingKvError): void {
    this.failed = true
    this.done({ error })
  }
}

function intersection(one: ValidInterval, other: ValidInterval): ValidInterval {
  const from = timestamp(Math.max(one.from, other.from))
  return { from, until: timestamp(Math.min(one.until, other.until)) }
}

/** The keys that one shard owns, and their indexes in the result. */
interface ShardKeys {
  readonly tokens: Token[]
  readonly keys: Key[]
  readonly positions: number[]
}
