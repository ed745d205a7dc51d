/** The rules that keep the cache of scanned rows equal to the engine. */
import type { MutantGroup } from '../mutant.ts'

const CACHE = { tests: ['test/server/common/scan-cache/scan-cache.test.ts'] }
const READS = { tests: ['test/server/common/scan-cache/repeated-reads.test.ts'] }
const SIM = { sim: { workloads: ['ordered', 'collections'] } }

export const SCAN_CACHE: MutantGroup = {
  title: 'Scan cache',
  mutants: [
    {
      name: 'cached-head-outlives-write',
      rule: 'a write of a head invalidates its copies in blocks',
      where: 'src/server/common/scan-cache/scan-cache.ts',
      find: 'if (blocks.keyspaces.has(keyspace)) marks.mark(keyspace, key, time)',
      put: '',
      caughtBy: { ...CACHE, ...SIM },
    },
    {
      name: 'block-misses-index-row',
      rule: 'a block records the index rows that are put or deleted in its interval',
      where: 'src/server/common/scan-cache/blocks.ts',
      find: '    block.changed.add(name)\n',
      put: '',
      caughtBy: { ...CACHE, ...SIM },
    },
    {
      name: 'blocks-outlive-deleted-heads',
      rule: 'a range deletion of heads empties the cache',
      where: 'src/server/common/scan-cache/scan-cache.ts',
      find: 'isHeadKey(start) || isIndexKey(start)',
      put: 'isIndexKey(start)',
      caughtBy: CACHE,
    },
    {
      name: 'blocks-outlive-deleted-index',
      rule: 'a range deletion of index rows empties the cache',
      where: 'src/server/common/scan-cache/scan-cache.ts',
      find: 'isHeadKey(start) || isIndexKey(start)',
      put: 'isHeadKey(start)',
      caughtBy: CACHE,
    },
    {
      name: 'page-reads-later-block',
      rule: 'a page uses no block from a later snapshot than its own',
      where: 'src/server/common/scan-cache/cached-index.ts',
      find: ' || block.time > this.time',
      put: '',
      caughtBy: CACHE,
    },
    {
      name: 'overtaken-block-stored',
      rule: 'no block is stored if an index row has changed since its snapshot',
      where: 'src/server/common/scan-cache/cached-index.ts',
      find: '    if (this.keyspace.lastChange > this.time) return\n',
      put: '',
      caughtBy: CACHE,
    },
    {
      name: 'block-covers-unread-row',
      rule: 'a block ends before the first row that it lacks',
      where: 'src/server/common/scan-cache/cached-index.ts',
      find: 'high: next ?? high',
      put: 'high',
      caughtBy: CACHE,
    },
    {
      name: 'damaged-block-used',
      rule: 'a block is used only if the file returns the bytes that were written',
      where: 'src/server/common/scan-cache/scratch-ring.ts',
      find: 'if (crc32c(piece) === extent.checksum) ',
      put: '',
      caughtBy: CACHE,
    },
    {
      name: 'head-cached-under-leftover-row',
      rule: 'a block has a document only under an index row that the document needs',
      where: 'src/server/common/scan-cache/cached-index.ts',
      find: 'isHeadOf?.(row, row.fetched!) ?? true',
      put: 'true',
      caughtBy: READS,
    },
    {
      name: 'cached-row-decides-long-value',
      rule: 'a cached document is parsed if its index row has only the start of a value',
      where: 'src/shard/reads/query-page.ts',
      find: 'listed.fields.length < SORTED_BYTES',
      put: 'true',
      caughtBy: READS,
    },
    {
      name: 'cached-row-decides-past-version',
      rule: 'the index row of a cached head says nothing about an earlier version',
      where: 'src/shard/reads/query-page.ts',
      find: 'SORTED_BYTES && timestampOf(head) <= at',
      put: 'SORTED_BYTES',
      caughtBy: READS,
    },
    {
      name: 'count-includes-later-key',
      rule: 'a count takes a key from its head alone only if that is not above the snapshot',
      where: 'src/shard/reads/page-rows.ts',
      find: 'isSimple(head.head) && timestampOf(head.head) <= this.at',
      put: 'isSimple(head.head)',
      caughtBy: READS,
    },
    {
      name: 'count-includes-expired-key',
      rule: 'a count takes a key from its head alone only if that cannot expire',
      where: 'src/shard/reads/page-rows.ts',
      find: 'this.countsKeys && isSimple(head.head)',
      put: 'this.countsKeys',
      caughtBy: READS,
    },
  ],
}
