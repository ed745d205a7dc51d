import assert from 'node:assert/strict'
import type { HistorySample } from '../../../../src/metrics/history.ts'
import { diskFilling, logLatency } from '../../../../src/server/node/diagnostics/disk-trends.ts'

const GIB = 2 ** 30

function samplesOf(all: readonly Partial<HistorySample['values']>[]): HistorySample[] {
  return all.map((values, i) => ({ at: (i + 1) * 10e6, values }) as HistorySample)
}

describe('disk trends', () => {
  it('subtract the usual event loop delay from the log latency, but not a single pause', () => {
    const latencyWith = (meanEventLoopDelayMs: number) => {
      const values = { logWrites: 10, logWriteMs: 400, eventLoopDelayMs: 80, meanEventLoopDelayMs }
      return logLatency(samplesOf([values, values]))?.ms
    }
    assert.deepEqual([latencyWith(1), latencyWith(38)], [39, 2])
  })

  it('see a disk fill through the swings of compaction, and no trend in the swings alone', () => {
    const withLoss = (bytesPerSample: number) => {
      const free = (i: number) => 100 * GIB - i * bytesPerSample - (i % 8) * 0.4 * GIB
      const samples = Array.from({ length: 121 }, (_, i) => ({ diskFreeBytes: free(i) }))
      return diskFilling(samplesOf(samples), 0)
    }
    assert.equal(withLoss(0), undefined)
    const { secondsLeft } = withLoss(0.3 * GIB)!
    assert.ok(secondsLeft > 1_500 && secondsLeft < 3_000, `${secondsLeft} s`)
  })
})
