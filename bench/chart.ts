/** Renders benchmark results as SVG line charts. */
import * as echarts from 'echarts'

export interface Line {
  readonly name: string
  /** The title of the series' axis, including the unit. */
  readonly unit: string
  /** One value per second. */
  readonly values: readonly number[]
}

export interface Mark {
  readonly second: number
  readonly text: string
}

const WIDTH = 900
const HEIGHT = 420

/** A time-series chart. The first series uses the left axis, and the second the right axis. */
export function lineChart(
  title: string,
  lines: readonly [Line, Line],
  marks: readonly Mark[],
): string {
  const markLine = {
    symbol: 'none',
    lineStyle: { color: '#888', type: 'dashed' as const },
    data: marks.map(({ second, text }) => ({ xAxis: second, label: { formatter: text } })),
  }
  return renderSvg({
    animation: false,
    backgroundColor: '#fff',
    title: { text: title, left: 'center', textStyle: { fontSize: 14 } },
    legend: { bottom: 0 },
    xAxis: { type: 'value', name: 's', max: lines[0].values.length },
    yAxis: lines.map(({ unit }) => ({ type: 'value', name: unit, min: 0 })),
    series: lines.map(({ name, values }, at) => ({
      name,
      type: 'line',
      yAxisIndex: at,
      showSymbol: false,
      data: values.map((value, second) => [second, value]),
      ...(at === 0 ? { markLine } : {}),
    })),
  })
}

export interface Curve {
  readonly name: string
  readonly points: readonly (readonly [x: number, y: number])[]
}

/**
 * A chart with logarithmic axes, for values that span several orders of magnitude. Unless `across`
 * names the x axis, x values are percentiles, given as 1 / (1 − fraction).
 */
export function curveChart(
  title: string,
  unit: string,
  curves: readonly Curve[],
  across?: string,
): string {
  const isByPercentile = across === undefined
  const percentile = (x: number): string => `${Number((100 * (1 - 1 / x)).toFixed(4))} %`
  return renderSvg({
    animation: false,
    backgroundColor: '#fff',
    title: { text: title, left: 'center', textStyle: { fontSize: 14 } },
    legend: { bottom: 0 },
    xAxis: isByPercentile
      ? { type: 'log', name: 'percentile', axisLabel: { formatter: percentile } }
      : { type: 'value', name: across, minInterval: 1 },
    yAxis: { type: 'log', name: unit },
    series: curves.map(({ name, points }) => ({
      name,
      type: 'line',
      showSymbol: false,
      data: points.map((point) => [...point]),
    })),
  })
}

function renderSvg(option: echarts.EChartsCoreOption): string {
  const chart = echarts.init(null, null, {
    renderer: 'svg',
    ssr: true,
    width: WIDTH,
    height: HEIGHT,
  })
  chart.setOption(option)
  const picture = chart.renderToSVGString()
  chart.dispose()
  return picture
}
