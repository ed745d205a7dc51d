/**
 * The audit log, as the parts of a node write it: who did what to the cluster, and how it ended. An
 * action has a line when it begins and one when it ends, so that a crash between them shows.
 */
import type { Metadata } from '@grpc/grpc-js'
import { isoTime, type Clock } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import { printableJson } from '../../base/printable.ts'
import { redacted } from '../../base/redacted.ts'
import { textPrefix } from '../../base/text.ts'

/** One line, besides its time and node. */
export interface AuditEntry {
  /** A user, `node`, or empty if the connection does not say. */
  readonly subject: string
  /** Of the other side; empty for what the node does by itself. */
  readonly address: string
  readonly action: string
  /** What it was done to: the arguments, or a file. */
  readonly target?: unknown
  /** `begun`, `ok`, `denied`, or the code of an error. */
  readonly outcome: string
  readonly requestId?: string
  /** Entries like this one that were left out before it. */
  readonly leftOut?: number
}

export interface AuditOptions {
  /** 0 while it has none. */
  readonly node: () => number
  readonly clock: Clock
  /** Appends a line durably enough for the operating system; throws when it cannot. */
  readonly append: (line: string) => void
  /** Whether no action may happen that is not on record. */
  readonly required: boolean
  /** The log cannot be written, or can again. */
  readonly failing: (error: unknown) => void
}

interface AdminCall {
  readonly request: unknown
  readonly metadata: Metadata
  getPath(): string
  getPeer(): string
}

/** The header by which a caller names its request. */
const REQUEST_ID_HEADER = 'x-request-id'
const REQUEST_ID_MAX = 64

/** What an administrator asks for: the last part of the method's path, such as `DrainNode`. */
export function actionOf(
  call: AdminCall,
  subject: string,
  audit: Audit,
): Omit<AuditEntry, 'outcome'> {
  const [given] = call.metadata.get(REQUEST_ID_HEADER)
  return {
    subject,
    address: call.getPeer(),
    action: call.getPath().split('/').at(-1)!,
    target: call.request,
    requestId: given?.toString().slice(0, REQUEST_ID_MAX) ?? audit.newRequestId(),
  }
}

/** Denied requests of one subject are written once in this time; the others are counted. */
const DENIED_EVERY_MS = 10_000
/** Guests can take any name: beyond so many all share one. */
const DENIED_SUBJECTS_MAX = 1_000

/** Guests say who they are, at any length. */
const SUBJECT_CHARS_MAX = 100

type Denial = Omit<AuditEntry, 'outcome' | 'leftOut'>

interface Denials {
  readonly sinceMs: number
  readonly first: Denial
  leftOut: number
}

export class Audit {
  /** Entries that could not be written, since the start. */
  droppedLines = 0
  /** Those of them that no later entry has reported yet. */
  private unreported = 0
  private readonly options: AuditOptions
  private readonly denials = new Map<string, Denials>()
  private isFailing = false
  private lastRequest = 0

  constructor(options: AuditOptions) {
    this.options = options
  }

  /** Why the log cannot be written is in the node's log. */
  get fails(): boolean {
    return this.isFailing
  }

  /** A name for a request that has none. */
  newRequestId(): string {
    return `${this.options.node()}-${this.options.clock.wallMicros()}-${++this.lastRequest}`
  }

  /**
   * An administrator's action begins. The result writes how it ended.
   * @throws RingKvError `PERMISSION_DENIED` if actions must be on record and this one cannot be
   */
  begin(entry: Omit<AuditEntry, 'outcome'>): (outcome: string) => void {
    if (!this.write({ ...entry, outcome: 'begun' }) && this.options.required) {
      throw new RingKvError(
        'PERMISSION_DENIED',
        "this node cannot write its audit log, and takes no changes without it; see the node's log",
      )
    }
    // The arguments stand in the first line.
    return (outcome) => void this.write({ ...entry, target: undefined, outcome })
  }

  /** Something was refused. A guest that asks all the time fills no disk. */
  denied(denial: Denial): void {
    const nowMs = this.options.clock.monotonicMs()
    const entry = { ...denial, subject: textPrefix(denial.subject, SUBJECT_CHARS_MAX) }
    const name = `${entry.subject} ${entry.address.replace(/:\d+$/, '')}`
    const isKnown = this.denials.has(name) || this.denials.size < DENIED_SUBJECTS_MAX
    const key = isKnown ? name : ''
    const before = this.denials.get(key)
    if (before !== undefined && nowMs - before.sinceMs < DENIED_EVERY_MS) {
      before.leftOut++
      return
    }
    this.denials.delete(key)
    this.forgetDenials(nowMs)
    this.denials.set(key, { sinceMs: nowMs, first: { ...entry, target: undefined }, leftOut: 0 })
    const leftOut = before?.leftOut ?? 0
    this.write({ ...entry, outcome: 'denied', ...(leftOut === 0 ? {} : { leftOut }) })
  }

  /** Guests that have not come again: what was left out of them is said now. */
  private forgetDenials(nowMs: number): void {
    for (const [name, { sinceMs, first, leftOut }] of this.denials) {
      if (nowMs - sinceMs < DENIED_EVERY_MS) continue
      this.denials.delete(name)
      if (leftOut > 0) this.write({ ...first, outcome: 'denied', leftOut })
    }
  }

  /** Returns whether the entry is on record. */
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
