/**
 * Watchers of a shard, at its leader (docs/design/05-transactions.md "Watch"; docs/decisions/0013).
 *
 * Gateways *ask* for changes, again and again: a request names the resolved timestamp and the
 * number of the last answer that came, and waits here until there is something to say. So no
 * gateway gets more than it can take, and a lost answer is asked for again. A leader may know
 * nothing of a watcher, as it is new or had to forget it. Then it looks in heads and history for
 * what is above the resolved timestamp (shard/reads/changes.ts), and goes on from there with what
 * apply tells of new versions.
 *
 * A watched shard sleeps like any other: the node looks after the requests that wait here, and that
 * wakes nothing. A shard without a new entry for long is woken once. So its resolved timestamp
 * moves on, and a leader that was deposed in its sleep finds out.
 *
 * Without watchers apply tells of nothing, and nothing here runs.
 */
import { RangeIndex } from '../../base/range-index.ts'
import { RareMap, RareSet } from '../../base/rare-map.ts'
import type { Timestamp } from '../../base/ids.ts'
import { bytesOfChange, type Change, type ChangesFilter } from '../../shard/reads/changes.ts'
import { rangeContains } from '../../shard/descriptor.ts'
import { readRowOf } from '../../shard/reads/read-rows.ts'
import type { Read } from '../../shard/messages/request.ts'
import { refused, type ReadCall, type Refused } from '../calls/calls.ts'
import { ACKNOWLEDGE_MS } from '../calls/send-window.ts'
import {
  CANCEL_BYTES,
  firstResponseNumber,
  LONG_POLL_MS,
  progressIntervalMs,
} from '../calls/watch-protocol.ts'
import { withoutRules } from '../cluster/shard-settings.ts'
import { readChanges } from './changes-page.ts'
import { readFailed } from './environment.ts'
import { rangeChanged, type LedReplica } from './led-replica.ts'
import type { Proposals } from './proposals.ts'
import { WATCHER_BYTES_MAX } from './watched-shards.ts'
import { ShardWatcher } from './watcher.ts'

export type ChangesRead = Extract<Read, { kind: 'changes' }>

/** How long a watcher is kept after a response with changes, which its client must take first. */
const SILENT_MS = 30_000
/** How long it is kept after an empty response, to which a live gateway replies at once. */
const SILENT_IDLE_MS = 5_000
const RETRY_AFTER_MS = 1_000
/** A search without finds says that it is under way. */
const SEARCH_MS = 2_000
/** Shard time of a watched shard stands still for no longer. */
const STILL_MS = 30_000
/** Estimated bytes of a watcher and its waiting request, besides its buffer and its key bounds. */
const WATCHER_BYTES = 1024
/** Estimated bytes that a search holds while it reads a page. */
const SEARCH_BYTES = 2 ** 21

export class Watches {
  private readonly replica: LedReplica
  private readonly leader: { readonly serving: boolean }
  private readonly proposals: Pick<Proposals, 'raiseCeiling'>
  private readonly watchers = new RareMap<string, ShardWatcher>()
  /** The same watchers by their keys; undefined while there are none. */
  private index: RangeIndex<ShardWatcher> | undefined
  /** Number of the last response to any watcher. */
  private sent: number
  /** Watchers that wait for an answer and have changes. */
  private readonly ready = new RareSet<ShardWatcher>()
  /** The shard had this range epoch when the first watcher came. */
  private rangeEpoch = 0
  /** Shard time as it was seen last. */
  private stillAt: Timestamp | undefined
  /** Shard time has not moved since. */
  private stillSinceMs = 0

  constructor(
    replica: LedReplica,
    leader: { readonly serving: boolean },
    proposals: Pick<Proposals, 'raiseCeiling'>,
  ) {
    this.replica = replica
    this.leader = leader
    this.proposals = proposals
    this.sent = firstResponseNumber(replica.node.term)
  }

  get isEmpty(): boolean {
    return this.watchers.size === 0
  }

