/**
 * The cases of the benchmark `large-values` on simulated nodes, with the values and the limits of
 * apply scaled down alike. It counts bytes and work in place of memory and time.
 */
import assert from 'node:assert/strict'
import { RELEASE } from '../../../src/base/release.ts'
import { CaseRunner } from '../../../bench/overload/large-values/case-runner.ts'
import {
  CASES,
  isAcrossShards,
  isRecovery,
  type Case,
} from '../../../bench/overload/large-values/cases.ts'
import { defineCollection } from '../../../bench/overload/large-values/stored-set.ts'
import type { RingKvClient } from '../../../src/client/index.ts'
import { ApplyMeters } from '../../../src/metrics/apply-meters.ts'
import { OPERATION_NAMES } from '../../../src/net/wire/operation-table.ts'
import { withLargeFrom } from '../rig/releases.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { splitShard } from '../rig/split-shard.ts'

const VALUE_BYTES = 24_000
const VALUES = 48
const LIMITS = { stepWork: VALUE_BYTES, keptBytes: 4 * VALUE_BYTES, sliceBytes: 2 * VALUE_BYTES }
const SCALE = {
  sets: {
    '1 MB': { valueBytes: VALUE_BYTES, values: VALUES },
    '50 kB': { valueBytes: VALUE_BYTES / 4, values: VALUES },
  },
  callers: 24,
  operations: 96,
  transactionBytes: 8 * VALUE_BYTES,
  rewriteBytes: Infinity,
}
/** A read takes a few rows before it knows their size. */
const SLICE_BYTES_MAX = LIMITS.sliceBytes + 12 * VALUE_BYTES
/** Two entries may share a turn, and an operation is not divided. */
const STEP_WORK_MAX = 2 * LIMITS.stepWork + 2 * VALUE_BYTES
/** What an entry has fetched, superseded and loaded again, in each of two shards. */
const KEPT_BYTES_MAX = 2 * 3 * LIMITS.keptBytes
/** Exceeds the delay of engine writes. */
const WRITTEN_WITHIN_MS = 2_500
const SAMPLE = CASES.filter(({ isSampled }) => isSampled)

for (const hasOutlines of [true, false])
  describe(`requests on large stored values in ${hasOutlines ? 'large' : 'head'} rows`, () => {
    let cluster: RigCluster
    let kv: RingKvClient
    let runner: CaseRunner

    before(async () => {
      const release = hasOutlines ? RELEASE : withLargeFrom(65_536, false)
      cluster = new RigCluster({
        nodes: 3,
        release,
        settings: { initialShards: 1, logMax: 2 ** 26 },
      })
      for (const node of cluster.all) {
        node.applyLimits = LIMITS
        await cluster.start(node.id)
      }
      await cluster.ready()
      kv = await new RigSdk(cluster).connect('large')
      await cluster.waitFor(defineCollection(kv))
      runner = new CaseRunner(kv, SCALE)
    })

    /** Leaves the values of the case in the engines only, and the meters at 0. */
    async function prepare(testCase: Case): Promise<void> {
      if (isAcrossShards(testCase.shape) && cluster.shards.length === 1) {
        await splitShard(cluster, cluster.shards[0]!)
      }
      await cluster.waitFor(runner.prepare(testCase))
      await cluster.time.pass(WRITTEN_WITHIN_MS)
      for (const { node } of cluster.all) {
        for (const shard of cluster.shards) {
          node.store.replica(shard)!.machine.internals.heads.evict(Infinity)
        }
        Object.assign(node.stats.meters.apply, new ApplyMeters())
      }
    }

    /** Waits until every replica has applied what the leaders have. */
    async function caughtUp(): Promise<void> {
      for (const shard of cluster.shards) {
        const { appliedIndex } = cluster.leader(shard).replica
        const hasApplied = () =>
          cluster.all.every(({ node }) => node.store.replica(shard)!.appliedIndex >= appliedIndex)
        await cluster.time.until(hasApplied, 'the followers')
      }
    }

    it('have a case for every operation in every shape of transaction', () => {
      for (const op of OPERATION_NAMES) {
        const shapes = SAMPLE.filter(({ action }) => action.name === op).map(({ shape }) => shape)
        for (const shape of ['many callers', 'one shard', 'across shards', 'one key'] as const)
          assert(shapes.includes(shape), `${op}, ${shape}`)
      }
    })

    it('load a value once for concurrent gets', async () => {
      const value = 'v'.repeat(VALUE_BYTES)
      // A replica takes up its format of large values with its first batch.
      await cluster.time.pass(WRITTEN_WITHIN_MS)
      await cluster.waitFor(kv.put('shared', value))
      await cluster.time.pass(WRITTEN_WITHIN_MS)
      const { node, replica } = cluster.leader(cluster.node(1).shardOf('shared'))
      replica.machine.internals.heads.evict(Infinity)
      let reads = 0
      node.engineTap = (operation) => (reads += Number(/get/i.test(operation)))
      const rows = await cluster.waitFor(
        Promise.all(Array.from({ length: 20 }, () => kv.get('shared'))),
      )
      node.engineTap = () => undefined
      assert(rows.every((row) => row?.value === value))
      assert.equal(reads, hasOutlines ? 2 : 1)
    })

    for (const testCase of SAMPLE) {
      it(`load and work in bounded steps: ${testCase.name}`, async () => {
        const { shape } = testCase
        await prepare(testCase)
        const follower = (cluster.leader(cluster.shards[0]!).node.id % 3) + 1
        if (shape === 'catch-up') cluster.crash(follower)
        const { errors, count } = await cluster.waitFor(runner.run(testCase))
        if (shape === 'restart') cluster.crash(follower)
        if (isRecovery(shape)) await cluster.start(follower)
        await caughtUp()

        assert.deepEqual(errors, [])
        cluster.assertHealthy()
        const { effect } = testCase.action
        // An edit holds what it rewrites and a get what it returns, within fixed limits.
        const isHeld = effect === 'edit' || ('build' in testCase.action && effect === 'read')
        const produced = isHeld && testCase.action.kind !== 'condition' ? count * VALUE_BYTES : 0
        // Other reads are served without the log, and so without apply.
        const isOneEntry = shape === 'one shard' || shape === 'one key'
        const isApplied = isOneEntry || ('build' in testCase.action && effect !== 'read')
        // Outlines are enough for many of the other requests.
        const readsValues = !hasOutlines || effect === 'edit'
        if (isOneEntry && readsValues) {
          const held = cluster.all.map(({ node }) => node.stats.meters.apply.heldBytesMax)
          assert(Math.max(...held) > 0, 'no node held a value')
        }
        for (const { id, node } of cluster.all) {
          const { sliceBytesMax, stepWorkMax, heldBytesMax } = node.stats.meters.apply
          if (isApplied) {
            const { valueBytes } = SCALE.sets[testCase.size]
            assert(
              !readsValues || sliceBytesMax > valueBytes / 2,
              `node ${id} read only ${sliceBytesMax} bytes`,
            )
            assert(stepWorkMax > 0, `node ${id} did no work`)
          }
          assert(sliceBytesMax <= SLICE_BYTES_MAX, `node ${id} read ${sliceBytesMax} bytes at once`)
          assert(stepWorkMax <= STEP_WORK_MAX, `node ${id} did ${stepWorkMax} of work in one turn`)
          // A restarted node also replays earlier cases.
          if (id === follower && isRecovery(shape)) continue
          assert(heldBytesMax <= KEPT_BYTES_MAX + produced, `node ${id} held ${heldBytesMax} bytes`)
        }
      })
    }
  })
