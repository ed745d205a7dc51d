/**
 * The state machine of one read on a replica. `step` advances it until it completes, has to wait,
 * or reads from the engine. After any wait, the read is evaluated again from the start.
 *
 * A linearizable read of the latest versions is a lease read. It is evaluated first, and the lease
 * is checked _afterwards_, because a process that paused between the two steps could otherwise
 * return stale data. Without a lease (just after an election, or with `reads: read-index`) it uses
 * ReadIndex: it waits for a heartbeat round, and is evaluated once the round is confirmed and
 * everything committed by then is applied.
 *
 * An MVCC read at timestamp T:
 *
 * 1. merges T into the clock, so that every later write timestamp is above T;
 * 2. waits for a read-timestamp bound at or above T, so that the same holds for later leaders;
 * 3. waits until the proposals at or below T that may write its keys are applied;
 * 4. waits for exclusive locks whose prepare timestamp is at or below T.
 *
 * The rows as of T are then immutable under any leader, so no lease is needed. If T is closed, only
 * step 4 applies. With `minValidUntil`, step 2 waits only for that bound (valid-interval.ts).
 *
 * A query with `currentAt` performs steps 1 and 3 for that later time, and fails if the shard
 * has changed since T. It checks the lease instead of raising the bound that far.
 *
 * A `confirm` read validates a read-only transaction. It performs steps 1 to 3, checks that nothing
 * in the read set has changed or is locked, and checks the lease last.
 */
import type { Key, KeyRef, Timestamp, OperationId } from '../../../../base/ids.ts'
import { currentScope, runInScope } from '../../../../flow/request-scope.ts'
import type { Stage } from '../../../../base/request-timing.ts'
import { RESPONSE_BYTES_MAX, responseTooLarge } from '../../../../net/wire/response-size.ts'
import type { KeyspaceRules } from '../../../../shard/messages/command.ts'
import type {
  ExportRead,
  OrderedRead,
  Read,
  ReadReply,
  ReadRow,
} from '../../../../shard/messages/request.ts'
import type {
  ReadElsewhere,
  ReadTooOld,
  ReadUnwritten,
  GetRead,
} from '../../../../shard/reads/reads.ts'
import { readRowOf } from '../../../../shard/reads/read-rows.ts'
import type { RowFetch } from '../../../../shard/reads/row-fetch.ts'
import {
  abandoned,
  rejected,
  snapshotTooOld,
  type ReadCall,
  type ReadOutcome,
} from '../../../common/calls/calls.ts'
import { oversizedKey, rowsBytes } from '../../../common/calls/row-bytes.ts'
import { unknownKeyspaceRejection } from '../../../common/cluster/shard-settings.ts'
import { KEYS_PER_READ, loadInSlices, loadRows, storedSize } from './engine-rows.ts'
import { readFailed, servingFailed } from '../environment.ts'
import { exportPage, isExportLocked } from './export-page.ts'
import { leadershipLost, type ReplicaContext } from '../replica-context.ts'
import { admitRead, readBytes, readInSnapshot, rowsIn } from './scan-page.ts'
import { hasLiveMajority, validInterval } from './valid-interval.ts'
import { maxSkewMicros } from '../../../../base/clock-skew.ts'

type ScanRead = Extract<Read, { kind: 'scan' }>
type ConfirmRead = Extract<Read, { kind: 'confirm' }>
type ConflictsRead = Extract<Read, { kind: 'conflicts' }>

/** Maximum bytes that one multi-key read may load from the engine, to protect the node's memory. */
const LOADED_BYTES_MAX = 2 * RESPONSE_BYTES_MAX
const LOAD_LIMIT_MESSAGE = `the values of these keys exceed ${LOADED_BYTES_MAX} bytes in total: request fewer keys at once`
const OTHER_SENDER =
  'another user has sent an operation with this id: only its sender can resolve it. If you have used the id too, name yourself in "user"'
/** Behind this many engine reads, a multi-key read first loads one value to learn their size. */
const UNSAMPLED_READS_MAX = 8

/** The reasons why the state machine cannot return a result. */
type NoResult =
  | ReadElsewhere
  | ReadTooOld
  | ReadUnwritten
  | { readonly kind: 'locked'; readonly key: Key }
  | { readonly kind: 'needs'; readonly fetch: RowFetch }

