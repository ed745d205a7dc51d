/**
 * The leader's side of watches on one shard.
 *
 * Gateways long-poll for changes. A request carries the resolved timestamp and the number of the
 * last response received, and waits here until there is something to report. Pulling provides
 * backpressure, and a lost response is simply requested again. If the leader has no state for a
 * watcher, because the leader is new or has evicted it, it runs a catch-up search of MVCC history
 * above the resolved timestamp (shard/reads/changes.ts). After that the watcher receives new
 * versions directly from apply.
 *
 * A watched shard hibernates like any other: the node times out the waiting requests without waking
 * it. A shard that has had no new entry for its watchers' shortest progress interval is woken once,
 * so that its resolved timestamp advances and a leader that was deposed during hibernation notices.
 *
 * Without watchers, apply reports no versions and none of this code runs.
 */
import { RangeIndex } from '../../../../base/range-index.ts'
import { LazyMap, LazySet } from '../../../../base/lazy-map.ts'
import type { Timestamp } from '../../../../base/ids.ts'
import { bytesOfChange, type Change, type ChangesFilter } from '../../../../shard/reads/changes.ts'
import { rangeContains } from '../../../../shard/descriptor.ts'
import { readRowOf } from '../../../../shard/reads/read-rows.ts'
import type { Read } from '../../../../shard/messages/request.ts'
import {
  refusedBy,
  rejected,
  type ReadCall,
  type CallRejection,
} from '../../../common/calls/calls.ts'
import {
  ACKNOWLEDGE_MS,
  CANCEL_BYTES,
  firstResponseNumber,
  LONG_POLL_MS,
  PROGRESS_INTERVAL_MS_MAX,
  progressIntervalMs,
} from '../../../common/calls/watch-protocol.ts'
import { unknownKeyspaceRejection } from '../../../common/cluster/shard-settings.ts'
import { readChanges } from '../read/changes-page.ts'
import { readFailed } from '../environment.ts'
import { leadershipLost, rangeChanged, type ReplicaContext } from '../replica-context.ts'
import type { Proposals } from '../proposals.ts'
import { WATCHER_BYTES_MAX } from './watched-shards.ts'
import { ShardWatcher } from './shard-watcher.ts'
import { droppedMessage } from '../../../../shard/evaluation/entry-context.ts'

export type ChangesRead = Extract<Read, { kind: 'changes' }>

/**
 * How long a watcher is kept after a response with changes, which its client must consume first. In
 * milliseconds.
 */
const EXPIRY_MS = 30_000
/**
 * How long a watcher is kept after an empty response, after which a live gateway polls immediately.
 * In milliseconds.
 */
const IDLE_EXPIRY_MS = 5_000
/**
 * A search that has found nothing for this long sends an empty response to show progress. In
 * milliseconds.
 */
const SEARCH_PROGRESS_MS = 2_000
/** Estimated bytes of a watcher and its waiting request, besides its buffer and its key bounds. */
const WATCHER_BYTES = 1024
/** Estimated bytes that a search holds while it reads a page. */
const SEARCH_BYTES = 2 ** 21

export class ShardWatches {
  private readonly replica: ReplicaContext
  private readonly leader: { readonly serving: boolean }
  private readonly proposals: Pick<Proposals, 'raiseReadBound'>
  private readonly watchers = new LazyMap<string, ShardWatcher>()
  /** The same watchers, indexed by key range; undefined while there are none. */
  private index: RangeIndex<ShardWatcher> | undefined
  /** Number of the last response to any watcher. */
  private sent: number
  /** Watchers that have both a waiting request and buffered changes. */
  private readonly ready = new LazySet<ShardWatcher>()
  /** The shard's range epoch when the first watcher was added. */
  private rangeEpoch = 0
  /** The last observed shard time. */
  private lastShardTime: Timestamp | undefined
  /** Monotonic time at which shard time last changed, in milliseconds. */
  private shardTimeChangedMs = 0

  constructor(
    replica: ReplicaContext,
    leader: { readonly serving: boolean },
    proposals: Pick<Proposals, 'raiseReadBound'>,
  ) {
    this.replica = replica
    this.leader = leader
    this.proposals = proposals
    this.sent = firstResponseNumber(replica.raft.term)
  }

  get isEmpty(): boolean {
    return this.watchers.size === 0
  }

