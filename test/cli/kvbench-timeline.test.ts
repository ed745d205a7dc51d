import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { HistogramLogReader } from 'hdr-histogram-js'
import { drawChart, percentileChart } from '../../src/cli/kvbench/chart.ts'
import { newHistogram } from '../../src/cli/kvbench/histogram.ts'
import { htmlReport } from '../../src/cli/kvbench/html-report.ts'
import { IntervalLog } from '../../src/cli/kvbench/interval-log.ts'
import { IntervalMerger, IntervalRecorder, type Interval } from '../../src/cli/kvbench/intervals.ts'
import { cellsOf, condense, pointOf, type TimelinePoint } from '../../src/cli/kvbench/timeline.ts'

const DATE_MS = 1_800_000_000_000
const BLANK = {
  title: '',
  summary: [],
  json: '',
  failure: [],
  offeredRate: 0,
  histogram: newHistogram(),
}

/** Records operations that complete at the given times; one without a latency fails. */
function record(warmUpMs: number, durationMs: number, ends: [atMs: number, micros?: number][]) {
  const intervals: Interval[] = []
  const recorder = new IntervalRecorder({ warmUpMs, durationMs }, DATE_MS, (one) => {
    intervals.push(one)
  })
  for (const [atMs, micros] of ends) {
    if (micros === undefined) recorder.failed(atMs, 1, atMs)
    else recorder.succeeded(atMs, micros, atMs)
  }
  recorder.finish(Math.max(durationMs, ...ends.map(([atMs]) => atMs)))
  return intervals
}

function shapeOf({ startMs, lengthMs, latencies, errors }: Interval) {
  return [startMs, lengthMs, latencies.totalCount, errors]
}

/** Nothing completes in the second second. */
const stalled = () => record(0, 3000, [[10, 1000], [20, 2000], [2100, 2_000_000], [2200]])