/** What a read is waiting for. */
export type WaitReason =
  /** A ReadIndex heartbeat round that confirms leadership. */
  | 'round'
  /** The commit or abort of a transaction that holds a lock. */
  | 'lock'
  /** A read-timestamp bound at or above the read's timestamp. */
  | 'readBound'
  /** The clock, because the read's timestamp is still in the future. */
  | 'time'
  /** A log index that is not applied yet. */
  | 'index'
  /** A split that is proposed but not applied. */
  | 'split'

/**
 * The component that serves a read: the leader, or any replica on which the read's timestamp is
 * closed.
 */
export interface ReadHost {
  readonly replica: ReplicaContext
  /** If false, only reads at a closed timestamp are served. */
  readonly isLeader: boolean
  readonly canServe: boolean
  /** A split is in flight, so the right-hand shard may already have changed the keys being read. */
  readonly isSplitInFlight: boolean
  /** The timestamp of the oldest write that is proposed here but not applied; `Infinity` = none. */
  readonly firstUnappliedTimestamp: number
  /** The last unapplied entry at or below `upTo` that may write what is read; 0 = none. */
  lastIndexAffecting(read: Read, upTo: number): number
  /** On a leader: whether transactions are queuing to update the key. */
  isContended?(key: KeyRef): boolean
  /** Parks the read until the condition is met. */
  wait(read: ShardRead, reason: WaitReason): void
}

export class ShardRead {
  readonly call: ReadCall
  /** The read timestamp; 0 = the latest versions. A scan of the latest versions is assigned one. */
  at: Timestamp
  /** The read resumes when this log index is applied. */
  index = 0
  /** Monotonic time at which the read stops waiting, in milliseconds. */
  readonly untilMs: number
  private readonly host: ReadHost
  private readonly scope = currentScope()
  /** A heartbeat round that started after the call arrived has been confirmed. */
  private isConfirmed = false
  /** The rows as of the read timestamp can no longer change. */
  private isStable: boolean
  /** Rows loaded from the engine for this read. Set only during the step that uses them. */
  private fetched: RowFetch | undefined = undefined
  private hasReadEngine = false
  /** A read is woken by the release of any lock, but counts as only one wait. */
  private hasWaitedForLock = false

  constructor(host: ReadHost, call: ReadCall, untilMs: number) {
    this.host = host
    this.call = call
    this.at = call.read.at
    this.untilMs = untilMs
    this.isStable = !host.isLeader
    this.chooseScanTimestamp()
  }

  /** The first `step`, for a caller that has just seen that the host can serve. */
  start(): void {
    this.isolated(() => this.serve())
  }

  /** Advances the read until it completes or has to wait. */
  step(): void {
    this.isolated(() => this.advance())
  }

  /** Runs `run` in this read's request scope, so that an exception fails no other request. */
  private isolated(run: () => void): void {
    runInScope(this.scope, () => {
      try {
        run()
      } catch (error) {
        servingFailed(this.host.replica.environment, error)
      }
    })
  }

  private advance(): void {
    if (this.host.canServe) this.serve()
    else this.redirect()
  }

  private serve(): void {
    const { host, call } = this
    const { read } = call
    if (host.isSplitInFlight) this.wait('split')
    else if (!this.canRead) this.awaitApply()
    else if (read.kind === 'conflicts') this.findConflicts(read)
    else if (read.kind === 'unused-ids') this.checkUnused(read.ids)
    else if (read.kind === 'get' && this.at === 0) this.getNewest(read)
    else if (!this.isStable) this.awaitStable()
    else if (read.kind === 'get') this.getAt(read)
    else if (read.kind === 'scan') this.scan(read)
    else if (read.kind === 'ordered') this.prepareOrdered(read)
    else if (read.kind === 'confirm') this.confirm(read)
    else if (read.kind === 'export') this.exportRows(read)
  }

  private get canRead(): boolean {
    const { machine } = this.host.replica
    const { kind } = this.call.read
    const isScan = kind === 'scan' || kind === 'ordered' || kind === 'export'
    return isScan ? machine.isScannable : !machine.isMidEntry
  }

  /** Keeps the fetched rows, or a read might never finish between two entries that pause. */
  private awaitApply(): void {
    const { fetched } = this
    this.enter('read_wait')
    this.host.replica.afterApply(() => this.stepWith(fetched))
  }

  private stepWith(fetched: RowFetch | undefined): void {
    this.fetched = fetched
    this.step()
    this.fetched = undefined
  }

  /** Called when a heartbeat round has confirmed leadership as of `index`. */
  confirmed(index: number): void {
    this.isConfirmed = true
    this.isStable = false
    this.stepWhenApplied(index)
  }

