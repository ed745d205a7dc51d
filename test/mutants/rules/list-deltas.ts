/** Long lists: shared chunks in memory, and deltas in history. */
import type { MutantGroup } from '../mutant.ts'

const CHUNKS = 'test/versions/list-chunks.test.ts'
const DELTAS = 'test/shard/list-deltas.test.ts'
const MODEL = 'test/shard/list-deltas-model.test.ts'
const CLUSTER = 'test/cluster/data-model/list-deltas.test.ts'

export const LIST_DELTAS_GROUP: MutantGroup = {
  title: 'List deltas',
  mutants: [
    {
      name: 'deltas-before-their-version',
      rule: 'no delta is written until every node can read it',
      where: 'src/shard/evaluation/write-heads.ts',
      find: ' || !evaluation.storesDeltas',
      put: '',
      caughtBy: { tests: [DELTAS] },
    },
    {
      name: 'delta-depends-on-chunks',
      rule: 'a chunk counts as equal to itself only at the same offset',
      where: 'src/versions/types/list-diff.ts',
      find: ' && first.offset === second.offset',
      put: '',
      caughtBy: { tests: [CHUNKS] },
    },
    {
      name: 'delta-depends-on-cache',
      rule: 'an imported list becomes a delta on every replica, whatever it has cached',
      where: 'src/shard/evaluation/write-heads.ts',
      find: 'entry.valueBytes <= SHORT_LIST_BYTES',
      put: 'entry.isSimple || !entry.hasHead',
      caughtBy: { tests: [DELTAS] },
    },
    {
      name: 'chain-without-bound',
      rule: 'a chain of deltas costs at most as much as its list',
      where: 'src/shard/rows/delta-rows.ts',
      find: '(previous.chainBytes ?? 0)',
      put: '0',
      caughtBy: { tests: [DELTAS] },
    },
    {
      name: 'chain-cost-lost-on-load',
      rule: "a chain's cost survives a restart or an eviction",
      where: 'src/shard/rows/rows.ts',
      find: 'chainBytes === undefined ? version : { ...version, chainBytes }',
      put: 'version',
      caughtBy: { tests: [MODEL] },
    },
    {
      name: 'delta-shares-a-row',
      rule: 'all replicas store a delta as a delta, however they group versions into rows',
      where: 'src/shard/rows/history-rows.ts',
      find: 'versions[next]!.delta === undefined',
      put: 'true',
      caughtBy: { tests: [DELTAS] },
    },
    {
      name: 'large-row-kept-for-a-delta',
      rule: 'a large head that becomes a delta gives up its large-value row',
      where: 'src/shard/state/stage-rows.ts',
      find: '    oldest.delta !== undefined\n',
      put: '    false\n',
      caughtBy: { tests: [MODEL] },
    },
    {
      name: 'chain-skips-a-row',
      rule: 'a delta is applied only to the history row of its successor',
      where: 'src/server/store/engine/delta-reader.ts',
      find: 'decodeHistoryKey(next.key).timestamp !== rebuild.needs',
      put: 'false',
      caughtBy: { tests: [DELTAS] },
    },
    {
      name: 'chain-ends-at-a-newer-head',
      rule: 'a delta is applied to the head only if the head is still its successor',
      where: 'src/server/store/engine/delta-reader.ts',
      find: 'outlineOf(version).timestamp !== rebuild.needs',
      put: 'false',
      caughtBy: { tests: [DELTAS] },
    },
    {
      name: 'broken-chain-hides-a-version',
      rule: 'a retained version whose base is missing is corruption, not an absent key',
      where: 'src/shard/rows/history-rows.ts',
      find: 'decodeDelta(bytes).supersededAt <= ignoredUpTo',
      put: 'true',
      caughtBy: { tests: [DELTAS] },
    },
    {
      name: 'collected-merge-base-is-corrupt',
      rule: 'a collected merge base is gone, whether or not its chain is still stored',
      where: 'src/shard/reads/row-fetch.ts',
      find: 'Math.max(at, gcPoints.get(keyspace) ?? Infinity)',
      put: 'at',
      caughtBy: { tests: [DELTAS] },
    },
    {
      name: 'collected-delta-fails-a-watch',
      rule: 'a search for changes ignores a collected delta whose base was deleted',
      where: 'src/shard/reads/changes.ts',
      find: 'decodeHistoryRow(value, this.incarnation, since)',
      put: 'decodeHistoryRow(value, this.incarnation)',
      caughtBy: { tests: [DELTAS] },
    },
    {
      name: 'check-hashes-a-later-delta',
      rule: 'the replica check hashes a version in full if it was the head at the checked time',
      where: 'src/shard/range-digest.ts',
      find: 'decodeHistoryKey(key).timestamp > settledAt ? delta : undefined',
      put: 'delta',
      caughtBy: { tests: [MODEL] },
    },
    {
      name: 'chain-cost-exported',
      rule: "an exported row holds the version without its head's prefix",
      where: 'src/shard/reads/export.ts',
      find: 'return { token, key, head, isNewer, past: undefined }',
      put: 'return { token, key, head: value, isNewer, past: undefined }',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'long-list-imported-unchecked',
      rule: 'the elements of an imported long list must be canonical',
      where: 'src/server/services/backup/check-block.ts',
      find: '{ ...version, value: { ...version.value! } }',
      put: 'version',
      caughtBy: { tests: [CLUSTER] },
    },
  ],
}
