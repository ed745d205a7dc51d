/** Shared support for the version tests: generators, and a model of one key on a shard. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { ByteReader, ByteWriter } from '../../src/base/bytes.ts'
import { keyOfText, keyspaceId, timestamp, type Timestamp } from '../../src/base/ids.ts'
import { decodeContext, encodeContext } from '../../src/versions/context.ts'
import { evaluateWrite, type Evaluation } from '../../src/versions/evaluate.ts'
import { parseRules } from '../../src/versions/json/rules.ts'
import { writeRulesOf } from '../../src/migrations/older-writes.ts'
import { evaluateOwnDots } from '../../src/migrations/own-dots.ts'
import { NEWEST_RULES, type EvaluationRules } from '../../src/versions/evaluation-rules.ts'
import type { IncomingWrite, WriteInput } from '../../src/versions/write-input.ts'
import type { Scalar, Value } from '../../src/versions/value.ts'
import { INT_MAX, INT_MIN } from '../../src/versions/value.ts'
import { nextPage } from '../../src/versions/pruned-dots.ts'
import { StoreEvent } from '../../src/versions/store-event.ts'
import { readVersion, withOptionalFields, writeVersion } from '../../src/versions/version-codec.ts'
import type { Context, Policy, VectorClock, Version } from '../../src/versions/version.ts'
import { arbitraryDocument } from './json/support.ts'

export { holds } from '../properties.ts'

/** Compares clocks and dots by content, regardless of their representation. */
export function assertSame(actual: unknown, expected: unknown): void {
  assert.deepEqual(spelledOut(actual), spelledOut(expected))
}

function spelledOut(value: unknown, name = 'clock'): unknown {
  if (value instanceof StoreEvent) {
    const { actor, counter, actors, counters, dropped } = value
    return name === 'dot' ? { actor, counter } : { actors, counters, dropped }
  }
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return value
  if (Array.isArray(value)) return value.map((each) => spelledOut(each))
  return Object.fromEntries(
    Object.entries(value).map(([key, each]) => [key, spelledOut(each, key)]),
  )
}

export const INCARNATION = 'f00d'
export const KEYSPACE = keyspaceId(1)
export const KEY = keyOfText('user:1')

export const int = (value: bigint | number): Value => ({ type: 'int', value: BigInt(value) })
export const AS_COUNTER = parseRules([['', 'counter']])
export const text = (value: string): Value => ({ type: 'string', value })
export const binary = (...value: number[]): Value => ({ type: 'bytes', value: Buffer.from(value) })
export const list = (...elements: (string | number)[]): Value => ({
  type: 'list',
  value: elements.map((one) =>
    typeof one === 'string' ? { type: 'string', value: one } : { type: 'int', value: BigInt(one) },
  ),
})

export function clockOf(counters: Record<string, number>, dropped = 0): VectorClock {
  const entries = Object.entries(counters).sort(([a], [b]) => (a < b ? -1 : 1))
  return { actors: entries.map(([a]) => a), counters: entries.map(([, c]) => c), dropped }
}

const arbitraryScalar: fc.Arbitrary<Scalar> = fc.oneof(
  fc.bigInt({ min: INT_MIN, max: INT_MAX }).map((value): Scalar => ({ type: 'int', value })),
  fc.string({ unit: 'binary' }).map((value): Scalar => ({ type: 'string', value })),
  fc.string().map((value): Scalar => ({ type: 'string', value })),
  fc.uint8Array().map((value): Scalar => ({ type: 'bytes', value: Buffer.from(value) })),
)

export const arbitraryValue: fc.Arbitrary<Value> = fc.oneof(
  arbitraryScalar,
  fc.array(arbitraryScalar).map((value): Value => ({ type: 'list', value })),
  arbitraryDocument,
)

export const arbitraryTimestamp = fc.integer({ min: 1, max: 2 ** 51 }).map(timestamp)

/** Clocks of up to five actors, which often include the store of `INCARNATION`. */
export const arbitraryClock: fc.Arbitrary<VectorClock> = fc
  .record({
    dropped: fc.oneof(fc.constant(0), fc.integer({ min: 1, max: 1000 })),
    entries: fc.uniqueArray(
      fc.tuple(
        fc.oneof(fc.constant(`@${INCARNATION}`), fc.string({ minLength: 1, maxLength: 8 })),
        fc.integer({ min: 1, max: 2 ** 50 }),
      ),
      { selector: ([actor]) => actor, maxLength: 5 },
    ),
  })
  .map(({ dropped, entries }) => {
    const counters: Record<string, number> = Object.create(null) as Record<string, number>
    for (const [actor, counter] of entries) counters[actor] = dropped + counter
    return clockOf(counters, dropped)
  })

