/**
 * One round of a scan in key order or of a query: reads the next rows of a set of tokens, and
 * merges them.
 *
 * It sends one request per node, which names the shards that the node is believed to lead. The
 * request is routed like a read of the first of them, so the router finds that shard's leader or
 * fails the page. Tokens that the reply does not cover are requested again.
 *
 * A node whose key index is not built yet returns no rows. In the round's turn it is asked to pass
 * all its keys instead. That does not get far among deleted keys, so later rounds read the tokens
 * completely in ring order, and the merge keeps the first keys.
 *
 * A query has no such fallback: it waits briefly for a node that has not heard of its index, and
 * fails while a node is building it.
 */
import { rejectionError, type RingKvError } from '../../../base/errors.ts'
import type { Key, NodeId, ShardId, Token } from '../../../base/ids.ts'
import { tokenOf } from '../../../model/token.ts'
import { SCAN_ROWS_MAX, type ScanPosition } from '../codec/read-codec.ts'
import type { KeyRange } from '../access/scan-bounds.ts'
import type { TokenRange } from '../../../shard/descriptor.ts'
import { joinRanges, subtractRanges, tokenCount } from '../../../shard/token-ranges.ts'
import type { ReadReply, ReadRow } from '../../../shard/messages/request.ts'
import type { IndexQuery } from '../../../versions/indexes/types.ts'
import type { PlacedRow } from '../../common/calls/row-bytes.ts'
import { MAP_PROPAGATION_MS, type GatewayContext } from '../shared/context.ts'
import type { OrderedMerge } from './ordered-merge.ts'
import type { PageReads } from './page-reads.ts'

/** Maximum requests in flight. Each reply may have a value of the maximum size. */
const REQUESTS_MAX = 64
/** The same while shards are read completely, which takes long and has full replies. */
const WALKS_MAX = 8
const WALK_BYTES = 1 << 20
/** After this many attempts the leader cache is not trusted, and each shard is routed alone. */
const GROUPED_ATTEMPTS = 2
/** The pause before a node that does not know an index is asked again, in milliseconds. */
const UNKNOWN_INDEX_PAUSE_MS = 50
const BUILDING_RETRY_MS = 250

/** What is left to read. */
export interface Remainder extends KeyRange {
  readonly query?: IndexQuery | undefined
}

export interface RoundPlan {
  readonly rest: Remainder
  readonly tokens: readonly TokenRange[]
  /** Multiplies the number of rows that each node is asked for. */
  readonly growth: number
  /** What the page holds from earlier rounds. */
  readonly earlierRows: readonly ReadRow[]
  readonly merge: OrderedMerge
  /** See `OrderedRead`. */
  readonly isCount?: boolean | undefined
}

type OrderedReply = Extract<ReadReply, { readonly kind: 'ordered' }>

interface Group {
  readonly shards: ShardId[]
  readonly ranges: TokenRange[]
}

export class OrderedRound {
  private readonly context: GatewayContext
  private readonly reads: PageReads
  private readonly plan: RoundPlan
  /** Requests that are not sent yet. */
  private readonly queue: (() => Promise<void>)[] = []
  /** The tokens of nodes without a key index, until they are walked. */
  private readonly unindexed: TokenRange[] = []
  private inFlightMax = REQUESTS_MAX
  /** Whether nodes without a key index may pass all their keys. */
  private nodesMayWalk = false

  constructor(reads: PageReads, plan: RoundPlan) {
    this.reads = reads
    this.context = reads.context
    this.plan = plan
  }

  async run(): Promise<void> {
    this.request(this.plan.tokens, 0)
    await this.sendAll()
    while (this.unindexed.length > 0) await this.reads.inTurnToWalk(() => this.walkAll())
  }

  /** Sends the queued requests, and those that their replies add. */
  private async sendAll(): Promise<void> {
    const { queue, plan, reads } = this
    const inFlight = new Set<Promise<unknown>>()
    while (queue.length + inFlight.size > 0) {
      while (queue.length > 0 && inFlight.size < this.inFlightMax) {
        const sent: Promise<unknown> = queue.pop()!().then(() => inFlight.delete(sent))
        inFlight.add(sent)
      }
      await Promise.race(inFlight)
      reads.hold(plan.earlierRows.concat(plan.merge.rows))
    }
  }

  private request(tokens: readonly TokenRange[], attempt: number): void {
    const groups = new Map<NodeId | object, Group>()
    for (const { shard, range } of this.byShard(tokens)) {
      const node = attempt < GROUPED_ATTEMPTS && shard !== undefined && this.nodeFor(shard)
      const name = node || range
      if (!groups.has(name)) groups.set(name, { shards: [], ranges: [] })
      const group = groups.get(name)!
      if (shard !== undefined) group.shards.push(shard)
      group.ranges.push(range)
    }
    for (const group of groups.values()) this.queue.push(() => this.readIndex(group, attempt))
  }

  /** Divides the tokens at shard boundaries. Those in a gap of the map have no shard. */
  private *byShard(
    tokens: readonly TokenRange[],
  ): Generator<{ readonly shard: ShardId | undefined; readonly range: TokenRange }> {
    const { shards } = this.context
    for (const range of tokens) {
      for (let { start } = range; start < range.end;) {
        const slot = shards.slotOf(start as Token)
        const end = slot < 0 ? range.end : Math.min(shards.endAt(slot), range.end)
        yield { shard: slot < 0 ? undefined : shards.shardAt(slot), range: { start, end } }
        start = end
      }
    }
  }

