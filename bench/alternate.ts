/**
 * Compares clusters that run side by side, typically of different builds. It sends 256-byte puts to
 * each cluster in turn, in blocks of a few seconds, for several rounds. Drift in machine speed (up
 * to a third between minutes) then affects all clusters equally, so their means are comparable
 * where those of separate runs are not. The start of each block is not measured, because the
 * previous block's engine writes and compactions are still finishing.
 *
 * Run with `node scripts/run-compiled.mjs bench/alternate.ts SECONDS IN-FLIGHT ENDPOINTS ENDPOINTS
 * …`, where each ENDPOINTS lists the comma-separated addresses of one cluster. For each cluster it
 * prints the put rate (the mean, and quantiles over half-second samples) and the put latency.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { build, type Histogram } from 'hdr-histogram-js'
import { SeededRandom } from '../src/base/random.ts'
import { RingKv, type RingKvClient } from '../src/client/index.ts'

const KEYS = 10_000
const WARM_UP_MS = 6_000
const UNCOUNTED_MS = 4_000
const SLICE_MS = 500
const SLICES = 20

const [seconds, inFlight, ...clusters] = process.argv.slice(2)
const value = Buffer.alloc(256, 'v')
const random = new SeededRandom(1)

interface Side {
  readonly endpoints: string
  readonly kv: RingKvClient
  readonly rates: number[]
  /** Put latencies, in microseconds. */
  readonly times: Histogram
}

/**
 * Keeps the cluster busy while `during` runs. `during` receives a function that returns the number
 * of completed puts.
 */
async function underLoad(
  { kv, times }: Side,
  during: (done: () => number) => Promise<void>,
): Promise<void> {
  let done = 0
  let stopped = false
  const caller = async (): Promise<void> => {
    while (!stopped) {
      const began = performance.now()
      await kv.put(`key-${random.integer(0, KEYS - 1)}`, value)
      times.recordValue((performance.now() - began) * 1000)
      done++
    }
  }
  const callers = Array.from({ length: Number(inFlight) }, caller)
  await during(() => done)
  stopped = true
  await Promise.all(callers)
}

async function block(side: Side): Promise<void> {
  const { rates } = side
  await underLoad(side, async (done) => {
    await pause(UNCOUNTED_MS)
    for (let slice = 0; slice < SLICES; slice++) {
      const before = done()
      const began = performance.now()
      await pause(SLICE_MS)
      rates.push(((done() - before) / (performance.now() - began)) * 1000)
    }
  })
}

const sides: Side[] = []
for (const endpoints of clusters) {
  const kv = await RingKv.connect(endpoints.split(','))
  sides.push({ endpoints, kv, rates: [], times: build() })
}
for (const side of sides) {
  await underLoad(side, () => pause(WARM_UP_MS))
  side.times.reset()
}
const end = performance.now() + Number(seconds) * 1000
while (performance.now() < end) for (const side of sides) await block(side)
for (const { endpoints, kv, rates, times } of sides) {
  const sorted = rates.sort((a, b) => a - b)
  const mean = rates.reduce((sum, rate) => sum + rate, 0) / rates.length
  const quantile = (part: number): string =>
    Math.round(sorted[Math.floor(part * (sorted.length - 1))]!).toLocaleString('en')
  console.log(
    `${endpoints}: mean ${Math.round(mean).toLocaleString('en')}, p10 ${quantile(0.1)}, p50 ${quantile(0.5)}, p90 ${quantile(0.9)} puts/s; ` +
      `latency p50 ${times.getValueAtPercentile(50)}, p99 ${times.getValueAtPercentile(99)} µs`,
  )
  await kv.close()
}
