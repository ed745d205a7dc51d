/** The file in which kvbench saves a run. Its checksum must keep damage from the histograms. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { newHistogram, recordMicros } from '../../../src/cli/kvbench/histogram.ts'
import { decodeInterval, encodeInterval } from '../../../src/cli/kvbench/intervals.ts'
import { readRun, saveRun, type RunRecord } from '../../../src/cli/kvbench/saved-run.ts'
import type { Target } from '../target.ts'

const newDirectory = (): string => mkdtempSync(join(tmpdir(), 'ringkv-fuzz-'))

export const SAVED_RUN_TARGET: Target = {
  name: 'a saved run of kvbench',
  covers: [decodeInterval],
  form: 'text',
  sample(random) {
    const latencies = newHistogram()
    recordMicros(latencies, random.integer(1, 1_000_000))
    const second = { startMs: 0, lengthMs: 1000, dateMs: 0, latencies, errors: 0, due: [] }
    const run: Partial<RunRecord> = { intervals: [encodeInterval(second)] }
    const directory = newDirectory()
    try {
      saveRun(join(directory, 'a'), run as RunRecord)
      return readFileSync(join(directory, 'a.run'))
    } finally {
      rmSync(directory, { recursive: true })
    }
  },
  async decode(bytes) {
    const directory = newDirectory()
    try {
      writeFileSync(join(directory, 'a.run'), bytes)
      return (await readRun(join(directory, 'a.run'))).intervals.map(decodeInterval)
    } finally {
      rmSync(directory, { recursive: true })
    }
  },
}
