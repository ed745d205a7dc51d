/** Programs query and write a collection while its indexes change their format. */
import assert from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import type * as Sdk from '../../src/client/index.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { olderBuild } from '../e2e/harness/older-build.ts'
import { kvdProgram } from '../e2e/harness/program.ts'
import { Cluster } from '../e2e/harness/real-cluster.ts'
import {
  assertPlaces,
  findPlaces,
  PLACE_INDEXES,
  placeKeys,
  placeOf,
  PLACES,
  writePlaces,
} from '../formats/places.ts'

const RELEASE_0_10 = 'f71ada3f'
const ROUND_PAUSE_MS = 50

/** Moves one document to a new key in each round, and checks what any release gets right. */
class Program {
  private readonly kv: Sdk.RingKvClient
  private readonly name: string
  private readonly done: Promise<unknown>
  private rounds = 0
  private isStopped = false
  private failure: unknown

  constructor(kv: Sdk.RingKvClient, name: string) {
    this.kv = kv
    this.name = name
    this.done = this.run().catch((error: unknown) => (this.failure = error))
  }

  async progress(): Promise<void> {
    const wanted = this.rounds + 2
    await eventually('a round', () => this.failure !== undefined || this.rounds >= wanted)
    assert.ifError(this.failure)
  }

  async stop(): Promise<void> {
    this.isStopped = true
    await this.done
  }

  private async run(): Promise<void> {
    const { kv, name } = this
    for (; !this.isStopped; this.rounds++) {
      const key = `place:${name}${this.rounds}`
      await kv.transact((tx) => {
        tx.delete(`place:${name}${this.rounds - 1}`)
        tx.put(key, { ...placeOf(PLACES), tags: [name], rank: -0.7 * this.rounds })
      })
      assert.deepEqual(await findPlaces(kv, 'byTag', { equals: [name] }), [key])
      assert.deepEqual(await findPlaces(kv, 'byHeight', { gte: 0, lt: 30 }), placeKeys(1050, 1080))
      // Pages that mixed two formats would lose or repeat some of these.
      const { rows, cursor } = await kv.query('places', 'byHeight', { lt: 0, limit: 30 })
      const next = await kv.query('places', 'byHeight', { lt: 0, limit: 30, cursor })
      assert.equal(new Set([...rows, ...next.rows].map((row) => row.key)).size, 60)
      await setTimeout(ROUND_PAUSE_MS)
    }
  }
}

describe('an upgrade from release 0.10.0', function () {
  this.timeout(400_000)
  const cleanups: (() => unknown)[] = []
  after(async () => {
    for (const end of cleanups) await end()
  })

  it('serves queries throughout, also after a rollback, and corrects the indexes', async function () {
    const older = olderBuild(RELEASE_0_10)
    if (older === undefined) this.skip()
    cleanups.push(() => older.remove())
    const cluster = await Cluster.start({ program: older.kvd, shards: 3 })
    cleanups.unshift(() => cluster.destroy())
    const sdk = (await import(older.sdk)) as typeof Sdk
    const old = await sdk.RingKv.connect(cluster.endpoints, { timeoutMs: 60_000 })
    cleanups.unshift(() => old.close())
    const kv = await cluster.connect({ timeoutMs: 60_000 })
    const built = () =>
      old.defineCollection('places', { prefix: 'place:', indexes: PLACE_INDEXES, wait: true })
    await writePlaces(old)
    await built()
    await assert.rejects(assertPlaces(old), assert.AssertionError)
    const programs = [new Program(old, 'old'), new Program(kv, 'new')]
    cleanups.unshift(() => Promise.all(programs.map((program) => program.stop())))
    const progress = () => Promise.all(programs.map((program) => program.progress()))
    const install = async (nodes: typeof cluster.nodes, program: string): Promise<void> => {
      for (const node of nodes) {
        await node.stop()
        node.program = program
        node.start()
        await cluster.waitUntilHealthy()
        await progress()
      }
    }
    const finalize = (hold: boolean) => cluster.nodes[0]!.admin.call('FinalizeVersion', { hold })
    const negative = await findPlaces(old, 'byHeight', { lt: 0 })
    const { cursor } = await old.query('places', 'byHeight', { lt: 0, limit: 500 })

    await finalize(true)
    for (const key of placeKeys(0, 20)) await kv.delete(key)
    await install(cluster.nodes, kvdProgram())
    await built()
    assert.equal(await kv.count('places', 'byHeight', { lt: -100 }), 930)
    // Each release must find the documents that were written under the other.
    for (let rank = 0; rank < 10; rank++) await kv.put(`place:${rank}`, placeOf(rank))
    await install(cluster.nodes, older.kvd)
    for (let rank = 10; rank < 20; rank++) await kv.put(`place:${rank}`, placeOf(rank))
    assert.deepEqual(await findPlaces(old, 'byHeight', { lt: 0 }), negative)

    await install(cluster.nodes, kvdProgram())
    await finalize(false)
    await eventually('every node knows the new cluster version', async () => {
      const shown = await Promise.all(cluster.nodes.map(({ admin }) => admin.call('ShowVersion')))
      return shown.every(({ version }) => version > 10)
    })
    await built()
    await progress()
    for (const client of [old, kv]) await assertPlaces(client)
    const { rows } = await kv.query('places', 'byHeight', { lt: 0, limit: 1000, cursor })
    assert.deepEqual(
      rows.map(({ key }) => key),
      negative.slice(500),
    )
  })
})
