import assert from 'node:assert/strict'
import { SeededRandom } from '../../src/base/random.ts'
import { SDK_WORKLOADS, WORKLOADS } from '../../src/cli/kvbench/plan.ts'
import { buildProgram } from '../../src/cli/kvbench/program.ts'
import { sdkOperation } from '../../src/cli/kvbench/sdk-workloads.ts'
import { TaskSource } from '../../src/cli/kvbench/workloads.ts'
import { keepPace } from '../cluster/rig/keep-pace.ts'
import { RigCluster } from '../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../cluster/rig/rig-sdk.ts'
import { PLAN } from './kvbench-support.ts'

describe('the keys of kvbench', () => {
  function assertNamedInHelp(keys: readonly string[]): void {
    let help = ''
    const program = buildProgram().configureOutput({ writeOut: (text) => (help += text) })
    program.outputHelp()
    const prefixes = [...help.matchAll(/"(\S*bench:)"/g)].map((match) => match[1]!)
    assert(keys.length > 0)
    assert.deepEqual(
      keys.filter((key) => !prefixes.some((prefix) => key.startsWith(prefix))),
      [],
    )
  }

  it('start with a prefix that the help names, in the workloads of single requests', () => {
    const dispatcher = { routes: { shardOf: () => undefined } } as never
    for (const workload of WORKLOADS) {
      for (const flags of [{}, { hot: true }, { partitioned: true }]) {
        const plan = { ...PLAN, workload, keys: 10, valueBytes: 1, ...flags }
        const source = new TaskSource(plan, dispatcher, new SeededRandom(1), new Uint8Array())
        const tasks = [source.fill(0), ...Array.from({ length: 50 }, source.next())]
        assertNamedInHelp(tasks.map(({ key }) => key))
      }
    }
  })

  it('start with a prefix that the help names, in the workloads of the SDK', async () => {
    const cluster = await RigCluster.started({ nodes: 1 })
    const kv = await new RigSdk(cluster).connect('bench')
    const observer = { retried: () => undefined, missed: () => undefined }
    const run = async (): Promise<string[]> => {
      for (const workload of SDK_WORKLOADS) {
        const plan = { ...PLAN, workload, keys: 10, readFraction: 0, listLength: 1, workMs: 0 }
        const operation = await sdkOperation(workload, kv, plan, new SeededRandom(1))
        await operation(observer)
      }
      const keys: string[] = []
      for await (const { key } of kv.scan()) keys.push(key)
      return keys
    }
    assertNamedInHelp(await keepPace(cluster, run()))
  })
})
