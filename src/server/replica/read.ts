/**
 * One read on its way (docs/design/02-raft.md "Reads"; docs/design/05-transactions.md
 * "Timestamps"). `step` takes it on until it is answered, waits for something, or reads the engine;
 * after any wait everything is read again.
 *
 * A read of the newest versions is evaluated first and vouched for afterwards: the lease is checked
 * _after_ the value has been read, since a process paused in between would otherwise answer from
 * the past. Without a lease (just elected, or `reads: read-index`) it waits for a heartbeat round,
 * and is evaluated when that is confirmed and everything committed by then is applied.
 *
 * A read at a time T waits for (a) a ceiling at or above T, (b) every proposal stamped at or below
 * T, (c) exclusive locks with a prepare stamp at or below T; merging T into the clock (d) puts
 * every later stamp above it. Then the rows as of T can never change again, whichever node leads,
 * so no lease is needed. Where T is closed, (c) alone is left to wait for.
 *
 * A confirmation ends a transaction that only read (docs/design/05-transactions.md "Strict
 * read-only transactions"): it waits as a read at its time does, (a), (b) and (d), then looks
 * whether anything has changed or is locked, and then, last, at the lease.
 */
import type { Timestamp } from '../../base/ids.ts'
import { currentScope, runInScope } from '../../base/request-scope.ts'
import { ANSWER_BYTES_MAX, answerTooLarge } from '../../net/wire/answer-size.ts'
import type { KeyspaceRules } from '../../shard/messages/command.ts'
import type { Read, ReadReply, ReadRow } from '../../shard/messages/request.ts'
import type { ReadElsewhere, ReadTooOld } from '../../shard/reads/reads.ts'
import type { RowFetch } from '../../shard/reads/row-fetch.ts'
import { refused, snapshotTooOld, type ReadCall, type ReadOutcome } from '../calls/calls.ts'
import { rowsBytes } from '../calls/row-bytes.ts'
import { withoutRules } from '../cluster/shard-settings.ts'
import { loadRows } from './engine-rows.ts'
import { readFailed, servingFailed } from './environment.ts'
import { ledElsewhere, type LedReplica } from './led-replica.ts'
import { scanPage } from './scan-page.ts'

type GetRead = Extract<Read, { kind: 'get' }>
type ScanRead = Extract<Read, { kind: 'scan' }>
type ConfirmRead = Extract<Read, { kind: 'confirm' }>
type ConflictsRead = Extract<Read, { kind: 'conflicts' }>

/** One read of many keys takes so many bytes from the engine: more would fill the node's memory. */
const LOOKED_UP_BYTES_MAX = 2 * ANSWER_BYTES_MAX
const TOO_MUCH_TO_READ = `the keys have more than ${LOOKED_UP_BYTES_MAX} bytes together: ask for less at once`

/** Why a machine has no answer. */
type Lack =
  | ReadElsewhere
  | ReadTooOld
  | { readonly kind: 'locked' }
  | { readonly kind: 'needs'; readonly fetch: RowFetch }

/** What a read waits for. */
export type Reason =
  /** A heartbeat round that confirms the leader. */
  | 'round'
  /** The end of a transaction that holds a lock. */
  | 'lock'
  /** A ceiling at or above its time. */
  | 'ceiling'
  /** Its time, which is still ahead. */
  | 'time'
  /** An index of the log that is not applied yet. */
  | 'index'
  /** A split that is proposed and not applied. */
  | 'split'

/** Where a read is answered: at a leader, or at any replica that holds its time closed. */
export interface ReadPlace {
  readonly replica: LedReplica
  /** False: it takes only reads at a time that is closed here. */
  readonly isLeader: boolean
  readonly mayAnswer: boolean
  /** A split is on its way: the child may have changed already what is read here. */
  readonly isSilent: boolean
  /** Timestamp of the oldest write that is proposed here and not applied; `Infinity` = none. */
  readonly firstUnappliedStamp: number
  /** Keeps the read until it may go on. */
  wait(read: ShardRead, reason: Reason): void
}

export class ShardRead {
  readonly call: ReadCall
  /** The read sees what was written up to this time; 0 = newest points. A newest scan has one. */
  at: Timestamp
  /** The read goes on when this index of the log is applied. */
  index = 0
  /** The read waits until then, in monotonic milliseconds. */
  readonly untilMs: number
  private readonly place: ReadPlace
  private readonly scope = currentScope()
  /** A heartbeat round that began after the call arrived was confirmed. */
  private isConfirmed = false
  /** The rows as of its time can never change again. */
  private isSettled: boolean
  /** The rows that the read has asked for, during the one step that uses them. */
  private fetched: RowFetch | undefined = undefined

  constructor(place: ReadPlace, call: ReadCall, untilMs: number) {
    this.place = place
    this.call = call
    this.at = call.read.at
    this.untilMs = untilMs
    this.isSettled = !place.isLeader
    this.chooseTime()
  }

  /** Goes on until it is answered, or must wait. */
  step(): void {
    this.isolated(() => this.advance())
  }