  /**
   * Called when a transaction has released its locks. Its commit timestamp can be above the
   * timestamp chosen for a scan of the latest versions. Such a scan takes a new timestamp, or it
   * could miss a commit that was acknowledged before the scan started.
   */
  unlocked(): void {
    this.chooseScanTimestamp()
    this.isStable = !this.host.isLeader
    this.step()
  }

  respond(outcome: ReadOutcome): void {
    const { call } = this
    // Checked before the reply is encoded for another node, because a request may repeat one key
    // thousands of times.
    const isRows = outcome.kind === 'read' && outcome.reply.kind === 'rows'
    const rows = isRows ? outcome.reply.rows : undefined
    const bytes = rows ? rowsBytes(rows) : 0
    if (isRows)
      this.host.replica.environment.meters.cacheReads[this.hasReadEngine ? 'miss' : 'hit']++
    if (bytes <= RESPONSE_BYTES_MAX) call.onReadOutcome(outcome)
    else
      call.onReadOutcome(
        rejected('ANSWER_TOO_LARGE', responseTooLarge(bytes, oversizedKey(rows!)).message),
      )
  }

  redirect(): void {
    this.respond(leadershipLost(this.host.replica))
  }

  private wait(reason: WaitReason): void {
    if (reason === 'lock' && !this.hasWaitedForLock) {
      this.hasWaitedForLock = true
      this.host.replica.environment.meters.lockWaits++
    }
    this.enter(reason === 'lock' ? 'lock_wait' : reason === 'round' ? 'read_index' : 'read_wait')
    this.host.wait(this, reason)
  }

  private enter(stage: Stage): void {
    if (stage === 'engine_read') this.hasReadEngine = true
    const { marks } = this.call
    if (marks === undefined || marks.at(-1)?.stage === stage) return
    marks.push({ stage, atMs: this.host.replica.environment.monotonic.monotonicMs() })
  }

  private chooseScanTimestamp(): void {
    const { read } = this.call
    const isScan = read.kind === 'scan' || read.kind === 'ordered'
    if (isScan && read.at === 0) this.at = this.host.replica.environment.clock.now()
  }

  private stepWhenApplied(index: number): void {
    this.index = index
    if (this.host.replica.machine.appliedIndex >= index) this.step()
    else this.wait('index')
  }

  private get neededBound(): Timestamp {
    const { read } = this.call
    const requested = read.kind === 'get' ? read.minValidUntil : undefined
    return requested !== undefined && hasLiveMajority(this.host.replica) ? requested : this.at
  }

  /** Continues the read once the rows as of its timestamp can no longer change. */
  private awaitStable(): void {
    const { machine, environment } = this.host.replica
    const { limits } = environment.conditions.settings
    const { read } = this.call
    const currentAt = (read.kind === 'ordered' && read.currentAt) || this.at
    // A caller can choose any timestamp, so a read moves the clock by less than a peer may.
    if (!environment.clock.mergeNear(currentAt, limits.clockMaxAheadMicros)) {
      this.awaitTime(currentAt, maxSkewMicros(limits))
      return
    }
    if (machine.readBound < this.neededBound) {
      this.wait('readBound')
      return
    }
    this.isStable = true
    // A confirmation is about the newest versions, whatever its timestamp.
    const upTo = read.kind === 'confirm' ? Infinity : currentAt
    this.stepWhenApplied(this.host.lastIndexAffecting(read, upTo))
  }

  /**
   * Handles a read timestamp in the future. One that another node may have issued is waited for,
   * and a later one is rejected. A node that only estimates cluster time always waits.
   */
  private awaitTime(at: Timestamp, maxWaitMicros: number): void {
    const { clock, conditions } = this.host.replica.environment
    // Cluster time may just have been advanced to the timestamps in the log.
    const isSoon = clock.isNear(at, maxWaitMicros) || at <= clock.peek() + maxWaitMicros
    if (isSoon || conditions.isTimeGuessed) {
      this.wait('time')
      return
    }
    const aheadMs = Math.round((at - clock.peek()) / 1000)
    this.respond(
      rejected(
        'CLOCK_AHEAD',
        `read timestamp ${at} is ${aheadMs / 1000} s ahead of the shard leader's clock: a node's clock is wrong; "kvctl node list" shows which`,
      ),
    )
  }

