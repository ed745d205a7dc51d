/**
 * The participant of the commit model: what one shard knows about one sequence number. A client may
 * use that number again with a later expiry, so every request names its use by its expiry.
 */
import assert from 'node:assert/strict'
import { timestamp, type Timestamp } from '../../src/base/ids.ts'
import type { Random } from '../../src/base/random.ts'
import type { LastStep } from '../../src/txn/last-step.ts'
import type { AbortRecord } from '../../src/txn/recovery-actions.ts'
import type { Participant, ParticipantResponse, Vote } from '../../src/txn/types.ts'
import { sameParticipants } from '../../src/txn/votes.ts'

/** The branch that the transaction took. It is not the default, so losing it is detected. */
export const BRANCH = false

type List = readonly Participant[]

export interface Prepare {
  readonly kind: 'prepare'
  readonly list: List
  readonly requestHash: number
  /** Default: the expiry. */
  readonly plan?: number
  readonly last?: LastStep
}

export type Request =
  | Prepare
  | { readonly kind: 'resolve'; readonly list: List }
  | { readonly kind: 'commit'; readonly at: Timestamp }
  | { readonly kind: 'abort'; readonly list: List; readonly rejection: AbortRecord }
  | { readonly kind: 'forget' }

export type Response = ParticipantResponse | { readonly kind: 'done' }

type Row = { readonly expiry: Timestamp } & (
  | { readonly kind: 'prepared'; readonly vote: Vote }
  | { readonly kind: 'committed'; readonly vote: Vote; readonly at: Timestamp; forgotten: boolean }
  | { readonly kind: 'rejected'; readonly why: AbortRecord }
)

const DONE = { kind: 'done' } as const
const EXPIRED: AbortRecord = { code: 'RETRY', message: 'expired' }
const FENCED: AbortRecord = { code: 'RETRY', message: 'fenced' }

/** Each call of `apply` is an applied log entry. */
export class ModelShard {
  row: Row | undefined
  clock: number
  /** The commit timestamp of each use that took effect here, by its expiry. */
  readonly applied = new Map<Timestamp, Timestamp>()
  /** The plan and the request that each of those has applied. */
  readonly appliedPlans = new Map<Timestamp, string>()
  /** The latest expiry of a use that was answered from the row of an earlier one. */
  private fencedUntil = 0
  private readonly random: Pick<Random, 'float' | 'integer'>

  constructor(random: Pick<Random, 'float' | 'integer'>) {
    this.random = random
    this.clock = random.integer(1, 40)
  }

  apply(expiry: Timestamp, request: Request): Response {
    if (request.kind === 'prepare' && request.last)
      this.clock = Math.max(this.clock, request.last.after)
    this.clock += this.random.integer(1, 5)
    this.collect()
    const { row } = this
    if (request.kind === 'commit') return this.commit(request.at)
    if (request.kind === 'forget') {
      if (row?.kind === 'committed' && row.expiry <= expiry) row.forgotten = true
      return DONE
    }
    if (row === undefined) {
      if (request.kind === 'prepare') return this.prepare(expiry, request)
      if (this.clock > expiry) return { kind: 'gone' }
      return this.reject(expiry, request.kind === 'abort' ? request.rejection : FENCED)
    }
    if (row.expiry < expiry) this.fencedUntil = Math.max(this.fencedUntil, expiry)
    const response = responseOf(row, request.list)
    if (request.kind !== 'abort' || response.kind !== 'prepared') return response
    return row.expiry > expiry ? { kind: 'gone' } : this.reject(expiry, request.rejection)
  }

  /** Drops an expired abort record or forgotten commit, but never a prepare record. */
  private collect(): void {
    const { row } = this
    if (row === undefined || this.clock <= row.expiry) return
    if (row.kind === 'rejected' || (row.kind === 'committed' && row.forgotten)) this.row = undefined
  }

  private prepare(expiry: Timestamp, request: Prepare): Response {
    const { list: participants, requestHash, plan = expiry, last } = request
    const { random, clock } = this
    if (clock > expiry) return { kind: 'no-vote', code: 'OUTCOME_EXPIRED' }
    if (clock <= this.fencedUntil) return this.reject(expiry, FENCED)
    if (random.float() < 0.1) return this.reject(expiry, { code: 'CONFLICT', message: 'conflict' })
    const vote: Vote = {
      kind: 'prepared',
      prepareTimestamp: timestamp(clock),
      leastExpiry: timestamp(random.float() < 0.8 ? 0 : clock + random.integer(1, 60)),
      participants,
      succeeded: BRANCH,
      plan,
      requestHash,
      results: [],
    }
    this.row = { kind: 'prepared', expiry, vote }
    if (last === undefined) return vote
    if (last.leastExpiry !== 0 && clock >= last.leastExpiry) return this.reject(expiry, EXPIRED)
    if (last.abortRecord === undefined) {
      this.commit(vote.prepareTimestamp)
      return { ...vote, leastExpiry: timestamp(0), isFinished: true }
    }
    this.reject(expiry, last.abortRecord)
    return { ...vote, isFinished: true }
  }

  private commit(at: Timestamp): Response {
    const { row } = this
    this.clock = Math.max(this.clock, at)
    if (row?.kind !== 'prepared' || at < row.vote.prepareTimestamp) return DONE
    const { leastExpiry } = row.vote
    assert.ok(leastExpiry === 0 || at < leastExpiry, 'committed past an expiry that it built on')
    assert.ok(!this.applied.has(row.expiry), 'ONCE: applied once')
    this.applied.set(row.expiry, at)
    this.appliedPlans.set(row.expiry, `${row.vote.plan} of ${row.vote.requestHash}`)
    this.row = { ...row, kind: 'committed', at, forgotten: false }
    return this.random.float() <= 0.5 ? DONE : responseOf(this.row, [])
  }

  private reject(expiry: Timestamp, why: AbortRecord): Response {
    this.row = { kind: 'rejected', expiry, why }
    return responseOf(this.row, [])
  }
}

function responseOf(row: Row, list: List): ParticipantResponse {
  if (row.kind === 'rejected') return { kind: 'rejected', rejection: { ...row.why, conflicts: [] } }
  const { participants, succeeded, requestHash } = row.vote
  if (row.kind === 'committed')
    return { kind: 'committed', at: row.at, succeeded, participants, requestHash, outcomes: [] }
  const isVote = list.length === 0 || sameParticipants(list, participants)
  return isVote ? row.vote : { kind: 'other-list', participants }
}
