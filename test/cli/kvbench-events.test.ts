import assert from 'node:assert/strict'
import { RingKvError } from '../../src/base/errors.ts'
import { EventRecorder, pollEvents } from '../../src/cli/kvbench/cluster-events.ts'
import { newHistogram } from '../../src/cli/kvbench/histogram.ts'
import { htmlReport } from '../../src/cli/kvbench/html-report.ts'
import {
  encodeInterval,
  IntervalRecorder,
  type EncodedInterval,
} from '../../src/cli/kvbench/intervals.ts'
import { eventRows, summarizeEvents } from '../../src/cli/kvbench/periods.ts'
import { lineOf } from '../../src/cli/kvbench/summary-row.ts'

const START_MS = Date.parse('2027-01-15T08:00:00Z')
const CLOCK_AHEAD_MS = 3_600_000

const local = (second: number): number => START_MS + second * 1000
const stamp = (second: number): number => (local(second) + CLOCK_AHEAD_MS) * 1000

function ended(id: number, by: string, from: number, to: number, text = 'move a replica') {
  return { kind: 'operator', id, by, text, createdAt: stamp(from), at: stamp(to) }
}

/** A run of 30 s, whose one operation in second N takes N + 1 microseconds. */
function summaryOf(recorder: EventRecorder) {
  const intervals: EncodedInterval[] = []
  const run = new IntervalRecorder({ warmUpMs: 0, durationMs: 30_000 }, START_MS, (interval) => {
    intervals.push(encodeInterval(interval))
  })
  for (let second = 0; second < 30; second++) {
    run.succeeded(second * 1000, second + 1, second * 1000)
    if (second === 6) for (const atMs of [6001, 6002]) run.failed(atMs, 1000, atMs)
  }
  run.finish(30_000)
  return summarizeEvents(
    { events: recorder.events(START_MS), problem: undefined },
    intervals,
    30_000,
  )
}

describe("the cluster's events in kvbench", () => {
  let recorder: EventRecorder

  beforeEach(() => (recorder = new EventRecorder(CLOCK_AHEAD_MS)))

  it("divide a run into periods, by this machine's clock", () => {
    recorder.recordEnded([ended(1, 'balance', -9, -1), ended(2, 'balance', 5.5, 6)])
    recorder.recordRunning([{ id: 3, text: 'move', reason: 'asked', createdAt: stamp(8) }])
    recorder.recordEnded([ended(2, 'balance', 5.5, 6), ended(3, 'asked', 8, 9.5)])
    recorder.recordEnded([ended(4, 'asked', 20.1, 20.2, 'split shard 1'), ended(5, '', 31, 32)])
    const summary = summaryOf(recorder)
    assert.deepEqual(eventRows(summary).map(lineOf).slice(0, 2), [
      '  event       08:00:05Z to 08:00:09Z rebalance of 2 replicas',
      '  event       08:00:20Z to 08:00:20Z split of 1 shard',
    ])
    assert.deepEqual(
      summary.periods.map((each) => [
        each.period,
        each.seconds,
        each.errors,
        each.latencyMs['max'],
      ]),
      [
        ['before', 5, 0, 0.005],
        ['during', 6, 2, 0.021],
        ['between', 10, 0, 0.02],
        ['after', 9, 0, 0.03],
      ],
    )
  })

  it('mark each outage of a node on the charts, from before it was detected', () => {
    for (const [second, liveness] of [
      'up',
      'up',
      'up',
      'suspect',
      'up',
      'up',
      'down',
      'up',
      'down',
    ].entries()) {
      const removed = { id: 2, liveness: 'down', intent: 'removed' }
      recorder.recordNodes([{ id: 1, liveness }, removed], local(second))
    }
    const { events } = summaryOf(recorder)
    assert.deepEqual(
      events.map(({ fromSecond, toSecond }) => `${fromSecond}-${toSecond}`),
      ['1-4', '4-30'],
    )
    const blank = { title: '', summary: [], json: '', failure: [], offeredRate: 0, timeline: [] }
    const html = htmlReport({ ...blank, histogram: newHistogram(), events })
    assert.match(html, />08:00:04Z to the end node 1 down or unresponsive<\/text>/)
  })

  it('add nothing to the summary of an uneventful run', () => {
    assert.deepEqual(eventRows(summaryOf(recorder)), [])
  })

  it('are not polled again without the permission, and the summary says so', async () => {
    const list = () => Promise.reject(new RingKvError('PERMISSION_DENIED', 'needs "observe"'))
    const eventsProblem = await pollEvents({ list }, recorder, new AbortController().signal)
    assert.match(eventRows({ eventsProblem }).map(lineOf).join(), /not recorded: .*needs "observe"/)
  })
})