  private getNewest(read: GetRead): void {
    const { machine, environment } = this.host.replica
    const rules = this.rulesOf(read)
    if (rules === undefined) return
    const now = environment.clock.pin()
    const result = machine.getNewest(read, rules, now, this.fetched)
    if (result.kind !== 'rows') this.handleNoResult(result)
    else if (expiredBeyond(result.rows, machine.readBound, now)) this.wait('readBound')
    else this.finishNewest(result.rows, now)
  }

  /**
   * The rows do not include in-flight writes, so they form a snapshot only below the first of
   * those.
   */
  private finishNewest(rows: readonly ReadRow[], now: Timestamp): void {
    const { firstUnappliedTimestamp, replica } = this.host
    const readAt = Math.min(now, firstUnappliedTimestamp - 1) as Timestamp
    if (expiredBeyond(rows, readAt, now)) this.stepWhenApplied(replica.raft.lastIndex)
    else this.respondIfLeader({ kind: 'rows', rows, readAt })
  }

  private getAt(read: GetRead): void {
    const { at, fetched } = this
    const rules = this.rulesOf(read)
    if (rules === undefined) return
    const result = this.host.replica.machine.getAt({ ...read, at }, rules, fetched)
    if (result.kind !== 'rows') this.handleNoResult(result)
    else if (read.minValidUntil !== undefined) this.respondWithInterval(result.rows, rules)
    else this.respond({ kind: 'read', reply: { kind: 'rows', rows: result.rows, readAt: at } })
  }

  private respondWithInterval(found: readonly ReadRow[], rules: KeyspaceRules): void {
    const rows = found.map((row): ReadRow => {
      const isContended = this.host.isContended?.({ keyspace: rules.id, key: row.key })
      return isContended === true ? { ...row, isContended } : row
    })
    const valid = validInterval(this.host.replica.machine, rules, rows, this.at)
    this.respond({ kind: 'read', reply: { kind: 'rows', rows, readAt: this.at, valid } })
  }

  private scan(read: ScanRead): void {
    const { machine, environment } = this.host.replica
    if (this.rulesOf(read) === undefined || this.endIfAbandoned()) return
    // The shard may have split while the read was waiting. The page would stop at the shard's new
    // end, which the gateway would mistake for the old one.
    if (this.call.rangeEpoch !== machine.descriptor.epoch.range) {
      this.handleNoResult({ kind: 'stale-epoch' })
      return
    }
    const { keyIndex } = environment
    const denseRanges = keyIndex.serves(read.keyspace) ? keyIndex.denseRanges : undefined
    const planned = machine.planScan({ ...read, at: this.at }, this.at, denseRanges)
    if (planned.kind !== 'plan') {
      this.handleNoResult(planned)
      return
    }
    this.enter('engine_read')
    // Only now, when no lock is in its way, is the scan's timestamp final.
    if (!this.admit(() => this.advance())) return
    const bytes = readBytes(read, machine.meanRowBytes(read.keyspace))
    readInSnapshot(planned.plan.page(), this.call, bytes, environment).then(
      (page) =>
        this.isolated(() => {
          if (page === undefined) this.respond(abandoned())
          else if (!this.host.canServe) this.redirect()
          else if (read.at !== 0) this.respond({ kind: 'read', reply: page })
          else this.respondIfLeader(page)
        }),
      (error: unknown) => readFailed(environment, error),
    )
  }

  /** Responds without rows once this shard can be read. The node reads them (ordered-read.ts). */
  private prepareOrdered(read: OrderedRead): void {
    if (this.rulesOf(read) === undefined) return
    const { machine } = this.host.replica
    const obstacle = machine.orderedScanObstacle({ ...read, at: this.at })
    if (obstacle !== undefined) this.handleNoResult(obstacle)
    else {
      const nothing = { rows: [], isIndexed: false, covered: [], completeTo: undefined }
      const reply = { kind: 'ordered', readAt: this.at, ...nothing } as const
      // A later leader may have written between the bound and the current time.
      if (read.at === 0 || (read.currentAt ?? 0) > machine.readBound) this.respondIfLeader(reply)
      else this.respond({ kind: 'read', reply })
    }
  }

  /** Needs no keyspace rules, because a backup also reads keyspaces that were just dropped. */
  private exportRows(read: ExportRead): void {
    const { machine, environment } = this.host.replica
    if (isExportLocked(machine, read)) {
      this.wait('lock')
      return
    }
    exportPage(machine, { ...environment, engine: environment.engines.background }, read).then(
      (outcome) =>
        this.isolated(() => {
          if (this.host.canServe) this.respond(outcome)
          else this.redirect()
        }),
      (error: unknown) => readFailed(environment, error),
    )
  }

