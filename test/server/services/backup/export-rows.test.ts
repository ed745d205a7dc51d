import assert from 'node:assert/strict'
import { RingKvError } from '../../../../src/base/errors.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import type { ClusterView } from '../../../../src/placement/map/cluster-view.ts'
import type { LoadLevel } from '../../../../src/server/flow/signals/node-load.ts'
import { Pacer } from '../../../../src/server/flow/scheduling/pacer.ts'
import { Pool } from '../../../../src/server/flow/memory/pool.ts'
import { limitPools } from '../../../../src/server/flow/memory/pools.ts'
import type { ShardRouter } from '../../../../src/server/common/routing/shard-router.ts'
import { exportRows, startOf } from '../../../../src/server/services/backup/export-rows.ts'
import { ShardCalls } from '../../../../src/server/services/backup/shard-calls.ts'
import type { ExportRead } from '../../../../src/shard/messages/request.ts'
import { ROW_FORMAT } from '../../../../src/versions/row-block.ts'
import { NodeTime, RigTime } from '../../../cluster/rig/rig-time.ts'
import { testPools } from '../intake/support.ts'

const MIB = 1 << 20
const SMALL_PAGE = Math.ceil(32 * MIB * 0.004)
const TWO_AT_A_TIME = [0, 0, 5, 5, 10, 10].map((atMs) => [MIB, atMs])
const VIEW = { keyspace: () => ({}), dropped: () => undefined } as unknown as ClusterView

/** A gateway whose shards have one page for each token. */
function gateway(level: LoadLevel) {
  const rig = new RigTime()
  const time = new NodeTime(rig)
  const options = { clock: time, scheduler: time }
  const node = { pools: testPools({}, options), pacer: new Pacer(options, { level }, 0) }
  const startMs = rig.nowMs
  const pages: [bytes: number, atMs: number][] = []
  const run = <Value>(promise: Promise<Value>) => rig.waitFor(promise, 'the exports')
  const ask = ({ end = 1, pageMs = 5, timeoutMs = 10_000, fails = false } = {}) => {
    const read = (token: number, page: ExportRead, _ms: number, done: (it: object) => void) => {
      pages.push([page.maxBytes, Math.round(rig.nowMs - startMs)])
      const reply = { block: Buffer.alloc(page.maxBytes), next: startOf(token + 1) }
      time.after(pageMs, () => done(fails ? new RingKvError('NO_QUORUM', 'no leader') : reply))
    }
    const calls = new ShardCalls({ options, read } as unknown as ShardRouter, timeoutMs)
    const request = new wire.ExportRowsRequest({
      format: ROW_FORMAT,
      keyspace: 1,
      at: 1,
      end,
      knowsReceipts: true,
    })
    return exportRows(VIEW, node, calls, request)
  }
  const sixPages = async () => {
    await run(Promise.all(Array.from({ length: 6 }, () => ask())))
    return pages
  }
  return { pools: node.pools, run, ask, sixPages }
}

describe('the exports of a gateway', () => {
  it('read two full pages at a time on an idle node', async () => {
    assert.deepEqual(await gateway('idle').sixPages(), TWO_AT_A_TIME)
  })

  it('read small pages at 32 MiB/s while clients send requests', async () => {
    assert.deepEqual(
      await gateway('serving').sixPages(),
      [0, 0, 5, 9, 13, 17].map((atMs) => [SMALL_PAGE, atMs]),
    )
  })

  it('are not delayed when all other pools are full and lowered', async () => {
    const { pools, sixPages } = gateway('idle')
    for (const pool of Object.values(pools)) {
      if (pool instanceof Pool) pool.force(pool.limit)
      else if (pool !== pools.exports) pool.hold({ peer: '', evict: () => undefined }, pool.limit)
    }
    limitPools(pools, 1 / 8)
    assert.deepEqual(await sixPages(), TWO_AT_A_TIME)
  })

  it('take no memory from other pools, and release their own after a failure', async () => {
    const { pools, run, ask } = gateway('idle')
    const limits = () => Object.values(pools).map(({ limit }) => limit)
    const before = limits()
    const failing = [1, 2, 3].map(() => assert.rejects(ask({ fails: true }), { code: 'NO_QUORUM' }))
    assert.deepEqual([limits(), pools.exports.usedBytes], [before, 8 * MIB])
    await run(Promise.all(failing))
    assert.equal(pools.exports.usedBytes, 0)
  })

  it('that get no turn in time return the pages that they have, or else OVERLOADED', async () => {
    const { pools, run, ask } = gateway('serving')
    const partial = ask({ end: 2, timeoutMs: 100 })
    const slow = [1, 2].map(() => ask({ pageMs: 1000 }))
    await run(assert.rejects(ask({ timeoutMs: 100 }), { code: 'OVERLOADED' }))
    const { block, cursor } = await run(partial)
    assert.deepEqual([block?.length, cursor !== undefined], [SMALL_PAGE, true])
    await run(Promise.all(slow))
    assert.equal(pools.exports.usedBytes, 0)
  })
})
