/**
 * A deliberately naive reference model of the shard. It keeps every version of every key in a list,
 * keeps every outcome forever and decides by rule whether it still counts, and finds locks by
 * scanning the prepared transactions. It supports only plain values, and the only conflict it knows
 * is a stale context.
 */
import { operationKey, type OperationId } from '../../src/base/ids.ts'

export interface ModelVersion {
  readonly timestamp: number
  readonly value: string | undefined
  readonly expiry: number
}

export type ModelWrite =
  | { readonly op: 'put'; readonly key: string; readonly value: string; readonly expiry: number }
  | { readonly op: 'delete'; readonly key: string }
  | { readonly op: 'increment'; readonly key: string; readonly by: number }
  | { readonly op: 'create'; readonly key: string; readonly value: string }
  /**
   * A put under the `abort` policy that has read the version `seen`; −1 = its context is invalid.
   */
  | { readonly op: 'edit'; readonly key: string; readonly value: string; readonly seen: number }

interface ModelRead {
  readonly key: string
  readonly timestamp: number
  readonly readAt: number
}

export type ModelCommand =
  | {
      readonly kind: 'write' | 'transact' | 'prepare'
      readonly id: OperationId
      readonly lowWater: number
      readonly reads: readonly ModelRead[]
      readonly writes: readonly ModelWrite[]
    }
  | { readonly kind: 'commit'; readonly id: OperationId; readonly at: number }
  | { readonly kind: 'abort' | 'resolve' | 'forget'; readonly id: OperationId }
  | { readonly kind: 'collect'; readonly point: number }
  | { readonly kind: 'nothing' }

interface ModelOutcome {
  readonly id: OperationId
  readonly kind: 'applied' | 'committed' | 'rejected'
  readonly code: string
  readonly at: number
  forgotten: boolean
}

interface ModelPrepared {
  readonly id: OperationId
  readonly writtenAt: number
  readonly reads: readonly string[]
  readonly writes: ReadonlyMap<string, { value: string | undefined; expiry: number }>
}

type Evaluated = { code: string } | { value: string | undefined; expiry: number }

export class ReferenceModel {
  readonly versions = new Map<string, ModelVersion[]>()
  readonly prepared: ModelPrepared[] = []
  readonly locked = new Set<string>()
  gcPoint = 0
  private readonly outcomes: ModelOutcome[] = []
  private readonly marks = new Map<string, { mark: number; expiry: number }>()

  /** The expected reply, as one word followed by a timestamp if there is one. */
  apply(command: ModelCommand, writeTimestamp: number): string {
    switch (command.kind) {
      case 'nothing':
        return 'done'
      case 'collect':
        this.collect(command.point, writeTimestamp)
        return 'done'
      case 'forget':
        for (const outcome of this.outcomes) {
          if (same(outcome.id, command.id) && outcome.kind === 'committed') outcome.forgotten = true
        }
        return 'done'
      case 'commit':
        return this.commit(command.id, command.at)
      case 'abort': {
        const held = this.take(command.id)
        if (held !== undefined)
          return this.reject(command.id, 'RETRY', 0, 'rejected', writeTimestamp)
        return this.known(command.id, writeTimestamp) ?? this.fence(command.id, writeTimestamp)
      }
      case 'resolve':
        return (
          this.vote(command.id) ??
          this.known(command.id, writeTimestamp) ??
          this.fence(command.id, writeTimestamp)
        )
      case 'write':
      case 'transact':
      case 'prepare':
        return this.evaluate(command, writeTimestamp)
    }
  }

  /** The key's newest version at `at`, as readers see it. */
  head(key: string, at: number): ModelVersion | undefined {
    const version = this.versions.get(key)?.at(-1)
    if (version === undefined) return undefined
    const expired = version.expiry !== 0 && version.expiry <= at
    const diedAt = version.value === undefined ? version.timestamp : version.expiry
    const collected =
      (version.value === undefined || version.expiry !== 0) &&
      Math.max(diedAt, version.timestamp) <= this.gcPoint
    if (collected) return undefined
    return expired ? { ...version, value: undefined } : version
  }

  /**
   * The GC point stays below every version that a command or a prepared transaction has yet to
   * write.
   */
  private collect(point: number, writeTimestamp: number): void {
    const least = Math.min(writeTimestamp, ...this.prepared.map((held) => held.writtenAt))
    this.gcPoint = Math.max(this.gcPoint, Math.min(point, least - 1))
  }

  private evaluate(
    command: Extract<ModelCommand, { kind: 'write' | 'transact' | 'prepare' }>,
    writeTimestamp: number,
  ): string {
    const { kind, id } = command
    const known = this.known(id, writeTimestamp, kind !== 'prepare') ?? this.vote(id)
    if (known !== undefined) return known
    if (this.isAcknowledged(id, writeTimestamp))
      return kind === 'prepare' ? 'no-vote' : 'ALREADY_ANSWERED'
    if (writeTimestamp > id.expiry) return kind === 'prepare' ? 'no-vote' : 'OUTCOME_EXPIRED'
    const rejected = (code: string): string => {
      return this.reject(
        id,
        code,
        command.lowWater,
        kind === 'prepare' ? 'rejected' : code,
        writeTimestamp,
      )
    }
    if (command.reads.some(({ key }) => this.isWritten(key))) return 'locked'
    for (const { key, timestamp, readAt } of command.reads) {
      if (!this.isStillValid(key, timestamp, readAt, writeTimestamp)) return rejected('RETRY')
    }
    const staged = new Map<string, { value: string | undefined; expiry: number }>()
    let conflict = false
    for (const write of command.writes) {
      if (this.isWritten(write.key) || this.isRead(write.key)) return 'locked'
      const result = this.result(write, staged, writeTimestamp)
      if ('code' in result) {
        if (result.code !== 'CONFLICT') return rejected(result.code)
        conflict = true
      } else {
        staged.set(write.key, result)
      }
    }
    if (conflict) return rejected('CONFLICT')
    if (kind === 'prepare') {
      const reads = command.reads.map(({ key }) => key)
      this.prepared.push({ id, writtenAt: writeTimestamp, reads, writes: staged })
      this.seen(id, command.lowWater, writeTimestamp)
      return `prepared ${writeTimestamp}`
    }
    for (const [key, version] of staged) this.append(key, { timestamp: writeTimestamp, ...version })
    this.record(id, 'applied', '', writeTimestamp, command.lowWater, writeTimestamp)
    return kind === 'write' ? `written ${writeTimestamp}` : `transacted ${writeTimestamp}`
  }

