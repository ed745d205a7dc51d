/** The rule `lww` keeps the later edit of a field, however the edits are grouped into versions. */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import { BackupClient } from '../../../src/client/api/admin/backup-client.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { isConflict, OfflineSession, type MergeRules } from '../../../src/client/index.ts'
import { DEFAULT_KEYSPACE_SPEC } from '../../../src/placement/state/keyspaces.ts'
import { exportAll, rigTransport } from '../rig/rig-backup.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const RULES: MergeRules = { '/state': 'lww', '/a/*': 'lww', '/items/*/state': 'lww' }
const ACTORS = ['tablet', 'phone', 'laptop'] as const
type Actor = (typeof ACTORS)[number]
type Document = Record<string, unknown>

let cluster: RigCluster
let office: Client
let clients: Record<Actor, Client>
let sessions: Record<Actor, OfflineSession>
let key: string
let serial = 0

const run = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)
const wallMicros = (): number => cluster.time.nowMs * 1000
const stored = async (): Promise<Document> => (await run(office.getJson<Document>(key)))!

async function start(): Promise<void> {
  cluster = await RigCluster.started({ nodes: 3, seed: 12 })
  const sdk = new RigSdk(cluster)
  office = await sdk.connect('office')
  clients = {} as typeof clients
  for (const actor of ACTORS) clients[actor] = await sdk.connect(actor)
}

/** Creates a key, which every device fetches. */
async function fetched(document: object | undefined, name = `ticket-${++serial}`): Promise<void> {
  key = name
  if (document !== undefined) await run(office.put(key, document))
  sessions = {} as typeof sessions
  for (const actor of ACTORS) {
    sessions[actor] = clients[actor].offlineSession({ wallMicros })
    await run(sessions[actor].fetch(clients[actor], [key]))
  }
}

/** Makes an edit, clearly later than the previous one. A device restarts after each. */
async function edit(who: Actor | 'office', changes: Document, how = 'patch'): Promise<void> {
  await cluster.time.pass(100)
  if (who === 'office') {
    await run(office.mergePatch(key, changes))
    return
  }
  const session = sessions[who]
  if (how === 'patch') session.mergePatch(key, changes)
  else session.put(key, { ...session.getJson<Document>(key), ...changes })
  sessions[who] = OfflineSession.import(session.export(), { wallMicros })
}

/** Returns the conflicting paths, if the commit is rejected. */
async function commit(who: Actor, merge = RULES): Promise<string[] | undefined> {
  await cluster.time.pass(100)
  try {
    await run(sessions[who].commit(clients[who], { merge }))
    return undefined
  } catch (error) {
    if (!isConflict(error)) throw error
    return error.details.conflicts[0]!.fields!.map(({ path }) => path)
  }
}

async function assertCommits(who: Actor, expected: Document): Promise<void> {
  assert.equal(await commit(who), undefined)
  assert.deepEqual(await stored(), expected)
}

