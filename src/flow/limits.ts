/**
 * Every limit at which a node makes a client's request wait, or refuses it. A row gives the limit
 * its metrics, its finding of `doctor`, and its line in docs/internals/overload.md. Whether there
 * is room is decided where the limit acts: see src/server/flow/README.md.
 */
import { rejectionError, type ErrorCode, type RingKvError } from '../base/errors.ts'

export type Refusal = RingKvError<{ readonly retryAfterMs: number }>

export interface LimitRow {
  /** What would run out without it. */
  readonly protects: string
  /** The order in which waiting requests start. Absent if none waits. */
  readonly order?: string
  /** The share of its time for which a request may wait. Absent if the wait has no deadline. */
  readonly waitShare?: number
  /** Absent if it refuses nothing. */
  readonly refusal?: RefusalRow
}

interface RefusalRow {
  readonly code: ErrorCode
  readonly message: string
  readonly retryAfterMs: number
  /** What an operator can do about frequent refusals. */
  readonly advice: string
}

const BY_ARRIVAL = 'by arrival'
const BY_CONNECTION = 'connections take turns'
/**
 * With the whole of its time, a standing queue would start each request just before its deadline,
 * and none would finish.
 */
const HALF = 1 / 2

const TOO_SLOW = 'this node receives more requests than it can serve in time: retry with backoff'
const TOO_MANY_OPEN = 'this node has reached its limit of in-flight requests across all clients'
const NO_MEMORY = 'a node has no memory for another read: retry with backoff, or read less at once'
const READ_LESS = 'Read smaller pages or fewer at once, or raise "memory".'
const AVOID_HOT_KEYS = 'Find the contended keys with "kvctl hot", and divide them.'
const FIND_SLOW_REPLICAS =
  'Write less at once, and look for a slow disk or link with "kvctl status".'

function overloaded(retryAfterMs: number, message: string, advice: string): RefusalRow {
  return { code: 'OVERLOADED', message, retryAfterMs, advice }
}