  /** The caller has made sure that this replica serves. */
  ask(call: ReadCall, read: ChangesRead): void {
    const { conditions, monotonic, watched } = this.replica.environment
    const { settings } = conditions
    if (read.maxBytes === CANCEL_BYTES) {
      this.cancel(call, read)
      return
    }
    if (!settings.keyspaces.has(read.keyspace)) {
      call.readAnswered(withoutRules(settings, read.keyspace))
      return
    }
    if (this.isSuperseded(read)) {
      call.readAnswered(refused('DEADLINE', 'a later request of the watcher is waiting'))
      return
    }
    const watcher = this.find(read) ?? this.admit(call, read)
    if (watcher === undefined) return
    watcher.call?.readAnswered(refused('DEADLINE', 'the watcher asked again'))
    watcher.call = call
    watcher.askedMs = monotonic.monotonicMs()
    if (!watcher.reading) watched.searches.release(watcher)
    // A new watcher gets its start timestamp at once.
    if (watcher.live && watcher.sent === 0) this.answer(watcher, [], read.maxBytes)
    else this.serve(watcher)
  }

  /** An entry was applied. */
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

  /** Now and then, also while the shard sleeps. */
  tick(nowMs: number): void {
    if (!this.leader.serving) return
    const { resolved } = this.replica.machine
    const progressMs = progressIntervalMs(this.replica.environment.watched.watcherCount)
    for (const watcher of this.watchers.values()) {
      const { call } = watcher
      if (call === undefined) {
        if (nowMs >= watcher.expiresMs) this.remove(watcher)
        continue
      }
      if (watcher.reading) continue
      // A watcher whose search is queued is answered too, so that its request does not expire.
      const due = watcher.live && resolved > watcher.resolved ? progressMs : LONG_POLL_MS
      // Up to a quarter earlier, so that watchers that began together are not answered together.
      const jitter = 1 - (watcher.sent % 16) / 64
      if (nowMs - watcher.askedMs >= due * jitter) this.answer(watcher, [], maxBytesOf(call))
    }
    this.moveOn(nowMs)
  }

  /** By the monotonic clock: where a wall clock has jumped, stamps are ahead of it for long. */
  private moveOn(nowMs: number): void {
    const { machine, environment } = this.replica
    if (machine.lastStamp !== this.stillAt) {
      this.stillAt = machine.lastStamp
      this.stillSinceMs = nowMs
    } else if (this.watchers.size > 0 && nowMs - this.stillSinceMs >= STILL_MS) {
      this.proposals.raiseCeiling(environment.clock.peek())
    }
  }

  /** Forgets all watchers. */
  end(refusal: Refused): void {
    for (const watcher of [...this.watchers.values()]) this.remove(watcher, refusal)
  }

  private cancel(call: ReadCall, { watcher: id }: ChangesRead): void {
    const watcher = this.watchers.get(id)
    const ended = refused('DEADLINE', 'the watch has ended')
    if (watcher !== undefined) this.remove(watcher, ended)
    call.readAnswered(ended)
  }

  /**
   * Whether this is a late copy of a request: the gateway has acknowledged a later response since.
   * Restarting the watcher for it would be safe, but would repeat events.
   */
  private isSuperseded({ watcher: id, received }: ChangesRead): boolean {
    const watcher = this.watchers.get(id)
    return watcher?.call !== undefined && received < watcher.sent
  }

  private find({ watcher: id, at, received }: ChangesRead): ShardWatcher | undefined {
    const watcher = this.watchers.get(id)
    if (watcher === undefined) return undefined
    if (watcher.sent === received && watcher.resolved === at) return watcher
    // An answer did not arrive: what it said is looked for again.
    this.remove(watcher, refused('DEADLINE', 'the watcher began again'))
    return undefined
  }

