/** More offline editors of one key than its clock holds. */
import assert from 'node:assert/strict'
import { OfflineSession, type Client } from '../../../src/client/api/client.ts'
import type { PlacementCommand } from '../../../src/placement/commands/command.ts'
import { peekContext } from '../../../src/versions/context.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const CLOCK_ACTORS = 4
const DEVICES = 24
const RETENTION_MS = 60_000

describe('offline edits of more devices than a clock holds', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let home: Client
  const devices: Client[] = []
  const run = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)
  const wallMicros = (): number => cluster.time.nowMs * 1000

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 5, settings: { initialShards: 2 } })
    const unchanged = { name: 'default', id: 0, policy: undefined, quotaBytes: undefined }
    const commands: PlacementCommand[] = [
      {
        kind: 'set-settings',
        changes: { clockActors: CLOCK_ACTORS, transactionLifetimeMs: 1_000 },
      },
      { kind: 'alter-keyspace', ...unchanged, retentionMs: RETENTION_MS },
    ]
    for (const command of commands) {
      await run(cluster.node(1).node.membership.placement.propose(command))
    }
    await cluster.time.pass(1_000)
    sdk = new RigSdk(cluster)
    home = await sdk.connect('home')
    for (let at = 0; at < DEVICES; at++) devices.push(await sdk.connect(`device-${at}`))
  })
  afterEach(() => cluster.assertHealthy())

  /** Each device edits the keys in turn. Returns functions that commit a copy of its export. */
  async function editAll(keys: string[], edit: (session: OfflineSession, key: string) => void) {
    const commits = []
    for (const [at, device] of devices.entries()) {
      const session = new OfflineSession({ actor: `device-${at}`, wallMicros })
      await run(session.fetch(device, keys))
      await cluster.time.pass(5)
      for (const key of keys) edit(session, key)
      const saved = session.export()
      commits.push(() => OfflineSession.import(saved, { wallMicros }).commit(device))
    }
    return commits
  }

  async function restartAll(): Promise<void> {
    await cluster.time.pass(2_000)
    for (const { id } of cluster.running) cluster.crash(id)
    for (const id of [1, 2, 3]) await cluster.start(id)
    await cluster.ready()
  }

  it('each count once across shards, in any order and after a restart', async () => {
    const keys = [...keysOfShards(cluster, 'poll:').values()]
    for (const key of keys) await run(home.put(key, 0n))
    const { context } = (await run(home.get(keys[0]!)))!
    const commits = await editAll(keys, (session, key) => session.increment(key))
    for (const commit of commits.slice(DEVICES / 2).reverse()) await run(commit())
    await restartAll()
    await run(Promise.all(commits.map((commit) => commit())))
    await restartAll()
    for (const commit of commits) await run(commit())
    assert.equal(
      (await run(home.put(keys[0]!, 100n, { context, merge: { '': 'counter' } }))).outcome,
      'MERGED',
    )
    const entries = await run(Promise.all(keys.map((key) => home.get(key))))
    assert.deepEqual(
      entries.map((entry) => entry!.value),
      [BigInt(DEVICES + 100), BigInt(DEVICES)],
    )
    assert.ok(peekContext(entries[0]!.context)!.clock.actors.length <= CLOCK_ACTORS)
    for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
  })

  it('are ordered by their times under the rule lww, also those that the clock never held', async () => {
    await run(home.put('status', { by: '' }))
    const commits = await editAll(['status'], (session, key) => {
      const isContested = ['device-1', 'device-2', 'device-3'].includes(session.actor)
      const changes = isContested ? { by: session.actor } : { [session.actor]: 1 }
      session.mergePatch(key, changes, { merge: { '/by': 'lww' } })
    })
    for (const commit of commits.slice(4)) await run(commit())
    for (const at of [1, 3, 2]) await run(commits[at]!())
    assert.equal((await run(home.getJson<{ by: string }>('status')))!.by, 'device-3')
  })

  it('are not applied again once their history has been collected', async () => {
    await run(home.put('name', 'first'))
    const commits = await editAll(['name'], (session, key) =>
      session.put(key, session.actor, { onConflict: 'lww' }),
    )
    for (const commit of commits) await run(commit())
    await cluster.time.pass(2 * RETENTION_MS)
    const before = await run(home.get('name'))
    const [result] = await run(commits[0]!())
    assert.deepEqual([result!.outcome, result!.value], ['APPLIED', `device-${DEVICES - 1}`])
    assert.deepEqual(await run(home.get('name')), before)
  })
})