  /**
   * Validates a read set. Earlier proposals that write it are applied, and later commands get
   * timestamps above the reads. A version that is unchanged now was therefore the latest when
   * validation started, on all shards at once.
   */
  private confirm(read: ConfirmRead): void {
    const { machine, environment } = this.host.replica
    const { clock, conditions } = environment
    const { keyspaces } = conditions.settings
    const now = clock.peek()
    const result = machine.confirm(read.reads, read.ranges, keyspaces, now, this.fetched)
    if (result.kind !== 'unchanged' && result.kind !== 'changed') {
      this.handleNoResult(result)
      return
    }
    const changed = result.kind === 'changed' ? result.key : undefined
    this.respondIfLeader({ kind: 'confirmed', changed, readAt: read.at })
  }

  private checkUnused(ids: readonly OperationId[]): void {
    if (ids.some((id) => this.host.replica.machine.mayHaveWritten(id)))
      this.respond(rejected('PERMISSION_DENIED', OTHER_SENDER))
    else this.respondIfLeader({ kind: 'confirmed', changed: undefined, readAt: this.at })
  }

  /** Reads the current conflict log, and checks the lease afterwards. */
  private findConflicts(read: ConflictsRead): void {
    const { machine, environment } = this.host.replica
    const rules = this.rulesOf(read)
    if (rules === undefined) return
    const plan = machine.planConflicts(read, rules, environment.clock.peek())
    if (plan.kind !== 'plan') {
      this.handleNoResult(plan)
      return
    }
    const { clock } = environment
    this.enter('engine_read')
    if (this.endIfAbandoned() || !this.admit(() => this.advance())) return
    readInSnapshot(
      rowsIn(plan.ranges),
      this.call,
      readBytes({ limit: 1, maxBytes: Infinity }, plan.bytes),
      environment,
    ).then(
      (rows) =>
        this.isolated(() => {
          if (rows === undefined) this.respond(abandoned())
          else if (!this.host.canServe) this.redirect()
          else
            this.respondIfLeader({ kind: 'conflicts', ...plan.found(rows), readAt: clock.peek() })
        }),
      (error: unknown) => readFailed(environment, error),
    )
  }

  /**
   * Responds if leadership is confirmed by a lease or a ReadIndex round, and otherwise waits for a
   * round. Call after reading the data.
   */
  private respondIfLeader(reply: ReadReply): void {
    if (this.isConfirmed || this.hasLease()) this.respond({ kind: 'read', reply })
    else this.wait('round')
  }

  private hasLease(): boolean {
    const { raft, environment } = this.host.replica
    const { readMode, monotonic, conditions } = environment
    return readMode === 'lease' && raft.hasLease(monotonic.monotonicMs(), conditions.clockStepMs())
  }

  /** Handles a state machine result without data: waits, loads rows or rejects the read. */
  private handleNoResult(result: NoResult): void {
    switch (result.kind) {
      case 'locked': {
        const { read } = this.call
        if ('keyspace' in read && !this.hasWaitedForLock)
          this.host.replica.load.lockWait({ keyspace: read.keyspace, key: result.key })
        this.wait('lock')
        break
      }
      case 'needs': {
        const { read } = this.call
        if (read.kind === 'get' && read.pop !== undefined && result.fetch.keys.length === 1)
          this.measure(read, result.fetch)
        else this.fetch(result.fetch)
        break
      }
      case 'unwritten':
        this.awaitApply()
        break
      case 'stale-epoch':
        this.respond(rejected('STALE_EPOCH', 'the requested keys are no longer in this shard'))
        break
      case 'too-old':
        this.respond(snapshotTooOld(this.at, result.gcPoint))
        break
    }
  }

  /** Responds with the size of a list that is not cached. A pop would load all of it. */
  private measure({ keyspace, keys: [key] }: GetRead, fetch: RowFetch): void {
    const { environment } = this.host.replica
    storedSize(environment.engines.read, fetch.keys[0]!).then(
      (bytes) => {
        const value = { type: 'int', value: BigInt(bytes) } as const
        const rows = [{ ...readRowOf(keyspace, key!, undefined, ''), value }]
        this.isolated(() =>
          this.respond({ kind: 'read', reply: { kind: 'rows', rows, readAt: this.at } }),
        )
      },
      (error: unknown) => readFailed(environment, error),
    )
  }

  private endIfAbandoned(): boolean {
    if (this.call.isAbandoned !== true) return false
    this.respond(abandoned())
    return true
  }

