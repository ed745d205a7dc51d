/**
 * Crash recovery of an interrupted snapshot installation. Complete installations are tested in
 * snapshots.test.ts.
 */
import assert from 'node:assert/strict'
import { PLACEMENT_SHARD, segment } from '../../../../src/base/ids.ts'
import { SeededRandom } from '../../../../src/base/random.ts'
import { Meters } from '../../../../src/metrics/meters.ts'
import {
  decodePlacementRow,
  encodePlacementRow,
} from '../../../../src/server/store/placement/placement-row.ts'
import { DiskRoom } from '../../../../src/server/store/snapshot/disk-room.ts'
import { SnapshotReceiver } from '../../../../src/server/store/snapshot/receiver.ts'
import { metaKey, stagedMetaKey } from '../../../../src/shard/rows/keys.ts'
import { MemoryStore } from '../../../storage/memory/memory-engine.ts'
import type { ShardLog } from '../../../../src/storage/shard-log.ts'
import { WriteBatch } from '../../../../src/storage/write-batch.ts'
import { RigTime, NodeTime } from '../../../cluster/rig/rig-time.ts'

function row(appliedIndex: number): Buffer {
  return encodePlacementRow({
    appliedIndex,
    appliedTerm: 1,
    snapshot: new Uint8Array(),
  })
}

interface DiskState {
  /** The applied index of the state in the engine; undefined = there is none. */
  readonly state: number | undefined
  readonly staged: number | undefined
  readonly mark: number | undefined
}

/** The applied index of the replica's state after recovery. */
async function stateAfterStart({ state, staged, mark }: DiskState): Promise<number | undefined> {
  const engine = new MemoryStore().open()
  const batch = new WriteBatch()
  if (state !== undefined) batch.put(metaKey(PLACEMENT_SHARD), row(state))
  if (staged !== undefined) batch.put(stagedMetaKey(PLACEMENT_SHARD), row(staged))
  await engine.write(batch)
  const time = new NodeTime(new RigTime())
  const receiver = new SnapshotReceiver({
    engine,
    keyIndex: { addRowFor: () => assert.fail('no rows arrive at startup') } as never,
    clock: time,
    scheduler: time,
    random: new SeededRandom(1),
    meters: new Meters(),
    transport: { fetchSnapshot: () => assert.fail('nothing is fetched at startup') },
    room: new DiskRoom({ freeBytes: () => 0, reserveBytes: 0, isLearner: () => false }),
    deleted: () => undefined,
    isUnresponsive: () => false,
    newSegment: () => segment(1),
    step: () => assert.fail('the Raft core does not exist yet'),
    log: () => undefined,
  })
  const log: Pick<ShardLog, 'shard' | 'snapshotMark'> = {
    shard: PLACEMENT_SHARD,
    snapshotMark: () =>
      mark === undefined ? undefined : { segment: segment(0), index: mark, term: 1 },
  }
  await receiver.completeInterruptedInstall(log as ShardLog)
  const found = await engine.get(metaKey(PLACEMENT_SHARD))
  return found === undefined ? undefined : decodePlacementRow(found).appliedIndex
}

describe('startup after a snapshot', () => {
  it('finishes an installation whose mark is durable', async () => {
    assert.equal(await stateAfterStart({ state: 21, staged: 43, mark: 43 }), 43)
    assert.equal(await stateAfterStart({ state: undefined, staged: 43, mark: 43 }), 43)
  })

  it('ignores a staged snapshot that has no mark or is newer than the mark', async () => {
    assert.equal(await stateAfterStart({ state: 21, staged: 43, mark: undefined }), 21)
    assert.equal(await stateAfterStart({ state: 43, staged: 51, mark: 43 }), 43)
  })

  it('does not roll back to a snapshot that was received again after its installation', async () => {
    assert.equal(await stateAfterStart({ state: 44, staged: 43, mark: 43 }), 44)
  })
})
