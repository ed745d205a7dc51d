import assert from 'node:assert/strict'
import { nodeId, type NodeId } from '../../../../src/base/ids.ts'
import { CallFailed, type InspectionResult } from '../../../../src/net/peer/transport.ts'
import { fanOut } from '../../../../src/server/services/admin/diagnostics/fan-out.ts'
import { NodeTime, RigTime } from '../../../cluster/rig/rig-time.ts'

const NODES = Array.from({ length: 1_000 }, (_, i) => nodeId(i + 1))
const TIMEOUT_MS = 3_000

type Behavior = 'healthy' | 'older' | 'refuses' | 'hangs' | 'silent' | 'throws'

async function run(behaviorOf: (node: NodeId) => Behavior) {
  const time = new RigTime()
  const scheduler = new NodeTime(time)
  const startMs = time.nowMs
  let [inFlight, inFlightMax, parts] = [0, 0, 0]
  const inspect = (node: NodeId) =>
    new Promise<InspectionResult>((resolve, reject) => {
      const behavior = behaviorOf(node)
      if (behavior === 'hangs' || behavior === 'silent') return
      inFlightMax = Math.max(inFlightMax, ++inFlight)
      scheduler.after(10, () => {
        inFlight--
        if (behavior === 'refuses') reject(new Error('connection refused'))
        else if (behavior === 'throws') reject(new CallFailed('a bug'))
        else resolve(behavior === 'older' ? {} : { log: {} })
      })
    })
  const done = fanOut(NODES, {
    scheduler,
    inspect,
    timeoutMs: TIMEOUT_MS,
    isLive: (node) => behaviorOf(node) !== 'silent',
    isUnresponsive: () => false,
    partOf: ({ log }) => log,
    each: () => parts++,
  })
  const missing = await time.waitFor(done, 'the fan-out')
  return { missing, parts, inFlightMax, tookMs: time.nowMs - startMs }
}

describe('the fan-out to 1,000 nodes', () => {
  it('bounds the calls in flight, and says why each missing node is missing', async () => {
    const odd: Behavior[] = ['older', 'refuses', 'hangs', 'silent', 'throws']
    const { missing, parts, inFlightMax } = await run((node) => odd[node - 1] ?? 'healthy')
    assert.deepEqual(
      missing.map(({ reason }) => reason),
      ['unsupported', 'unreachable', 'timeout', 'unreachable', 'failed'],
    )
    assert.equal(parts, 995)
    assert.ok(inFlightMax <= 64, `${inFlightMax} calls in flight`)
  })

  it('reaches every live node by the deadline although a third are silent', async () => {
    const { missing, parts, tookMs } = await run((node) => (node % 3 === 0 ? 'silent' : 'healthy'))
    assert.deepEqual([parts, missing.length], [667, 333])
    assert.ok(tookMs <= TIMEOUT_MS + 1, `${tookMs} ms`)
  })
})