  /** Handles a long poll. The caller must have checked that this replica is serving. */
  poll(call: ReadCall, read: ChangesRead): void {
    const { conditions, monotonic, pools } = this.replica.environment
    const { settings } = conditions
    // A new watcher would miss the first part of the entry, and any other would be sent only that.
    if (this.replica.machine.isMidEntry) {
      this.replica.afterApply(() => {
        if (this.leader.serving) this.poll(call, read)
        else call.onReadOutcome(leadershipLost(this.replica))
      })
      return
    }
    if (read.maxBytes === CANCEL_BYTES) {
      this.cancel(call, read)
      return
    }
    if (!settings.keyspaces.has(read.keyspace)) {
      call.onReadOutcome(unknownKeyspaceRejection(settings, read.keyspace))
      return
    }
    if (this.isSuperseded(read)) {
      call.onReadOutcome(rejected('DEADLINE', 'a later request of this watcher is already waiting'))
      return
    }
    const watcher = this.findResumable(read) ?? this.createWatcher(call, read)
    if (watcher === undefined) return
    watcher.call?.onReadOutcome(rejected('DEADLINE', 'superseded by a new request of this watcher'))
    watcher.call = call
    watcher.progressMs = read.progressMs
    watcher.requestedMs = monotonic.monotonicMs()
    if (!watcher.reading) pools.searches.release(watcher)
    // A new watcher receives its start timestamp immediately.
    if (watcher.live && watcher.lastResponseNumber === 0) this.respond(watcher, [], read.maxBytes)
    else this.serve(watcher)
  }

  /** Called after an entry has been applied. */
  applied(): void {
    if (this.watchers.size === 0) return
    if (!this.isSameRange) {
      this.end(rangeChanged(this.replica))
      return
    }
    if (this.ready.size === 0) return
    const ready = [...this.ready]
    this.ready.clear()
    for (const watcher of ready) this.serve(watcher)
  }

  /** Called periodically, even while the shard hibernates. */
  tick(nowMs: number): void {
    if (!this.leader.serving || this.replica.machine.isMidEntry) return
    const { resolved } = this.replica.machine
    const progressMs = progressIntervalMs(this.replica.environment.watched.watcherCount)
    let stallMaxMs = PROGRESS_INTERVAL_MS_MAX
    for (const watcher of this.watchers.values()) {
      const { call } = watcher
      stallMaxMs = Math.min(stallMaxMs, watcher.progressMs ?? Infinity)
      if (call === undefined) {
        if (nowMs >= watcher.expiresMs) this.remove(watcher)
        continue
      }
      if (watcher.reading) continue
      // A watcher whose search is queued also gets a response, so that its request does not time
      // out.
      const due = watcher.live && resolved > watcher.resolved ? progressMs : LONG_POLL_MS
      // Up to a quarter earlier, so that watchers that started together do not all get responses at
      // once.
      const jitter = 1 - (watcher.lastResponseNumber % 16) / 64
      if (nowMs - watcher.requestedMs >= due * jitter) this.respond(watcher, [], maxBytesOf(call))
    }
    this.advanceShardTime(nowMs, stallMaxMs)
  }

  /**
   * Proposes a no-op if shard time has stalled. It uses the monotonic clock, because timestamps
   * stay ahead of the wall clock for a long time after a clock jump.
   */
  private advanceShardTime(nowMs: number, stallMaxMs: number): void {
    const { machine, environment } = this.replica
    if (machine.lastTimestamp !== this.lastShardTime) {
      this.lastShardTime = machine.lastTimestamp
      this.shardTimeChangedMs = nowMs
    } else if (this.watchers.size > 0 && nowMs - this.shardTimeChangedMs >= stallMaxMs) {
      this.proposals.raiseReadBound(environment.clock.peek())
    }
  }

  /** Removes all watchers. */
  end(rejection: CallRejection): void {
    for (const watcher of [...this.watchers.values()]) this.remove(watcher, rejection)
  }

  private cancel(call: ReadCall, { watcher: id }: ChangesRead): void {
    const watcher = this.watchers.get(id)
    const ended = rejected('DEADLINE', 'the watch has ended')
    if (watcher !== undefined) this.remove(watcher, ended)
    call.onReadOutcome(ended)
  }

