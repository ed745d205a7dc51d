import assert from 'node:assert/strict'
import { PLACEMENT_SHARD } from '../../../src/base/ids.ts'
import {
  encodePlacementRow,
  PLACEMENT_ROW_KEY,
} from '../../../src/server/store/placement/placement-row.ts'
import { metaKey } from '../../../src/shard/rows/keys.ts'
import { WriteBatch } from '../../../src/storage/write-batch.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

describe("a crash that keeps a destroyed replica's rows and the next replica's empty log", () => {
  for (const [title, shard, key] of [
    ['a shard', 1, metaKey(1)],
    ['the placement group', PLACEMENT_SHARD, PLACEMENT_ROW_KEY],
  ] as const) {
    it(`lets the node start, which deletes the rows of ${title}`, async () => {
      const cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1 } })
      await cluster.time.pass(3_000)
      const node = cluster.node(3)
      const { engine, raftLog } = node.node.environment
      // Placement has too few entries to have stored its row yet.
      const { appliedIndex, machine, raft } = node.node.store.placement!
      const row = encodePlacementRow({
        appliedIndex,
        appliedTerm: raft.term,
        snapshot: machine.toSnapshot(),
      })
      await cluster.waitFor(engine.write(new WriteBatch().put(PLACEMENT_ROW_KEY, row)))
      await cluster.waitFor(engine.flush())
      assert.notEqual(await cluster.waitFor(engine.get(key)), undefined)
      node.node.store.driver.remove(shard)
      const start = { index: 0, term: 0, replica: 9 }
      const hardState = { term: 0, vote: 0, commit: 0 }
      await cluster.waitFor(raftLog.drop(shard, start.replica))
      await cluster.waitFor(raftLog.append([{ shard, start, hardState }]))
      node.crash()
      await cluster.waitFor(node.start())
      assert.equal(await cluster.waitFor(node.node.environment.engine.get(key)), undefined)
    })
  }
})
