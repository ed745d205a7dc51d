/** Measures the time from start to exit of short programs. They take turns. */
import { execFileSync } from 'node:child_process'
import { kvctlProgram } from '../test/e2e/harness/program.ts'
import { kvctl, startCluster } from './lib/cluster.ts'
import { parseFlags } from './lib/flags.ts'
import { shownSpread } from './lib/report.ts'

const { rounds } = parseFlags('start', { rounds: [20, 'runs of each program'] })
const cluster = await startCluster()
try {
  await kvctl(cluster, 'put greeting hello')
  const programs = Object.entries({
    'Node.js alone': ['--eval', '0'],
    'with the SDK': ['dist/client/index.js'],
    'kvctl --version': [kvctlProgram(), '--version'],
    'kvctl get': [kvctlProgram(), 'get', 'greeting', '--endpoints', cluster.endpoints.join(',')],
  }).map(([title, args]) => ({ title, args, times: new Array<number>() }))
  for (let round = 0; round < rounds; round++) {
    for (const { args, times } of programs) {
      const sinceMs = performance.now()
      execFileSync(process.execPath, args)
      times.push(performance.now() - sinceMs)
    }
  }
  for (const { title, times } of programs) console.log(`${title}: ${shownSpread(times)} ms`)
} finally {
  await cluster.destroy()
}
