/** Needs Java and Debian's libhdrhistogram-java. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sleep } from '../../src/base/sleep.ts'
import { writeReport } from '../../src/cli/kvbench/report-files.ts'
import { reportOf } from '../../src/cli/kvbench/report.ts'
import { sumOfRuns } from '../../src/cli/kvbench/sum.ts'
import { simulate, taking, type Service } from '../cli/kvbench-support.ts'

const JAR = '/usr/share/java/hdrhistogram.jar'

describe("HdrHistogram's Java reader", () => {
  let directory: string
  before(() => (directory = mkdtempSync(join(tmpdir(), 'ringkv-hdr-'))))
  after(() => rmSync(directory, { recursive: true }))

  it('finds the operations of all generators in the log of their sum', async function () {
    if (!existsSync(JAR)) this.skip()
    const halfFailing: Service = (host) => {
      let count = 0
      return () => (++count % 2 ? sleep(host, 100) : Promise.reject(new Error('no')))
    }
    const runs = [await simulate({}, taking(10)), await simulate({}, halfFailing)]
    const sum = sumOfRuns(runs.map((run) => ({ ...run, name: '' })))
    const path = join(directory, 'sum')
    writeReport(path, sum, reportOf(sum))
    const words = ['-cp', JAR, 'org.HdrHistogram.HistogramLogProcessor', '-i', `${path}.hlog`]
    const output = execFileSync('java', words, { encoding: 'utf8' })
    const figures = [
      /Total count += +(\d+)/,
      /([\d.]+) 0\.500000/,
      /Mean += +([\d.]+)/,
      /Max += +([\d.]+)/,
    ]
    assert.deepEqual(
      figures.map((pattern) => Math.round(Number(pattern.exec(output)?.[1]))),
      [300, 10, 40, 100],
      output,
    )
  })
})
