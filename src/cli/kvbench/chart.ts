/** Draws line charts as SVG without scripts, so that they also show in Markdown and in mail. */
import type { Histogram } from 'hdr-histogram-js'

type Point = readonly [x: number, y: number]

export interface Series {
  readonly name: string
  /** In order of x. Undefined interrupts the line. */
  readonly points: readonly (Point | undefined)[]
  /** Default: by position, from a palette. */
  readonly color?: string
  /** A value to compare with, not a measurement. It is drawn dashed and without dots. */
  readonly isReference?: boolean
  /** Drawn as large dots without a line. */
  readonly isMarks?: boolean
}

export interface Axis {
  readonly title: string
  /** A logarithmic axis needs values above 0. A linear one starts at 0. */
  readonly isLogarithmic?: boolean
  /** The labeled values, ascending, from one end of the axis to the other. Default: round ones. */
  readonly ticks?: readonly number[]
  readonly label?: (tick: number) => string
}

/** A shaded range of the x axis. */
interface Band {
  readonly from: number
  readonly to: number
  readonly label: string
}

export interface Chart {
  readonly title: string
  readonly x: Axis
  readonly y: Axis
  readonly series: readonly Series[]
  readonly bands?: readonly Band[]
}

const [WIDTH, HEIGHT] = [800, 320]
/** The edges of the plot area, in pixels. Half of the last label lies to the right of it. */
const [LEFT, RIGHT, TOP, BOTTOM] = [76, 754, 56, 270]
/** From the palette of Okabe and Ito, which color-blind readers can tell apart. */
const COLORS = ['#0072b2', '#e69f00', '#d55e00', '#009e73', '#cc79a7', '#56b4e9', '#000', '#999']
export const SERIES_MAX = COLORS.length
/** A series with more points than this gets smaller dots. */
const FEW_POINTS = 100
/** Approximate width of a character of the legend, in pixels. */
const CHARACTER_WIDTH = 7
/** The first bands each get a row of this many pixels below the chart, with their label. */
const [LABELED_BANDS_MAX, BAND_ROW_HEIGHT] = [12, 24]
const STEPS_PER_DECADE = 20

/** Makes text safe as the content or a quoted attribute of an HTML or SVG element. */
export function escapeMarkup(text: string): string {
  return text.replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`)
}

export function drawChart({ title, x, y, series, bands = [] }: Chart): string {
  const height = HEIGHT + Math.min(bands.length, LABELED_BANDS_MAX) * BAND_ROW_HEIGHT
  const all = series.flatMap(({ points }) => points.filter((point) => point !== undefined))
  const [xs, ys] = [all.map((point) => point[0]), all.map((point) => point[1])]
  const across = scaleOf(x, xs, LEFT, RIGHT)
  const up = scaleOf(y, ys, BOTTOM, TOP)
  const place = (point: Point): Point => [across.place(point[0]), up.place(point[1])]
  const grid = (path: string): string => `<path d="${path}" stroke="#ddd"/>`
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" role="img" aria-label="${escapeMarkup(title)}" font-family="sans-serif" font-size="13" fill="#222">`,
    `<rect width="${WIDTH}" height="${height}" fill="#fff"/>`,
    text(LEFT, 20, title, 'font-weight="bold" font-size="15"'),
    ...bands.flatMap(({ from, to, label }, row) => {
      return bandOf({ from: across.place(from), to: across.place(to), label }, row)
    }),
    ...across.ticks.flatMap(({ at, label }) => [
      grid(`M${at} ${TOP}V${BOTTOM}`),
      text(at, BOTTOM + 18, label, 'text-anchor="middle"'),
    ]),
    ...up.ticks.flatMap(({ at, label }) => [
      grid(`M${LEFT} ${at}H${RIGHT}`),
      text(LEFT - 6, at + 4, label, 'text-anchor="end"'),
    ]),
    text((LEFT + RIGHT) / 2, HEIGHT - 10, x.title, 'text-anchor="middle"'),
    text(-(TOP + BOTTOM) / 2, 14, y.title, 'text-anchor="middle" transform="rotate(-90)"'),
    ...(series.length > 1 ? legendOf(series) : []),
    ...series.map((one, index) => {
      const placed = one.points.map((point) => point && place(point))
      return lineOf(placed, strokeOf(one, index), one)
    }),
    '</svg>',
  ].join('\n')
}

