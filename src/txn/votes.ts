/**
 * The commit decision as a function of the participants' responses. Coordinators and recoveries
 * share these rules, so they reach the same decision from the same records:
 *
 * - One participant has a commit record: committed, at that timestamp.
 * - One participant has an abort record: aborted, proven by the record.
 * - There are votes for two plans: aborted, proven by the votes. A shard has one record per id, so
 *   neither plan can collect all votes. The same holds for two requests that share an id.
 * - All participants are prepared: committed at the highest prepare timestamp, including those of
 *   read-only participants.
 * - That timestamp is not below the earliest expiry in the votes: aborted, proven by the votes. A
 *   subset of the votes can suffice, because more votes only raise the timestamp and lower the
 *   expiry.
 * - All have responded, and some no longer have a record (`gone`): abort, because the transaction
 *   cannot commit *from now on*. The abort is unproven, because it may have been committed, applied
 *   everywhere and forgotten. Only an `Abort` that still finds a prepare record proves it.
 * - The same, but a prepare record was inherited from a shard that lost its quorum. That shard may
 *   have applied the commit and let the others forget it, so an administrator must decide.
 * - All have responded, and none has a record: the outcome can no longer be determined.
 *
 * Any other result (locked, wrong shard, no response) is not a vote.
 */
import { ERROR_TABLE, type ErrorCode } from '../base/errors.ts'
import { timestamp, type Timestamp } from '../base/ids.ts'
import { LazyMap } from '../base/lazy-map.ts'
import { recordable } from './stored-messages.ts'
import {
  factsOf,
  NO_PLAN,
  type Participant,
  type ParticipantResponse,
  type Plan,
  type Rejection,
  type RequestFacts,
} from './types.ts'

/**
 * The decision from the responses so far. All verdicts except `open`, `abort-unproven` and
 * `undecidable` are final; a commit record overrides the latter two.
 */
type Verdict = 'open' | 'commit' | 'abort' | 'abort-unproven' | 'undecidable' | 'expired'

/** A response that reflects a participant's durable state. */
export type DurableResponse = Extract<
  ParticipantResponse,
  { kind: 'prepared' | 'committed' | 'rejected' | 'gone' | 'no-vote' }
>

/**
 * How the participants were identified. `list`: the caller knows the participant list. `keys`: a
 * client supplied the keys. In that case any record counts, but an abort record decides only after
 * all have responded, so that a key given by mistake cannot outvote the record of a real
 * participant.
 */
export type LookupBy = 'list' | 'keys'

type VoteState = 'unknown' | 'prepared' | 'rejected' | 'gone'

/**
 * The messages of these rejections are stored in abort records (see stored-messages.ts).
 */
export const EXPIRED_REJECTION: Rejection = {
  code: 'RETRY',
  message: 'a version that the transaction read or built on expires before its commit timestamp',
  conflicts: [],
}

const PLAN_MISMATCH_REJECTION: Rejection = {
  code: 'RETRY',
  message:
    'two copies of the transaction were under way at once, and had read at different moments',
  conflicts: [],
}

const REQUEST_MISMATCH_REJECTION: Rejection = {
  code: 'RETRY',
  message: 'two different requests with the same operation id ran concurrently',
  conflicts: [],
}

/** The final rejections that a prepare can give only after it has validated its reads. */
const FINAL_AFTER_READS: readonly ErrorCode[] = [
  'CONFLICT',
  'NOT_FOUND',
  'TYPE_MISMATCH',
  'OVERFLOW',
  'PATCH_FAILED',
  'QUOTA_EXCEEDED',
  'VALUE_TOO_LARGE',
  'INVALID_ARGUMENT',
]

/** Whether a rejection would be the transaction's result, instead of a reason to run it again. */
export function isFinalRejection({ code }: Pick<Rejection, 'code'>): boolean {
  return ERROR_TABLE[code].retry === 'no'
}

