/** A program with the SDK of 0.7.0 runs while its cluster is upgraded and gets documents. */
import assert from 'node:assert/strict'
import { RELEASE } from '../../src/base/release.ts'
import type * as Sdk from '../../src/client/index.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { olderBuild } from '../e2e/harness/older-build.ts'
import { kvdProgram } from '../e2e/harness/program.ts'
import { Cluster } from '../e2e/harness/real-cluster.ts'

const RELEASE_0_7 = 'feb66076'
const ACCOUNTS = ['account:1', 'account:2', 'account:3', 'account:4']

/** Repeats one round of every kind of write, checks each result, and watches the counter. */
class OlderProgram {
  rounds = 0
  watched = 0
  private isStopped = false
  private readonly kv: Sdk.RingKvClient
  private readonly done: Promise<unknown>
  private failure: unknown

  constructor(kv: Sdk.RingKvClient, from: number) {
    this.kv = kv
    this.done = this.write().catch((error: unknown) => (this.failure ??= error))
    this.watch(from).catch((error: unknown) => (this.failure ??= error))
  }

  /** Waits for a whole round from now on, and for its event. */
  async progress(): Promise<void> {
    const wanted = this.rounds + 2
    await eventually(
      'the program makes progress',
      () => this.failure !== undefined || this.watched >= wanted,
    )
    assert.ifError(this.failure)
  }

  async stop(): Promise<void> {
    this.isStopped = true
    await this.done
  }

  private async write(): Promise<void> {
    const { kv } = this
    while (!this.isStopped) {
      const round = BigInt(this.rounds + 1)
      await kv.put('list', ['base'])
      const { context } = (await kv.get('list'))!
      await kv.listAppend('list', [round])
      const { value } = await kv.put('list', ['first', 'base'], { context })
      assert.deepEqual(value, ['first', 'base', round])
      await kv.transact(async (tx) => {
        for (const key of ACCOUNTS) tx.put(key, ((await tx.getInt(key)) ?? 0n) + 1n)
      })
      assert.equal((await kv.increment('rounds')).value, round)
      this.rounds++
    }
  }

  private async watch(from: number): Promise<void> {
    for await (const event of this.kv.watch({ key: 'rounds', from })) {
      // Delivery is at least once.
      if (event.type !== 'put' || Number(event.value) <= this.watched) continue
      assert.equal(event.value, BigInt(++this.watched))
    }
  }
}

describe('an upgrade from release 0.7.0', function () {
  this.timeout(240_000)
  const cleanups: (() => unknown)[] = []
  after(async () => {
    for (const end of cleanups) await end()
  })

  it('keeps a program with that SDK running, which gets typed errors for documents', async function () {
    const older = olderBuild(RELEASE_0_7)
    if (older === undefined) this.skip()
    cleanups.push(() => older.remove())
    const cluster = await Cluster.start({ program: older.kvd, shards: 2 })
    cleanups.unshift(() => cluster.destroy())
    const sdk = (await import(older.sdk)) as typeof Sdk
    const old = await sdk.RingKv.connect(cluster.endpoints, { timeoutMs: 60_000 })
    cleanups.unshift(() => old.close())
    const program = new OlderProgram(old, (await old.put('start', '')).timestamp)
    cleanups.unshift(() => program.stop())
    const kv = await cluster.connect({ timeoutMs: 60_000 })

    for (const node of cluster.nodes) {
      await program.progress()
      await assert.rejects(kv.put('cart', { n: 1 }), { code: /UNIMPLEMENTED|INVALID_ARGUMENT/ })
      await assert.rejects(kv.put('cart', 'a', { actor: 'bob' }), { code: 'UNIMPLEMENTED' })
      await assert.rejects(kv.increment('cart', 1, { ttlMs: 1000 }), { code: 'UNIMPLEMENTED' })
      await node.stop()
      node.program = kvdProgram()
      node.start()
      await cluster.waitUntilHealthy()
    }
    await eventually('every node knows the new cluster version', async () => {
      const shown = await Promise.all(cluster.nodes.map(({ admin }) => admin.call('ShowVersion')))
      return shown.every(({ version }) => version === RELEASE.supported.newest)
    })
    await program.progress()

    await kv.put('cart', { n: 1 }, { ifAbsent: true, actor: 'bob' })
    await assert.rejects(old.get('cart'), { code: 'INTERNAL', message: /use a newer client/ })
    await assert.rejects(old.put('cart', 'a', { ifAbsent: true }), { code: 'CONFLICT' })
    await assert.rejects(old.increment('cart'), { code: 'TYPE_MISMATCH' })
    await program.progress()
    await program.stop()
    assert.deepEqual(await kv.getJson('cart'), { n: 1 })
    for (const key of ACCOUNTS) assert.equal(await kv.getInt(key), BigInt(program.rounds))
  })
})
