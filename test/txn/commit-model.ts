/**
 * A small deterministic simulation of the commit protocol for one transaction id: model
 * participants, a network that loses, duplicates, delays and reorders messages, and coordinators
 * and recoveries that can crash at any point. All randomness comes from one seed. It continuously
 * checks that there is a single decision and that no other outcome is ever reported.
 */
import assert from 'node:assert/strict'
import { shardId, timestamp, token, type OperationId, type Timestamp } from '../../src/base/ids.ts'
import { SeededRandom } from '../../src/base/random.ts'
import { Coordinator, type CoordinatorActions } from '../../src/txn/coordinator.ts'
import { Recovery } from '../../src/txn/recovery.ts'
import type { AbortRecord, Outcome } from '../../src/txn/recovery-actions.ts'
import { TRANSACTION_TIMING, type TransactionTiming } from '../../src/txn/round.ts'
import {
  NO_PLAN,
  type Participant,
  type ParticipantResponse,
  type Rejection,
} from '../../src/txn/types.ts'
import { sameParticipants } from '../../src/txn/votes.ts'

const EXPIRY = timestamp(1_000)
export const ID: OperationId = { client: 'c'.repeat(32), sequence: 7, expiry: EXPIRY }
export const TIMING: TransactionTiming = { ...TRANSACTION_TIMING, giveUpAfterMs: 600_000 }

export function participant(index: number): Participant {
  return { shard: shardId(index + 1), token: token(index * 100) }
}

export function rejection(code: Rejection['code'], message = 'said the participant'): Rejection {
  return { code, message, conflicts: [] }
}

/**
 * The branch that the modeled transaction took. It is not the default, so losing it is detected.
 */
const BRANCH = false

type Request =
  | { readonly kind: 'prepare'; readonly list: readonly Participant[] }
  | { readonly kind: 'resolve'; readonly list: readonly Participant[] }
  | { readonly kind: 'commit'; readonly at: Timestamp }
  | {
      readonly kind: 'abort'
      readonly list: readonly Participant[]
      readonly rejection: AbortRecord
    }

/**
 * A result of a request: a response from the log, a bare acknowledgment, or an unlogged rejection.
 */
type Reply = ParticipantResponse | { readonly kind: 'done' | 'lost' | 'hint' }

type Row =
  | {
      readonly kind: 'prepared'
      readonly vote: Extract<ParticipantResponse, { kind: 'prepared' }>
    }
  | { readonly kind: 'committed'; readonly at: Timestamp; readonly list: readonly Participant[] }
  | { readonly kind: 'rejected'; readonly rejection: Rejection }

/** One shard's replicated state for the id. Each call is an applied log entry. */
export class ModelShard {
  row: Row | undefined
  clock: number
  /** Times at which a commit took effect here. */
  readonly applied: Timestamp[] = []
  /** Whether every participant is known to have applied the commit. */
  mayForget = false
  private readonly random: SeededRandom

  constructor(random: SeededRandom) {
    this.random = random
    this.clock = random.integer(1, 40)
  }

  get expired(): boolean {
    return this.clock > EXPIRY
  }

  apply(request: Request): Reply {
    this.clock += this.random.integer(1, 5)
    switch (request.kind) {
      case 'prepare':
        return this.prepare(request.list)
      case 'resolve':
        return this.recorded(request.list) ?? this.reject(rejection('RETRY', 'fenced'))
      case 'commit':
        return this.commit(request.at)
      case 'abort':
        return this.abort(request.list, request.rejection)
    }
  }

  /**
   * Drops what may be dropped: expired abort records and commits that all participants applied, but
   * never a prepare record.
   */
  collect(): void {
    if (!this.expired || this.row === undefined) return
    if (this.row.kind === 'rejected' || (this.row.kind === 'committed' && this.mayForget)) {
      this.row = undefined
    }
  }

  private prepare(list: readonly Participant[]): ParticipantResponse {
    if (this.row !== undefined) return this.recorded(list)!
    if (this.expired) return { kind: 'no-vote', code: 'OUTCOME_EXPIRED' }
    if (this.random.float() < 0.1) return this.reject(rejection('CONFLICT'))
    const prepareTimestamp = timestamp(this.clock)
    const leastExpiry =
      this.random.float() < 0.8
        ? timestamp(0)
        : timestamp(prepareTimestamp + this.random.integer(1, 60))
    const response = {
      kind: 'prepared',
      prepareTimestamp,
      leastExpiry,
      participants: list,
      succeeded: BRANCH,
      plan: NO_PLAN,
      results: [],
    } as const
    this.row = { kind: 'prepared', vote: response }
    return response
  }

  private commit(at: Timestamp): Reply {
    assert.notEqual(this.row?.kind, 'rejected', 'ATOM: a commit found an abort record')
    if (this.row?.kind === 'prepared') {
      const { prepareTimestamp, leastExpiry } = this.row.vote
      assert.ok(at >= prepareTimestamp, 'TS: commit below a prepare timestamp')
      assert.ok(leastExpiry === 0 || at < leastExpiry, 'committed past an expiry that it built on')
      this.row = { kind: 'committed', at, list: this.row.vote.participants }
      this.clock = Math.max(this.clock, at)
      this.applied.push(at)
    }
    return this.random.float() < 0.5 ? { kind: 'done' } : (this.recorded([]) ?? { kind: 'done' })
  }

