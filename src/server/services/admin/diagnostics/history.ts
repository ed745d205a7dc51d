/** The Admin RPCs that read the nodes' metrics history. */
import { invalid } from '../../../../base/errors.ts'
import { quoted } from '../../../../base/printable.ts'
import { truncated } from '../../../../base/text.ts'
import { HISTORY_INTERVAL_MS } from '../../../../metrics/history.ts'
import type { wire } from '../../../../net/wire/protobuf.ts'
import { MergedPoint, SERIES_NAMES } from '../../../node/diagnostics/series.ts'
import type { Node } from '../../../node/node.ts'
import type { Inspector } from './inspector.ts'

const STEP_MICROS = HISTORY_INTERVAL_MS * 1000
const HISTORY_SECONDS = 3_600
/** Nodes take a sample up to this long after its time. Until then a sum would be incomplete. */
const SAMPLING_DELAY_MICROS = 2_000_000

export async function listNodeMetrics(
  _node: Node,
  request: wire.ListNodeMetricsRequest,
  inspector: Inspector,
): Promise<wire.ListNodeMetricsResponse.$Properties> {
  const names = [...SERIES_NAMES]
  const nodes: { node: number; values: Record<string, number> }[] = []
  const missing = await inspector.query(
    inspector.nodes(request.nodes),
    'history',
    () => ({ names, latestOnly: true }),
    ({ points }, node) => {
      const { values } = new MergedPoint(names).add(points?.[0] ?? {})
      const known = names.flatMap((name, i) => (Number.isNaN(values[i]) ? [] : [[name, values[i]]]))
      nodes.push({ node, values: Object.fromEntries(known) as Record<string, number> })
    },
  )
  return { nodes: nodes.sort((a, b) => a.node - b.node), missing }
}

/** @throws RingKvError INVALID_ARGUMENT, NOT_FOUND */
export async function showHistory(
  node: Node,
  request: wire.ShowHistoryRequest,
  inspector: Inspector,
): Promise<wire.ShowHistoryResponse.$Properties> {
  const names = checkedNames(request.names)
  const seconds = Math.min(request.seconds || HISTORY_SECONDS, HISTORY_SECONDS)
  const length = Math.ceil((seconds * 1e6) / STEP_MICROS)
  const last = Math.floor((node.peers.time.wallMicros() - SAMPLING_DELAY_MICROS) / STEP_MICROS)
  const start = Math.max(0, last - length + 1) * STEP_MICROS
  const merged = Array.from({ length }, () => new MergedPoint(names))
  const missing = await inspector.query(
    inspector.nodes(request.nodes),
    'history',
    () => ({ names, after: Math.max(0, start - 1) }),
    ({ points }) => {
      for (const point of points ?? []) merged[((point.at ?? 0) - start) / STEP_MICROS]?.add(point)
    },
  )
  const rows = merged.map(({ values }) => values)
  const series = names.map((name, i) => ({ name, values: rows.map((row) => row[i]!) }))
  return { start, stepMs: HISTORY_INTERVAL_MS, series, missing }
}

function checkedNames(names: readonly string[]): string[] {
  const unknown = names.find((name) => !SERIES_NAMES.includes(name))
  if (unknown === undefined) return [...new Set(names.length === 0 ? SERIES_NAMES : names)]
  throw invalid(
    `there is no series ${quoted(truncated(unknown, 64))}; the series are ${SERIES_NAMES.join(', ')}`,
  )
}
