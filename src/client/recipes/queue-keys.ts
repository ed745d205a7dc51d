/**
 * The keys of a work queue, all in one partition. A job is one key, which moves between three
 * ranges:
 *
 *   queue#{NAME}#ready#DUE#ID#           waiting, in the order of the time at which it is due
 *   queue#{NAME}#active#TIMEOUT#SLOT#    with a worker, until its timestamp plus the timeout
 *   queue#{NAME}#dead#ID#                out of attempts
 *
 * A job with an id of the caller's also has the key `id#ID#` (queue-ids.ts).
 *
 * Scans pass over tombstones, so finished jobs must leave none where workers look. Active jobs
 * reuse a few slots, and workers read ready jobs from a cursor (queue-cursor.ts).
 */
import { describeTyped } from '../../base/describe-value.ts'
import { RingKvError } from '../../base/errors.ts'
import type { Client } from '../api/client.ts'
import type { JsonData } from '../wire/documents.ts'
import { orderedKey } from '../wire/ordered-key.ts'
import { decodeOrderedKey } from '../wire/ordered-key-decoder.ts'
import type { Runtime, Scope } from './runtime.ts'

/** The value of a job's key. */
export interface JobRecord {
  readonly id: string
  /** The number of deliveries so far. `requeue` resets it. */
  readonly attempts: number
  readonly payload: JsonData
  /** Only for a ready job that was delayed: its due time, in microseconds. */
  readonly due?: number
  /** Only for an id of the caller's: how long it stays taken after the acknowledgment, in ms. */
  readonly keepIdMs?: number
  /** Identifies a delivery. Each claim writes a new one, and a ready job has none. */
  readonly claim?: string
  /** Only for a dead letter. */
  readonly error?: string
}

/** A job as it was read. A claim succeeds only if that version is still the newest. */
export interface Candidate {
  readonly key: string
  readonly timestamp: number
  readonly record: JobRecord
}

/** What the parts of a queue share. */
export interface QueueContext {
  readonly kv: Client
  readonly runtime: Runtime
  readonly keys: QueueKeys
  readonly visibilityMs: number
  readonly maxAttempts: number
}

export class QueueKeys {
  readonly name: string
  /** The `keyspace` option of every request. */
  readonly scope: Scope
  /** The prefix of all keys. */
  readonly all: string
  readonly ready: string
  readonly active: string
  readonly dead: string
  readonly ids: string
  readonly cursor: string
  readonly floor: string
  readonly floorMarks: string
  readonly swept: string

  constructor(name: unknown, scope: Scope) {
    if (typeof name !== 'string' || name === '') {
      const message = `the name of a queue must be a non-empty string, not ${describeTyped(name)}`
      throw new RingKvError('KEY_INVALID', message)
    }
    const keyOf = (part: string): string => orderedKey('queue', { tag: name }, part)
    this.name = name
    this.scope = scope
    this.all = orderedKey('queue', { tag: name })
    this.ready = keyOf('ready')
    this.active = keyOf('active')
    this.dead = keyOf('dead')
    this.ids = keyOf('id')
    this.cursor = keyOf('cursor')
    this.floor = keyOf('floor')
    this.floorMarks = keyOf('floor-mark')
    this.swept = keyOf('swept')
  }

  /** The least key of the jobs that are due at this time. */
  readyFrom(due: number): string {
    return this.ready + orderedKey(due)
  }

  readyKey(due: number, id: string): string {
    return this.ready + orderedKey(due, id)
  }

  /** The due time in the key of a ready job, in microseconds; 0 for any other key. */
  dueOf(readyKey: string): number {
    try {
      return decodeOrderedKey(readyKey.slice(this.ready.length), ['number', 'string'])[0]
    } catch {
      return 0
    }
  }

  slotKey(visibilityMs: number, slot: number): string {
    return this.active + orderedKey(visibilityMs, slot)
  }

  /** The visibility timeout in the key of a slot; 0 for any other key. */
  visibilityMsOf(slotKey: string): number {
    // A letter precedes the digits.
    return Number.parseInt(slotKey.slice(this.active.length + 1)) || 0
  }

  deadKey(id: string): string {
    return this.dead + orderedKey(id)
  }

  idKey(id: string): string {
    return this.ids + orderedKey(id)
  }

  /** Stands in for the slot of a delivery whose job was replaced (queue-replace.ts). */
  replacedKey({ id, claim = '' }: JobRecord): string {
    return this.all + orderedKey('replaced', id, claim)
  }

  floorMark(floor: number): string {
    return this.floorMarks + orderedKey(floor)
  }

  /** The options of a scan or watch of one of the ranges. */
  range(prefix: string): { keyspace: string; partitionOf: string; prefix: string } {
    return { ...this.scope, partitionOf: prefix, prefix }
  }
}

/** @throws `TYPE_MISMATCH` if a program has written another value in the range of a queue. */
export function recordOf(key: string, value: unknown): JobRecord {
  const { id, attempts, payload, due, keepIdMs } = (value ?? {}) as Partial<JobRecord>
  const hasTimes = [due, keepIdMs].every((time) => time === undefined || typeof time === 'number')
  if (typeof id === 'string' && Number.isInteger(attempts) && payload !== undefined && hasTimes) {
    return value as JobRecord
  }
  throw new RingKvError('TYPE_MISMATCH', `the key "${key}" does not hold a job: delete it`)
}