export interface KeyOptions {
  readonly policy?: Policy
  readonly clockActors?: number
  readonly valueByteLimit?: number
  readonly evaluation?: EvaluationRules
}

type WritePart = Partial<IncomingWrite> & {
  readonly policy?: Policy
  readonly ownDots?: readonly number[]
}

/**
 * One key on one shard. It evaluates writes as apply would, with the history in memory, and stores
 * the results. Every version and context makes a round trip through its encoding.
 */
export class KeyModel {
  head: Version | undefined
  readonly history: Version[] = []
  now = 1000
  gcPoint = 0
  /** Timestamps of the bases that evaluation requested. */
  readonly fetched: number[] = []
  private readonly options: KeyOptions

  constructor(options: KeyOptions = {}) {
    this.options = options
  }

  /** The context of the newest version; `none` if there is no version. */
  context(): Context | 'none' {
    return this.head === undefined ? 'none' : contextOf(this.head)
  }

  /** Evaluates a write without storing the result. */
  evaluate(part: WritePart, writeTimestamp = this.now + 1): Evaluation {
    const input = this.input(part, writeTimestamp)
    // A write with own dots is one of an older log entry. They may be 500 µs ahead.
    const evaluated = (each: WriteInput) =>
      part.ownDots?.length
        ? evaluateOwnDots(
            each,
            { ownDots: part.ownDots, aheadMicrosMax: 500 },
            writeRulesOf(each.evaluation),
          )
        : evaluateWrite(each, writeRulesOf(each.evaluation))
    const first = evaluated(input)
    if (first.kind !== 'need-base') return first
    this.fetched.push(first.timestamp)
    const second = evaluated({ ...input, base: this.baseAt(first.timestamp) })
    assert.notEqual(second.kind, 'need-base', 'asked twice for a base')
    return second
  }

  /** Evaluates a write at the next timestamp and stores the result. */
  write(part: WritePart): Evaluation {
    this.now += 10
    const evaluation = this.evaluate(part, this.now)
    if (evaluation.kind === 'write') this.keep(evaluation.version)
    return evaluation
  }

  /** Like `write`, but asserts that it succeeds. */
  written(part: WritePart): Extract<Evaluation, { kind: 'write' }> {
    const evaluation = this.write(part)
    assert.equal(evaluation.kind, 'write', JSON.stringify(evaluation, printable))
    return evaluation
  }

  /** Garbage-collects everything that has been superseded or deleted so far. */
  collect(): void {
    this.gcPoint = this.now
    this.history.length = 0
    if (this.head?.value === undefined) this.head = undefined
  }

  keep(version: Version): void {
    const { head } = this
    if (head !== undefined) this.history.push(head)
    const pruned = head && nextPage(head, version, timestamp(this.gcPoint), 2)
    this.head = throughBytes(withOptionalFields(version, { pruned }))
  }

  private input(part: WritePart, writeTimestamp: number): WriteInput {
    const incoming: IncomingWrite = {
      value: undefined,
      expiry: timestamp(0),
      context: 'none',
      actor: '',
      ifAbsent: false,
      author: part.actor ?? '',
      ...part,
    }
    return {
      current: this.head,
      incoming,
      evaluation: this.options.evaluation ?? NEWEST_RULES,
      policy: part.policy ?? this.options.policy ?? 'auto',
      writeTimestamp: timestamp(writeTimestamp),
      incarnation: INCARNATION,
      clockActors: this.options.clockActors ?? 64,
      valueByteLimit: this.options.valueByteLimit ?? 1 << 20,
      gcPoint: timestamp(this.gcPoint),
      base: 'unfetched',
    }
  }

  private baseAt(at: Timestamp): Version | 'gone' {
    return this.history.find((version) => version.timestamp === at) ?? 'gone'
  }
}

/** The context of `version`, after a round trip through its encoding. */
export function contextOf(version: Version): Context {
  const { clock } = version
  const context: Context = { incarnation: INCARNATION, timestamp: version.timestamp, clock }
  const decoded = decodeContext(KEYSPACE, KEY, encodeContext(KEYSPACE, KEY, context))
  assertSame(decoded, context)
  return decoded!
}

export function throughBytes(version: Version): Version {
  const writer = new ByteWriter()
  writeVersion(writer, version, INCARNATION)
  const reader = new ByteReader(writer.finish())
  const decoded = readVersion(reader, INCARNATION)
  reader.expectEnd()
  assertSame(decoded, version)
  return decoded
}

/** The explanation of a rejected write. */
export function explanationOf(evaluation: Evaluation) {
  assert.equal(evaluation.kind, 'conflict', JSON.stringify(evaluation, printable))
  return evaluation.explanation
}

/** For `JSON.stringify`: bigints as text. */
export function printable(_: string, value: unknown): unknown {
  return typeof value === 'bigint' ? value.toString() : value
}
