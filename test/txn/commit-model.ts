/**
 * A small deterministic simulation of the commit protocol for one transaction id: model
 * participants, a network that loses, duplicates, delays and reorders messages, and coordinators
 * and recoveries that can crash at any point. All randomness comes from one seed. It
 * checks that there is a single decision and that no other outcome is ever reported.
 *
 * The client may use the id a second time, with a later expiry, for the same request or another one
 * and on any shards. Each use must then be atomic by itself.
 *
 * A use may have several coordinators, with the same plan or another one. Each chooses by itself
 * whether a participant goes last, and which.
 */
import assert from 'node:assert/strict'
import { shardId, timestamp, token, type OperationId, type Timestamp } from '../../src/base/ids.ts'
import { SeededRandom } from '../../src/base/random.ts'
import { Coordinator, type CoordinatorActions } from '../../src/txn/coordinator.ts'
import { Recovery } from '../../src/txn/recovery.ts'
import type { Outcome } from '../../src/txn/recovery-actions.ts'
import { TRANSACTION_TIMING, type TransactionTiming } from '../../src/txn/round.ts'
import type { Participant, Rejection } from '../../src/txn/types.ts'
import { BRANCH, ModelShard, type Request, type Response } from './model-shard.ts'

const EXPIRY = timestamp(1_000)
export const ID: OperationId = { client: 'c'.repeat(32), sequence: 7, expiry: EXPIRY }
export const TIMING: TransactionTiming = { ...TRANSACTION_TIMING, giveUpAfterMs: 600_000 }

export function participant(index: number): Participant {
  return { shard: shardId(index + 1), token: token(index * 100) }
}

export function rejection(code: Rejection['code'], message = 'said the participant'): Rejection {
  return { code, message, conflicts: [] }
}

/** One use of the id. */
interface Use {
  readonly expiry: Timestamp
  readonly requestHash: number
  readonly list: readonly Participant[]
}

/** What the coordinators of one use can differ in. */
interface Copy {
  readonly last?: number | undefined
  readonly plan?: number
  readonly requestHash?: number
}

/** A result of a request: a response from the log, a failure, or an unlogged rejection. */
type Reply = Response | { readonly kind: 'lost' | 'hint' }

/** A coordinator or recovery, with the actions observed from it. */
export interface Runner {
  readonly use: Use
  readonly machine: Coordinator | Recovery
  outcome: Outcome | undefined
  /** When it reported, its use had expired, and a later one may have replaced the records. */
  mayMeetLaterUse?: boolean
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
  readonly uses: Use[]
  readonly runners: Runner[] = []
  /** The responses to last steps: `commit`, `abort` or the kind of any other. */
  readonly lastSteps: string[] = []
  nowMs = 0
  /** While true, the network loses and duplicates messages, and leaders reject without logging. */
  faulty = true
  private readonly requestHashes = new Map<Use, Set<number>>()
  private readonly messages: Message[] = []

  constructor(seed: number, size: number) {
    this.random = new SeededRandom(seed)
    for (let index = 0; index < size; index++) this.shards.push(new ModelShard(this.random.fork()))
    const list = this.shards.map((_, index) => participant(index))
    this.uses = [{ expiry: EXPIRY, requestHash: 1, list }]
  }

  /** Adds a use of the id that expires after all earlier ones. */
  reuse(list: readonly Participant[], requestHash: number): Use {
    const use = { expiry: timestamp(this.uses.at(-1)!.expiry + 2 * EXPIRY), requestHash, list }
    this.uses.push(use)
    return use
  }

  startCoordinator(use: Use, copy: Copy = {}): Runner {
    const { list: participants, expiry: plan, requestHash } = use
    const own = { participants, plan, requestHash, anchor: 'any', ...copy } as const
    const options = { ...this.common(use), ...own }
    this.requestHashes.getOrInsert(use, new Set()).add(own.requestHash)
    const make = (actions: CoordinatorActions) => new Coordinator(options, actions, this.nowMs)
    return this.launch(use, make, undefined, copy)
  }

  startRecovery(use: Use, participants = use.list, lookupBy: 'list' | 'keys' = 'list'): Runner {
    const options = { ...this.common(use), participants, lookupBy, anchor: 'all' } as const
    return this.launch(use, (actions) => new Recovery(options, actions, this.nowMs))
  }