  private admit(call: ReadCall, read: ChangesRead): ShardWatcher | undefined {
    const { machine, environment } = this.replica
    const { watched } = environment
    const { range } = machine.descriptor
    if (read.at !== 0 && read.at < machine.beganAnewAt) {
      call.readAnswered(beganAnew(read.at, machine.beganAnewAt))
      return undefined
    }
    if (!rangeContains(range, read.range.start as Parameters<typeof rangeContains>[1])) {
      call.readAnswered(refused('STALE_EPOCH', 'what is watched is not in this shard any more'))
      return undefined
    }
    if (!watched.admitWatcher(bytesOfWatcher(read))) {
      call.readAnswered(
        refused('OVERLOADED', "a shard's leader has reached its limit of watchers", {
          retryAfterMs: RETRY_AFTER_MS,
        }),
      )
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
    const { buffers } = watched
    const watcher = new ShardWatcher(read.watcher, filter, since, live, WATCHER_BYTES_MAX, buffers)
    this.index ??= this.begin()
    this.index.add(filter, watcher)
    this.watchers.set(watcher.id, watcher)
    return watcher
  }

  private begin(): RangeIndex<ShardWatcher> {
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
    if (!watcher.live) {
      const { searches } = this.replica.environment.watched
      if (!searches.admits(watcher, () => this.resume(watcher))) return
      this.search(watcher, call).catch((error: unknown) =>
        readFailed(this.replica.environment, error),
      )
    } else if (watcher.hasChanges) this.answer(watcher, [], maxBytesOf(call))
  }

  /** A queued search may start. Other searches also end while this leader removes its watchers. */
  private resume(watcher: ShardWatcher): void {
    if (this.leader.serving && this.isSameRange) this.serve(watcher)
  }

  private get isSameRange(): boolean {
    return this.replica.machine.descriptor.epoch.range === this.rangeEpoch
  }

  /** Reads pages until there is something to say. */
  private async search(watcher: ShardWatcher, call: ReadCall): Promise<void> {
    const { machine, environment } = this.replica
    const { engine, monotonic, watched } = environment
    const maxBytes = maxBytesOf(call)
    watcher.reading = true
    watched.searches.reserve(watcher, SEARCH_BYTES, Infinity)
    const untilMs = monotonic.monotonicMs() + SEARCH_MS
    for (;;) {
      const plan = machine.planChanges(watcher.filter, watcher.resolved, watcher.position)
      if (plan.kind === 'too-old') {
        this.remove(watcher, tooOld(watcher.resolved, plan.gcPoint))
        return
      }
      const { searches } = watcher
      const snapshot = engine.snapshot()
      const { changes, next } = await readChanges(plan, snapshot, maxBytes).finally(() =>
        snapshot.close(),
      )
      if (this.watchers.get(watcher.id) !== watcher) return
      // If the buffer overflowed meanwhile, the search begins again.
      const counts = watcher.searches === searches
      if (counts) watcher.searched(next)
      const found = counts ? changes : []
      const isLate = monotonic.monotonicMs() >= untilMs
      if (found.length === 0 && !watcher.live && !watcher.hasChanges && !isLate) continue
      watcher.reading = false
      this.answer(watcher, found, maxBytes)
      return
    }
  }

  /** `found` by the search, and what is in the buffer, behind it. */
  private answer(watcher: ShardWatcher, found: readonly Change[], maxBytes: number): void {
    const { machine, environment } = this.replica
    const { call } = watcher
    if (call === undefined) return
    let bytes = 0
    for (const change of found) bytes += bytesOfChange(change)
    const changes = [...found, ...watcher.take(maxBytes - bytes, found.length === 0)]
    if (watcher.live) watcher.resolved = watcher.resolvable(machine.resolved)
    watcher.sent = ++this.sent
    watcher.call = undefined
    const nowMs = environment.monotonic.monotonicMs()
    watcher.expiresMs = nowMs + (changes.length === 0 ? SILENT_IDLE_MS : SILENT_MS)
    environment.watched.searches.reserve(watcher, bytes, nowMs + ACKNOWLEDGE_MS)
    const { filter, sent, resolved } = watcher
    const { incarnation } = machine.descriptor
    call.readAnswered({
      kind: 'read',
      reply: {
        kind: 'changes',
        rows: changes.map(({ key, version }) =>
          readRowOf(filter.keyspace, key, version, incarnation),
        ),
        readAt: resolved,
        sent,
        end: filter.range.end,
      },
    })
  }

  private remove(watcher: ShardWatcher, why?: Refused): void {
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
    watched.searches.forget(watcher)
    if (why !== undefined) call?.readAnswered(why)
  }
}

function bytesOfWatcher({ start, end }: Pick<ChangesFilter, 'start' | 'end'>): number {
  return WATCHER_BYTES + start.length + end.length
}

function maxBytesOf({ read }: ReadCall): number {
  return (read as ChangesRead).maxBytes
}

/** The watcher may have seen changes that are lost, and would never hear of it. */
function beganAnew(since: Timestamp, at: Timestamp): Refused {
  return refused(
    'SNAPSHOT_TOO_OLD',
    `what changed since ${since} is not all there: a shard lost its majority and began anew at ${at}; watch from now on, then scan for what there is`,
  )
}

function tooOld(since: Timestamp, gcPoint: Timestamp): Refused {
  return refused(
    'SNAPSHOT_TOO_OLD',
    `what changed since ${since} is not all kept any more, only what changed since ${gcPoint}: watch from now on, then scan for what there is`,
  )
}
