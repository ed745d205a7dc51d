/** A line chart over time, whose legend shows the latest values or those under the pointer. */
import type { VNode } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import type { Series } from '../../api/cluster.ts'
import { bytes, time } from '../lib/format.ts'
import { themeColor, useTheme } from '../lib/theme.ts'
import { useWidth } from '../lib/width.ts'
import { Card } from './basics.tsx'

export interface Line {
  readonly label: string
  /** The name of a color variable. */
  readonly color: string
  readonly values: Series
}

interface ChartProps {
  readonly title: string
  readonly times: readonly number[]
  readonly lines: readonly Line[]
  readonly format: (value: number | null | undefined) => string
}

const HEIGHT = 168
/** The time axis covers at least this many seconds, so that a new cluster's few points fit. */
const SPAN_MIN = 120
/** The possible distances between the ticks of an axis of bytes. */
const BYTE_STEPS = Array.from({ length: 60 }, (_, power) => 2 ** power)

export function Chart(props: ChartProps): VNode {
  const { title, times, lines, format } = props
  const box = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot | null>(null)
  const [pointed, setPointed] = useState<number | null>(null)
  const [theme, width] = [useTheme(), useWidth(box)]
  useLayoutEffect(() => {
    if (width === 0) return
    const created = new uPlot(optionsOf(props, width, setPointed), undefined, box.current!)
    plot.current = created
    return () => created.destroy()
  }, [theme, width])
  useLayoutEffect(() => {
    plot.current?.setData([[...times], ...lines.map(({ values }) => [...values])])
  }, [theme, width, times.at(-1), times.length, lines[0]?.values.at(-1)])
  const at = pointed ?? times.length - 1
  return (
    <Card
      title={title}
      class="chart"
      aside={pointed === null ? 'UTC' : time((times[at] ?? 0) * 1e6)}
    >
      <ul class="legend">
        {lines.map(({ label, color, values }) => (
          <li>
            <i style={{ background: `var(--${color})` }} />
            {label} <b>{format(values[at])}</b>
          </li>
        ))}
      </ul>
      <div ref={box} class="plot" role="img" aria-label={`${title} over time`} />
    </Card>
  )
}

function optionsOf(
  { lines, format }: ChartProps,
  width: number,
  onPoint: (index: number | null) => void,
): uPlot.Options {
  const axis = {
    stroke: themeColor('muted'),
    font: `11px ${getComputedStyle(document.body).fontFamily}`,
    ticks: { show: false },
    grid: { stroke: themeColor('line'), width: 1 },
  }
  const minutes = (seconds: number): string => new Date(seconds * 1000).toISOString().slice(11, 16)
  return {
    width,
    height: HEIGHT,
    padding: [8, 16, 0, 0],
    legend: { show: false },
    tzDate: (seconds) => uPlot.tzDate(new Date(seconds * 1000), 'Etc/UTC'),
    cursor: { y: false, drag: { x: false }, sync: { key: 'traffic' } },
    scales: {
      x: { range: (_, min, max) => [Math.min(min, max - SPAN_MIN), max] },
      y: { range: (_plot, _min, max) => [0, max > 0 ? max * 1.15 : 1] },
    },
    axes: [
      {
        ...axis,
        size: 28,
        space: 60,
        grid: { show: false },
        incrs: [60, 120, 300, 600, 900, 1800],
        values: (_, ticks) => ticks.map(minutes),
      },
      {
        ...axis,
        ...(format === bytes && { incrs: BYTE_STEPS }),
        size: 58,
        space: 30,
        values: (_, ticks) => ticks.map(format),
      },
    ],
    series: [
      {},
      ...lines.map(({ color }) => {
        const stroke = themeColor(color)
        const points = { show: false, filter: isolatedSamples, size: 5, fill: stroke }
        return { stroke, fill: `${stroke}1c`, width: 2, points }
      }),
    ],
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? null)] },
  }
}

/** The indexes of the samples that have no neighbor, which a line would not show. */
function isolatedSamples({ data }: uPlot, series: number): number[] {
  const values = Array.from<number | null | undefined>(data[series] ?? [])
  const has = (at: number): boolean => typeof values[at] === 'number'
  return [...values.keys()].filter((at) => has(at) && !has(at - 1) && !has(at + 1))
}