  /**
   * Whether this is a late copy of a request: the gateway has acknowledged a later response since.
   * Restarting the watcher for it would be safe, but would repeat events.
   */
  private isSuperseded({ watcher: id, received }: ChangesRead): boolean {
    const watcher = this.watchers.get(id)
    return watcher?.call !== undefined && received < watcher.lastResponseNumber
  }

  private findResumable({ watcher: id, at, received }: ChangesRead): ShardWatcher | undefined {
    const watcher = this.watchers.get(id)
    if (watcher === undefined) return undefined
    if (watcher.lastResponseNumber === received && watcher.resolved === at) return watcher
    // A response was lost, so the watcher restarts and searches for its changes again.
    this.remove(watcher, rejected('DEADLINE', 'the watcher was restarted'))
    return undefined
  }

  private createWatcher(call: ReadCall, read: ChangesRead): ShardWatcher | undefined {
    const { machine, environment } = this.replica
    const { watched } = environment
    const { range } = machine.descriptor
    if (read.at !== 0 && read.at < machine.replacedAt) {
      call.onReadOutcome(shardReplaced(read.at, machine.replacedAt))
      return undefined
    }
    if (!rangeContains(range, read.range.start as Parameters<typeof rangeContains>[1])) {
      call.onReadOutcome(rejected('STALE_EPOCH', 'the watched range is no longer in this shard'))
      return undefined
    }
    if (!watched.admitWatcher(bytesOfWatcher(read))) {
      call.onReadOutcome(refusedBy(this.replica.environment.meters.limits.watchers))
      return undefined
    }
    const { keyspace, start, end, at } = read
    const filter: ChangesFilter = {
      keyspace,
      start,
      end,
      range: { start: read.range.start, end: Math.min(read.range.end, range.end) },
    }
    const live = at === 0 || machine.nothingSince(at)
    const since = at === 0 ? machine.resolved : at
    const buffers = environment.pools.changes
    const watcher = new ShardWatcher(read.watcher, filter, since, live, WATCHER_BYTES_MAX, buffers)
    this.index ??= this.subscribe()
    this.index.add(filter, watcher)
    this.watchers.set(watcher.id, watcher)
    return watcher
  }

  private subscribe(): RangeIndex<ShardWatcher> {
    const { machine, environment } = this.replica
    this.rangeEpoch = machine.descriptor.epoch.range
    const index = new RangeIndex<ShardWatcher>()
    machine.watch((entry, version) => {
      index.visitCandidates(entry.key, (watcher) => {
        const isReady = watcher.changed(entry, version) && watcher.call !== undefined
        if (isReady && !watcher.reading) this.ready.add(watcher)
      })
    })
    environment.watched.add(this)
    return index
  }

  private serve(watcher: ShardWatcher): void {
    const { call } = watcher
    if (call === undefined || watcher.reading) return
    if (this.replica.machine.isMidEntry) this.ready.add(watcher)
    else if (!watcher.live) {
      const { searches } = this.replica.environment.pools
      if (!searches.admits(watcher, () => this.resume(watcher))) return
      this.search(watcher, call).catch((error: unknown) =>
        readFailed(this.replica.environment, error),
      )
    } else if (watcher.hasChanges) this.respond(watcher, [], maxBytesOf(call))
  }

  /**
   * Starts a queued search. The check is needed because capacity is also freed while this leader
   * removes its watchers.
   */
  private resume(watcher: ShardWatcher): void {
    if (this.leader.serving && this.isSameRange) this.serve(watcher)
  }

  private get isSameRange(): boolean {
    return this.replica.machine.descriptor.epoch.range === this.rangeEpoch
  }

