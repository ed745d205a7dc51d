/**
 * Drives the sans-I/O state machines of the commit protocol (txn/coordinator.ts, txn/recovery.ts).
 * It sends their messages and runs their timers; all decisions are made by the state machines.
 *
 * A state machine issues actions from inside its event handlers and is not reentrant, but a local
 * leader may respond synchronously. Responses that arrive during an event are therefore queued
 * until the event has finished.
 */
import { HighChurnMap } from '../../../base/high-churn-map.ts'
import type { Clock, Scheduler, Timer } from '../../../base/clock.ts'
import { RingKvError } from '../../../base/errors.ts'
import { operationKey, type OperationId, type Timestamp, type Token } from '../../../base/ids.ts'
import type { Random } from '../../../base/random.ts'
import { runInScope, type RequestScope } from '../../../flow/request-scope.ts'
import type { CommandOf } from '../../../shard/messages/command.ts'
import type { UnforgottenCommit } from '../../../shard/state/outcomes.ts'
import type { CommandReply } from '../../../shard/messages/request.ts'
import { Coordinator, type FinalRejections } from '../../../txn/coordinator.ts'
import type { LastStep } from '../../../txn/last-step.ts'
import type {
  AbortRecord,
  AnchorParticipant,
  Outcome,
  RecoveryActions,
} from '../../../txn/recovery-actions.ts'
import { Recovery } from '../../../txn/recovery.ts'
import { extraTimeMs, timingFor } from '../../../txn/round.ts'
import type {
  Participant,
  Plan,
  Rejection,
  RejectedWrite,
  Vote,
  WriteResult,
} from '../../../txn/types.ts'
import { Deadlines, type Expiring } from '../../../base/deadlines.ts'
import type { ShardRouter } from '../../common/routing/shard-router.ts'

/** Timeout of a prepare or a `forget`, in milliseconds. The state machine then sees a failure. */
const STEP_TIMEOUT_MS = 2_000
/**
 * That of a resolve, a commit or an abort, which is not sent again meanwhile: the router already
 * follows leader changes. These have no backpressure, so copies would keep a leader overloaded.
 */
const COMPLETION_TIMEOUT_MS = 10_000
const TICK_MS = 20
/** Delay between a stale route and the next lookup in the shard map, in milliseconds. */
const REROUTE_PAUSE_MS = 50
/**
 * How long ids are batched for one `forget` command, in milliseconds. That command lets a
 * participant delete its record of a transaction that has committed everywhere; until then every
 * replica keeps the record.
 */
const FORGET_BATCH_MS = 100
const RECOVERY_TIMEOUT_MS = 10_000
/**
 * Maximum number of concurrent recoveries of overdue transactions. Later sweeps report the rest
 * again.
 */
const RECOVERIES_MAX = 64
/**
 * Maximum number of concurrent commit redeliveries. A crashed node can leave thousands of commits
 * that the shards still have to forget.
 */
const REDELIVERIES_MAX = 256

/** The result of a two-phase commit. */
export interface TransactionResult {
  readonly outcome: Outcome
  /**
   * The write results in each participant's vote; undefined if no vote was seen, or only one for
   * another attempt of the same transaction.
   */
  readonly results: readonly (readonly WriteResult[] | undefined)[]
  /** The conflicts that made participants vote no. */
  readonly conflicts: readonly RejectedWrite[]
  /** See `Votes.readsHeldUntil`. */
  readonly readsHeldUntil: number | undefined
  /** See `Votes.validatedRejecters`. */
  readonly validatedRejecters: readonly number[]
}

/** A transaction that is ready to be prepared. */
export interface PlannedTransaction {
  readonly id: OperationId
  /** See `RouteOptions`. */
  readonly mapVersion: number
  /** The participant list that every prepare carries, in the order of `prepares`. */
  readonly participants: readonly Participant[]
  /** The read digest that every prepare carries. */
  readonly plan: Plan
  readonly anchor: AnchorParticipant
  readonly prepares: readonly ParticipantPrepare[]
  readonly last: LastParticipant | undefined
  /** Called if the prepare of this participant has lost to another transaction. */
  readonly onLoss: (index: number) => void
}

