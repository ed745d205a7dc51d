/** `--trace`: prints the path of a request through the cluster as a tree with times. */
import { printable } from '../../../base/printable.ts'
import type { Dispatcher } from '../../../client/dispatch/dispatcher.ts'
import { Tracer, type Exchange } from '../../../client/dispatch/tracer.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { usageError } from '../../../base/exit.ts'
import type { Output } from '../output/output.ts'

export const TRACE_FLAG = [
  '--trace',
  "also print the request's path through the cluster, with the time of each step",
] as const

export interface TraceFlags {
  readonly trace?: boolean
}

/** One step. Times are in milliseconds since the client began the call. */
export interface TraceSpan {
  readonly name: string
  /** The node, shard and address are null where they do not apply. */
  readonly node: number | null
  readonly shard: number | null
  readonly address: string | null
  readonly startMs: number
  readonly durationMs: number
  readonly note: string
  readonly children: readonly TraceSpan[]
}

const BAR_WIDTH = 24
const NOWHERE = { node: null, shard: null, address: null }

/**
 * Runs `call` and prints its result, with the trace if the flag is set. `print` adds the trace to
 * structured output. A call that fails still has its trace printed.
 */
export async function runTraced<Result>(
  { trace: isTraced, output, dispatcher }: TraceFlags & { output: Output; dispatcher: Dispatcher },
  call: () => Promise<Result>,
  print: (result: Result, trace?: TraceSpan) => void,
): Promise<Result> {
  if (isTraced !== true) {
    const result = await call()
    print(result)
    return result
  }
  if (output.format === 'name') throw usageError('--trace cannot be combined with -o name')
  const tracer = (dispatcher.tracer = new Tracer())
  const startMs = dispatcher.nowMs()
  const finish = (): TraceSpan => {
    dispatcher.tracer = undefined
    return clientSpan(tracer.exchanges, startMs, dispatcher.nowMs())
  }
  const result = await call().catch((error: unknown) => {
    const trace = finish()
    if (output.structured) output.data({ trace })
    else printTree(output, trace)
    throw error
  })
  const trace = finish()
  print(result, trace)
  if (!output.structured) {
    output.line('')
    printTree(output, trace)
  }
  return result
}

function clientSpan(exchanges: readonly Exchange[], startMs: number, endMs: number): TraceSpan {
  const children = exchanges.map((exchange, position): TraceSpan => {
    const { address, sentMs, respondedMs, trace } = exchange
    const durationMs = (respondedMs ?? exchanges[position + 1]?.sentMs ?? endMs) - sentMs
    // The clocks of client and node are not compared: both directions count as equally long.
    const arrivedMs = sentMs - startMs + Math.max(0, durationMs - (trace?.durationMs ?? 0)) / 2
    return {
      name: 'request',
      ...NOWHERE,
      address,
      ...timesOf(sentMs - startMs, durationMs),
      note: noteOf(exchange),
      children: trace === undefined ? [] : [nodeSpan(trace, arrivedMs)],
    }
  })
  const note = exchanges.length === 0 ? 'no request was sent' : ''
  return { name: 'client', ...NOWHERE, ...timesOf(0, endMs - startMs), note, children }
}

function noteOf({ respondedMs, error = '', trace }: Exchange): string {
  if (respondedMs === undefined) return 'no response'
  return trace === undefined ? error : ''
}

function nodeSpan(span: wire.Span.$Properties, arrivedMs: number): TraceSpan {
  return {
    name: span.name ?? '',
    node: span.node || null,
    shard: span.shard || null,
    address: null,
    ...timesOf(arrivedMs + (span.startMs ?? 0), span.durationMs ?? 0),
    note: span.note ?? '',
    children: (span.children ?? []).map((child) => nodeSpan(child, arrivedMs)),
  }
}

function timesOf(startMs: number, durationMs: number): Pick<TraceSpan, 'startMs' | 'durationMs'> {
  const rounded = (ms: number): number => Math.round(ms * 1000) / 1000
  return { startMs: rounded(startMs), durationMs: rounded(durationMs) }
}

interface TreeLine {
  readonly label: string
  readonly span: TraceSpan
}

function printTree(output: Output, root: TraceSpan): void {
  const lines = treeLines(root, '', '')
  const width = Math.max(...lines.map(({ label }) => label.length))
  const time = (ms: number): string => `${ms.toFixed(2)} ms`
  const timeWidth = Math.max(time(root.durationMs).length, 'duration'.length)
  const row = (label: string, start: string, duration: string): string =>
    `${label.padEnd(width)}  ${start.padStart(timeWidth)}  ${duration.padStart(timeWidth)}`
  output.line(output.paint('dim', row('step', 'start', 'duration')))
  for (const { label, span } of lines) {
    const { startMs, durationMs, note } = span
    const bar = barOf(span, root.durationMs)
    const tail =
      note === ''
        ? output.paint('cyan', bar)
        : `${output.paint('cyan', bar.padEnd(BAR_WIDTH))}  ${output.paint('yellow', printable(note))}`
    output.line(`${row(label, time(startMs), time(durationMs))}  ${tail}`)
  }
}

function treeLines(span: TraceSpan, branch: string, indent: string): TreeLine[] {
  const below = span.children.flatMap((child, position) =>
    position === span.children.length - 1
      ? treeLines(child, `${indent}└─ `, `${indent}   `)
      : treeLines(child, `${indent}├─ `, `${indent}│  `),
  )
  return [{ label: branch + printable(labelOf(span)), span }, ...below]
}

function labelOf({ name, node, shard, address }: TraceSpan): string {
  const words = name.replaceAll('_', ' ')
  if (address !== null) return `${words} to ${address}`
  if (node !== null) return `${words} ${name === 'forward' ? 'to' : 'on'} node ${node}`
  return shard === null ? words : `${words} on shard ${shard}`
}

/** The span's place on a time axis that covers the whole call. */
function barOf({ startMs, durationMs }: TraceSpan, totalMs: number): string {
  const cell = (ms: number): number => Math.round((ms / (totalMs || 1)) * BAR_WIDTH)
  const first = Math.min(cell(startMs), BAR_WIDTH - 1)
  const length = Math.min(cell(startMs + durationMs), BAR_WIDTH) - first
  return ' '.repeat(first) + (length > 0 ? '█'.repeat(length) : '▏')
}