  private admit(resume: () => void): boolean {
    return admitRead(this.call, this.host.replica.environment, (run) => this.isolated(run), resume)
  }

  /**
   * The charge is corrected as values arrive. If it then does not fit, the read drops them and
   * waits for another turn, once.
   * @param seenBytes the mean size of the values that it dropped
   */
  private fetch(fetch: RowFetch, seenBytes?: number): void {
    const { machine, environment } = this.host.replica
    const { read } = this.call
    const { reads } = environment.pools
    const keepsValues = read.kind === 'get' && read.sizesOnly !== true
    // A range of a list and the retry of a pop need one key's value, whatever its size.
    const maxBytes = keepsValues && read.keys.length > 1 ? LOADED_BYTES_MAX : Infinity
    this.enter('engine_read')
    const { headLoads } = environment
    if (this.endIfAbandoned() || (keepsValues && headLoads.join(fetch, () => this.step()))) return
    if (!this.admit(() => this.fetch(fetch, seenBytes))) return
    const endLoad = keepsValues ? headLoads.begin(fetch) : undefined
    let meanBytes = seenBytes ?? (keepsValues ? machine.meanRowBytes(read.keyspace) : 0)
    const limit = fetch.keys.length + fetch.ranges.length
    const isFirst = seenBytes === undefined
    const firstKeys = isFirst && reads.holders >= UNSAMPLED_READS_MAX ? 1 : KEYS_PER_READ
    const charge = (): number => readBytes({ limit, maxBytes }, meanBytes)
    const mayContinue = (loadedMean: number): boolean => {
      const before = charge()
      meanBytes = Math.max(meanBytes, loadedMean)
      const growth = charge() - before
      if (this.call.isAbandoned === true) return false
      if (isFirst && growth > 0 && reads.holders > 1 && !reads.fits(growth)) return false
      reads.hold(this, charge())
      return true
    }
    reads.hold(this, charge())
    const { applyLimits } = environment
    const engine = environment.engines.read
    const loading = keepsValues
      ? loadRows(engine, fetch, maxBytes, { firstKeys, mayContinue })
      : loadInSlices(engine, fetch, applyLimits, (bytes) => {
          reads.hold(this, readBytes({ limit, maxBytes: 0 }, 0) + bytes)
          return this.call.isAbandoned !== true
        })
    loading.then(
      (result) => {
        endLoad?.()
        reads.release(this)
        if (result === 'stopped') this.isolated(() => this.fetch(fetch, meanBytes))
        else if (result === 'too-large' && this.host.canServe)
          this.respond(rejected('ANSWER_TOO_LARGE', LOAD_LIMIT_MESSAGE))
        else this.stepWith(fetch)
      },
      (error: unknown) => readFailed(environment, error),
    )
  }

  /**
   * Returns the keyspace's rules, or rejects the read if there are none. A keyspace that the shard
   * knows to be dropped has none, even if this node has not received that update.
   */
  private rulesOf({
    keyspace,
  }: GetRead | ScanRead | OrderedRead | ConflictsRead): KeyspaceRules | undefined {
    const { machine, environment } = this.host.replica
    const { settings } = environment.conditions
    const rules = machine.wasDropped(keyspace) ? undefined : settings.keyspaces.get(keyspace)
    const rejection =
      rules === undefined
        ? unknownKeyspaceRejection(settings, keyspace)
        : incompleteRejection(rules, this.call.read.at)
    if (rejection === undefined) return rules
    this.respond(rejection)
    return undefined
  }
}

/**
 * Rejects a read of a restored keyspace at a timestamp before its publication. The imported rows
 * have older timestamps, and a replica on which that timestamp is closed may still lack them.
 */
function incompleteRejection(rules: KeyspaceRules, at: Timestamp): ReadOutcome | undefined {
  const { readableFrom = 0 } = rules
  if (at === 0 || at >= readableFrom) return undefined
  return readableFrom === Infinity
    ? rejected('STALE_EPOCH', `this node does not know yet that keyspace ${rules.id} is restored`)
    : snapshotTooOld(at, readableFrom as Timestamp)
}

/**
 * Whether a row was considered expired at a time above `readBound`. A later leader with a slower
 * clock could still see that row as live.
 */
function expiredBeyond(rows: readonly ReadRow[], readBound: Timestamp, now: Timestamp): boolean {
  if (now <= readBound) return false
  return rows.some(({ expiry }) => expiry !== 0 && expiry > readBound && expiry <= now)
}
