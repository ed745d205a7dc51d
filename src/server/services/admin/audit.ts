/**
 * The audit log: one JSON line per event, recording who did what to the cluster and with what
 * outcome. An action is logged both when it starts and when it ends, so that a crash in between is
 * visible. Denials are rate-limited, so that unauthenticated callers cannot flood the log.
 */
import type { Metadata } from '@grpc/grpc-js'
import { isoTime, type Clock } from '../../../base/clock.ts'
import { RingKvError } from '../../../base/errors.ts'
import { printableJson } from '../../../base/printable.ts'
import { redacted } from '../../../base/redacted.ts'
import { textPrefix } from '../../../base/text.ts'

/** One audit record, without its time and node. The field names are those of the log. */
export interface AuditEntry {
  /** A user name, `node`, or empty if the caller is unauthenticated. */
  readonly subject: string
  /** The caller's address; empty for actions that the node initiates. */
  readonly address: string
  readonly action: string
  /** The object of the action: its arguments, or a file. */
  readonly target?: unknown
  /** `begun`, `ok`, `denied`, or an error code. */
  readonly outcome: string
  readonly requestId?: string
  /** Number of similar entries that were suppressed before this one. */
  readonly leftOut?: number
}

export interface AuditOptions {
  /** This node's id; 0 until it has one. */
  readonly node: () => number
  readonly clock: Clock
  /** Hands a line to the operating system, without fsync. Throws on failure. */
  readonly append: (line: string) => void
  /** Whether to reject changes that cannot be logged (fail closed). */
  readonly required: boolean
  /** Called when a write fails after the previous one succeeded, or on a failed first write. */
  readonly failing: (error: unknown) => void
}

interface AdminCall {
  readonly request: unknown
  readonly metadata: Metadata
  getPath(): string
  getPeer(): string
}

/** The header in which a caller supplies its request id. */
const REQUEST_ID_HEADER = 'x-request-id'
const REQUEST_ID_MAX = 64
/** Request fields that contain stored data or password hashes. */
const UNLOGGED_FIELDS = { block: undefined, cursor: undefined, accessJson: undefined }

/**
 * The audit entry for an Admin call. Its action is the last part of the method path, such as
 * `DrainNode`.
 */
export function auditEntryOf(
  call: AdminCall,
  subject: string,
  audit: Audit,
): Omit<AuditEntry, 'outcome'> {
  const [requestId] = call.metadata.get(REQUEST_ID_HEADER)
  return {
    subject,
    address: call.getPeer(),
    action: call.getPath().split('/').at(-1)!,
    target: { ...(call.request as object), ...UNLOGGED_FIELDS },
    requestId: requestId?.toString().slice(0, REQUEST_ID_MAX) ?? audit.newRequestId(),
  }
}

/** At most one denial per subject and address is logged in this interval. The rest are counted. */
const DENIAL_INTERVAL_MS = 10_000
/**
 * Maximum number of subjects tracked separately. Unauthenticated callers can claim any name, so
 * further ones share a counter.
 */
const DENIED_SUBJECTS_MAX = 1_000

/** Subjects are truncated to this length, because unauthenticated callers choose them. */
const SUBJECT_CHARS_MAX = 100

/**
 * Arguments are logged before a handler has checked their limits. Longer ones are truncated like
 * any text, and logged in full only if the change may have taken effect.
 */
const UNCHECKED_TARGET_CHARS_MAX = 32_768

type Denial = Omit<AuditEntry, 'outcome' | 'leftOut'>

interface Denials {
  readonly sinceMs: number
  readonly first: Denial
  leftOut: number
}

export class Audit {
  /** Number of entries that could not be written since the process started. */
  droppedLines = 0
  /** Number of dropped entries that no later entry has reported yet. */
  private unreported = 0
  private readonly options: AuditOptions
  private readonly denials = new Map<string, Denials>()
  private isFailing = false
  private lastRequest = 0

  constructor(options: AuditOptions) {
    this.options = options
  }

  /** Whether the last write failed. The cause is in the node's log. */
  get hasWriteFailure(): boolean {
    return this.isFailing
  }

  /** Generates an id for a request that has none. */
  newRequestId(): string {
    return `${this.options.node()}-${this.options.clock.wallMicros()}-${++this.lastRequest}`
  }

  /**
   * Logs the start of an administrator's action, and returns a function that logs its outcome.
   * @throws RingKvError `PERMISSION_DENIED` if auditing is required and the entry cannot be written
   */
  begin(entry: Omit<AuditEntry, 'outcome'>): (outcome: string) => void {
    const text = printableJson(JSON.stringify(redacted(entry.target) ?? null))
    const isLong = text.length > UNCHECKED_TARGET_CHARS_MAX
    const target = isLong ? { truncated: text } : entry.target
    if (!this.write({ ...entry, target, outcome: 'begun' }) && this.options.required) {
      throw new RingKvError(
        'PERMISSION_DENIED',
        "this node cannot write its audit log, and accepts no changes without it; see the node's log",
      )
    }
    return (outcome) => {
      // The first entry already has the arguments, unless they are long.
      const isOwed = isLong && (outcome === 'ok' || outcome === 'OUTCOME_UNKNOWN')
      this.write({ ...entry, target: isOwed ? entry.target : undefined, outcome })
    }
  }

  /** Logs a denied request, rate-limited so that a persistent caller cannot fill the disk. */
  denied(denial: Denial): void {
    const nowMs = this.options.clock.monotonicMs()
    const entry = { ...denial, subject: textPrefix(denial.subject, SUBJECT_CHARS_MAX) }
    const name = `${entry.subject} ${entry.address.replace(/:\d+$/, '')}`
    const hasOwnCounter = this.denials.has(name) || this.denials.size < DENIED_SUBJECTS_MAX
    const key = hasOwnCounter ? name : ''
    const before = this.denials.get(key)
    if (before !== undefined && nowMs - before.sinceMs < DENIAL_INTERVAL_MS) {
      before.leftOut++
      return
    }
    this.denials.delete(key)
    this.expireDenials(nowMs)
    this.denials.set(key, { sinceMs: nowMs, first: { ...entry, target: undefined }, leftOut: 0 })
    const leftOut = before?.leftOut ?? 0
    this.write({ ...entry, outcome: 'denied', ...(leftOut === 0 ? {} : { leftOut }) })
  }

  /** Drops expired rate-limit entries, and logs how many denials each had suppressed. */
  private expireDenials(nowMs: number): void {
    for (const [name, { sinceMs, first, leftOut }] of this.denials) {
      if (nowMs - sinceMs < DENIAL_INTERVAL_MS) continue
      this.denials.delete(name)
      if (leftOut > 0) this.write({ ...first, outcome: 'denied', leftOut })
    }
  }

  /** Returns whether the entry was written. */
  write(entry: AuditEntry): boolean {
    const { node, clock, append, failing } = this.options
    const time = isoTime(clock.wallMicros())
    try {
      const dropped = this.unreported === 0 ? undefined : this.unreported
      const line = { time, node: node(), ...entry, target: redacted(entry.target), dropped }
      append(`${printableJson(JSON.stringify(line))}\n`)
      this.isFailing = false
      this.unreported = 0
      return true
    } catch (error) {
      if (!this.isFailing) failing(error)
      this.isFailing = true
      this.droppedLines++
      this.unreported++
      return false
    }
  }
}
