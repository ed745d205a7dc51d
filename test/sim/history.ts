/**
 * Exports histories in the format of `check-history` and external tools: JSON lines, with an
 * `invoke` and a completion for each request. After an unknown outcome the worker continues under a
 * new process name, as the format requires.
 */
import type {
  ListStep,
  ListTransaction,
  Operation,
  StoreResponse,
  StoreCall,
} from '../checkers/index.ts'

/** `--kind` of `check-history`. */
export interface RecordedHistory {
  readonly kind: 'store' | 'list-append'
  /** One JSON object per line, in time order. */
  readonly lines: readonly string[]
}

interface Request {
  readonly process: number | string
  readonly start: number
  readonly end: number
  readonly type: ListTransaction['status']
  /** Additional fields of the events. */
  readonly invoke: object
  readonly ended: object
}

/** Exports single-key operations. Different operations must have distinct times. */
export function storeHistory(
  operations: readonly Operation<StoreCall, StoreResponse>[],
): RecordedHistory {
  const requests = operations.map(({ process, key, call, outcome, start, end }): Request => {
    const { f, ...asked } = call
    const value = 'by' in asked ? asked.by : 'elements' in asked ? asked.elements : undefined
    const invoke = { f, key, value, ...('by' in asked || 'elements' in asked ? {} : asked) }
    const ended = outcome.type === 'ok' ? { f, key, ...completed(outcome.response) } : { f, key }
    return { process, start, end, type: outcome.type, invoke, ended }
  })
  return { kind: 'store', lines: linesOf(requests) }
}

function completed(response: StoreResponse): object {
  switch (response.type) {
    case 'read':
    case 'written':
      return { value: response.value ?? null, version: response.version }
    case 'conflict':
      return { refused: 'conflict', version: response.version }
    case 'refused':
      return { refused: 'type' }
  }
}

/** Exports list-append transactions. Different transactions must have distinct times. */
export function listHistory(transactions: readonly ListTransaction[]): RecordedHistory {
  const requests = transactions.map(({ process, status, steps, start, end }): Request => {
    const f = 'txn'
    // A completion must contain the result of every read, so omit reads without one.
    const reported = steps.filter((step) => step.f === 'append' || step.elements !== undefined)
    const invoke = { f, value: steps.map((step) => stepOf(step, false)) }
    const ended =
      status === 'fail' ? { f } : { f, value: reported.map((step) => stepOf(step, true)) }
    return { process, start, end, type: status, invoke, ended }
  })
  return { kind: 'list-append', lines: linesOf(requests) }
}

function stepOf(step: ListStep, isReported: boolean): readonly unknown[] {
  if (step.f === 'append') return ['append', step.key, step.element]
  return ['r', step.key, isReported ? step.elements : null]
}

function linesOf(requests: readonly Request[]): string[] {
  const generations = new Map<number | string, number>()
  const events: { readonly time: number; readonly line: string }[] = []
  const add = (time: number, event: object): void => {
    events.push({ time, line: JSON.stringify({ ...event, time }, plain) })
  }
  for (const { process, start, end, type, invoke, ended } of requests) {
    const generation = generations.get(process) ?? 1
    const name = generation === 1 ? process : `${process}.${generation}`
    if (type === 'info') generations.set(process, generation + 1)
    add(start, { process: name, type: 'invoke', ...invoke })
    add(end, { process: name, type, ...ended })
  }
  return events.sort((a, b) => a.time - b.time).map(({ line }) => line)
}

/** JSON has no bigints. Those of the workloads are small enough for numbers. */
function plain(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? Number(value) : value
}