  /** Runs a part of this read, so that an exception in it fails no other request. */
  private isolated(run: () => void): void {
    runInScope(this.scope, () => {
      try {
        run()
      } catch (error) {
        servingFailed(this.place.replica.environment, error)
      }
    })
  }

  private advance(): void {
    const { place, call } = this
    const { read } = call
    if (!place.mayAnswer) this.sendElsewhere()
    else if (place.isSilent) place.wait(this, 'split')
    else if (read.kind === 'conflicts') this.findConflicts(read)
    else if (read.kind === 'get' && this.at === 0) this.getNewest(read)
    else if (!this.isSettled) this.settle()
    else if (read.kind === 'get') this.getAt(read)
    else if (read.kind === 'scan') this.scan(read)
    else if (read.kind === 'confirm') this.confirm(read)
  }

  /** A round has confirmed the leader as of this index of the log. */
  confirmed(index: number): void {
    this.isConfirmed = true
    this.isSettled = false
    this.stepWhenApplied(index)
  }

  /**
   * A transaction that held locks is over. What it wrote is at c, which can be above the time at
   * which a newest scan began: that scan reads at a new time, or it would miss a commit
   * acknowledged before it began.
   */
  unlocked(): void {
    this.chooseTime()
    this.isSettled = !this.place.isLeader
    this.step()
  }

  answer(outcome: ReadOutcome): void {
    const { call } = this
    // Weighed here, before a copy is made for another node: one key may be asked for thousands of
    // times.
    const isRows = outcome.kind === 'read' && outcome.reply.kind === 'rows'
    const bytes = isRows ? rowsBytes(outcome.reply.rows) : 0
    if (bytes <= ANSWER_BYTES_MAX) call.readAnswered(outcome)
    else call.readAnswered(refused('ANSWER_TOO_LARGE', answerTooLarge(bytes).message))
  }

  sendElsewhere(): void {
    this.answer(ledElsewhere(this.place.replica))
  }

  private chooseTime(): void {
    const { read } = this.call
    if (read.kind === 'scan' && read.at === 0) this.at = this.place.replica.environment.clock.now()
  }

  private stepWhenApplied(index: number): void {
    this.index = index
    if (this.place.replica.machine.appliedIndex >= index) this.step()
    else this.place.wait(this, 'index')
  }

  /** Goes on when the rows as of its time can never change again. */
  private settle(): void {
    const { machine, node, environment } = this.place.replica
    const { clockMaxAheadMicros } = environment.conditions.settings.limits
    if (!environment.clock.mergeNear(this.at, clockMaxAheadMicros)) {
      this.awaitTime(2 * clockMaxAheadMicros)
      return
    }
    if (machine.ceiling < this.at) {
      this.place.wait(this, 'ceiling')
      return
    }
    this.isSettled = true
    // Everything proposed so far may be stamped at or below T; what comes later is above it.
    this.stepWhenApplied(node.lastIndex)
  }

  /**
   * Two right clocks may be apart by twice what one may be off: the time comes soon. No right clock
   * shows a later one. A node that guesses the time waits until it knows better.
   */
  private awaitTime(patienceMicros: number): void {
    const { clock, conditions } = this.place.replica.environment
    const { at } = this
    // Cluster time may just have been moved on to where the log is.
    const isSoon = clock.isNear(at, patienceMicros) || at <= clock.peek() + patienceMicros
    if (isSoon || conditions.isTimeGuessed) {
      this.place.wait(this, 'time')
      return
    }
    const aheadMs = Math.round((at - clock.peek()) / 1000)
    this.answer(
      refused(
        'CLOCK_AHEAD',
        `time ${at}, at which is to be read, is ${aheadMs / 1000} s ahead of this shard's leader: some clock is wrong; "kvctl node list" tells whose`,
      ),
    )
  }

  private getNewest(read: GetRead): void {
    const { machine, environment } = this.place.replica
    const rules = this.rulesOf(read)
    if (rules === undefined) return
    const now = environment.clock.pin()
    const result = machine.getNewest(read, rules, now, this.fetched)
    if (result.kind !== 'rows') this.lacks(result)
    else if (expiredBeyond(result.rows, machine.ceiling, now)) this.place.wait(this, 'ceiling')
    else this.vouchForNewest(result.rows, now)
  }

  /** The rows lack the writes in flight, so they are a snapshot only below the first of those. */
  private vouchForNewest(rows: readonly ReadRow[], now: Timestamp): void {
    const { firstUnappliedStamp, replica } = this.place
    const readAt = Math.min(now, firstUnappliedStamp - 1) as Timestamp
    if (expiredBeyond(rows, readAt, now)) this.stepWhenApplied(replica.node.lastIndex)
    else this.vouch({ kind: 'rows', rows, readAt })
  }

  private getAt(read: GetRead): void {
    const { at, fetched } = this
    const rules = this.rulesOf(read)
    if (rules === undefined) return
    const result = this.place.replica.machine.getAt({ ...read, at }, rules, fetched)
    if (result.kind !== 'rows') this.lacks(result)
    else this.answer({ kind: 'read', reply: { kind: 'rows', rows: result.rows, readAt: at } })
  }

