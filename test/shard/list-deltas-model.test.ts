/**
 * Random histories of long lists. Two replicas that store deltas, and that flush, restart, evict
 * and sweep independently, must agree with each other and with one that stores full versions.
 */
import assert from 'node:assert/strict'
import { keyOfText, timestamp, type Key } from '../../src/base/ids.ts'
import { SeededRandom } from '../../src/base/random.ts'
import { decodeBatch } from '../../src/shard/entries/command-codec.ts'
import type { Command, WriteOperation } from '../../src/shard/messages/command.ts'
import type { CommandReply } from '../../src/shard/messages/request.ts'
import { resolvedState, type DigestRequest } from '../../src/shard/range-digest.ts'
import { isDelta } from '../../src/shard/rows/delta-rows.ts'
import type { Scalar } from '../../src/versions/value.ts'
import { writeRow } from '../../src/versions/row-block.ts'
import { ByteWriter } from '../../src/base/bytes.ts'
import { JoinedReplica } from './joined-replica.ts'
import { assertPointersMatch } from './pointers.ts'
import {
  bare,
  outlined,
  commit,
  KEYSPACE,
  LIMITS,
  operationId,
  prepare,
  put,
  remove,
  SECOND,
  SHARD,
  T0,
  TestShard,
  write,
} from './replica.ts'

const SEEDS = 3
const STEPS = 250
const NAMES = ['a', 'b']
const LARGE_BYTES = 7_000

class Run {
  /** Builds the entries, and tells what a client would read. */
  readonly shard = new TestShard()
  readonly full = new JoinedReplica(1 << 20, outlined(LARGE_BYTES))
  readonly replicas = [
    new JoinedReplica(1 << 20, outlined(LARGE_BYTES)),
    new JoinedReplica(1, bare(1 << 20)),
    new JoinedReplica(1, outlined(2048)),
  ]
  readonly seen = { deltas: 0, merges: 0, checks: 0 }
  private readonly random: SeededRandom
  private readonly contexts = new Map(NAMES.map((name) => [name, [] as Uint8Array[]]))
  private checks: { request: DigestRequest; digest?: string }[] = []
  private sequence = 0

  constructor(seed: number) {
    this.random = new SeededRandom(seed)
    const limits = { ...LIMITS, valueBytes: 16_000, transactionBytes: 1 << 20 }
    this.shard.batchFields = { limits, evaluationVersion: 2 }
  }

  async step(): Promise<void> {
    const { random, shard } = this
    const name = this.pick(NAMES)
    shard.now += random.integer(0, 100)
    const kind = random.float()
    if (kind < 0.04) await this.collect()
    else if (kind < 0.15) await this.transaction(name)
    else await this.apply(write(this.nextId(), this.operation(name)))
    this.contexts.get(name)!.push(shard.row(name).context)
    for (const replica of this.replicas) await this.disturb(replica)
    if (random.float() < 0.3) await this.compareRead(keyOfText(name))
    if (random.float() < 0.03) await this.compareChanges()
    if (random.float() < 0.03) await this.compareDigests()
  }

  async compareDigests(): Promise<void> {
    const [one, other] = this.replicas as [JoinedReplica, JoinedReplica]
    const digests = await one.digests()
    assert.deepEqual(await other.digests(), digests)
    assert.equal(digests[1], (await this.full.digests())[1])
    assertPointersMatch(await one.rowsOf('heads', 'history', 'large'))
    this.seen.deltas += (await one.rowsOf('history')).filter(({ value }) => isDelta(value)).length
    const request = {
      ...resolvedState(one.machine),
      shard: SHARD,
      keyspace: KEYSPACE,
      rangeEpoch: 1,
      cutBytes: 0,
      end: undefined,
      start: { token: 0, key: '' as Key },
      collectedUpTo: timestamp(this.retainedTime()),
    }
    this.checks = [...this.checks.slice(-3), { request }]
    for (const check of this.checks) {
      for (const replica of this.replicas) {
        const digest = await replica.rangeDigest(check.request)
        if (digest === undefined) continue
        assert.equal(digest, (check.digest ??= digest))
        this.seen.checks++
      }
    }
  }

  /** Collects everything, after which only the heads may remain. */
  async finish(): Promise<void> {
    await this.apply({ kind: 'collect', keyspace: KEYSPACE, point: timestamp(this.shard.now) })
    for (const replica of this.replicas) {
      await replica.sweep(Infinity)
      assert.deepEqual(await replica.rowsOf('history'), [])
    }
    await this.compareDigests()
  }

  private async apply(command: Command): Promise<CommandReply> {
    const entry = this.shard.entry(command)
    this.shard.replica.apply(entry)
    const replies = await this.full.apply(decodeBatch(entry))
    for (const replica of this.replicas) {
      const batch = { ...decodeBatch(entry), evaluationVersion: 3 }
      assert.deepEqual(await replica.apply(batch), replies)
    }
    const [reply] = replies as [CommandReply]
    if (reply.kind === 'written' && reply.result.outcome === 'MERGED') this.seen.merges++
    return reply
  }

