/** Laws of conflicts. Each compares two runs that must agree, on one shard and on twelve. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { SeededRandom } from '../../../src/base/random.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { runs } from '../../properties.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { checkTwins, LONG_MS, STEP_MS, WRITERS, type Law } from './twin-histories.ts'

const SEEDS = fc.noShrink(fc.integer({ min: 1, max: 2 ** 31 }))
const DEVICES = 12

const LAWS: Record<string, Law> = {
  'a write whose expiry has passed acts as a delete, unless it has missed a stored value': {
    removal({ isVariant, type, wallMicros }) {
      const put = { op: 'put', value: type.changed(undefined, 1), expiry: 1 + (wallMicros() % 997) }
      return isVariant ? put : { op: 'delete' }
    },
    async step(run, writer) {
      const { isVariant, type, key, kv } = run
      await run.fetch(writer)
      const session = run.session(writer)
      if (isVariant) session.put(key, type.changed(undefined, 1), { ttlMs: 1 })
      else session.delete(key)
      if (run.number() % 2 === 0) await kv.delete(key)
      await kv.core.pause(5, undefined)
      await run.note(run.commit(writer, run.policy()))
    },
  },

  'to other writers, a delete and a put made offline are what they would be online': {
    async step(run, writer) {
      const { key, type, isVariant } = run
      const [n, onConflict] = [run.number(), run.policy()]
      const session = run.sessions[writer]
      if (session?.get(key) === undefined || session.pending.length > 0) return
      const kv = run.clients[writer]!
      const create = (target) =>
        n % 2 === 0 ? target.put(key, type.changed(undefined, n + 1)) : type.edit(target, key, n)
      session.delete(key)
      if (isVariant) create(session)
      const committed = session.commit(kv, { onConflict }).then(([result]) => result)
      if ((await run.note(committed)) !== undefined && !isVariant) await create(kv)
      run.sessions[writer] = undefined
    },
  },

  'an expiry that never took place causes no conflict': {
    // An edit after an expiry that the session knows of creates the key.
    editsOffline: false,
    // An edit of a value that is gone conflicts for its passed expiry, before any policy applies.
    offlinePolicies: ['auto', 'text'],
    types: ['int', 'list', 'json'],
    async step(run, writer) {
      const { key, type, kv } = run
      const value = type.changed(await run.value(), run.number())
      await kv.put(key, value, { ttlMs: run.isVariant ? STEP_MS / 2 : LONG_MS })
      await run.open(writer)
      await run.fetch(writer)
      const n = run.number()
      if (n % 2 === 0) run.session(writer).put(key, type.changed(value, n / 2))
      else type.edit(run.session(writer), key, n)
      await kv.put(key, type.changed(value, run.number()), { ttlMs: LONG_MS })
    },
  },

  'a delete that removed nothing causes no conflict': {
    // Under lww, an offline edit that has missed a real write competes with every later one.
    offlinePolicies: ['auto', 'text', 'abort'],
    async step(run, writer) {
      const { isVariant, kv, key, type } = run
      const n = run.number()
      if ((await run.value()) !== undefined) await kv.delete(key)
      await Promise.all([run.open(writer), run.fetch(writer)])
      if (isVariant) await kv.delete(key)
      if (n % 2 === 0) await run.save(writer, { op: 'put', value: type.changed(undefined, n + 1) })
      else type.edit(run.session(writer), key, n)
    },
  },
}

for (const shards of [1, 12]) {
  describe(`with initialShards ${shards}`, () => {
    let cluster: RigCluster
    const clients: Client[] = []
    let serial = 0

    before(async () => {
      const settings = { initialShards: shards }
      cluster = await RigCluster.started({ nodes: 1, seed: 89, settings })
      const sdk = new RigSdk(cluster)
      for (let at = 0; at < DEVICES; at++) clients.push(await sdk.connect(`actor-${at}`))
      const merge = { '/visitors': 'counter', '/lastBy': 'lww', '/seen/*': 'lww' } as const
      await cluster.waitFor(clients[0]!.defineCollection('gates', { prefix: 'gate:', merge }))
      await cluster.time.pass(1_000)
    })
    afterEach(() => cluster.assertHealthy())

    for (const [title, law] of Object.entries(LAWS)) {
      it(`obeys the law that ${title}`, async () => {
        const seen = new Set()
        const property = fc.property(SEEDS, async (seed) => {
          const writers = clients.slice(0, WRITERS + 1)
          for (const each of await checkTwins(cluster, writers, law, seed)) seen.add(each)
        })
        await fc.assert(property, runs(8))
        for (const each of ['APPLIED', 'MERGED', 'WON', 'POLICY_ABORT'])
          assert.ok(seen.has(each), each)
      })
    }

    /** Devices edit three keys and commit, some of them twice. Returns the stored values. */
    async function synchronize(seed: number, isTogether: boolean) {
      const random = new SeededRandom(seed)
      const [kv] = clients as [Client]
      const keys = ['gate:', 'count:', 'list:'].map((prefix) => `${prefix}${++serial}`)
      const [gate, count, list] = keys as [string, string, string]
      await kv.put(gate, { visitors: 0, lastBy: '', seen: { a: 0, b: 0 } })
      await kv.put(count, 0n)
      await kv.put(list, [])
      const wallMicros = (): number => cluster.time.nowMs * 1000
      const sessions = clients.map((client) => client.offlineSession({ wallMicros }))
      await Promise.all(sessions.map((session, at) => session.fetch(clients[at]!, keys)))
      const syncs = []
      for (const [at, session] of sessions.entries()) {
        await kv.core.pause(50, undefined)
        const seen = { a: 0, b: 0, [random.integer(0, 1) ? 'a' : 'b']: at + 1 }
        session.put(gate, { visitors: 1, lastBy: `actor-${at}`, seen })
        if (random.integer(0, 1)) session.increment(count, 1n)
        if (random.integer(0, 1)) session.listAppend(list, [at])
        const again = random.integer(0, 4)
        const sync = async () => {
          const first = session.commit(clients[at]!)
          if (!isTogether) await first
          const stored = session.getJson<{ visitors: number }>(gate)!
          if (again === 1) session.put(gate, { ...stored, visitors: stored.visitors + 1 })
          if (again === 2) session.increment(count, 100n)
          if (again === 3) session.listAppend(list, [100 + at])
          await Promise.all([first, session.commit(clients[at]!)])
          assert.deepEqual(session.pending, [])
        }
        syncs.splice(random.integer(0, at), 0, sync)
      }
      if (isTogether) await Promise.all(syncs.map((sync) => sync()))
      else for (const sync of syncs) await sync()
      const logged = await Promise.all(keys.map((key) => kv.conflicts(key)))
      assert.deepEqual(
        logged.flatMap(({ conflicts }) => conflicts).filter(({ outcome }) => outcome !== 'MERGED'),
        [],
      )
      const elements = (await kv.getList(list))!.map(Number).sort((a, b) => a - b)
      return [await kv.getJson(gate), await kv.getInt(count), elements]
    }

    it('edits that merge one after another also merge when they arrive together', async () => {
      const property = fc.property(SEEDS, async (seed) => {
        const inTurn = await cluster.waitFor(synchronize(seed, false))
        assert.deepEqual(await cluster.waitFor(synchronize(seed, true)), inTurn)
      })
      await fc.assert(property, runs(3))
    })
  })
}