describe('an offline edit under the rule lww', () => {
  before(() => start())
  beforeEach(() => fetched({ state: 'new' }))
  afterEach(() => cluster.assertHealthy())

  it('wins over an earlier edit, although another field was edited later', async () => {
    await edit('office', { state: 'office' })
    await edit('tablet', { state: 'é' })
    for (let views = 0; views < 120; views++) await run(office.mergePatch(key, { views }))
    await assertCommits('tablet', { state: 'é', views: 119 })
  })

  for (const how of ['patch', 'put']) {
    it(`loses to a later edit, although a later ${how} changed another field`, async () => {
      await edit('tablet', { state: 'é' }, how)
      await edit('office', { state: 'office' })
      await edit('tablet', { note: 'ü' }, how)
      await edit('tablet', {}, how)
      await assertCommits('tablet', { state: 'office', note: 'ü' })
    })
  }

  it('keeps its date behind thousands of later edits', async () => {
    await edit('office', { state: 'office' })
    await edit('tablet', { state: 'tablet' }, 'put')
    await edit('office', { views: 1 })
    for (let n = 1; n <= 2_000; n++) sessions.tablet.put(key, { state: 'tablet', n })
    await assertCommits('tablet', { state: 'tablet', views: 1, n: 2_000 })
  })

  it('is decided for each field, and follows elements that moved', async () => {
    const items = (...pairs: [number, string][]) => pairs.map(([id, state]) => ({ id, state }))
    await fetched({ a: { 'é/': 0, y: 0 }, items: items([1, ''], [2, '']) })
    await edit('tablet', { a: { 'é/': 1 }, items: items([1, 'early'], [2, '']) })
    await edit('office', { a: { 'é/': 2, y: 2 }, items: items([1, 'office'], [2, 'office']) })
    await edit('tablet', { a: { y: 3 }, items: items([1, 'early'], [2, 'late']) })
    await edit('office', { items: items([2, 'office'], [1, 'office']) })
    await assertCommits('tablet', {
      a: { 'é/': 2, y: 3 },
      items: items([2, 'late'], [1, 'office']),
    })
  })

  it('counts a change back to the old value, on either side', async () => {
    await fetched({ a: { x: 0, y: 0 } })
    await edit('tablet', { a: { x: 1, y: 1 } })
    await edit('office', { a: { x: 2, y: 2 } })
    await edit('tablet', { a: { x: 0 } })
    await edit('office', { a: { y: 0 } })
    await assertCommits('tablet', { a: { x: 0, y: 0 } })
  })

  it('dates a field that was removed and added again by its return', async () => {
    await edit('office', { state: 'office' })
    await edit('tablet', { state: 'tablet' })
    await edit('office', { state: null })
    assert.deepEqual(await commit('tablet'), ['/state'])
    await edit('office', { state: 'office' })
    await assertCommits('tablet', { state: 'office' })
  })

  it('is compared with when another device edited, not with when it was merged', async () => {
    await edit('phone', { state: 'phone' })
    await edit('tablet', { state: 'tablet' })
    await edit('office', { views: 1 })
    await assertCommits('phone', { state: 'phone', views: 1 })
    await assertCommits('tablet', { state: 'tablet', views: 1 })
  })

  it('is a conflict if it lies between the edits of another commit', async () => {
    // The other commit spans shards, so its version is dated again when it commits.
    const other = [...keysOfShards(cluster).values()]
    for (const each of other) sessions.phone.put(each, 'x')
    await edit('laptop', { state: 'laptop' })
    await edit('phone', { state: 'phone' })
    await edit('tablet', { state: 'tablet' })
    await edit('phone', { note: 'x'.repeat(5000) })
    assert.equal(await commit('phone'), undefined)
    await edit('office', { views: 1 })
    assert.deepEqual(await commit('tablet'), ['/state'])
    assert.equal(await commit('laptop'), undefined)
    assert.equal((await stored())['state'], 'phone')
  })

  it('is ordered in a key that both sides created', async () => {
    await fetched(undefined)
    await edit('tablet', { a: { x: 1 } })
    await edit('office', { a: { x: 2, y: 2 } })
    await edit('tablet', { a: { y: 3 } })
    await edit('office', { views: 1 })
    await assertCommits('tablet', { a: { x: 2, y: 3 }, views: 1 })
  })

  it('is ordered again if the field changes during the commit', async () => {
    await edit('office', { state: 'office' })
    await edit('phone', { state: 'phone' })
    await edit('tablet', { state: 'tablet' })
    await edit('laptop', { state: 'laptop' })
    const order = ['laptop', 'tablet', 'phone'] as const
    await run(Promise.all(order.map((who) => sessions[who].commit(clients[who], { merge: RULES }))))
    assert.deepEqual(await stored(), { state: 'laptop' })
  })

  it('loses to a later online write with an older context', async () => {
    const { context } = await run(office.read(key))
    await edit('tablet', { state: 'tablet', note: 1 })
    await commit('tablet')
    await run(office.put(key, { state: 'form' }, { context, merge: RULES }))
    assert.deepEqual(await stored(), { state: 'form', note: 1 })
  })

  it('leaves a version that a backup can restore', async () => {
    await edit('tablet', { state: 'tablet' })
    await edit('tablet', { note: 1 })
    await commit('tablet')
    const { timestamp: asOf } = (await run(office.get(key)))!
    const backup = new BackupClient([rigTransport(() => cluster.node(1))])
    const rules = { ...DEFAULT_KEYSPACE_SPEC, label: 'import', asOf, lastSourceId: 1 }
    const { keyspace } = await run(backup.beginImport(rules))
    // The head is first in memory, and then in the engine.
    for (const waitMs of [0, 10_000]) {
      await cluster.time.pass(waitMs)
      const rows = await run(exportAll(backup, { keyspace: 1, at: asOf }))
      await run(
        backup.importRows(
          keyspace,
          rows.find((row) => row.includes(key))!,
        ),
      )
    }
  })

  it('never keeps an earlier edit, in random histories of three devices and an office', async () => {
    const random = new SeededRandom(Number(process.env['PROPERTY_SEED'] ?? 59))
    const counts = { committed: 0, rejected: 0 }
    for (let round = 0; round < 12; round++) {
      const latest: Record<string, number> = { x: 0, y: 0, z: 0 }
      await fetched({ a: latest })
      const pending = new Map<Actor, typeof latest>(ACTORS.map((actor) => [actor, {}]))
      // Each value is the time of its edit, so the greatest committed one must be stored.
      for (let time = 1; pending.size > 0; time++) {
        const who = ['office' as const, ...pending.keys()][random.integer(0, pending.size)]!
        if (who === 'office' || random.float() < 0.7) {
          const changes = { ['xyz'[random.integer(0, 2)]!]: time }
          await edit(who, { a: changes })
          Object.assign(who === 'office' ? latest : pending.get(who)!, changes)
          continue
        }
        const isRejected = (await commit(who)) !== undefined
        counts[isRejected ? 'rejected' : 'committed']++
        for (const [name, at] of Object.entries(isRejected ? {} : pending.get(who)!)) {
          latest[name] = Math.max(latest[name]!, at)
        }
        pending.delete(who)
        assert.deepEqual(await stored(), { a: latest })
      }
    }
    assert(counts.committed > 2 * counts.rejected, JSON.stringify(counts))
  })

  it('is a conflict if the history with the other edit was collected', async () => {
    const place = (command: Parameters<typeof placement.propose>[0]) =>
      run(placement.propose(command))
    const { placement } = cluster.node(1).node.membership
    await place({ kind: 'set-settings', changes: { transactionLifetimeMs: 1_000 } })
    const unchanged = { name: 'default', id: 0, policy: undefined, quotaBytes: undefined }
    await place({ kind: 'alter-keyspace', ...unchanged, retentionMs: 10_000 })
    await fetched(undefined)
    await edit('office', { state: 'office' })
    await edit('tablet', { state: 'tablet' })
    await edit('office', { views: 1 })
    await cluster.time.pass(90_000)
    await edit('office', { views: 2 })
    assert.deepEqual(await commit('tablet'), ['/state'])
  })
})
