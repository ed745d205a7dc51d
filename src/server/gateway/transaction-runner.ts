/**
 * Runs the state machines of the commit protocol (txn/coordinator.ts, txn/recovery.ts). It sends
 * their messages, and wakes them when they ask for it. The machines decide.
 *
 * A machine's actions happen inside its events and must not re-enter it, but a local leader may
 * answer at once. So answers that come during an event wait until it is over.
 */
import { BusyMap } from '../../base/busy-map.ts'
import type { Clock, Scheduler, Timer } from '../../base/clock.ts'
import { operationKey, type OperationId, type Timestamp, type Token } from '../../base/ids.ts'
import type { Random } from '../../base/random.ts'
import { currentScope, runInScope } from '../../base/request-scope.ts'
import type { Command } from '../../shard/messages/command.ts'
import type { UnforgottenCommit } from '../../shard/state/outcomes.ts'
import type { CommandReply } from '../../shard/messages/request.ts'
import { Coordinator } from '../../txn/coordinator.ts'
import {
  Recovery,
  type AbortRefusal,
  type Outcome,
  type RecoveryActions,
  type Witness,
} from '../../txn/recovery.ts'
import { TRANSACTION_TIMING } from '../../txn/round.ts'
import type { Participant, Plan, Refusal, RefusedWrite, WriteResult } from '../../txn/types.ts'
import { Deadlines, type Expiring } from '../calls/deadlines.ts'
import type { RoutedResult } from '../routing/routed-request.ts'
import type { ShardRouter } from '../routing/shard-router.ts'

/** How long a message of the protocol may take before its machine hears that it failed. */
const STEP_TIMEOUT_MS = 2_000
const TICK_MS = 20
/** How long after a stale route the run looks at the map again. */
const REROUTE_PAUSE_MS = 50
/** How long ids gather for one `forget`. Every replica keeps their outcomes until then. */
const FORGET_AFTER_MS = 100
const RECOVERY_TIMEOUT_MS = 10_000
/** Most recoveries of overdue transactions at once. Later sweeps bring the others again. */
const RECOVERIES_MAX = 64
/**
 * Most commits that are delivered again at once. A node that died can have left thousands that the
 * shards have to forget.
 */
const DELIVERIES_MAX = 256

/** How a transaction over several shards ended. */
export interface TransactionResult {
  readonly outcome: Outcome
  /**
   * By participant, the results that its vote named; undefined if no vote was seen, or only one for
   * another sending of the same transaction.
   */
  readonly results: readonly (readonly WriteResult[] | undefined)[]
  /** The conflicts for which participants refused. */
  readonly conflicts: readonly RefusedWrite[]
}

/** A transaction that is ready to be prepared. */
export interface PlannedTransaction {
  readonly id: OperationId
  /** The participants of the parts, in their order, as each prepare names them. */
  readonly participants: readonly Participant[]
  /** The digest that each prepare names. */
  readonly plan: Plan
  readonly witness: Witness
  readonly parts: readonly TransactionPart[]
}

/** One participant's part of a transaction. */
export interface TransactionPart {
  readonly participant: Participant
  readonly prepare: Extract<Command, { kind: 'prepare' }>
  /** Whether one shard still owns all its keys. */
  readonly whole: () => boolean
}

export interface TransactionRunnerOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly router: ShardRouter
  /** An invariant of the protocol is broken: this must be reported. */
  readonly contradiction: (message: string) => void
}

type Machine = Coordinator | Recovery

export class TransactionRunner {
  readonly options: TransactionRunnerOptions
  /** How many transactions of clients are not over at every participant. */
  committing = 0
  private readonly running = new BusyMap<Run, true>()
  /** Runs whose client waits for an answer by its deadline. Ticks are too coarse for that. */
  private readonly deadlines: Deadlines<Run>
  /** Ids that are being recovered here, so that ten sweeps start one recovery. */
  private readonly recovering = new Set<string>()
  /**
   * Ids of commits that are delivered again here. They have a limit of their own, so that held
   * locks need not wait behind them.
   */
  private readonly delivering = new Set<string>()
  /** Ids that are committed everywhere, which the shards may forget. */
  private forgets: { readonly id: OperationId; readonly token: Token }[] = []
  /** Runs while there are such ids. */
  private forgetTimer: Timer | undefined
  /** Runs while a transaction is under way. */
  private tickTimer: Timer | undefined
  private isClosed = false

  constructor(options: TransactionRunnerOptions) {
    this.options = options
    const { clock, scheduler } = options
    this.deadlines = new Deadlines(clock, scheduler)
  }

  /** Commits over several shards; `done` is called exactly once, by the deadline at the latest. */
  commit(
    { id, participants, plan, witness, parts }: PlannedTransaction,
    deadlineMs: number,
    done: (result: TransactionResult) => void,
  ): void {
    const { clock, random } = this.options
    const now = clock.monotonicMs()
    const run = new Run(this, id, parts)
    this.committing++
    run.ended = () => this.committing--
    const coordinator = new Coordinator(
      { id, participants, plan, witness, deadlineMs, timing: TRANSACTION_TIMING, random },
      run,
      now,
    )
    run.decide = (outcome) => {
      this.deadlines.remove(run)
      const { results, conflicts } = coordinator
      done({ outcome, results, conflicts })
    }
    run.deadlineMs = deadlineMs
    this.deadlines.add(run)
    this.begin(run, coordinator, () => coordinator.start(now))
  }