/** The participant that goes last (txn/last-step.ts). */
export interface LastParticipant {
  readonly index: number
  readonly commandOf: (
    step: LastStep,
    rejections: FinalRejections,
  ) => CommandOf<'prepare'> | Promise<CommandOf<'prepare'>>
  /** Called if the last step has recorded the outcome. */
  readonly onFinished: (vote: Vote) => void
}

/** The prepare command for one participant. */
export interface ParticipantPrepare {
  readonly participant: Participant
  readonly prepare: CommandOf<'prepare'>
  /** Whether one shard still owns all keys of the prepare. */
  readonly isSingleShard: () => boolean
}

export interface TransactionRunnerOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly router: ShardRouter
  /** See `RecoveryOptions`. */
  readonly latestTimestamp: () => number
  /** Reports a violated protocol invariant. */
  readonly onViolation: (message: string) => void
}

/** The request that waits for an outcome. */
interface Caller {
  readonly deadlineMs: number
  readonly scope: RequestScope | undefined
}

const COMPLETIONS = ['resolve', 'commit', 'abort'] as const

type Machine = Coordinator | Recovery

export class TransactionRunner {
  readonly options: TransactionRunnerOptions
  /** Number of client transactions that have not finished at every participant. */
  committing = 0
  private readonly running = new HighChurnMap<ProtocolExecution, true>()
  /** Executions with a client deadline. The periodic tick is too coarse to enforce it. */
  private readonly deadlines: Deadlines<ProtocolExecution>
  /** Ids under recovery on this node, so that repeated sweeps start only one recovery. */
  private readonly recovering = new Set<string>()
  /**
   * Ids whose commit is being redelivered. They have a separate limit, so that recoveries, which
   * release locks, do not wait behind them.
   */
  private readonly redelivering = new Set<string>()
  /** Ids that have committed at every participant and that the shards may now forget. */
  private forgets: { readonly id: OperationId; readonly token: Token }[] = []
  /** Set while `forgets` is not empty. */
  private forgetTimer: Timer | undefined
  /** Set while any transaction is in flight. */
  private tickTimer: Timer | undefined
  private isClosed = false

  constructor(options: TransactionRunnerOptions) {
    this.options = options
    const { clock, scheduler } = options
    this.deadlines = new Deadlines(clock, scheduler)
  }

  /** Runs two-phase commit. It has a result at the deadline at the latest. */
  commit(planned: PlannedTransaction, { deadlineMs, scope }: Caller): Promise<TransactionResult> {
    const { clock, random, latestTimestamp } = this.options
    const now = clock.monotonicMs()
    const { id, participants, plan, anchor, prepares, last } = planned
    const execution = new ProtocolExecution(this, id, participants, planned, scope)
    this.committing++
    execution.onFinished = () => this.committing--
    const requestHash = prepares[0]?.prepare.requestHash
    const coordinator = new Coordinator(
      {
        id,
        participants,
        plan,
        anchor,
        requestHash,
        last: last?.index,
        latestTimestamp,
        deadlineMs,
        timing: timingFor(participants.length),
        random,
      },
      execution,
      now,
    )
    return new Promise((resolve) => {
      this.awaitDecision(execution, deadlineMs, (outcome) => {
        // Copied, because the coordinator goes on to record the votes that arrive too late.
        const [results, conflicts] = [[...coordinator.results], [...coordinator.conflicts]]
        const { readsHeldUntil, validatedRejecters } = coordinator
        resolve({ outcome, results, conflicts, readsHeldUntil, validatedRejecters })
      })
      this.begin(execution, coordinator, () => coordinator.start(now))
    })
  }

