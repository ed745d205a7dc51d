import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE, keyspaceId, timestamp, type Key } from '../../../../../src/base/ids.ts'
import { internalCall, type ReadOutcome } from '../../../../../src/server/common/calls/calls.ts'
import { RigCluster } from '../../../../cluster/rig/rig-cluster.ts'

describe('a watch that catches up', () => {
  it("fails if the shard has purged the keyspace, although the node's map still has it", async () => {
    const cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1 } })
    const written = await cluster.waitFor(cluster.client(1).put('key', 'value'))
    const { node, replica } = cluster.leader(cluster.shards[0]!)
    const { range, epoch } = replica.descriptor
    const keyspace = DEFAULT_KEYSPACE
    const drop = { kind: 'drop-keyspaces', from: keyspace, to: keyspaceId(keyspace + 1) } as const
    replica.submit(internalCall(drop, epoch.range, () => undefined))
    await cluster.time.until(() => replica.machine.wasDropped(keyspace), 'the purge')
    await cluster.waitFor(node.node.driver.pump.caughtUp())
    const read = {
      kind: 'changes',
      keyspace,
      range,
      start: '' as Key,
      end: '' as Key,
      at: timestamp(written - 1),
      watcher: 'w',
      received: 0,
      maxBytes: 1000,
    } as const
    const outcome = await cluster.waitFor(
      new Promise<ReadOutcome>((onReadOutcome) => {
        replica.read({
          read,
          rangeEpoch: epoch.range,
          mapVersion: undefined,
          deadlineMs: Infinity,
          onReadOutcome,
        })
      }),
    )
    assert.equal('code' in outcome ? outcome.code : outcome.kind, 'KEYSPACE_UNKNOWN')
  })
})