  private nodeFor(shard: ShardId): NodeId | undefined {
    const { router } = this.context
    const { self, local } = router.options
    const isClosed = this.reads.page.anyReplica && this.reads.page.at <= local.closedUpTo(shard)
    return isClosed ? self : router.leaderOf(shard)?.node
  }

  private async readIndex(group: Group, attempt: number): Promise<void> {
    const { rest, tokens, growth, merge, isCount } = this.plan
    const { keyspace, at, keysOnly, reverse, anyReplica, mayWalk, isOfPartition } = this.reads.page
    const ranges = joinRanges(group.ranges)
    // Hashing spreads the rows binomially, so three standard deviations nearly always suffice.
    const share = (merge.limit * tokenCount(ranges)) / tokenCount(tokens)
    const limit = Math.min(Math.ceil((share + 3 * Math.sqrt(share) + 1) * growth), merge.limit)
    const maxBytes = Math.ceil((merge.maxBytes * limit) / merge.limit)
    const scan = { keyspace, at, ...rest, limit, maxBytes, keysOnly, reverse, anyReplica }
    const { currentAt } = this.reads.timestamp
    const read = {
      kind: 'ordered' as const,
      ...scan,
      currentAt,
      mayWalk: rest.query === undefined ? this.nodesMayWalk : mayWalk,
      isCount,
      ranges,
      shards: group.shards,
    }
    const reply = await this.reads.read(ranges[0]!.start, read)
    this.reads.adoptTimestamp(reply.readAt)
    if (reply.isIndexed) {
      const rows = placedRows(reply).filter(({ key }) => isOfPartition(key))
      merge.add(reply.covered, rows, reply.completeTo)
      if (rows.length > 0) merge.omitted += reply.omitted ?? 0
      this.request(subtractRanges(ranges, reply.covered), attempt + 1)
    } else if (rest.query === undefined) this.unindexed.push(...group.ranges)
    else {
      await this.awaitIndex(reply, attempt)
      this.request(ranges, attempt + 1)
    }
  }

  /** A reply without `progress` is from a node that does not know the index. */
  private awaitIndex({ progress }: OrderedReply, attempt: number): Promise<void> {
    const hasWaited = attempt * UNKNOWN_INDEX_PAUSE_MS >= MAP_PROPAGATION_MS || this.reads.isLate
    if (progress !== undefined || hasWaited)
      throw indexBuilding(this.reads.page.indexTitle!, progress)
    return this.reads.call.sleep(UNKNOWN_INDEX_PAUSE_MS)
  }

  private walkAll(): Promise<void> {
    const ranges = this.unindexed.splice(0)
    this.nodesMayWalk = this.plan.growth === 1
    if (this.nodesMayWalk) this.request(joinRanges(ranges), 0)
    else {
      // A reply that fills the page narrows the range of all later requests, so start with few.
      this.inFlightMax = 1
      for (const range of ranges) this.queueWalk(range, { token: range.start, key: NO_KEY })
    }
    return this.sendAll()
  }

  private queueWalk(range: TokenRange, after: ScanPosition): void {
    this.queue.push(() => this.walk(range, after))
  }

  private async walk(range: TokenRange, after: ScanPosition): Promise<void> {
    const { rest, merge } = this.plan
    const { keyspace, at, rule, keysOnly, reverse, anyReplica } = this.reads.page
    const { completeTo } = merge
    const unmerged = completeTo === undefined ? rest : upTo(rest, completeTo, reverse)
    const scan = { keyspace, at, ...unmerged, keysOnly, anyReplica, token: undefined, after }
    const bounds = { until: range.end, limit: SCAN_ROWS_MAX, maxBytes: WALK_BYTES }
    const reply = await this.reads.read(after.token, { kind: 'scan', ...scan, ...bounds })
    // As in a ring-order scan, the reply covers at least the shard's range in the current map.
    const shardEnd = this.context.shards.byToken(after.token as Token)?.range.end
    const end = Math.min(shardEnd ?? range.end, range.end)
    const rows = reply.rows.filter(({ key }) => tokenOf(keyspace, key, rule) < end)
    merge.add([range], rows, completeTo)
    this.inFlightMax = Math.min(this.inFlightMax + 1, WALKS_MAX)
    if (reply.next !== undefined && reply.next.token < end) this.queueWalk(range, reply.next)
    else if (end < range.end) this.queueWalk(range, { token: end, key: NO_KEY })
  }
}

const NO_KEY = '' as Key

function indexBuilding(title: string, progress: number | undefined): RingKvError {
  const state =
    progress === undefined
      ? `does not know ${title}, which may just have been defined or dropped`
      : `has built ${Math.floor(progress * 100)}% of ${title}`
  const message = `a node ${state}: retry later; "kvctl status" shows the progress of builds`
  return rejectionError('INDEX_BUILDING', message, { retryAfterMs: BUILDING_RETRY_MS })
}

function placedRows({ rows, positions }: OrderedReply): readonly PlacedRow[] {
  return positions === undefined
    ? rows
    : rows.map((row, at) => ({ position: positions[at]!, ...row }))
}

/** The part of the range that a scan visits up to `key`, inclusive. */
function upTo({ start, end }: KeyRange, key: Key, reverse: boolean): KeyRange {
  return reverse ? { start: key, end } : { start, end: `${key}\0` as Key }
}