  /**
   * Determines the outcome of an operation id, and completes the transaction if it is unfinished.
   * @param participants derived from the transaction's keys, not taken from a prepare record
   */
  recover(
    id: OperationId,
    participants: readonly Participant[],
    { deadlineMs, scope }: Caller,
  ): Promise<Outcome> {
    const execution = new ProtocolExecution(this, id, participants, undefined, scope)
    const recovery = this.recoveryOf(execution, participants, 'keys', deadlineMs)
    return new Promise((resolve) => {
      this.awaitDecision(execution, deadlineMs, resolve)
      this.begin(execution, recovery, () => recovery.start(this.options.clock.monotonicMs()))
    })
  }

  private awaitDecision(
    execution: ProtocolExecution,
    deadlineMs: number,
    done: (outcome: Outcome) => void,
  ): void {
    execution.onDecided = (outcome) => {
      this.deadlines.remove(execution)
      done(outcome)
    }
    execution.deadlineMs = deadlineMs
    this.deadlines.add(execution)
  }

  /**
   * Recovers a transaction that has held its locks for too long, unless this node is already doing
   * so.
   */
  recoverOverdue(id: OperationId, participants: readonly Participant[]): void {
    this.startInBackground(this.recovering, RECOVERIES_MAX, id, participants, (recovery, now) =>
      recovery.start(now),
    )
  }

  /**
   * Handles a commit whose `forget` was lost. Redelivers the commit, so that the shards can forget
   * it once every participant is known to have applied it.
   */
  redeliver({ id, outcome }: UnforgottenCommit): void {
    this.startInBackground(
      this.redelivering,
      REDELIVERIES_MAX,
      id,
      outcome.participants,
      (recovery, now) => recovery.deliver(now, outcome),
    )
  }

  private startInBackground(
    inFlight: Set<string>,
    limit: number,
    id: OperationId,
    participants: readonly Participant[],
    start: (recovery: Recovery, nowMs: number) => void,
  ): void {
    const key = operationKey(id)
    if (inFlight.has(key) || inFlight.size >= limit) return
    inFlight.add(key)
    const now = this.options.clock.monotonicMs()
    const execution = new ProtocolExecution(this, id, participants, undefined)
    execution.onFinished = () => inFlight.delete(key)
    const recovery = this.recoveryOf(execution, participants, 'list', now + RECOVERY_TIMEOUT_MS)
    this.begin(execution, recovery, () => start(recovery, now))
  }

