/** Prepares the stored values of a case and sends its requests, on real or simulated nodes. */
import { RingKvError } from '../../../src/base/errors.ts'
import { keyOfText } from '../../../src/base/ids.ts'
import { slicesOf } from '../../../src/base/iterators.ts'
import {
  encodeOperation,
  type AnyOperation,
  type Compare,
} from '../../../src/client/api/writes/operations.ts'
import type { RingKvClient } from '../../../src/client/index.ts'
import type { Case, Size } from './cases.ts'
import type { OperationAction, Use } from './operations.ts'
import { StoredSet } from './stored-set.ts'

export interface Scale {
  /** The size of a value, and the number of values in each state. */
  readonly sets: Record<Size, { readonly valueBytes: number; readonly values: number }>
  readonly callers: number
  /** The most operations and bytes of a transaction. */
  readonly operations: number
  readonly transactionBytes: number
  /** The most stored bytes that it may rewrite. */
  readonly rewriteBytes: number
}

export interface Outcome {
  /** The calls, or the operations of the largest transaction that was not refused for its size. */
  readonly count: number
  /** The errors that are no proper answer. */
  readonly errors: readonly Error[]
}

/** The share of a transaction's bytes that its values may take. */
const VALUES_SHARE = 0.9
/** The operations of each of many transactions. */
const CALLER_OPERATIONS = 4
const TOO_LARGE = ['TXN_TOO_LARGE', 'ANSWER_TOO_LARGE']

export class CaseRunner {
  private readonly kv: RingKvClient
  private readonly scale: Scale
  private readonly sets = new Map<string, StoredSet>()

  constructor(kv: RingKvClient, scale: Scale) {
    this.kv = kv
    this.scale = scale
  }

  isPrepared(testCase: Case): boolean {
    return this.setOf(testCase).missing.length === 0
  }

  /** Stores the values that the case needs. */
  async prepare(testCase: Case): Promise<Outcome> {
    const set = this.setOf(testCase)
    const count = set.missing.length
    await set.fill(this.kv)
    return { count, errors: [] }
  }

  async run(testCase: Case): Promise<Outcome> {
    const { action, shape, state } = testCase
    const set = this.setOf(testCase)
    const count = this.countOf(testCase)
    const keys = set.take(action.types, shape === 'one key' ? 1 : count)
    const { valueBytes } = set
    const uses = Array.from({ length: 'all' in action ? keys.length : count }, (_, serial) => {
      return { ...keys[serial % keys.length]!, serial, valueBytes }
    })
    const errors: Error[] = []
    const note = (error: Error): void => {
      if (!(error instanceof RingKvError && error.code === action.refusal)) errors.push(error)
    }
    let sent = uses.length
    if ('all' in action) await action.all(this.kv, uses, set).catch(note)
    else if ('each' in action) {
      await Promise.all(uses.map((use) => action.each(this.kv, use, set).catch(note)))
    } else if (shape === 'many callers') {
      await Promise.all(uses.map((use) => this.sendAlone(action.build(use)).catch(note)))
    } else if (shape === 'many across shards') {
      const send = (some: readonly Use[]) => this.transact(some.map((use) => action.build(use)))
      await Promise.all(slicesOf(uses, CALLER_OPERATIONS).map((some) => send(some).catch(note)))
    } else sent = await this.sendLargest(action, uses, note)
    const isWornOut = action.effect === 'edit' && (state === 'expired' || shape === 'one key')
    if (action.effect === 'replace' || isWornOut) {
      for (const key of keys.slice(0, sent)) key.first = undefined
    }
    return { count: sent, errors }
  }

  private setOf({ state, size }: Case): StoredSet {
    const id = `${state} ${size}`
    const { valueBytes, values } = this.scale.sets[size]
    if (!this.sets.has(id)) this.sets.set(id, new StoredSet(state, valueBytes, values))
    return this.sets.get(id)!
  }

  private countOf({ action, shape, size }: Case): number {
    const { callers, operations, transactionBytes, sets } = this.scale
    if (shape === 'many callers') return Math.ceil(callers * (action.callerShare ?? 1))
    if (shape === 'one call' || shape === 'many across shards') return sets[size].values
    const kind = 'kind' in action ? action.kind : undefined
    // Each branch has one write.
    if (kind === 'condition') return operations - 2
    const fitting = Math.floor((VALUES_SHARE * transactionBytes) / sets[size].valueBytes)
    return kind === 'large' ? Math.min(operations, fitting) : operations
  }

  /** Shrinks the transaction until it is not too large. Returns its number of operations. */
  private async sendLargest(
    action: OperationAction,
    uses: readonly Use[],
    note: (error: Error) => void,
  ): Promise<number> {
    try {
      await this.transact(uses.map((use) => action.build(use)))
    } catch (error) {
      if (error instanceof RingKvError && TOO_LARGE.includes(error.code) && uses.length > 1) {
        const rewritable = Math.floor(this.scale.rewriteBytes / uses[0]!.valueBytes) - 1
        const count = Math.max(
          Math.ceil(uses.length / 2),
          rewritable < uses.length ? rewritable : 0,
        )
        return this.sendLargest(action, uses.slice(0, count), note)
      }
      note(error as Error)
    }
    return uses.length
  }

  /** Conditions guard a write, so that every replica evaluates them. */
  private transact(parts: readonly (AnyOperation | Compare)[]): Promise<unknown> {
    const then = parts.filter((part) => 'op' in part)
    const compare = parts.filter((part): part is Compare => !('op' in part))
    if (then.length > 0) return this.kv.transactOnce({ then })
    const write = { op: 'put', key: `note:${compare[0]!.key as string}`, value: 'small' } as const
    return this.kv.transactOnce({ compare, then: [write], else: [write] })
  }

  /** An operation has the same message alone as in a transaction. Its response is not decoded. */
  private sendAlone(part: AnyOperation | Compare): Promise<unknown> {
    if (!('op' in part)) return this.transact([part])
    const { core } = this.kv
    const deadlineMs = core.deadline({})
    const operation = encodeOperation(part, '', core.dispatcher.clusterClock)
    const target = { key: keyOfText(part.key as string) }
    const ignore = (): void => undefined
    if (operation.get ?? operation.listLength ?? operation.listRange) {
      const read = { kind: 'read', request: operation, ...target } as const
      return core.invoke(read, deadlineMs, undefined, ignore)
    }
    const header = core.newHeader(deadlineMs)
    Object.assign(Object.values(operation)[0] as object, { header })
    const write = { kind: 'write', request: operation, header, ...target } as const
    return core.invoke(write, deadlineMs, undefined, ignore)
  }
}
