/** The write-ahead log, the storage engine, checkpoints, snapshots and caches. */
import type { MutantGroup } from '../mutant.ts'

export const STORAGE: MutantGroup = {
  title: 'Storage',
  mutants: [
    {
      name: 'checksum-without-generation',
      rule: 'the checksum is seeded with the generation of the recycled file',
      where: 'src/storage/wal-format.ts',
      find: 'return (generation ^ salt) >>> 0',
      put: 'return salt >>> 0',
      caughtBy: { tests: ['test/storage/wal-format.test.ts'] },
    },
    {
      name: 'corruption-mistaken-for-torn-tail',
      rule: 'an invalid frame is a torn tail only if no valid frame follows it',
      where: 'src/storage/wal-recovery.ts',
      find: 'if (later === undefined) return offset',
      put: 'if (later !== -1) return offset',
      caughtBy: { tests: ['test/storage/raft-log-recovery.test.ts'] },
    },
    {
      name: 'lost-log-end-not-noticed',
      rule: 'a log that ends before the position that the engine recorded as durable is corrupt, not torn',
      where: 'src/server/store/store.ts',
      find: '    await checkLogEnd(engine, raftLog)\n',
      put: '',
      caughtBy: { tests: ['test/cluster/lost-log.test.ts'] },
    },
    {
      name: 'newer-log-file-freed-first',
      rule: 'log files are freed strictly oldest first',
      where: 'src/storage/wal.ts',
      find: 'const file = this.live.shift()!',
      put: 'const file = this.live.splice(Math.min(1, this.live.length - 2), 1)[0]!',
      caughtBy: { tests: ['test/storage/raft-log-recovery.test.ts'] },
    },
    {
      name: 'freed-without-rewrite',
      rule: 'live records are rewritten before their log file is freed',
      where: 'src/storage/log-reclaim.ts',
      find: 'if (!records.needsRewrite(freed)) continue',
      put: 'if (freed > 0) continue',
      caughtBy: { tests: ['test/storage/raft-log-recovery.test.ts'] },
    },
    {
      name: 'freed-name-not-durable',
      rule: 'the rename of a freed log file is durable before the next file is freed',
      where: 'src/storage/wal-files.ts',
      find: `      await fileSystem.rename(file.path, path)
      await fileSystem.syncDirectory(directory)
      this.idle = path`,
      put: `      await fileSystem.rename(file.path, path)
      this.idle = path`,
      caughtBy: { tests: ['test/storage/raft-log-recovery.test.ts'] },
    },
    {
      name: 'append-reported-before-written',
      rule: 'a log append resolves only when its frame is durable',
      where: 'src/storage/wal.ts',
      find: '    await file.write(bytes, offset)\n    this.sequence++\n    this.offset += bytes.length\n    return { generation, offset }',
      put: '    void file.write(bytes, offset)\n    this.sequence++\n    this.offset += bytes.length\n    return { generation, offset }',
      caughtBy: { tests: ['test/storage/raft-log-crash.test.ts'] },
    },
    {
      name: 'failed-write-retried',
      rule: 'a failed log write is final: nothing is acknowledged after it',
      where: 'src/storage/wal.ts',
      find: '        this.queue.unshift(frame)\n        this.fail(logWriteFailed(this.current.path, error))\n        break',
      put: '        for (const each of frame.listeners) each.failed(logWriteFailed(this.current.path, error))\n        continue',
      caughtBy: { tests: ['test/storage/raft-log.test.ts'] },
    },
    {
      name: 'short-write-treated-as-complete',
      rule: 'a short write is continued until all bytes are written or the disk reports an error',
      where: 'src/storage/file-system.ts',
      find: 'if (count === bytes.length) return undefined',
      put: 'if (count > 0) return undefined',
      caughtBy: { tests: ['test/storage/file-system.test.ts'] },
    },
    {
      name: 'applied-index-without-data',
      rule: 'the applied index is in the same batch as the data',
      where: 'src/shard/state/stage-rows.ts',
      find: '  batch.put(metaKey(shard), encodeMeta(state.meta()))\n',
      put: '    if (sequence % 2 === 0) batch.put(metaKey(shard), encodeMeta(state.meta()))\n',
      caughtBy: { sim: { faults: ['crash', 'crash-all', 'restart'] } },
    },
    {
      name: 'durable-without-flush-before',
      rule: 'only entries that were written before a flush started count as durably applied',
      where: 'src/server/multiraft/engine-batches.ts',
      find: '      lane.target.durablyApplied(index)\n',
      put: '      lane.target.durablyApplied(Math.max(index, lane.writtenIndex))\n',
      caughtBy: { tests: ['test/server/multiraft/engine-batches.test.ts'] },
    },
    {
      name: 'checkpoint-without-flush',
      rule: 'the log is truncated only up to state that survives a power loss',
      where: 'src/server/multiraft/engine-batches.ts',
      find: '    await this.engine.flush()\n',
      put: '',
      caughtBy: { sim: { faults: ['crash', 'crash-all'] } },
    },
    {
      name: 'engine-replayed-past-a-gap',
      rule: 'after a power failure the engine replays no batch that follows a lost one',
      where: 'src/storage/batch-sequence.ts',
      find: '    if (first > this.next) return false\n',
      put: '',
      caughtBy: {
        sim: { faults: ['crash-all'], seconds: 20 },
        tests: ['test/storage/memory/memory-engine.test.ts'],
      },
    },
    {
      name: 'write-ahead-files-not-repaired',
      rule: 'the write-ahead files of RocksDB are cut at their first gap before it opens them',
      where: 'src/storage/rocks-engine.ts',
      find: '    await repairWriteAheadFiles(path, () => assertUnlocked(path))\n',
      put: '',
      caughtBy: { tests: ['test/storage/rocks-wal-repair.test.ts'] },
    },
    {
      name: 'snapshot-rows-not-flushed',
      rule: 'snapshot install: the rows are flushed before the install marker is written',
      where: 'src/server/snapshot/receiver.ts',
      find: `metaUnder(meta, targetSegment)))
      await engine.flush()`,
      put: 'metaUnder(meta, targetSegment)))',
      caughtBy: { tests: ['test/cluster/snapshots.test.ts'] },
    },
    {
      name: 'snapshot-acknowledged-before-installed',
      rule: 'snapshot install: the snapshot is acknowledged only when `meta` is durable',
      where: 'src/server/multiraft/log-writer.ts',
      find: 'else this.installer.install(group, snapshot, responses)',
      put: `else {
          this.installer.install(group, snapshot, [])
          group.deliver(responses)
        }`,
      caughtBy: {
        tests: [
          'test/cluster/snapshots.test.ts',
          'test/server/multiraft/snapshot-installer.test.ts',
        ],
      },
    },
    {
      name: 'snapshot-mark-not-redone',
      rule: 'snapshot install: if the marker is newer than `meta`, the final steps are redone',
      where: 'src/server/snapshot/receiver.ts',
      find: 'if (!isInstalled && indexOf(staged) === mark.index) await this.activate(shard, true)',
      put: 'void isInstalled',
      caughtBy: { tests: ['test/cluster/snapshots.test.ts'] },
    },
    {
      name: 'snapshot-redone-over-newer-state',
      rule: 'snapshot install: if the marker is not newer than `meta`, nothing is redone',
      where: 'src/server/snapshot/receiver.ts',
      find: 'if (!isInstalled && indexOf(staged)',
      put: 'if (indexOf(staged)',
      caughtBy: { tests: ['test/server/snapshot/receiver.test.ts'] },
    },
    {
      name: 'snapshot-of-old-term-blocks-replica',
      rule: 'a snapshot transfer is abandoned when the term of its offer is over',
      where: 'src/server/snapshot/incoming.ts',
      find: "    if (this.isSuperseded || replica.raft.term > message.term) return 'the leader has changed'\n",
      put: '    void message\n',
      caughtBy: { tests: ['test/cluster/snapshot-leader-change.test.ts'] },
    },
    {
      name: 'ignored-snapshot-blocks-replica',
      rule: 'a staged snapshot that the Raft core has ignored is discarded at once',
      where: 'src/server/snapshot/receiver.ts',
      find: 'if (isLastChance && !staged.accepted) return this.discardStaged(shard)',
      put: 'void isLastChance',
      caughtBy: { tests: ['test/cluster/snapshot-leader-change.test.ts'] },
    },
    {
      name: 'deposed-leader-keeps-transfer-slot',
      rule: 'a snapshot transfer ends with the leadership under which it was offered',
      where: 'src/server/snapshot/sender.ts',
      find: 'return raft === undefined || !raft.isLeader || raft.term !== term',
      put: 'return raft === undefined || term === undefined',
      caughtBy: { tests: ['test/server/snapshot/sender.test.ts'] },
    },
    {
      name: 'dirty-rows-over-a-snapshot',
      rule: 'pending writes are dropped when a snapshot replaces the state',
      where: 'src/server/multiraft/engine-batches.ts',
      find: 'if (lane.removed || (lane.paused && lane.target.state.hasChildRows !== true)) continue',
      put: 'if (lane.removed) continue',
      caughtBy: { tests: ['test/server/multiraft/apply-pump.test.ts'] },
    },
    {
      name: 'stale-cache-fill',
      rule: 'a cache fill is discarded if apply modified the key after the fetch started',
      where: 'src/shard/state/head-cache.ts',
      find: '    if (this.evictedChange > beganAt) return\n',
      put: '',
      caughtBy: { tests: ['test/shard/state/head-cache.test.ts'] },
    },
    {
      name: 'fill-over-a-newer-head',
      rule: 'a cache fill never replaces a head that apply has written',
      where: 'src/shard/state/head-cache.ts',
      find: `      if (pin) this.pin(present)
      return`,
      put: `      if (pin) this.pin(present)
      if (version !== undefined) present.setHead(version, false)
      return`,
      caughtBy: { tests: ['test/shard/state/head-cache.test.ts'] },
    },
  ],
}