  private async collect(): Promise<void> {
    await this.apply({ kind: 'collect', keyspace: KEYSPACE, point: timestamp(this.retainedTime()) })
  }

  /** Commits below a later write of the other key, so that garbage lists are due out of order. */
  private async transaction(name: string): Promise<void> {
    const id = this.nextId()
    const vote = await this.apply(prepare(id, [this.operation(name), this.edit(name)]))
    if (vote.kind !== 'participant' || vote.response.kind !== 'prepared') return
    await this.apply(write(this.nextId(), this.edit(NAMES.find((other) => other !== name)!)))
    for (const replica of this.replicas) await this.disturb(replica)
    await this.apply(commit(id, vote.response.prepareTimestamp))
  }

  private operation(name: string): WriteOperation {
    const { random, shard } = this
    const list = this.listOf(name)
    const kind = random.float()
    if (kind < 0.01) return remove(name)
    if (kind < 0.02) return put(name, 'not a list')
    if (list.length < 10 || kind < 0.04) {
      const expiry = timestamp(random.float() < 0.4 ? shard.now + random.integer(1, 3_000) : 0)
      return put(name, { type: 'list', value: this.elements(random.integer(10, 70)) }, { expiry })
    }
    if (kind > 0.4) return this.edit(name)
    // Drops elements at both ends, and may insert some in between.
    const value = list.slice(random.integer(0, 2), list.length - random.integer(0, 2))
    value.splice(random.integer(0, value.length), 0, ...this.elements(random.integer(0, 1)))
    const context = kind < 0.2 ? this.pick(this.contexts.get(name)!.slice(-15)) : new Uint8Array(0)
    return put(name, { type: 'list', value }, { context })
  }

  private edit(name: string): WriteOperation {
    const op = this.pick(['append', 'append', 'prepend', 'remove', 'front', 'back'] as const)
    const count = this.random.integer(1, 3)
    const place = { keyspace: KEYSPACE, key: keyOfText(name) }
    if (op === 'front' || op === 'back') return { op: 'pop', ...place, back: op === 'back', count }
    const list = this.listOf(name)
    const elements = this.elements(count).map((fresh) =>
      op === 'remove' && list.length > 0 ? this.pick(list) : fresh,
    )
    return { op, ...place, elements }
  }

  private listOf(name: string): readonly Scalar[] {
    const read = this.shard.replica.newest([keyOfText(name)], this.shard.now)
    const value = read.kind === 'rows' ? read.rows[0]!.value : undefined
    return value?.type === 'list' ? value.value : []
  }

  private elements(count: number): Scalar[] {
    return Array.from({ length: count }, (): Scalar => {
      const number = this.random.integer(0, 200)
      if (number < 20) return { type: 'int', value: BigInt(number) }
      if (number < 50) return { type: 'bytes', value: Buffer.alloc(10 * number, number) }
      return { type: 'string', value: `${number}`.padEnd(number, number < 70 ? 'ü' : '.') }
    })
  }

  private async disturb(replica: JoinedReplica): Promise<void> {
    const kind = this.random.float()
    if (kind < 0.05) await replica.restart()
    else if (kind < 0.15) await replica.sweep(this.random.integer(1, 8))
    else if (kind < 0.5) await replica.flush()
  }

  private async compareRead(key: Key): Promise<void> {
    const at = this.retainedTime()
    const expected = await this.full.rowAt(key, at)
    for (const replica of this.replicas) assert.deepEqual(await replica.rowAt(key, at), expected)
  }

  private async compareChanges(): Promise<void> {
    const since = this.retainedTime()
    const maxBytes = this.pick([1, 50_000, 1 << 20])
    const rowsOf = async (replica: JoinedReplica): Promise<string> => {
      const writer = new ByteWriter()
      for (const { key, version } of await replica.changes(since, maxBytes)) {
        writeRow(writer, key, version)
      }
      return writer.asLatin1()
    }
    const expected = await rowsOf(this.full)
    for (const replica of this.replicas) {
      assert((await rowsOf(replica)) === expected, `the changes since ${since} differ`)
    }
  }

  private retainedTime(): number {
    const { machine } = this.shard
    const oldest = Math.max(machine.gcPoint(KEYSPACE), T0)
    return this.random.integer(oldest, Math.max(oldest, machine.lastTimestamp))
  }

  private nextId(): ReturnType<typeof operationId> {
    return operationId(++this.sequence, T0 + 60 * SECOND)
  }

  private pick<Item>(items: readonly Item[]): Item {
    return items[this.random.integer(0, items.length - 1)]!
  }
}

describe('replicas that store list deltas', () => {
  it('return what a replica without deltas returns, and agree with each other', async () => {
    const seen = { deltas: 0, merges: 0, checks: 0 }
    for (let seed = 1; seed <= SEEDS; seed++) {
      const run = new Run(seed)
      for (let step = 0; step < STEPS; step++) await run.step()
      await run.compareDigests()
      await run.finish()
      for (const name of ['deltas', 'merges', 'checks'] as const) seen[name] += run.seen[name]
    }
    assert(Math.min(...Object.values(seen)) >= 20, `too few cases: ${JSON.stringify(seen)}`)
  })
})