  private recoveryOf(
    execution: ProtocolExecution,
    participants: readonly Participant[],
    lookupBy: 'list' | 'keys',
    deadlineMs: number,
  ): Recovery {
    const { clock, random, latestTimestamp } = this.options
    const { id } = execution
    return new Recovery(
      {
        id,
        participants,
        lookupBy,
        deadlineMs,
        anchor: 'all',
        latestTimestamp,
        timing: timingFor(participants.length),
        random,
      },
      execution,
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

  /** Stops tracking a finished execution. Called only by `ProtocolExecution`. */
  remove(execution: ProtocolExecution): void {
    this.running.delete(execution)
  }

  /** Queues a `forget` command for each participant. Called only by `ProtocolExecution`. */
  forget(id: OperationId, participants: readonly Participant[]): void {
    if (this.isClosed) return
    for (const { token } of participants) this.forgets.push({ id, token })
    this.forgetTimer ??= this.options.scheduler.after(FORGET_BATCH_MS, () => this.sendForgets())
  }

  private begin(execution: ProtocolExecution, machine: Machine, start: () => void): void {
    execution.machine = machine
    this.running.set(execution, true)
    this.scheduleTick()
    execution.event(start)
  }

  private scheduleTick(): void {
    this.tickTimer ??= this.options.scheduler.after(TICK_MS, () => {
      this.tickTimer = undefined
      this.tick()
      if (this.running.size > 0) this.scheduleTick()
    })
  }

  private tick(): void {
    const now = this.options.clock.monotonicMs()
    for (const execution of [...this.running.keys()]) {
      if (execution.machine.wakeAtMs <= now && this.running.has(execution))
        execution.event(() => execution.machine.tick(now))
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
      // A lost `forget` is not retried. After the id expires, the leaders of the shards that still
      // have the record trigger a redelivery of the commit.
      const command = { kind: 'forget', ids } as const
      const deadlineMs = clock.monotonicMs() + STEP_TIMEOUT_MS
      router.proposeStep(token, command, deadlineMs, () => undefined)
    }
  }
}

/** One coordinator or recovery state machine, and its in-flight messages. */
class ProtocolExecution implements RecoveryActions, Expiring {
  machine!: Machine
  /** Monotonic time at which the client receives whatever is known by then, in milliseconds. */
  deadlineMs = Infinity
  onDecided: (outcome: Outcome) => void = () => undefined
  onFinished: () => void = () => undefined
  private readonly runner: TransactionRunner
  readonly id: OperationId
  /** Undefined for a recovery. */
  private readonly planned: PlannedTransaction | undefined
  private readonly stepTimeoutMs: number
  private readonly scope: RequestScope | undefined
  private isAbandoned = false
  private inEvent = false
  private readonly queued: (() => void)[] = []
  /** The kinds and tickets of the messages, other than prepares, that await their response. */
  private readonly open = new Set<number>()

  constructor(
    runner: TransactionRunner,
    id: OperationId,
    participants: readonly Participant[],
    planned: PlannedTransaction | undefined,
    scope?: RequestScope,
  ) {
    this.scope = scope
    this.runner = runner
    this.id = id
    this.planned = planned
    this.stepTimeoutMs = STEP_TIMEOUT_MS + extraTimeMs(participants.length)
  }

  /** Runs one event of the state machine, followed by any events that were queued during it. */
  event(handler: () => void): void {
    if (!this.isAbandoned) runInScope(this.scope, () => this.runEvents(handler))
  }

  private runEvents(handler: () => void): void {
    if (this.inEvent) {
      this.queued.push(handler)
      return
    }
    this.inEvent = true
    try {
      handler()
      for (let next = this.queued.shift(); next !== undefined; next = this.queued.shift()) next()
    } catch (error) {
      // Recovery by the participants completes the transaction, as it would after a crash of this
      // gateway.
      this.isAbandoned = true
      this.done()
      throw error
    } finally {
      this.inEvent = false
    }
  }

  expired(): void {
    // The state machine must see that its deadline has passed, even if the timer fired slightly
    // early.
    const nowMs = Math.max(this.now, this.deadlineMs)
    this.event(() => this.machine.tick(nowMs))
  }

  // ---- actions of the state machine; `ticket` matches a response to its request

  prepare(ticket: number, index: number): void {
    const { participant, prepare } = this.planned!.prepares[index]!
    this.send(ticket, participant, prepare)
  }

  prepareLast(ticket: number, step: LastStep, rejections: FinalRejections): void {
    const { last, participants } = this.planned!
    const send = (command: CommandOf<'prepare'>): void =>
      this.send(ticket, participants[last!.index]!, command)
    const command = last!.commandOf(step, rejections)
    if (!(command instanceof Promise)) send(command)
    else {
      command.then(
        (built) => this.event(() => send(built)),
        (bug: unknown) =>
          this.event(() => {
            throw bug
          }),
      )
    }
  }

  reroute(ticket: number, index: number): void {
    // Allow time for the new shard map to arrive.
    this.runner.options.scheduler.after(REROUTE_PAUSE_MS, () => {
      const { machine } = this
      if (machine.isDone || !(machine instanceof Coordinator)) return
      const isSingleShard = this.planned!.prepares[index]!.isSingleShard()
      this.event(() => machine.rerouted(this.now, ticket, isSingleShard))
    })
  }

  resolve(ticket: number, participant: Participant, participants: readonly Participant[]): void {
    const tokens = [participant.token]
    this.send(ticket, participant, { kind: 'resolve', id: this.id, participants, tokens })
  }

  commit(ticket: number, participant: Participant, at: Timestamp): void {
    this.send(ticket, participant, { kind: 'commit', id: this.id, at })
  }

  abort(
    ticket: number,
    participant: Participant,
    participants: readonly Participant[],
    rejection: AbortRecord,
  ): void {
    this.send(ticket, participant, {
      kind: 'abort',
      id: this.id,
      participants,
      abortRecord: rejection,
    })
  }

  decided(outcome: Outcome): void {
    this.onDecided(outcome)
  }

  applied(participants: readonly Participant[]): void {
    this.runner.forget(this.id, participants)
  }

  contradiction(message: string): void {
    this.runner.options.onViolation(`transaction ${operationKey(this.id)}: ${message}`)
  }

  done(): void {
    this.runner.remove(this)
    this.onFinished()
    this.onFinished = () => undefined
  }

  // ---- messaging

  private get now(): number {
    return this.runner.options.clock.monotonicMs()
  }

  private send(
    ticket: number,
    participant: Participant,
    command: CommandOf<'prepare' | (typeof COMPLETIONS)[number]>,
  ): void {
    const isPrepare = command.kind === 'prepare'
    const name = isPrepare
      ? undefined
      : ticket * COMPLETIONS.length + COMPLETIONS.indexOf(command.kind)
    if (name !== undefined) {
      if (this.open.has(name)) return
      this.open.add(name)
    }
    const deadlineMs = this.now + (isPrepare ? this.stepTimeoutMs : COMPLETION_TIMEOUT_MS)
    const done = (result: CommandReply | RingKvError): void => {
      if (name !== undefined) this.open.delete(name)
      if (isPrepare) this.reportContention(ticket, result)
      this.event(() => this.onResult(ticket, result))
    }
    const mapVersion = this.planned?.mapVersion
    this.runner.options.router.proposeStep(participant.token, command, deadlineMs, done, {
      mapVersion,
    })
  }

  /** The ticket of a prepare is the index of its participant. */
  private reportContention(index: number, result: CommandReply | RingKvError): void {
    const { last, onLoss } = this.planned!
    if (result instanceof RingKvError) {
      if (result.code === 'RETRY') onLoss(index)
    } else if (result.kind === 'participant') {
      const { response } = result
      if (response.kind === 'prepared' && response.isFinished) last!.onFinished(response)
      else if (response.kind === 'rejected' && response.rejection.code === 'RETRY') onLoss(index)
    }
  }

  private onResult(ticket: number, result: CommandReply | RingKvError): void {
    const { machine, now } = this
    if (!(result instanceof RingKvError)) this.onReply(ticket, result)
    else if (isRejection(result) && machine instanceof Coordinator) {
      const rejection: Rejection = { code: result.code, message: result.message, conflicts: [] }
      machine.rejectedUnlogged(now, ticket, rejection)
    } else machine.failed(now, ticket)
  }

  private onReply(ticket: number, reply: CommandReply): void {
    const { machine, now } = this
    switch (reply.kind) {
      case 'participant':
        machine.onResponse(now, ticket, reply.response)
        break
      case 'done':
      case 'range-deleted':
        machine.acknowledged(now, ticket)
        break
      case 'stale-epoch':
        machine.onResponse(now, ticket, { kind: 'stale-epoch' })
        break
      case 'rejected':
        // The shard rejected the whole prepare, because of a limit or an unknown keyspace.
        if (machine instanceof Coordinator) machine.rejectedUnlogged(now, ticket, reply.rejection)
        else machine.failed(now, ticket)
        break
      case 'written':
      case 'transacted':
      case 'recorded':
      case 'locked':
      case 'deferred':
        machine.failed(now, ticket)
        break
    }
  }
}

/** Whether a leader rejected the request, as opposed to no leader responding. */
function isRejection(result: RingKvError): boolean {
  return !['NO_QUORUM', 'DEADLINE', 'OUTCOME_UNKNOWN', 'INTERNAL'].includes(result.code)
}
