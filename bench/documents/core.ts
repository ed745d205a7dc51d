/** The costs of documents that need no cluster. */
import { keyOfText } from '../../src/base/ids.ts'
import { cartOf } from '../../src/cli/kvbench/document-workloads.ts'
import { decodeBatch } from '../../src/shard/entries/command-codec.ts'
import type { WriteOperation } from '../../src/shard/messages/command.ts'
import { rowBytes } from '../../src/storage/engine.ts'
import { parseJson } from '../../src/versions/json/canonicalize.ts'
import { mergeDocuments } from '../../src/versions/json/merge.ts'
import { applyPatch } from '../../src/versions/json/patch.ts'
import { parsePatch, type PatchStep } from '../../src/versions/json/patch-steps.ts'
import type { JsonValue } from '../../src/versions/value.ts'
import { JoinedReplica } from '../../test/shard/joined-replica.ts'
import { KEYSPACE, LIMITS, operationId, put, TestShard, write } from '../../test/shard/replica.ts'
import { median, sum } from '../lib/statistics.ts'

const PATCHES = 2000
const PATCHES_PER_FLUSH = 100
const SAMPLES = 7
/** Each sample handles this many bytes, so that it includes its share of garbage collection. */
const SAMPLE_BYTES = 4 << 20
const RULES = { text: false, mineIsHigher: true, checksMoves: true, valueByteLimit: Infinity }

function incrementOf(item: number): PatchStep[] {
  return parsePatch(`[{"op":"increment","path":"/items/${item}/qty","value":1}]`)
}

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

/** CPU milliseconds per operation. Each side of the merge changes one item and adds another. */
export function costsAt(bytes: number): Record<'merge' | 'patch' | 'validation', number> {
  const side = (changed: number): JsonValue => {
    const cart = cartOf(bytes)
    cart.items[changed]!.qty++
    cart.items.push({ id: changed, name: 'new', qty: 1 })
    return parseJson(JSON.stringify(cart))
  }
  const [base, theirs, mine] = [parseJson(JSON.stringify(cartOf(bytes))), side(1), side(100)]
  const steps = incrementOf(100)
  const cpuMs = (expected: string, run: () => string): number => {
    const repeats = Math.ceil(SAMPLE_BYTES / bytes)
    const samples = Array.from({ length: SAMPLES }, () => {
      const start = process.cpuUsage()
      for (let i = 0; i < repeats; i++) if (run() !== expected) throw new Error(`not ${expected}`)
      const { user, system } = process.cpuUsage(start)
      return (user + system) / 1000 / repeats
    })
    return median(samples)
  }
  return {
    merge: cpuMs('merged', () => mergeDocuments(base, theirs, mine, RULES).kind),
    patch: cpuMs('edited', () => applyPatch(base.value, steps, Infinity).kind),
    validation: cpuMs('json', () => parseJson(base.value).type),
  }
}