  /** The commit timestamps of the shards that have applied the use. */
  commitsOf({ expiry }: Use): Timestamp[] {
    return this.shards.map(({ applied }) => applied.get(expiry)).filter((at) => at !== undefined)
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
    }
  }

  /** Stops all faults and recovers every remaining record until nothing is left to do. */
  heal(): void {
    this.faulty = false
    for (let round = 0; round < 20_000; round++) {
      if (this.live.length === 0 && this.quiet) {
        const rows = this.shards.flatMap(({ row }) => (row?.kind === 'prepared' ? [row] : []))
        if (rows.length === 0) return
        const { expiry } = rows[this.random.integer(0, rows.length - 1)]!
        this.startRecovery(this.uses.find((use) => use.expiry === expiry)!)
        if (this.uses.length > 1) this.sweepCommits()
      }
      this.step()
    }
    assert.fail('LIVE: records are left, or a machine never ends')
  }

  /** After healing, checks that every participant applied the reported outcome. */
  checkEnd(): void {
    for (const use of this.uses) {
      const commits = this.commitsOf(use)
      assert.ok(commits.length === 0 || commits.length === use.list.length, 'ATOM: all or none')
      assert.ok(new Set(commits).size <= 1, 'ATOM: one commit timestamp')
      const plans = this.shards.flatMap(({ appliedPlans }) => appliedPlans.get(use.expiry) ?? [])
      assert.ok(new Set(plans).size <= 1, 'ATOM: one plan of one request')
    }
    for (const { use, outcome, finished, stopped, mayMeetLaterUse } of this.runners) {
      assert.ok(stopped || finished, 'every machine ends')
      if (outcome?.kind === 'aborted' && !mayMeetLaterUse)
        assert.deepEqual(this.commitsOf(use), [], 'reported aborted, but committed')
      if (outcome?.kind !== 'committed') continue
      // The gateway compares the hash to tell its own request from that of another use. A
      // redelivery has no client and reports none.
      const isReported = (each: Use): boolean =>
        (this.requestHashes.get(each) ?? new Set()).has(outcome.requestHash ?? use.requestHash) &&
        this.commitsOf(each)[0] === outcome.at
      assert.ok(this.uses.some(isReported), 'reported committed, but no participant applied it')
      assert.equal(outcome.succeeded, BRANCH, 'reported a different branch than was prepared')
    }
  }

  /**
   * The commit record of one use answers the recovery of another until it has expired and is
   * forgotten. So time passes, and the shards redeliver the commits that await their `forget`.
   */
  private sweepCommits(): void {
    for (const shard of this.shards) {
      const { row } = shard
      shard.clock += EXPIRY / 2
      if (row?.kind !== 'committed' || row.forgotten || shard.clock <= row.expiry) continue
      const use = this.uses.find(({ expiry }) => expiry === row.expiry)!
      const options = { ...this.common(use), participants: use.list, lookupBy: 'list' } as const
      this.launch(
        use,
        (actions) => new Recovery({ ...options, anchor: 'all' }, actions, this.nowMs),
        (recovery) => recovery.deliver(this.nowMs, { at: row.at, succeeded: BRANCH }),
      )
    }
  }

  private common({ expiry }: Use) {
    return {
      id: { ...ID, expiry },
      deadlineMs: this.nowMs + this.random.integer(200, 6_000),
      timing: TIMING,
      latestTimestamp: () => 0,
      random: this.random.fork(),
    }
  }

  private launch<Machine extends Coordinator | Recovery>(
    use: Use,
    make: (actions: CoordinatorActions) => Machine,
    start = (machine: Machine): void => machine.start(this.nowMs),
    { last, ...facts }: Copy = {},
  ): Runner {
    const send = (ticket: number, shard: number, request: Request): void => {
      this.messages.push({ to: 'shard', runner, ticket, shard, request })
    }
    const indexOf = (to: Participant): number => to.shard - 1
    const { list, requestHash } = use
    const prepare = { kind: 'prepare', list, requestHash, ...facts } as const
    const machine = make({
      prepare: (ticket, index) => send(ticket, indexOf(list[index]!), prepare),
      prepareLast: (ticket, step) =>
        send(ticket, indexOf(list[last!]!), { ...prepare, last: step }),
      reroute: (ticket) => this.reroute(runner, ticket),
      resolve: (ticket, to, list) => send(ticket, indexOf(to), { kind: 'resolve', list }),
      commit: (ticket, to, at) => send(ticket, indexOf(to), { kind: 'commit', at }),
      abort: (ticket, to, list, why) =>
        send(ticket, indexOf(to), { kind: 'abort', list, rejection: why }),
      decided: (outcome) => {
        assert.equal(runner.outcome, undefined, 'reported an outcome twice')
        runner.outcome = outcome
        const hasExpired = this.shards.some(({ clock }) => clock > use.expiry)
        runner.mayMeetLaterUse = hasExpired && use !== this.uses.at(-1)
        if (outcome.kind === 'expired' && this.uses.length === 1)
          assert.ok(hasExpired, 'reported expired before any expiry')
      },
      applied: (list) => {
        for (const to of list) {
          const shard = this.shards[indexOf(to)]!
          assert.ok(shard.applied.size > 0, 'said applied by all, but it is not')
          send(0, indexOf(to), { kind: 'forget' })
        }
      },
      contradiction: (message) => assert.ok(this.uses.length > 1, message),
      done: () => {
        assert.ok(!runner.finished, 'done twice')
        assert.ok(runner.outcome !== undefined, 'finished without reporting an outcome')
        runner.finished = true
      },
    })
    const runner: Runner = { use, machine, outcome: undefined, finished: false, stopped: false }
    this.runners.push(runner)
    start(machine)
    return runner
  }

  /** Refreshing the shard map takes time, like a message. */
  private reroute(runner: Runner, ticket: number): void {
    this.messages.push({ to: 'runner', runner, ticket, reply: { kind: 'stale-epoch' } })
  }

  private deliver(message: Message): void {
    if (message.to === 'shard') {
      const reply = this.serve(message.shard, message.runner.use, message.request)
      if (message.request.kind === 'forget') return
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

  private serve(index: number, { expiry }: Use, request: Request): Reply {
    const { random } = this
    if (this.faulty && random.float() < 0.12) {
      const kinds = ['hint', 'lost', 'stale-epoch', 'locked'] as const
      const kind = kinds[random.integer(0, request.kind === 'prepare' ? 3 : 2)]!
      return kind === 'locked' ? { kind, holder: ID } : { kind }
    }
    const shard = this.shards[index]!
    if (request.kind === 'commit' && this.uses.length === 1) {
      const { row } = shard
      assert.ok(row?.kind !== 'rejected', 'ATOM: a commit found an abort record')
      assert.ok(request.at >= (row?.vote.prepareTimestamp ?? 0), 'TS: commit below a prepare')
    }
    const response = shard.apply(expiry, request)
    if (request.kind === 'prepare' && request.last) {
      const outcome = request.last.abortRecord ? 'abort' : 'commit'
      const isFinished = response.kind === 'prepared' && response.isFinished
      this.lastSteps.push(isFinished ? outcome : response.kind)
    }
    return response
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
