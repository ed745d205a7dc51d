/** A sweep finds the index rows of large documents itself, since all shards wait for its batch. */
import assert from 'node:assert/strict'
import { keyOfText, timestamp } from '../../src/base/ids.ts'
import { decodeBatch } from '../../src/shard/entries/command-codec.ts'
import type { Command } from '../../src/shard/messages/command.ts'
import { IndexTable, NO_EXPIRY } from '../../src/shard/rows/index-rows.ts'
import type { FieldIndexWriter } from '../../src/shard/rows/index-writer.ts'
import { JoinedReplica } from './joined-replica.ts'
import * as shard from './replica.ts'

const { KEYSPACE, SECOND, T0 } = shard
const NAMES = Array.from({ length: 8 }, (_, i) => `k${i}`)
/** Five documents fill a sweep. */
const ROWS = Array.from({ length: 4000 }, (_, i) => `${i}`)
const DOCUMENT = { type: 'json', value: `"${'x'.repeat(3000)}"` } as const

describe('a sweep of indexed documents with outlines', () => {
  for (const isCached of [false, true]) {
    it(`leaves those beyond its limit of index rows to the next, ${isCached ? 'with' : 'without'} cached outlines`, async () => {
      const replica = new JoinedReplica(1 << 20, shard.outlined(2048))
      const table = new IndexTable(1)
      const field: FieldIndexWriter = {
        table,
        fieldsOf: (_, head) => ({ rows: head?.value?.value ? ROWS : [], expiry: NO_EXPIRY }),
      }
      const fields = { isEmpty: false, of: () => [field] }
      replica.index = { table: new IndexTable(), covers: () => false, fields }
      const log = new shard.TestShard()
      const apply = (...commands: Command[]) => replica.apply(decodeBatch(log.entry(...commands)))
      const expiry = timestamp(T0 + SECOND)
      for (const [i, name] of NAMES.entries())
        await apply(shard.write(shard.operationId(i), shard.put(name, DOCUMENT, { expiry })))
      await replica.restart()
      if (isCached) {
        const reads = NAMES.map((name) => shard.readCheck(name, 0, T0))
        await apply(shard.prepare(shard.operationId(NAMES.length), [], { reads }))
        assert(replica.machine.internals.heads.peek(KEYSPACE, keyOfText('k0'))!.outline)
      }
      log.now += 20 * SECOND
      await apply({ kind: 'collect', keyspace: KEYSPACE, point: timestamp(log.now) })
      for (const left of [3, 0]) {
        await replica.sweep(Infinity)
        const rows = await replica.stored.iterate(table.bounds)
        const stored = await replica.rowsOf('heads', 'large')
        assert.deepEqual([stored.length, rows.length], [2 * left, left * ROWS.length])
      }
    })
  }
})