  private abort(list: readonly Participant[], why: AbortRecord): ParticipantResponse {
    if (this.row?.kind === 'prepared' && sameParticipants(this.row.vote.participants, list)) {
      return this.reject({ ...why, conflicts: [] }, true)
    }
    return this.recorded(list) ?? this.reject({ ...why, conflicts: [] })
  }

  /** The response from the outcome table; undefined if an abort record must be written. */
  private recorded(list: readonly Participant[]): ParticipantResponse | undefined {
    const { row } = this
    if (row === undefined) return this.expired ? { kind: 'gone' } : undefined
    if (row.kind === 'committed') {
      const { at, list: participants } = row
      return { kind: 'committed', at, succeeded: BRANCH, participants, outcomes: [] }
    }
    if (row.kind === 'rejected') return { kind: 'rejected', rejection: row.rejection }
    const { participants } = row.vote
    return list.length === 0 || sameParticipants(list, participants)
      ? row.vote
      : { kind: 'other-list', participants }
  }

  private reject(why: Rejection, dropsRecord = false): ParticipantResponse {
    assert.ok(
      this.row === undefined || dropsRecord,
      'an abort record must not overwrite another record',
    )
    this.row = { kind: 'rejected', rejection: why }
    return { kind: 'rejected', rejection: why }
  }
}

/** A coordinator or recovery, with the actions observed from it. */
export interface Runner {
  readonly machine: Coordinator | Recovery
  outcome: Outcome | undefined
  finished: boolean
  stopped: boolean
}

type Message =
  | {
      readonly to: 'shard'
      readonly runner: Runner
      readonly ticket: number
      readonly shard: number
      readonly request: Request
    }
  | {
      readonly to: 'runner'
      readonly runner: Runner
      readonly ticket: number
      readonly reply: Reply
    }

export class World {
  readonly random: SeededRandom
  readonly shards: ModelShard[] = []
  readonly list: readonly Participant[]
  readonly runners: Runner[] = []
  nowMs = 0
  /** While true, the network loses and duplicates messages, and leaders reject without logging. */
  faulty = true
  private readonly messages: Message[] = []

  constructor(seed: number, size: number) {
    this.random = new SeededRandom(seed)
    for (let index = 0; index < size; index++) this.shards.push(new ModelShard(this.random.fork()))
    this.list = this.shards.map((_, index) => participant(index))
  }

  startCoordinator(): Runner {
    return this.launch(
      (actions) =>
        new Coordinator(
          {
            ...this.common(this.random.integer(200, 6_000)),
            participants: this.list,
            plan: NO_PLAN,
            anchor: 'any',
          },
          actions,
          this.nowMs,
        ),
    )
  }

  startRecovery(participants = this.list, askedBy: 'list' | 'keys' = 'list'): Runner {
    return this.launch(
      (actions) =>
        new Recovery(
          {
            ...this.common(this.random.integer(200, 6_000)),
            participants,
            lookupBy: askedBy,
            anchor: 'all',
          },
          actions,
          this.nowMs,
        ),
    )
  }

  stop(runner: Runner): void {
    runner.stopped = true
  }

  get live(): Runner[] {
    return this.runners.filter((runner) => !runner.stopped && !runner.finished)
  }

  get quiet(): boolean {
    return this.messages.length === 0
  }

  /** Performs one random event. */
  step(): void {
    const { random } = this
    if (this.messages.length > 0 && random.float() < 0.85) {
      const at = random.integer(0, this.messages.length - 1)
      const message = this.messages[at]!
      if (!this.faulty || random.float() >= 0.1) this.messages.splice(at, 1)
      if (!this.faulty || random.float() >= 0.1) this.deliver(message)
    } else if (random.float() < 0.9) {
      this.passTime()
    } else {
      const shard = this.shards[random.integer(0, this.shards.length - 1)]!
      if (this.faulty && random.float() < 0.15) shard.clock += random.integer(0, 1_200)
      shard.collect()
    }
    this.check()
  }

  /** Stops all faults and recovers every remaining record until nothing is left to do. */
  heal(): void {
    this.faulty = false
    for (let round = 0; round < 20_000; round++) {
      if (this.live.length === 0 && this.quiet) {
        const holder = this.shards.find((shard) => shard.row?.kind === 'prepared')
        if (holder?.row?.kind !== 'prepared') return
        this.startRecovery(holder.row.vote.participants)
      }
      this.step()
    }
    assert.fail('LIVE: records are left, or a machine never ends')
  }

  check(): void {
    const times = new Set(this.shards.flatMap((shard) => shard.applied))
    assert.ok(times.size <= 1, 'ATOM: one commit timestamp')
    for (const shard of this.shards) assert.ok(shard.applied.length <= 1, 'ONCE: applied once')
    const reported = new Set(this.runners.map(({ outcome }) => outcome?.kind))
    assert.ok(
      !(reported.has('committed') && reported.has('aborted')),
      'reported both committed and aborted',
    )
    assert.ok(!(times.size > 0 && reported.has('aborted')), 'reported aborted, but committed')
    assert.ok(
      !reported.has('expired') || this.shards.some((shard) => shard.expired),
      'reported expired before any expiry',
    )
  }