/** Latency against percentile. Each further nine takes the same width, as in HdrHistogram. */
export function percentileChart(
  title: string,
  histograms: readonly (readonly [name: string, micros: Histogram])[],
): Chart {
  const decadesOf = ({ totalCount }: Histogram): number => Math.log10(Math.max(1, totalCount))
  const series = histograms.map(([name, micros]) => {
    // The last step is past the last percentile that the count resolves, and so is the maximum.
    const length = micros.totalCount && Math.ceil(decadesOf(micros) * STEPS_PER_DECADE) + 2
    const points = Array.from({ length }, (_, step): Point => {
      const nines = step / STEPS_PER_DECADE
      return [nines, micros.getValueAtPercentile(100 - 100 / 10 ** nines) / 1000]
    })
    return { name, points }
  })
  const last = Math.max(1, ...series.map(({ points }) => Math.ceil(points.at(-1)?.[0] ?? 0)))
  const x = {
    title: 'percentile',
    ticks: Array.from({ length: last + 1 }, (_, nines) => nines),
    label: (nines: number) => `${(100 - 100 / 10 ** nines).toFixed(Math.max(0, nines - 2))}%`,
  }
  return { title, x, y: { title: 'latency, ms', isLogarithmic: true }, series }
}

/** Maps the values of an axis to the pixels from `from` to `to`. */
function scaleOf(axis: Axis, values: readonly number[], from: number, to: number) {
  const { isLogarithmic = false, label = (tick) => tick.toLocaleString('en-US') } = axis
  const ticks = axis.ticks ?? (isLogarithmic ? powersOfTen(values) : roundTicks(values))
  const warp = isLogarithmic ? Math.log10 : (value: number) => value
  const low = warp(ticks[0]!)
  const span = warp(ticks.at(-1)!) - low || 1
  const place = (value: number): number =>
    Number((from + ((warp(value) - low) / span) * (to - from)).toFixed(1))
  return { place, ticks: ticks.map((tick) => ({ at: place(tick), label: label(tick) })) }
}

function powersOfTen(values: readonly number[]): number[] {
  if (values.length === 0) return [1, 10]
  const low = Math.floor(Math.log10(Math.min(...values)))
  const high = Math.max(low + 1, Math.ceil(Math.log10(Math.max(...values))))
  return Array.from({ length: high - low + 1 }, (_, at) => 10 ** (low + at))
}

/** Up to eight steps of 1, 2 or 5 times a power of ten, from 0 to at least the greatest value. */
export function roundTicks(values: readonly number[]): number[] {
  const greatest = Math.max(0, ...values) || 1
  const power = 10 ** Math.floor(Math.log10(greatest / 8))
  const step = [1, 2, 5, 10].find((factor) => factor * power * 8 >= greatest)! * power
  return Array.from({ length: Math.ceil(greatest / step) + 1 }, (_, at) => at * step)
}

function lineOf(
  points: readonly (Point | undefined)[],
  stroke: string,
  { isReference, isMarks }: Series,
): string {
  const line = points.map((point, at) => point && `${points[at - 1] ? 'L' : 'M'}${point.join(' ')}`)
  // A dot is a line of length 0 with round ends. It shows a point between two gaps.
  const dots = isReference ? [] : points.map((point) => point && `M${point.join(' ')}h0`)
  const dotWidth = isMarks ? 10 : points.length > FEW_POINTS ? 2.5 : 4
  return `<g ${stroke} fill="none" stroke-linecap="round" stroke-linejoin="round"><path d="${isMarks ? '' : line.join('')}" stroke-width="1.5"/><path d="${dots.join('')}" stroke-width="${dotWidth}"/></g>`
}

/** @param band in pixels */
function bandOf({ from, to, label }: Band, row: number): string[] {
  const span = `x="${from}" width="${Math.max(2, to - from).toFixed(1)}" fill="#cc79a7"`
  const shade = `<rect ${span} y="${TOP}" height="${BOTTOM - TOP}" opacity="0.2"><title>${escapeMarkup(label)}</title></rect>`
  if (row >= LABELED_BANDS_MAX) return [shade]
  const top = HEIGHT + row * BAND_ROW_HEIGHT
  const left = Math.min(from, WIDTH - label.length * CHARACTER_WIDTH)
  return [shade, `<rect ${span} y="${top}" height="4"/>`, text(left, top + 17, label, '')]
}

function legendOf(series: readonly Series[]): string[] {
  let next = LEFT
  return series.flatMap((one, index) => {
    const { name } = one
    const at = next
    next += 40 + name.length * CHARACTER_WIDTH
    const stroke = strokeOf(one, index)
    const sample = one.isMarks
      ? lineOf([[at + 10, 38]], stroke, one)
      : `<path d="M${at} 38h16" ${stroke} stroke-width="3"/>`
    return [sample, text(at + 21, 42, name, '')]
  })
}

function strokeOf({ color, isReference }: Series, index: number): string {
  const dashes = isReference === true ? ' stroke-dasharray="6 4"' : ''
  return `stroke="${color ?? COLORS[index % COLORS.length]!}"${dashes}`
}

function text(x: number, y: number, content: string, attributes: string): string {
  return `<text x="${x}" y="${y}" ${attributes}>${escapeMarkup(content)}</text>`
}
