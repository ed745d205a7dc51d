/**
 * Measures the overhead of TLS by alternating puts and gets between a secure and an insecure
 * three-node cluster.
 *
 *   npm run bench:tls -- --rounds 10 --seconds 2
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { userFiles } from '../src/cli/kvctl/dev/dev-certificates.ts'
import { RingKv } from '../src/client/index.ts'
import { Child } from '../test/e2e/harness/child.ts'
import { freeBasePort } from '../test/e2e/harness/ports.ts'
import { kvctlProgram } from '../test/e2e/harness/program.ts'
import { runBlock, type Measure } from './compare/measure.ts'
import { shownSpread, spreadOf, table, titleOf } from './compare/report.ts'
import { anyKey, anyValue, type System } from './compare/system.ts'

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '10' },
    seconds: { type: 'string', default: '2' },
  },
})
const BLOCK_MS = Number(values.seconds) * 1000
const START_MS = 60_000
const WARM_UP_MS = 5_000
const MEASURES: readonly Measure[] = [
  { workload: 'put', inFlight: 1 },
  { workload: 'put', inFlight: 256 },
  { workload: 'get', inFlight: 1 },
  { workload: 'get', inFlight: 256 },
]

async function start(secure: boolean): Promise<System> {
  const data = mkdtempSync(join(tmpdir(), 'ringkv-tls-'))
  const basePort = await freeBasePort()
  const where = ['--data', data, '--base-port', String(basePort)]
  const dev = new Child(kvctlProgram(), ['dev', ...where, ...(secure ? ['--secure'] : [])])
  await dev.waitForOutput('RingKV is running', START_MS)
  const kv = await RingKv.connect(
    [1, 2, 3].map((node) => `127.0.0.1:${basePort + node}`),
    secure ? { tls: userFiles(data) } : {},
  )
  return {
    name: secure ? 'with TLS' : 'without',
    version: '',
    pids: [],
    begin: (workload) => (done) => {
      const response = workload === 'put' ? kv.put(anyKey(), anyValue()) : kv.get(anyKey())
      response.then(() => done(), done)
    },
    stop: async () => {
      await kv.close()
      dev.signal('SIGINT')
      await dev.exited
      rmSync(data, { recursive: true })
    },
  }
}

const systems = [await start(false), await start(true)]
try {
  const shares = MEASURES.map((): number[] => [])
  for (const system of systems) await runBlock(system, MEASURES[1]!, WARM_UP_MS)
  for (let round = 0; round < Number(values.rounds); round++) {
    const turn = round % 2 === 0 ? systems : systems.toReversed()
    for (const [at, measure] of MEASURES.entries()) {
      const rates = new Map<System, number>()
      for (const system of turn) rates.set(system, (await runBlock(system, measure, BLOCK_MS)).rate)
      shares[at]!.push(rates.get(systems[1]!)! / rates.get(systems[0]!)!)
    }
    process.stderr.write(`round ${round + 1} of ${values.rounds}\n`)
  }
  const rows = MEASURES.map((measure, at) => [titleOf(measure), shownSpread(spreadOf(shares[at]!))])
  console.log(table(['workload', 'throughput, TLS / plaintext'], rows))
} finally {
  for (const system of systems) await system.stop()
}