  /** After healing, checks that every participant applied the reported outcome. */
  checkEnd(): void {
    this.check()
    const committed = this.shards.some((shard) => shard.applied.length > 0)
    for (const shard of this.shards) {
      assert.equal(shard.applied.length > 0, committed, 'ATOM: all or none')
    }
    for (const { outcome, finished, stopped } of this.runners) {
      assert.ok(stopped || finished, 'every machine ends')
      if (outcome?.kind === 'committed') {
        assert.ok(committed, 'reported committed, but no participant applied it')
        assert.equal(this.shards[0]!.applied[0], outcome.at)
        assert.equal(outcome.succeeded, BRANCH, 'reported a different branch than was prepared')
      }
    }
  }

  private common(deadlineInMs: number) {
    return {
      id: ID,
      deadlineMs: this.nowMs + deadlineInMs,
      timing: TIMING,
      random: this.random.fork(),
    }
  }

  private launch(make: (actions: CoordinatorActions) => Coordinator | Recovery): Runner {
    const send = (ticket: number, shard: number, request: Request): void => {
      this.messages.push({ to: 'shard', runner, ticket, shard, request })
    }
    const indexOf = (to: Participant): number => to.shard - 1
    const machine = make({
      prepare: (ticket, index) => send(ticket, index, { kind: 'prepare', list: this.list }),
      reroute: (ticket) => this.reroute(runner, ticket),
      resolve: (ticket, to, list) => send(ticket, indexOf(to), { kind: 'resolve', list }),
      commit: (ticket, to, at) => send(ticket, indexOf(to), { kind: 'commit', at }),
      abort: (ticket, to, list, why) =>
        send(ticket, indexOf(to), { kind: 'abort', list, rejection: why }),
      decided: (outcome) => {
        assert.equal(runner.outcome, undefined, 'reported an outcome twice')
        runner.outcome = outcome
      },
      applied: (list) => {
        for (const to of list) {
          const shard = this.shards[indexOf(to)]!
          assert.equal(shard.applied.length, 1, 'said applied by all, but it is not')
          shard.mayForget = true
        }
      },
      contradiction: (message) => assert.fail(message),
      done: () => {
        assert.ok(!runner.finished, 'done twice')
        assert.ok(runner.outcome !== undefined, 'finished without reporting an outcome')
        runner.finished = true
      },
    })
    const runner: Runner = { machine, outcome: undefined, finished: false, stopped: false }
    this.runners.push(runner)
    machine.start(this.nowMs)
    return runner
  }

  /** Refreshing the shard map takes time, like a message. */
  private reroute(runner: Runner, ticket: number): void {
    this.messages.push({ to: 'runner', runner, ticket, reply: { kind: 'stale-epoch' } })
  }

  private deliver(message: Message): void {
    if (message.to === 'shard') {
      const reply = this.serve(message.shard, message.request)
      this.messages.push({
        to: 'runner',
        runner: message.runner,
        ticket: message.ticket,
        reply,
      })
    } else if (!message.runner.stopped) {
      this.hand(message.runner.machine, message.ticket, message.reply)
    }
  }

  private serve(index: number, request: Request): Reply {
    const { random } = this
    if (this.faulty && random.float() < 0.12) {
      const kinds = ['hint', 'lost', 'stale-epoch', 'locked'] as const
      const kind = kinds[random.integer(0, request.kind === 'prepare' ? 3 : 2)]!
      return kind === 'locked' ? { kind, holder: ID } : { kind }
    }
    return this.shards[index]!.apply(request)
  }

  private hand(machine: Coordinator | Recovery, ticket: number, reply: Reply): void {
    const { nowMs } = this
    switch (reply.kind) {
      case 'done':
        machine.acknowledged(nowMs, ticket)
        break
      case 'lost':
        machine.failed(nowMs, ticket)
        break
      case 'hint':
        if (machine instanceof Recovery) machine.failed(nowMs, ticket)
        else machine.rejectedUnlogged(nowMs, ticket, rejection('OVERLOADED'))
        break
      case 'stale-epoch':
        if (machine instanceof Coordinator && this.random.float() < 0.5) {
          machine.rerouted(nowMs, ticket, this.random.float() < 0.5)
        } else {
          machine.onResponse(nowMs, ticket, reply)
        }
        break
      default:
        machine.onResponse(nowMs, ticket, reply)
    }
  }

  private passTime(): void {
    const wakes = this.live.map(({ machine }) => machine.wakeAtMs)
    const earliest = Math.min(...wakes)
    this.nowMs =
      Number.isFinite(earliest) && this.random.float() < 0.7
        ? Math.max(this.nowMs, earliest)
        : this.nowMs + this.random.integer(1, 300)
    for (const { machine } of this.live) machine.tick(this.nowMs)
  }
}
