import assert from 'node:assert/strict'
import { join } from 'node:path'
import { Child } from './harness/child.ts'
import { useCluster } from './harness/cluster.ts'

const APPLICATION = join(import.meta.dirname, 'workloads', 'native-calls.mjs')

describe('the bundled SDK', () => {
  const cluster = useCluster()

  it("gives no array on V8's heap to a fast API call, which could abort its process", async () => {
    const args = ['--no-warnings', APPLICATION, ...cluster.current.endpoints]
    const application = new Child('--expose-internals', args)
    assert.equal((await application.exit()).code, 0, application.stderr)
    const { checked, onHeap } = JSON.parse(application.stdout)
    assert(checked > 100, `only ${checked} calls were checked`)
    assert.equal(onHeap.length, 1, onHeap.join('\n\n'))
    assert.match(onHeap[0], /^copy\n +at control /)
  })
})
