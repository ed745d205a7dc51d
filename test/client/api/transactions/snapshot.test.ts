/**
 * A model of shards whose leaders have all been deposed: each knows the history only up to its
 * read-timestamp bound, until a read asks for more. Clocks, bounds and delays are random.
 */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../../src/base/random.ts'
import type { Transaction } from '../../../../src/client/index.ts'
import { FakeCluster, outcomeOf, type Arrival } from '../../fake-cluster.ts'

/** Each keyspace stands for a shard with one key. The value is the timestamp of its version. */
const SHARDS = ['a', 'b', 'c']
const END = 30
const SEEDS = 300

class Model {
  readonly cluster = new FakeCluster(['a:1'])
  private readonly random: SeededRandom
  private readonly versions = new Map<string, number[]>()
  private readonly bounds = new Map<string, number>()

  constructor(seed: number) {
    this.random = new SeededRandom(seed)
    for (const shard of SHARDS) {
      this.versions.set(shard, [1, this.upTo(END), this.upTo(END)])
      this.bounds.set(shard, this.upTo(END))
    }
    this.cluster.behaviour = (arrival) =>
      this.cluster.time.after(this.upTo(4), () => this.serve(arrival))
  }

  upTo(max: number): number {
    return 1 + Math.floor(this.random.float() * max)
  }

  versionAt(shard: string, at: number): number {
    return Math.max(...this.versions.get(shard)!.filter((version) => version <= at))
  }

  private rowAt(shard: string, at: number): { timestamp: number; value: { int: bigint } } {
    const timestamp = this.versionAt(shard, at)
    return { timestamp, value: { int: BigInt(timestamp) } }
  }

  private serve({
    request: { batchGet, listRange, reserve, commit },
    reply,
    reject,
  }: Arrival): void {
    const readAt = (batchGet ?? listRange)?.at || END + 1 - this.upTo(10)
    if (batchGet) {
      const shard = batchGet.keyspace!
      if (this.bounds.get(shard)! < Math.min(batchGet.minValidUntil!, readAt))
        this.bounds.set(shard, readAt)
      const until = Math.min(readAt, this.bounds.get(shard)!)
      const row = this.rowAt(shard, until)
      reply({ batchGet: { rows: [row], readAt, valid: { from: row.timestamp, until } } })
    } else if (listRange) {
      const timestamp = this.versionAt(listRange.keyspace!, readAt)
      reply({ listRange: { length: timestamp, timestamp, readAt } })
    } else if (reserve) {
      const keys = reserve.keys!.map(({ keyspace }) => ({
        reserved: true,
        row: this.rowAt(keyspace!, END),
      }))
      reply({ reserve: { granted: true, keys, readAt: END, leaseMs: 1000 } })
    } else if (
      commit?.reads!.some((read) => read.timestamp !== this.versionAt(read.keyspace!, END))
    )
      reject('RETRY')
    else reply({ transact: {} })
  }
}

describe('client: the snapshot of a transaction', () => {
  it('is one state of the model in every attempt, however its reads are ordered', async () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const model = new Model(seed)
      const { time } = model.cluster
      const kv = await model.cluster.client()
      const isSnapshot = seed % 5 === 0
      const attempts: [shard: string, version: number][][] = []
      const read = async (tx: Transaction, keyspace: string): Promise<void> => {
        const seen = attempts.at(-1)!
        if (model.upTo(2) === 1) await new Promise<void>((wake) => time.after(model.upTo(12), wake))
        const way = model.upTo(6)
        const forUpdate = way === 2 && !isSnapshot
        const version = await (way === 1
          ? tx.listLength('k', { keyspace })
          : tx.getInt('k', { keyspace, forUpdate }))
        seen.push([keyspace, Number(version)])
      }
      const body = (tx: Transaction): Promise<unknown> => {
        attempts.push([])
        return Promise.all(SHARDS.map((shard) => read(tx, shard)))
      }
      const call = kv.transactWithTimestamp(body, {
        consistency: isSnapshot ? 'snapshot' : 'strict',
      })
      const { result, error } = await outcomeOf(time, call, 10_000)
      assert.ifError(error)
      for (const seen of attempts) {
        const latest = Math.max(...seen.map(([, version]) => version))
        const at = isSnapshot ? result!.timestamp : seen === attempts.at(-1) ? END : latest
        for (const [shard, version] of seen)
          assert.equal(version, model.versionAt(shard, at), `seed ${seed}`)
      }
      await kv.close()
    }
  })

  it('does not rethrow an error that rests on rows that nothing has confirmed', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.behaviour = ({ request, reply, reject }) => {
      if (request.commit) reject('TXN_TOO_LARGE')
      else if (request.batchGet?.minValidUntil !== 0) reject('NO_QUORUM')
      else reply({ batchGet: { rows: [{}], readAt: 9, valid: { from: 0, until: 1 } } })
    }
    const kv = await cluster.client()
    const missing = new Error('no such account')
    const call = kv.transact((tx) => tx.get('k').then(() => Promise.reject(missing)), {
      timeoutMs: 200,
    })
    assert.equal((await outcomeOf(cluster.time, call, 1000)).error!.cause, missing)
    await kv.close()
  })
})