  /** Finds out what became of an id, and finishes it on the way. */
  recover(
    id: OperationId,
    participants: readonly Participant[],
    askedBy: 'list' | 'keys',
    deadlineMs: number,
    done: (outcome: Outcome) => void,
  ): void {
    const run = new Run(this, id, [])
    run.decide = (outcome) => {
      this.deadlines.remove(run)
      done(outcome)
    }
    run.deadlineMs = deadlineMs
    this.deadlines.add(run)
    const recovery = this.recoveryOf(run, participants, askedBy, deadlineMs)
    this.begin(run, recovery, () => recovery.start(this.options.clock.monotonicMs()))
  }

  /** Recovers an id that holds locks for too long, unless this node is at it already. */
  recoverOverdue(id: OperationId, participants: readonly Participant[]): void {
    this.background(this.recovering, RECOVERIES_MAX, id, participants, (recovery, now) =>
      recovery.start(now),
    )
  }

  /**
   * The `forget` of this commit was lost. Delivers the commit again, so that the shards can forget
   * it once every participant has surely applied it.
   */
  deliverAgain({ id, outcome }: UnforgottenCommit): void {
    this.background(this.delivering, DELIVERIES_MAX, id, outcome.participants, (recovery, now) =>
      recovery.deliver(now, outcome),
    )
  }

  private background(
    underWay: Set<string>,
    most: number,
    id: OperationId,
    participants: readonly Participant[],
    start: (recovery: Recovery, nowMs: number) => void,
  ): void {
    const key = operationKey(id)
    if (underWay.has(key) || underWay.size >= most) return
    underWay.add(key)
    const now = this.options.clock.monotonicMs()
    const run = new Run(this, id, [])
    run.ended = () => underWay.delete(key)
    const recovery = this.recoveryOf(run, participants, 'list', now + RECOVERY_TIMEOUT_MS)
    this.begin(run, recovery, () => start(recovery, now))
  }

  private recoveryOf(
    run: Run,
    participants: readonly Participant[],
    askedBy: 'list' | 'keys',
    deadlineMs: number,
  ): Recovery {
    const { clock, random } = this.options
    const { id } = run
    return new Recovery(
      {
        ...{ id, participants, askedBy, deadlineMs },
        witness: 'all',
        timing: TRANSACTION_TIMING,
        random,
      },
      run,
      clock.monotonicMs(),
    )
  }

  close(): void {
    this.isClosed = true
    this.forgetTimer?.cancel()
    this.tickTimer?.cancel()
    this.running.clear()
    this.deadlines.drop()
  }

  /** For runs only. */
  ended(run: Run): void {
    this.running.delete(run)
  }

  /** For runs only. */
  forget(id: OperationId, participants: readonly Participant[]): void {
    if (this.isClosed) return
    for (const { token } of participants) this.forgets.push({ id, token })
    this.forgetTimer ??= this.options.scheduler.after(FORGET_AFTER_MS, () => this.sendForgets())
  }

  private begin(run: Run, machine: Machine, start: () => void): void {
    run.machine = machine
    this.running.set(run, true)
    this.planTick()
    run.event(start)
  }

  private planTick(): void {
    this.tickTimer ??= this.options.scheduler.after(TICK_MS, () => {
      this.tickTimer = undefined
      this.tick()
      if (this.running.size > 0) this.planTick()
    })
  }

  private tick(): void {
    const now = this.options.clock.monotonicMs()
    for (const run of [...this.running.keys()]) {
      if (run.machine.wakeAtMs <= now && this.running.has(run))
        run.event(() => run.machine.tick(now))
    }
  }

  private sendForgets(): void {
    const { router, clock } = this.options
    const byShard = new Map<number, { readonly token: Token; readonly ids: OperationId[] }>()
    for (const { token, id } of this.forgets) {
      const slot = router.options.cluster.view.shards.slotOf(token)
      const group = byShard.get(slot)
      if (group === undefined) byShard.set(slot, { token, ids: [id] })
      else group.ids.push(id)
    }
    this.forgets = []
    this.forgetTimer = undefined
    for (const { token, ids } of byShard.values()) {
      // A lost forget is not repeated. Past the expiry of the id, the leaders of the shards that
      // still know it have the commit delivered again.
      router.send({
        token,
        command: { kind: 'forget', ids },
        read: undefined,
        deadlineMs: clock.monotonicMs() + STEP_TIMEOUT_MS,
        resent: false,
        step: true,
        done: () => undefined,
      })
    }
  }
}

