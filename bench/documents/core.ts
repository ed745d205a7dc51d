/** The costs of documents that need no cluster. */
import { keyOfText } from '../../src/base/ids.ts'
import { cartOf } from '../../src/cli/kvbench/document-workloads.ts'
import { decodeBatch } from '../../src/shard/entries/command-codec.ts'
import type { WriteOperation } from '../../src/shard/messages/command.ts'
import { rowBytes } from '../../src/storage/engine.ts'
import { parseJson } from '../../src/versions/json/canonicalize.ts'
import { JoinedReplica } from '../../test/shard/joined-replica.ts'
import { KEYSPACE, LIMITS, operationId, put, TestShard, write } from '../../test/shard/replica.ts'
import { median, sum } from '../lib/statistics.ts'
import { incrementOf, operationsAt, type Operation } from './operations.ts'

const PATCHES = 2000
const PATCHES_PER_FLUSH = 100
const SAMPLES = 21
/** Each sample handles this many bytes, so that it includes its share of garbage collection. */
const SAMPLE_BYTES = 8 << 20

/** Stored bytes per patch of one field, including the full copies between chains of deltas. */
export async function historyBytesPerPatch(bytes: number): Promise<number> {
  const shard = new TestShard()
  shard.batchFields = { limits: { ...LIMITS, valueBytes: 2 * bytes } }
  const replica = new JoinedReplica(8 << 20, 65_536)
  const apply = (sequence: number, operation: WriteOperation): Promise<unknown> =>
    replica.apply(decodeBatch(shard.entry(write(operationId(sequence), operation, sequence))))
  const storedBytes = async (): Promise<number> => {
    await replica.flush()
    return sum((await replica.rowsOf('heads', 'history', 'large', 'garbage')).map(rowBytes))
  }
  const cart = cartOf(bytes)
  await apply(1, put('cart', parseJson(JSON.stringify(cart))))
  const before = await storedBytes()
  for (let i = 0; i < PATCHES; i++) {
    const steps = incrementOf((i * 7919) % cart.items.length)
    await apply(i + 2, { op: 'patch', keyspace: KEYSPACE, key: keyOfText('cart'), steps })
    if (i % PATCHES_PER_FLUSH === 0) await replica.flush()
  }
  return ((await storedBytes()) - before) / PATCHES
}

/** CPU milliseconds per operation, at each size. The sizes take turns. */
export function costsOf(operation: Operation, sizes: readonly number[]): number[] {
  const cases = sizes.map((bytes) => ({
    run: operationsAt(bytes)[operation],
    repeats: Math.ceil(SAMPLE_BYTES / bytes),
    samples: new Array<number>(),
  }))
  for (let round = 0; round < SAMPLES; round++) {
    for (const { run, repeats, samples } of cases) {
      const start = process.cpuUsage()
      for (let i = 0; i < repeats; i++) run()
      const { user, system } = process.cpuUsage(start)
      samples.push((user + system) / 1000 / repeats)
    }
  }
  return cases.map(({ samples }) => median(samples))
}
