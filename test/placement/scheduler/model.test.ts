import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { nodeId } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import type { ModelOptions } from './model.ts'
import { Model } from './model.ts'
import { runs } from '../../properties.ts'

/** Time allowed after the last fault: the longest backoff, plus time to copy data. */
const CONVERGENCE_SECONDS = 3000
/** A quiet period of this length means convergence, because it exceeds every scheduler delay. */
const QUIET_SECONDS = 650

const anyCluster: fc.Arbitrary<ModelOptions> = fc.record({
  nodes: fc.integer({ min: 4, max: 9 }),
  zones: fc.constantFrom(0, 2, 3, 4),
  shards: fc.integer({ min: 1, max: 24 }),
  replicas: fc.constantFrom(1, 3, 5),
})

/** A node fault. Only one node is affected at a time, so that no data is lost. */
type Fault = 'dies' | 'drains' | 'full disk' | 'dead disk'
const anyFaults = fc.array(
  fc.record({
    fault: fc.constantFrom<Fault>('dies', 'drains', 'full disk', 'dead disk'),
    node: fc.nat(8),
    seconds: fc.integer({ min: 1, max: 60 }),
    stays: fc.boolean(),
  }),
  { maxLength: 6 },
)

function strike(model: Model, fault: Fault, node: ReturnType<typeof nodeId>): void {
  if (fault === 'dies') model.setLiveness(node, 'down')
  else if (fault === 'drains') model.send({ kind: 'set-node-intent', node, to: 'draining' })
  else
    model.disks.set(node, { disk: fault === 'full disk' ? 'full' : 'dead', shouldNotLead: false })
}

function heal(model: Model, node: ReturnType<typeof nodeId>): void {
  model.setLiveness(node, 'up')
  model.send({ kind: 'set-node-intent', node, to: 'member' })
  model.disks.delete(node)
}

/** Runs the model until it has converged. */
function runUntilStable(model: Model): void {
  let quiet = 0
  for (let second = 0; quiet < QUIET_SECONDS; second++) {
    assert.ok(second < CONVERGENCE_SECONDS, `did not converge: ${JSON.stringify(model.running)}`)
    model.turn()
    quiet = model.able.length === 0 ? quiet + 1 : 0
  }
}

describe('the scheduler under random faults', () => {
  it('converges to full replication, and no queue undoes its own work', async () => {
    await fc.assert(
      fc.property(anyCluster, anyFaults, fc.nat(), (options, faults, seed) => {
        const model = new Model(options, new SeededRandom(seed))
        model.failures = 30
        for (const { fault, node: index, seconds, stays } of faults) {
          const node = nodeId((index % options.nodes) + 1)
          strike(model, fault, node)
          for (let second = 0; second < seconds; second++) model.turn()
          // A dead disk loses its data, so its replicas must be rebuilt elsewhere first.
          if (stays || fault === 'dead disk') runUntilStable(model)
          heal(model, node)
        }
        model.failures = 0
        // Operators that started while a node was unavailable may be reversed when it returns.
        const started = model.machine.operators().at(-1)?.id ?? 0
        runUntilStable(model)
        assert.deepEqual(model.running, [])
        const wanted = Math.min(options.replicas, options.nodes)
        for (const { shard, replicas } of model.descriptors) {
          assert.equal(replicas.length, wanted, `shard ${shard}`)
          assert.ok(replicas.every(({ role }) => role === 'voter'))
        }
        const left = new Set<string>()
        for (const { shard, node, came, operator, reason } of model.changes) {
          if (operator <= started) continue
          // Balancing also considers bytes, and may undo a move that was made for failure domains.
          const place = `${reason}: shard ${shard} on node ${node}`
          if (!came) left.add(place)
          else assert.ok(!left.has(place), `${place} is back`)
        }
      }),
      runs(8),
    )
  })
})