/** One machine, and its messages that are under way. */
class Run implements RecoveryActions, Expiring {
  machine!: Machine
  /** When the client gets what is known by then, in monotonic milliseconds. */
  deadlineMs = Infinity
  decide: (outcome: Outcome) => void = () => undefined
  ended: () => void = () => undefined
  private readonly runner: TransactionRunner
  readonly id: OperationId
  private readonly parts: readonly TransactionPart[]
  private readonly scope = currentScope()
  private isAbandoned = false
  private inEvent = false
  private readonly queued: (() => void)[] = []

  constructor(runner: TransactionRunner, id: OperationId, parts: readonly TransactionPart[]) {
    this.runner = runner
    this.id = id
    this.parts = parts
  }

  /** Runs one event of the machine, then the events that came during it. */
  event(run: () => void): void {
    if (!this.isAbandoned) runInScope(this.scope, () => this.runEvents(run))
  }

  private runEvents(run: () => void): void {
    if (this.inEvent) {
      this.queued.push(run)
      return
    }
    this.inEvent = true
    try {
      run()
      for (let next = this.queued.shift(); next !== undefined; next = this.queued.shift()) next()
    } catch (error) {
      // As after a crash of this gateway, the participants' recovery finishes the transaction.
      this.isAbandoned = true
      this.done()
      throw error
    } finally {
      this.inEvent = false
    }
  }

  expired(): void {
    // The machine must see that its deadline has passed, also if the clock reads a little less.
    const nowMs = Math.max(this.now, this.deadlineMs)
    this.event(() => this.machine.tick(nowMs))
  }

  // ---- actions of the machine

  prepare(ticket: number, index: number): void {
    const { participant, prepare } = this.parts[index]!
    this.send(ticket, participant, prepare)
  }

  reroute(ticket: number, index: number): void {
    // The new map may be on its way: give it time to come.
    this.runner.options.scheduler.after(REROUTE_PAUSE_MS, () => {
      const { machine } = this
      if (machine.over || !(machine instanceof Coordinator)) return
      const whole = this.parts[index]!.whole()
      this.event(() => machine.rerouted(this.now, ticket, whole))
    })
  }

  resolve(ticket: number, participant: Participant, list: readonly Participant[]): void {
    const tokens = [participant.token]
    this.send(ticket, participant, { kind: 'resolve', id: this.id, participants: list, tokens })
  }

  commit(ticket: number, participant: Participant, at: Timestamp): void {
    this.send(ticket, participant, { kind: 'commit', id: this.id, at })
  }

  abort(
    ticket: number,
    participant: Participant,
    list: readonly Participant[],
    refusal: AbortRefusal,
  ): void {
    this.send(ticket, participant, { kind: 'abort', id: this.id, participants: list, refusal })
  }

  decided(outcome: Outcome): void {
    this.decide(outcome)
  }

  applied(list: readonly Participant[]): void {
    this.runner.forget(this.id, list)
  }

  contradiction(message: string): void {
    this.runner.options.contradiction(`transaction ${operationKey(this.id)}: ${message}`)
  }

  done(): void {
    this.runner.ended(this)
    this.ended()
    this.ended = () => undefined
  }

  // ----

  private get now(): number {
    return this.runner.options.clock.monotonicMs()
  }

  private send(ticket: number, participant: Participant, command: Command): void {
    this.runner.options.router.send({
      token: participant.token,
      command,
      read: undefined,
      deadlineMs: this.now + STEP_TIMEOUT_MS,
      resent: false,
      step: true,
      done: (result) => this.event(() => this.answered(ticket, result)),
    })
  }

  private answered(ticket: number, result: RoutedResult): void {
    const { machine, now } = this
    if (result.kind === 'reply') this.replied(ticket, result.reply)
    else if (result.kind === 'failed' && isRefusal(result) && machine instanceof Coordinator) {
      const refusal: Refusal = { code: result.code, message: result.message, conflicts: [] }
      machine.refusedUnlogged(now, ticket, refusal)
    } else machine.failed(now, ticket)
  }

  private replied(ticket: number, reply: CommandReply): void {
    const { machine, now } = this
    switch (reply.kind) {
      case 'participant':
        machine.answer(now, ticket, reply.answer)
        break
      case 'done':
      case 'range-deleted':
        machine.acknowledged(now, ticket)
        break
      case 'stale-epoch':
        machine.answer(now, ticket, { kind: 'stale-epoch' })
        break
      case 'refused':
        // A limit or an unknown keyspace: the shard said no to the whole prepare.
        if (machine instanceof Coordinator) machine.refusedUnlogged(now, ticket, reply.refusal)
        else machine.failed(now, ticket)
        break
      case 'written':
      case 'transacted':
      case 'recorded':
      case 'locked':
        machine.failed(now, ticket)
        break
    }
  }
}

/** Whether a leader refused; false if no leader answered. */
function isRefusal(result: Extract<RoutedResult, { kind: 'failed' }>): boolean {
  return !['NO_QUORUM', 'DEADLINE', 'OUTCOME_UNKNOWN', 'INTERNAL'].includes(result.code)
}