  private result(
    write: ModelWrite,
    staged: ReadonlyMap<string, { value: string | undefined; expiry: number }>,
    writeTimestamp: number,
  ): Evaluated {
    const mine = staged.get(write.key)
    const head = mine ?? this.head(write.key, writeTimestamp)
    switch (write.op) {
      case 'put':
        return { value: write.value, expiry: write.expiry }
      case 'delete':
        return { value: undefined, expiry: 0 }
      case 'create':
        return head?.value === undefined ? { value: write.value, expiry: 0 } : { code: 'CONFLICT' }
      case 'increment': {
        const before = head?.value ?? '0'
        if (!/^-?\d+$/.test(before)) return { code: 'TYPE_MISMATCH' }
        const expiry = head?.value === undefined ? 0 : head.expiry
        return { value: String(Number(before) + write.by), expiry }
      }
      case 'edit': {
        // No context has seen the transaction's own earlier writes.
        const newest = this.head(write.key, writeTimestamp)?.timestamp
        const equal = mine === undefined && newest === write.seen
        return equal ? { value: write.value, expiry: 0 } : { code: 'CONFLICT' }
      }
    }
  }

  private isStillValid(
    key: string,
    timestamp: number,
    readAt: number,
    writeTimestamp: number,
  ): boolean {
    const head = this.head(key, writeTimestamp)
    if (head === undefined) return timestamp === 0 && this.gcPoint <= readAt
    if (head.timestamp !== timestamp) return false
    return !(head.expiry > readAt && head.expiry <= writeTimestamp)
  }

  private commit(id: OperationId, at: number): string {
    const held = this.take(id)
    if (held === undefined) return 'done'
    for (const [key, version] of held.writes) this.append(key, { timestamp: at, ...version })
    this.record(id, 'committed', '', at, 0, at)
    return 'done'
  }

  private append(key: string, version: ModelVersion): void {
    const versions = this.versions.get(key) ?? []
    versions.push(version)
    this.versions.set(key, versions)
  }

  private fence(id: OperationId, writeTimestamp: number): string {
    if (writeTimestamp > id.expiry || this.isAcknowledged(id, writeTimestamp)) return 'gone'
    return this.reject(id, 'RETRY', 0, 'rejected', writeTimestamp)
  }

  private reject(
    id: OperationId,
    code: string,
    lowWater: number,
    say: string,
    writeTimestamp: number,
  ): string {
    this.record(id, 'rejected', code, 0, lowWater, writeTimestamp)
    return say
  }

  private record(
    id: OperationId,
    kind: ModelOutcome['kind'],
    code: string,
    at: number,
    lowWater: number,
    writeTimestamp: number,
  ): void {
    this.seen(id, lowWater, writeTimestamp)
    this.outcomes.push({ id, kind, code, at, forgotten: false })
  }

  private seen(id: OperationId, lowWater: number, writeTimestamp: number): void {
    const before = this.mark(id.client, writeTimestamp)
    const expiry = Math.ceil(id.expiry / 10_000_000) * 10_000_000
    const greatest = Math.max(this.marks.get(id.client)?.expiry ?? 0, expiry)
    this.marks.set(id.client, { mark: Math.max(before, lowWater), expiry: greatest })
  }

  /** @param whole whether the reply is to a single-shard write or transaction */
  private known(id: OperationId, writeTimestamp: number, whole = false): string | undefined {
    const found = this.outcomes.findLast((outcome) => same(outcome.id, id))
    if (found === undefined) return undefined
    const done = found.kind !== 'committed' || found.forgotten
    if (done && (found.id.expiry < writeTimestamp || this.isAcknowledged(id, writeTimestamp)))
      return undefined
    if (found.kind === 'rejected') return whole ? found.code : 'rejected'
    return `${whole ? 'recorded' : 'committed'} ${found.at}`
  }

  private vote(id: OperationId): string | undefined {
    const held = this.prepared.find((each) => same(each.id, id))
    return held && `prepared ${held.writtenAt}`
  }

  private isAcknowledged(id: OperationId, writeTimestamp: number): boolean {
    return id.sequence < this.mark(id.client, writeTimestamp)
  }

  private mark(client: string, writeTimestamp: number): number {
    const mark = this.marks.get(client)
    return mark === undefined || mark.expiry < writeTimestamp ? 0 : mark.mark
  }

  private take(id: OperationId): ModelPrepared | undefined {
    const at = this.prepared.findIndex((each) => same(each.id, id))
    return at < 0 ? undefined : this.prepared.splice(at, 1)[0]
  }

  isWritten(key: string): boolean {
    return this.prepared.some(({ writes }) => writes.has(key))
  }

  private isRead(key: string): boolean {
    return this.prepared.some(({ reads }) => reads.includes(key))
  }
}

function same(a: OperationId, b: OperationId): boolean {
  return operationKey(a) === operationKey(b)
}