export class Votes {
  private readonly states: VoteState[]
  private readonly lookupBy: LookupBy
  private unknown: number
  private prepared = 0
  private highestTimestamp = 0
  private leastExpiry = Infinity
  private branch = true
  private plan = NO_PLAN
  private request: RequestFacts = {}
  private hasInherited = false
  private firstRejection: Rejection | undefined
  /** By participant index. */
  private readonly rejections = new LazyMap<number, Rejection>()
  /** The code of all final rejections so far, unless they differ. */
  private finalCode: ErrorCode | 'several' | undefined
  /** A response was neither a final rejection nor a yes vote for the same plan as the others. */
  private hasLost = false
  private finishedIndex: number | undefined
  private current: Verdict = 'open'

  constructor(size: number, lookupBy: LookupBy) {
    this.states = new Array<VoteState>(size).fill('unknown')
    this.unknown = size
    this.lookupBy = lookupBy
  }

  get verdict(): Verdict {
    return this.current
  }

  /**
   * The commit timestamp once the verdict is `commit`; until then, the highest prepare timestamp so
   * far.
   */
  get at(): Timestamp {
    return timestamp(this.highestTimestamp)
  }

  /** The branch that all votes are for. It is meaningful once the verdict is `commit`. */
  get succeeded(): boolean {
    return this.branch
  }

  /** The request that all votes are for. It is meaningful once the verdict is `commit`. */
  get facts(): RequestFacts {
    return factsOf(this.request)
  }

  /** The reason, once the verdict is `abort`. */
  get rejection(): Rejection | undefined {
    return this.firstRejection
  }

  /** Whether every participant has reported its durable state. */
  get complete(): boolean {
    return this.unknown === 0
  }

  /** Whether this participant is the only one that has not. */
  lacksOnly(index: number): boolean {
    return this.unknown === 1 && !this.isKnown(index)
  }

  /** The earliest expiry in the yes votes; 0 = none. */
  get earliestExpiry(): Timestamp {
    return timestamp(this.leastExpiry === Infinity ? 0 : this.leastExpiry)
  }

  /** The participant that has recorded the outcome together with its vote, in a last step. */
  get finished(): number | undefined {
    return this.finishedIndex
  }

  /** Whether every vote is yes or a final rejection, so that no shard found a changed read. */
  get hasOnlyFinalRejections(): boolean {
    return this.complete && !this.hasLost && this.finalCode !== undefined
  }

  /**
   * If all no votes are final rejections with one code, only such a rejection can have caused an
   * `Abort`. The locks of the yes votes have then protected their reads up to it, except against
   * expiry. The result is the earliest such expiry or `Infinity`, and undefined for any other
   * votes.
   */
  get readsHeldUntil(): number | undefined {
    return this.complete ? this.knownReadsHeldUntil : undefined
  }

  /** `readsHeldUntil` for the votes so far. */
  get knownReadsHeldUntil(): number | undefined {
    const hasOneCode = this.finalCode !== undefined && this.finalCode !== 'several'
    return hasOneCode && !this.hasLost ? this.leastExpiry : undefined
  }

  /**
   * The participants that validated their reads in the entry that gave the first rejection's code.
   * An `Abort` copies a final rejection to shards that have validated nothing. A copy has no
   * conflicts and repeats the original's message, so it stands out once all have voted.
   */
  get validatedRejecters(): number[] {
    const code = this.firstRejection?.code
    if (code === undefined || !FINAL_AFTER_READS.includes(code)) return []
    const finals = [...this.rejections].filter(([, each]) => each.code === code)
    // A reply has a replacement character where its record has a question mark.
    const messages = finals.map(([, { message }]) => recordable(message).replaceAll('\uFFFD', '?'))
    const isUnique = (text: string) => messages.indexOf(text) === messages.lastIndexOf(text)
    return finals
      .filter(
        ([, { conflicts }], i) =>
          conflicts.length > 0 || (this.hasOnlyFinalRejections && isUnique(messages[i]!)),
      )
      .map(([index]) => index)
  }