describe('the timeline of kvbench', () => {
  it('cuts intervals at the start and end of the measured time, and keeps empty ones', () => {
    const intervals = record(1500, 2500, [
      [-1200, 5],
      [-1, 5],
      [0, 5],
      [2499],
      [2500, 5],
      [3600.5, 5],
    ])
    assert.deepEqual(intervals.map(shapeOf), [
      [-1500, 500, 1, 0],
      [-1000, 1000, 1, 0],
      [0, 1000, 1, 0],
      [1000, 1000, 0, 0],
      [2000, 500, 0, 1],
      [2500, 1000, 1, 0],
      [3500, 101, 1, 0],
    ])
    assert.equal(intervals[2]!.dateMs, DATE_MS + 1500)
    const labels = intervals.map((interval) => cellsOf(pointOf(interval, 2500))[0])
    assert.deepEqual(labels, ['warm-up', 'warm-up', '1', '2', '2.5', 'finishing', 'finishing'])
  })

  it('shows a stall as a second without operations, followed by high latencies', () => {
    assert.deepEqual(
      stalled().map((interval) => cellsOf(pointOf(interval, 3000))),
      [
        ['1', '2', '1.00', '2.00', '2.00', '0'],
        ['2', '0', '-', '-', '-', '0'],
        ['3', '1', '2000.89', '2000.89', '2000.89', '1'],
      ],
    )
  })

  it('adds up the intervals of workers that report and finish at different times', () => {
    const merged: Interval[] = []
    const merger = new IntervalMerger(2, (interval) => merged.push(interval))
    for (const interval of record(0, 2000, [[1, 5], [1500], [3200, 5]])) merger.add(interval)
    assert.equal(merged.length, 0)
    for (const interval of record(0, 2000, [[2, 5], [1600], [2010, 5]])) merger.add(interval)
    merger.finish()
    assert.deepEqual(merged.map(shapeOf), [
      [0, 1000, 2, 0],
      [1000, 1000, 0, 2],
      [2000, 1000, 1, 0],
      [3000, 201, 1, 0],
    ])
  })

  it('keeps a stall of one second visible in the report of a day', () => {
    const day = Array.from({ length: 86_400 }, (_, at): TimelinePoint => {
      const [rate, max, errors] = at === 50_001 ? [0, 900, 3] : [100, 2, 0]
      return { phase: 'measured', second: at + 1, rate, latencyMs: { p50: 1, p99: 2, max }, errors }
    })
    const unusual = condense(day, 720).filter(({ rate }) => rate !== 100)
    assert.deepEqual(
      unusual.map(({ rate, latencyMs, errors }) => [rate, latencyMs?.max, errors]),
      [[0, 900, 3]],
    )
    const html = htmlReport({ ...BLANK, timeline: day })
    assert.ok(html.length < 300_000, `${html.length} characters`)
    assert.match(html, /<td>900\.00<\/td><td>3<\/td>/)
  })

  it('escapes text in the report, and draws a run in which nothing succeeded', () => {
    const timeline = record(0, 1000, [[5]]).map((interval) => pointOf(interval, 1000))
    const text = '<script>"&\n</pre><script>'
    const html = htmlReport({
      ...BLANK,
      title: text,
      summary: [{ label: text, text }],
      json: text,
      failure: [text, text],
      timeline,
    })
    assert.doesNotMatch(html, /<script|NaN|Infinity|undefined/)
    assert.match(html, /aria-label="Errors"/)
  })

  it('puts failures before the results, in the text and among the charts', () => {
    const timeline = stalled().map((interval) => pointOf(interval, 3000))
    const summary = [{ label: 'results' }]
    const html = htmlReport({ ...BLANK, summary, failure: ['1 failed'], timeline })
    assert.match(html, /<title>FAILED[^]*<h2>1 failed<[^]*>results<[^]*"Errors"[^]*"Throughput"/)
    assert.doesNotMatch(htmlReport({ ...BLANK, timeline }), /FAILED|<section/)
  })

  it('shows the summary as a table with a column for each latency', () => {
    const latencyMs = { p50: 1, max: 2.5 }
    const summary = [
      { label: 'ops/s', text: '1,000' },
      { label: 'before', latencyMs },
      { label: 'during', latencyMs, text: '(3 s)' },
    ]
    const [table] = /<table>[^]*?<\/table>/.exec(htmlReport({ ...BLANK, summary, timeline: [] }))!
    const cells = (row: string) => [...row.matchAll(/>([^<]*)<\/t[hd]>/g)].map(([, text]) => text)
    assert.deepEqual(table.split('\n').slice(1, -1).map(cells), [
      ['ops/s', '1,000'],
      ['', 'p50', 'max'],
      ['before', '1.00', '2.50', ''],
      ['during', '1.00', '2.50', '(3 s)'],
    ])
    assert.match(table, /<td colspan="3">1,000</)
  })

  it('draws the offered rate of an open loop, on an axis that reaches it', () => {
    const timeline = stalled().map((interval) => pointOf(interval, 3000))
    const html = htmlReport({ ...BLANK, offeredRate: 800, timeline })
    assert.match(html, />800<[^]*>offered<[^]*stroke-dasharray[^>]*><path d="M76 56L754 56"/)
    assert.doesNotMatch(htmlReport({ ...BLANK, timeline }), /offered|stroke-dasharray/)
  })

  for (const count of [1, 10, 999, 100_000]) {
    it(`plots the percentiles of ${count} operations up to the slowest`, () => {
      const histogram = newHistogram()
      histogram.recordValueWithCount(100, count - 1)
      histogram.recordValue(2000)
      const chart = percentileChart('', [['', histogram]])
      assert.equal(chart.series[0]!.points.at(-1)![1], 2)
      assert.doesNotMatch(drawChart(chart), /NaN|Infinity/)
    })
  }

  describe('as an interval log', () => {
    let directory: string
    beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'ringkv-hlog-'))))
    afterEach(() => rmSync(directory, { recursive: true }))

    it("replaces an older log, and gives HdrHistogram's reader dates and nanoseconds", () => {
      const path = join(directory, 'run.hlog')
      writeFileSync(path, 'older,log\n')
      const log = new IntervalLog(path)
      for (const interval of stalled()) log.add(interval)
      log.finish(['a note'])
      const reader = new HistogramLogReader(readFileSync(path, 'utf8'))
      const read = [0, 1, 2].map(() => {
        const { startTimeStampMsec, totalCount, maxValue } = reader.nextIntervalHistogram()!
        return [startTimeStampMsec - DATE_MS, totalCount, Number((maxValue / 1e6).toPrecision(2))]
      })
      assert.deepEqual(read, [
        [0, 2, 2],
        [1000, 0, 0],
        [2000, 1, 2000],
      ])
      assert.equal(reader.nextIntervalHistogram(), null)
    })

    it('reports a failed write after the run instead of ending it', () => {
      const log = new IntervalLog(directory)
      for (const interval of stalled()) log.add(interval)
      assert.throws(() => log.finish(['a note']), {
        message: /^cannot write .*EISDIR/,
        exitCode: 1,
      })
    })
  })
})
