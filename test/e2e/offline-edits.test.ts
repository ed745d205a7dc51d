/** The ledger of offline edits on real processes. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { isConflict, OfflineSession, type RingKvClient } from '../../src/client/index.ts'
import { Ledger, type Environment } from '../cluster/conflicts/offline-ledger.ts'
import { Cluster } from './harness/real-cluster.ts'

const ACTORS = ['van', 'till']

describe('offline edits on three real nodes', () => {
  let cluster: Cluster
  let environment: Environment

  before(async () => {
    cluster = await Cluster.start({ shards: 3 })
    environment = {
      office: await cluster.connect(),
      devices: await Promise.all(ACTORS.map((actor) => cluster.connect({ actor }))),
      nowMicros: () => Date.now() * 1000,
      wait: () => setTimeout(20),
    }
  })
  after(() => cluster.destroy())

  it('need a client that was connected with an actor', () => {
    assert.throws(() => environment.office.offlineSession(), {
      code: 'INVALID_ARGUMENT',
      message: /pass the option actor to connect/,
    })
  })

  it('each count once while the nodes are killed in turn', async () => {
    let kills = 0
    const wait = async (): Promise<void> => {
      if (kills === cluster.nodes.length) return
      await cluster.revive()
      await cluster.node(++kills).kill()
    }
    await new Ledger({ ...environment, wait }, 1).run(150)
    assert.equal(kills, cluster.nodes.length)
    await cluster.revive()
  })

  it('each count once in another cluster, into which a backup was restored', async () => {
    const [van] = environment.devices as [RingKvClient]
    const repository = mkdtempSync(join(tmpdir(), 'ringkv-offline-'))
    const restored = await Cluster.start({ nodes: 1, shards: 1 })
    try {
      await van.put('visit', { state: 'planned', parts: 0 })
      const session = van.offlineSession()
      await session.fetch(van, ['visit'])
      session.patch('visit', [{ op: 'increment', path: '/parts', value: 1 }])
      // The backup has this edit and its receipt, but the session does not know.
      await OfflineSession.import(session.export()).commit(van)
      session.patch('visit', [{ op: 'increment', path: '/parts', value: 10 }])
      await van.put('note', 'old')
      await session.fetch(van, ['note'])
      session.put('note', 'new')
      await van.mergePatch('visit', { state: 'confirmed' })
      assert.equal((await cluster.kvctl(['backup', 'create', repository])).exit.code, 0)
      assert.equal((await restored.kvctl(['restore', repository, '--replace'])).exit.code, 0)
      const kv = await restored.connect({ actor: session.actor })
      await assert.rejects(session.commit(kv), { code: 'WRONG_CLUSTER', message: /rebind/ })
      session.rebind(kv)
      const error = await session.commit(kv).catch((failure: unknown) => failure)
      assert.ok(isConflict(error))
      // The backup does not tell whether the visit that has changed is still the same record.
      const refusal = await session.redo(kv, error.details.conflicts).catch((it: unknown) => it)
      assert.ok(isConflict(refusal))
      assert.deepEqual(
        refusal.details.conflicts.map(({ key }) => key),
        ['visit'],
      )
      await session.redo(kv, refusal.details.conflicts, { force: true })
      await session.commit(kv)
      assert.deepEqual(await kv.getJson('visit'), { state: 'confirmed', parts: 11 })
      assert.equal(await kv.getString('note'), 'new')
    } finally {
      await restored.destroy()
      rmSync(repository, { recursive: true })
    }
  })
})
