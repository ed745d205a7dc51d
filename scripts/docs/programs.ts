/** The runtime definitions of the four programs: their commands and their metrics. */
import type { Command } from 'commander'
import { buildProgram as buildDeploy } from '../../src/cli/deploy/program.ts'
import { buildProgram as buildKvbench } from '../../src/cli/kvbench/program.ts'
import { buildProgram as buildKvctl } from '../../src/cli/kvctl/program.ts'
import { buildProgram as buildKvd } from '../../src/cli/kvd/program.ts'
import { Metrics } from '../../src/metrics/exporter.ts'
import { sampleMeasurement } from '../../test/metrics/sample-measurement.ts'

export async function programs(): Promise<Command[]> {
  // The programs are never run, so a stub environment is enough.
  const environment = { variables: {}, write: () => undefined } as never
  return [await buildKvctl(environment, ''), buildKvd(), buildKvbench(), buildDeploy(environment)]
}

/** A node's `/metrics` response, with one sample of every labeled RingKV metric. */
export async function metricsExposition(): Promise<string> {
  const all = new Metrics(() => Promise.resolve(sampleMeasurement()))
  const text = await all.text()
  all.close()
  return text
}