/** In the order in which a request meets them. */
const ROWS = {
  connections: {
    protects: 'the file descriptors of a node',
    refusal: overloaded(
      1000,
      'this node has as many client connections as its limit on open files allows; use another node, or try again later',
      "Share one client in each process, or raise the node's limit on open files.",
    ),
  },
  logins: {
    protects: 'passwords from guessing, and the thread that hashes them',
    order: 'addresses take turns',
    refusal: overloaded(
      1000,
      'too many concurrent logins on this node: try again soon',
      'Look for failed logins in the audit log, and let clients keep their tokens.',
    ),
  },
  uploads: {
    protects: 'the memory of requests that are still arriving',
    refusal: overloaded(50, TOO_MANY_OPEN, 'Send fewer large requests at once, or raise "memory".'),
  },
  calls: {
    protects: 'the latency of unary gRPC calls and HTTP requests',
    order: 'writes and reads, each by arrival',
    waitShare: HALF,
    refusal: overloaded(250, TOO_SLOW, 'Let these clients back off, use the SDK, or add nodes.'),
  },
  scheduler: {
    protects: 'the length of an event loop turn',
    order: `by class of work; ${BY_CONNECTION}`,
  },
  session: {
    protects: 'the node from the open requests of one connection',
    refusal: overloaded(
      50,
      TOO_MANY_OPEN,
      'Let the client wait for responses before it sends more.',
    ),
  },
  requests: {
    protects: 'the memory of open requests',
    refusal: overloaded(
      50,
      TOO_MANY_OPEN,
      'Send fewer or smaller requests at once, or raise "requestsMax" and "memory".',
    ),
  },
  elements: {
    protects: 'the memory of decoded operations, keys and rows',
    order: BY_ARRIVAL,
    waitShare: HALF,
    refusal: overloaded(250, TOO_SLOW, 'Send smaller batches and transactions, or raise "memory".'),
  },
  documents: {
    protects: 'the event loop from parsing large transactions and batches',
    order: BY_ARRIVAL,
  },
  oneShots: {
    protects: 'one-shot transactions across shards from aborting each other',
    order: BY_CONNECTION,
    waitShare: HALF,
    refusal: overloaded(
      250,
      'too many one-shot transactions across shards are ahead of this one: retry with backoff',
      'Run fewer of them at once, or give their keys one tag, so that they stay in one shard.',
    ),
  },
  queries: {
    protects: 'the queries of one collection from slowing each other',
    order: BY_CONNECTION,
    waitShare: HALF,
    refusal: overloaded(
      250,
      'too many queries of this collection are ahead of this one: retry with backoff; "kvctl status" shows whether they wait for a shard',
      'Run fewer queries at once, or query one partition instead of all shards.',
    ),
  },
  keyWalks: {
    protects: 'the processor from reads of a whole keyspace that has no key index',
    order: BY_CONNECTION,
    waitShare: HALF,
    refusal: overloaded(
      250,
      'other scans are ahead of this one: retry with backoff; a node is still building its key index, so a scan in key order reads all keys: "kvctl status" shows the progress',
      'Wait until "kvctl status" shows no index build, or scan within one partition.',
    ),
  },
  responses: {
    protects: 'the memory of the rows that a gateway gathers and sends',
    order: 'connections, and the kinds of request on each, take turns',
    waitShare: HALF,
    refusal: overloaded(250, NO_MEMORY, READ_LESS),
  },
  exports: {
    protects: 'the memory of pages for backups',
    order: BY_ARRIVAL,
    waitShare: HALF,
    refusal: overloaded(
      250,
      'a node has no memory for another page of a backup: retry with backoff',
      'Run fewer backups through one node at once.',
    ),
  },
  watches: {
    protects: 'the memory of open requests from watches',
    refusal: overloaded(
      1000,
      'this node has reached its limit of watches: close some, use another node, or raise its --memory',
      'Watch a prefix instead of many keys, spread the clients over more nodes, or raise "memory".',
    ),
  },
  listWaits: {
    protects: 'the memory of open requests from clients that wait for lists',
    refusal: overloaded(
      1000,
      'this node has reached its limit of clients that wait for lists: use another node, or raise its --memory',
      'Spread the clients over more nodes, or raise "memory".',
    ),
  },
  catchUps: {
    protects: 'shard leaders from watches that read history',
    order: BY_ARRIVAL,
    refusal: overloaded(
      1000,
      'this node has reached its limit of watches that are catching up on history',
      'Resume fewer watches at once, and let their clients read promptly.',
    ),
  },
  deliveries: { protects: 'the memory of unacknowledged responses to watches', order: BY_ARRIVAL },
  replies: {
    protects: 'the stream from a leader to a gateway',
    order: BY_ARRIVAL,
    waitShare: HALF,
    refusal: overloaded(
      250,
      NO_MEMORY,
      'Read less at once, and check the links between the nodes.',
    ),
  },
  threads: { protects: 'the threads that writes need from engine reads', order: BY_CONNECTION },
  reads: {
    protects: 'the memory of the rows that a replica reads',
    order: BY_ARRIVAL,
    waitShare: HALF,
    refusal: overloaded(250, NO_MEMORY, READ_LESS),
  },
  watchers: {
    protects: "the memory of a leader's watchers",
    refusal: overloaded(
      1000,
      "a shard's leader has reached its limit of watchers",
      'Watch a prefix instead of many keys, or raise "memory".',
    ),
  },
  searches: { protects: 'the memory of pages of history for watches', order: BY_ARRIVAL },
  largeCommands: {
    protects: 'small writes from a log that is full of large ones',
    order: 'shards take turns; an operation keeps the place of its first command',
    waitShare: 1,
    refusal: overloaded(
      100,
      'the node cannot commit large writes fast enough; try again',
      FIND_SLOW_REPLICAS,
    ),
  },
  locks: {
    protects: 'the memory of commands that wait for locks',
    order: 'for each key, by arrival',
    refusal: overloaded(
      100,
      'too many commands are waiting for locks on this shard',
      AVOID_HOT_KEYS,
    ),
  },
  reservations: {
    protects: 'the memory of reservations, and of the transactions that wait for them',
    order: 'for each key, oldest transaction first',
    refusal: overloaded(100, 'too many keys of this shard are reserved or awaited', AVOID_HOT_KEYS),
  },
  intents: {
    protects: 'the memory of the values of prepared transactions',
    order: 'oldest transaction first',
    refusal: {
      code: 'RETRY',
      // The coordinator copies this message into abort commands; see txn/stored-messages.ts.
      message: 'other transactions hold the memory for large values; try again',
      retryAfterMs: 0,
      advice: 'Rewrite fewer large values in transactions across shards, or raise "memory".',
    },
  },
  outcomes: {
    protects: 'the memory of the tables that recognize repeated writes',
    refusal: overloaded(
      50,
      "the shard's deduplication table is full; try again",
      'Keep clients open instead of connecting for each job, or raise "outcomesMax" and "memory".',
    ),
  },
  snapshotLog: {
    protects: 'the disk from the log that a snapshot transfer holds back',
    refusal: overloaded(
      100,
      'writes are slowed until a replica has caught up by snapshot; try again',
      'Wait for the transfer, or raise "snapshotRate".',
    ),
  },
  uncommitted: {
    protects: "the memory of a shard's uncommitted log entries",
    refusal: overloaded(100, 'the shard cannot commit fast enough; try again', FIND_SLOW_REPLICAS),
  },
} satisfies Record<string, LimitRow>

export type LimitName = keyof typeof ROWS

export const LIMITS: Readonly<Record<LimitName, LimitRow>> = ROWS

/** A limit of one node, with the number of requests that have waited for it and been refused. */
export class Limit {
  readonly name: LimitName
  readonly row: LimitRow
  waits = 0
  refusals = 0

  constructor(name: LimitName) {
    this.name = name
    this.row = LIMITS[name]
  }

  /** Counts a refusal, and returns its error. The arguments replace those of the row. */
  refuse(message?: string, retryAfterMs?: number): Refusal {
    this.refusals++
    return this.error(message, retryAfterMs)
  }

  /** The error of a refusal that is counted elsewhere. */
  error(message?: string, retryAfterMs?: number): Refusal {
    const refusal = this.row.refusal!
    const details = { retryAfterMs: retryAfterMs ?? refusal.retryAfterMs }
    return rejectionError(refusal.code, this.describe(message), details)
  }

  /** The message of a refusal. That of `OVERLOADED` names the limit as metrics and `doctor` do. */
  describe(message = this.row.refusal!.message): string {
    return this.row.refusal!.code === 'OVERLOADED' ? `${message} (limit "${this.name}")` : message
  }
}

export type Limits = Readonly<Record<LimitName, Limit>>

export function createLimits(): Limits {
  return Object.fromEntries(
    Object.keys(LIMITS).map((name) => [name, new Limit(name as LimitName)]),
  ) as Limits
}