  /** Whether no yes vote is for another plan, unless the votes also differ among themselves. */
  areFor(plan: Plan | undefined): boolean {
    return this.prepared === 0 || this.plan === plan
  }

  /** Like `areFor`, for the hash of a request. */
  areForRequest(requestHash: number | undefined): boolean {
    return this.prepared === 0 || this.request.requestHash === requestHash
  }

  isKnown(index: number): boolean {
    return this.states[index] !== 'unknown'
  }

  /**
   * Whether the participant has a record of the id: a yes vote under this list, or an abort record.
   */
  hasRecord(index: number): boolean {
    const state = this.states[index]
    return state === 'prepared' || state === 'rejected'
  }

  /** Whether every participant has a record of the id. */
  get allHaveRecords(): boolean {
    return this.states.every((_, index) => this.hasRecord(index))
  }

  /**
   * Whether this participant needs no `Abort`: it has an abort record, or has no record and can
   * never get one.
   */
  needsNoAbort(index: number): boolean {
    const state = this.states[index]
    return state === 'rejected' || state === 'gone' || index === this.finishedIndex
  }

  /** Records the response of participant `index`. Duplicate and late responses are harmless. */
  record(index: number, response: DurableResponse): Verdict {
    if (response.kind === 'committed') {
      this.highestTimestamp = response.at
      this.branch = response.succeeded
      this.request = response
      return (this.current = 'commit')
    }
    if (this.current === 'commit' || this.states[index] !== 'unknown') return this.current
    this.unknown--
    switch (response.kind) {
      case 'prepared':
        this.states[index] = 'prepared'
        if (this.prepared > 0 && response.requestHash !== this.request.requestHash)
          this.reject(REQUEST_MISMATCH_REJECTION)
        if (this.prepared > 0 && response.plan !== this.plan) this.reject(PLAN_MISMATCH_REJECTION)
        this.prepared++
        this.request = response
        this.plan = response.plan
        if (response.inherited === true) this.hasInherited = true
        if (response.isFinished === true) this.finishedIndex = index
        this.branch = response.succeeded
        if (response.prepareTimestamp > this.highestTimestamp)
          this.highestTimestamp = response.prepareTimestamp
        if (response.leastExpiry !== 0 && response.leastExpiry < this.leastExpiry) {
          this.leastExpiry = response.leastExpiry
        }
        break
      case 'rejected':
        this.states[index] = 'rejected'
        this.rejections.set(index, response.rejection)
        this.reject(response.rejection)
        break
      case 'gone':
      case 'no-vote':
        this.states[index] = 'gone'
        this.hasLost = true
        break
    }
    if (this.current === 'open') this.current = this.conclude()
    return this.current
  }

  private reject(rejection: Rejection): void {
    const { code } = rejection
    this.firstRejection ??= rejection
    if (!isFinalRejection(rejection)) this.hasLost = true
    else this.finalCode = (this.finalCode ?? code) === code ? code : 'several'
  }

  private conclude(): Verdict {
    if (this.firstRejection !== undefined && (this.lookupBy === 'list' || this.unknown === 0)) {
      return 'abort'
    }
    if (this.highestTimestamp >= this.leastExpiry) {
      this.firstRejection ??= EXPIRED_REJECTION
      return 'abort'
    }
    if (this.unknown > 0) return 'open'
    if (this.prepared === this.states.length) return 'commit'
    if (this.hasInherited) return 'undecidable'
    return this.prepared > 0 ? 'abort-unproven' : 'expired'
  }
}

/** Whether two participant lists have the same members in the same order. */
export function sameParticipants(a: readonly Participant[], b: readonly Participant[]): boolean {
  if (a === b) return true
  if (a.length !== b.length) return false
  for (let index = 0; index < a.length; index++) {
    const left = a[index]!
    const right = b[index]!
    if (left.shard !== right.shard || left.token !== right.token) return false
  }
  return true
}