  /** Reads pages of history until there is something to report. */
  private async search(watcher: ShardWatcher, call: ReadCall): Promise<void> {
    const { machine, environment } = this.replica
    const { engine, monotonic, watched } = environment
    const maxBytes = maxBytesOf(call)
    watcher.reading = true
    environment.pools.searches.hold(watcher, SEARCH_BYTES)
    const untilMs = monotonic.monotonicMs() + SEARCH_PROGRESS_MS
    const applied = (): Promise<void> => new Promise((resolve) => this.replica.afterApply(resolve))
    const isWatching = (): boolean => this.watchers.get(watcher.id) === watcher
    for (;;) {
      while (!machine.isScannable && isWatching()) await applied()
      if (!isWatching()) return
      // The search would find no rows, and report progress past the changes that were purged.
      if (machine.wasDropped(watcher.filter.keyspace)) {
        this.remove(watcher, rejected('KEYSPACE_UNKNOWN', droppedMessage(watcher.filter.keyspace)))
        return
      }
      const plan = machine.planChanges(watcher.filter, watcher.resolved, watcher.position)
      if (plan.kind === 'too-old') {
        this.remove(watcher, tooOld(watcher.resolved, plan.gcPoint))
        return
      }
      watcher.startPage(machine.resolved)
      const listed = watched.searchMemory.take(watcher)
      const snapshot = engine.snapshot()
      const page = await readChanges(plan, snapshot, maxBytes, listed).finally(() =>
        snapshot.close(),
      )
      while (machine.isMidEntry && isWatching()) await applied()
      if (!isWatching()) return
      const found = watcher.endPage(page)
      const hasMore = page.next !== undefined
      if (hasMore) watched.searchMemory.keep(watcher, listed)
      const isLate = monotonic.monotonicMs() >= untilMs
      if (hasMore && found.length === 0 && !watcher.hasChanges && !isLate) continue
      watcher.reading = false
      this.respond(watcher, found, maxBytes)
      return
    }
  }

  /** Responds with the changes `found` by the search, followed by buffered changes. */
  private respond(watcher: ShardWatcher, found: readonly Change[], maxBytes: number): void {
    const { machine, environment } = this.replica
    const { call } = watcher
    if (call === undefined) return
    let bytes = 0
    for (const change of found) bytes += bytesOfChange(change)
    const changes = [...found, ...watcher.take(maxBytes - bytes, found.length === 0)]
    if (watcher.live) watcher.resolved = watcher.resolvable(machine.resolved)
    watcher.lastResponseNumber = ++this.sent
    watcher.call = undefined
    const nowMs = environment.monotonic.monotonicMs()
    watcher.expiresMs = nowMs + (changes.length === 0 ? IDLE_EXPIRY_MS : EXPIRY_MS)
    environment.pools.searches.hold(watcher, bytes, nowMs + ACKNOWLEDGE_MS)
    const { filter, lastResponseNumber, resolved } = watcher
    const { incarnation } = machine.descriptor
    call.onReadOutcome({
      kind: 'read',
      reply: {
        kind: 'changes',
        rows: changes.map(({ key, version }) =>
          readRowOf(filter.keyspace, key, version, incarnation),
        ),
        readAt: resolved,
        sent: lastResponseNumber,
        end: filter.range.end,
      },
    })
  }

  private remove(watcher: ShardWatcher, rejection?: CallRejection): void {
    const { machine, environment } = this.replica
    const { watched } = environment
    // A gateway on this node may cancel a watcher while `end` removes the others.
    if (this.watchers.get(watcher.id) !== watcher) return
    this.watchers.delete(watcher.id)
    this.index?.delete(watcher.filter, watcher)
    this.ready.delete(watcher)
    watcher.clear()
    watched.releaseWatcher(bytesOfWatcher(watcher.filter))
    if (this.watchers.size === 0) {
      this.index = undefined
      machine.watch(undefined)
      watched.delete(this)
    }
    const { call } = watcher
    watcher.call = undefined
    environment.pools.searches.forget(watcher)
    watched.searchMemory.forget(watcher)
    if (rejection !== undefined) call?.onReadOutcome(rejection)
  }
}

function bytesOfWatcher({ start, end }: Pick<ChangesFilter, 'start' | 'end'>): number {
  return WATCHER_BYTES + start.length + end.length
}

function maxBytesOf({ read }: ReadCall): number {
  return (read as ChangesRead).maxBytes
}

/**
 * The rejection for a watch from before an unsafe shard recovery. The watcher may have seen changes
 * that are now lost, and would otherwise never find out.
 */
function shardReplaced(since: Timestamp, at: Timestamp): CallRejection {
  return rejected(
    'SNAPSHOT_TOO_OLD',
    `the changes since ${since} are incomplete: a shard lost its quorum and was replaced at ${at}; start a new watch, then scan the current data`,
  )
}

function tooOld(since: Timestamp, gcPoint: Timestamp): CallRejection {
  return rejected(
    'SNAPSHOT_TOO_OLD',
    `the changes since ${since} have been garbage collected; only those since ${gcPoint} remain: start a new watch, then scan the current data`,
  )
}