  private scan(read: ScanRead): void {
    const { machine, environment } = this.place.replica
    if (this.rulesOf(read) === undefined) return
    // The shard may have split while the read waited. The page would end where the shard ends now,
    // and its gateway would take it for the old end.
    if (this.call.rangeEpoch !== machine.descriptor.epoch.range) {
      this.lacks({ kind: 'stale-epoch' })
      return
    }
    const planned = machine.planScan({ ...read, at: this.at }, this.at)
    if (planned.kind !== 'plan') {
      this.lacks(planned)
      return
    }
    scanPage(planned.plan, environment.engine, read.limit, read.maxBytes).then(
      (page) =>
        this.isolated(() => {
          if (!this.place.mayAnswer) this.sendElsewhere()
          else if (read.at !== 0) this.answer({ kind: 'read', reply: page })
          else this.vouch(page)
        }),
      (error: unknown) => readFailed(environment, error),
    )
  }

  /**
   * Everything that was proposed before is applied, and later commands are stamped above the reads.
   * So what is unchanged now was the newest when the confirmation began, at all shards at once.
   */
  private confirm(read: ConfirmRead): void {
    const { machine, environment } = this.place.replica
    const { clock, conditions } = environment
    const { keyspaces } = conditions.settings
    const now = clock.peek()
    const result = machine.confirm(read.reads, read.ranges, keyspaces, now, this.fetched)
    if (result.kind !== 'unchanged' && result.kind !== 'changed') {
      this.lacks(result)
      return
    }
    const changed = result.kind === 'changed' ? result.key : undefined
    this.vouch({ kind: 'confirmed', changed, readAt: read.at })
  }

  /** Answers with what the log of conflicts holds now; the lease is checked afterwards. */
  private findConflicts(read: ConflictsRead): void {
    const { machine, environment } = this.place.replica
    const rules = this.rulesOf(read)
    if (rules === undefined) return
    const plan = machine.planConflicts(read, rules)
    if (plan.kind !== 'plan') {
      this.lacks(plan)
      return
    }
    const { clock, engine } = environment
    engine.iterate(plan.bounds).then(
      (rows) =>
        this.isolated(() => {
          if (!this.place.mayAnswer) this.sendElsewhere()
          else this.vouch({ kind: 'conflicts', ...plan.found(rows), readAt: clock.peek() })
        }),
      (error: unknown) => readFailed(environment, error),
    )
  }

  /** The value has been read; may it be called the newest? */
  private vouch(reply: ReadReply): void {
    if (this.isConfirmed || this.hasLease()) this.answer({ kind: 'read', reply })
    else this.place.wait(this, 'round')
  }

  private hasLease(): boolean {
    const { node, environment } = this.place.replica
    const { readMode, monotonic, conditions } = environment
    return readMode === 'lease' && node.hasLease(monotonic.monotonicMs(), conditions.clockStepMs())
  }

  /** Why the machine has no answer: the read waits, fetches rows, or is refused. */
  private lacks(result: Lack): void {
    switch (result.kind) {
      case 'locked':
        this.place.wait(this, 'lock')
        break
      case 'needs':
        this.fetch(result.fetch)
        break
      case 'stale-epoch':
        this.answer(refused('STALE_EPOCH', 'what is read is not in this shard any more'))
        break
      case 'too-old':
        this.answer(snapshotTooOld(this.at, result.gcPoint))
        break
    }
  }

  private fetch(fetch: RowFetch): void {
    const { machine, environment } = this.place.replica
    const bytesMax = this.call.read.kind === 'get' ? LOOKED_UP_BYTES_MAX : Infinity
    loadRows(environment.engine, machine, fetch, bytesMax).then(
      (isLoaded) => {
        if (!isLoaded && this.place.mayAnswer) {
          this.answer(refused('ANSWER_TOO_LARGE', TOO_MUCH_TO_READ))
          return
        }
        this.fetched = fetch
        this.step()
        this.fetched = undefined
      },
      (error: unknown) => readFailed(environment, error),
    )
  }

  /**
   * The rules of its keyspace; where there are none the read is refused. A keyspace that the shard
   * knows to be dropped has none, even if this node has not heard of that.
   */
  private rulesOf({ keyspace }: GetRead | ScanRead | ConflictsRead): KeyspaceRules | undefined {
    const { machine, environment } = this.place.replica
    const { settings } = environment.conditions
    const rules = machine.wasDropped(keyspace) ? undefined : settings.keyspaces.get(keyspace)
    if (rules === undefined) this.answer(withoutRules(settings, keyspace))
    return rules
  }
}

/**
 * Whether a row was judged expired by a clock reading that no promise covers yet
 * (docs/design/05-transactions.md "Time to live").
 */
function expiredBeyond(rows: readonly ReadRow[], ceiling: Timestamp, now: Timestamp): boolean {
  if (now <= ceiling) return false
  return rows.some(({ expiry }) => expiry !== 0 && expiry > ceiling && expiry <= now)
}
