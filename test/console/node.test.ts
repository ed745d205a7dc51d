/** What the console reports about one node and about backups. */
import assert from 'node:assert/strict'
import { Hints } from '../../src/base/hints.ts'
import { readBackups } from '../../src/console/server/cluster/backups.ts'
import { HistoryReader } from '../../src/console/server/cluster/history.ts'
import { nodeDetailOf, NodeQueries } from '../../src/console/server/cluster/node.ts'
import { nodeRowsOf } from '../../src/console/server/cluster/nodes.ts'
import { snapshotOf } from '../../src/console/server/cluster/snapshot.ts'
import type { Source } from '../../src/console/server/source.ts'
import { findingsOfBackup } from '../../src/doctor/backup-findings.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import { fakeAdmin } from '../client/fake-admin.ts'
import { RigAdmin } from '../cluster/rig/rig-admin.ts'
import { RigCluster } from '../cluster/rig/rig-cluster.ts'

describe('console: one node', () => {
  function detail(id: number, nodeCount: number) {
    const snapshot = snapshotOf({
      status: new wire.StatusResponse({ replicasWanted: 3 }),
      nodes: Array.from({ length: nodeCount }, (_, at) => {
        const liveness = at + 1 === nodeCount ? 'down' : 'up'
        return { id: at + 1, liveness, clockKnown: true, clockAheadMs: 10 * at }
      }),
      shards: [
        [1, 2, 4],
        [4, 2, 3],
        [1, 3, 4],
      ].map((nodes) => ({ leader: nodes[0]!, replicas: nodes.map((node) => ({ node })) })),
    })
    return nodeDetailOf(id, nodeRowsOf(snapshot, []), snapshot.shards)
  }

  it('lists failed peers first, and then those that share the most shards', () => {
    assert.deepEqual(
      detail(2, 5).peers.map((it) => [it.id, it.sharedShards, it.ledShards, it.clockAheadMs]),
      [
        [5, 0, 0, null],
        [4, 2, 1, 20],
        [1, 1, 1, -10],
        [3, 1, 0, 10],
      ],
    )
  })

  it('lists at most 50 peers, and rejects an unknown node', () => {
    const { peers, peerCount } = detail(2, 1000)
    assert.deepEqual([peers.length, peerCount, peers[0]!.id], [50, 999, 1000])
    assert.throws(() => detail(6, 5), { code: 'NOT_FOUND' })
  })

  it('has the history of that node alone, and says so if the node does not report', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    const admin = new RigAdmin(cluster)
    await cluster.time.pass(10_000)
    await cluster.waitFor(cluster.client(2).put('key', 'value'))
    await cluster.time.pass(25_000)
    const hasWrites = async (id: number) => {
      const { data } = await cluster.waitFor(new NodeQueries(admin).of(id).history.get())
      return data!.series.writes.some(Boolean)
    }
    assert.deepEqual([await hasWrites(2), await hasWrites(3)], [true, false])
    cluster.node(3).crash()
    const { history, slowRequests } = new NodeQueries(admin).of(3)
    assert.deepEqual((await cluster.waitFor(history.get())).data!.missing, [3])
    assert.match((await cluster.waitFor(slowRequests.get())).failure!.message, /3 did not report/)
  })

  it('reads the whole hour until the node has reported once', async () => {
    const asked: boolean[] = []
    const showHistory = ({ seconds }: wire.ShowHistoryRequest.$Properties) => {
      const missing = asked.push(seconds === 3600) === 1 ? [{ node: 2 }] : []
      return Promise.resolve(new wire.ShowHistoryResponse({ missing }))
    }
    const history = new HistoryReader(fakeAdmin({ ShowHistory: showHistory }), ['reads'], [2])
    for (let i = 0; i < 3; i++) await history.read()
    assert.deepEqual(asked, [true, true, false])
  })
})

describe('console: backups', () => {
  const HOUR = 3600e6
  const healthy = { at: 99 * HOUR, backedUpTo: 99 * HOUR, now: 100 * HOUR }
  const cases = {
    current: {},
    pending: { backedUpTo: 0 },
    aging: { at: 60 * HOUR },
    stale: { at: 60 * HOUR, backedUpTo: 60 * HOUR },
    lapsed: { at: HOUR, backedUpTo: HOUR },
    broken: { at: HOUR, problem: 'a file is missing' },
  }
  for (const [state, fields] of Object.entries(cases)) {
    it(`shows a backup as ${state} if that is the worst of its findings`, async () => {
      const limits = { maxAgeMs: 72 * 3600e3, staleAfterMs: 36 * 3600e3 }
      const info = new wire.BackupInfo({ ...healthy, ...limits, ...fields })
      const source = {
        admin: fakeAdmin({ ListBackups: () => ({ backups: [info] }) }),
        hints: new Hints('kvctl'),
        backupFindings: () => findingsOfBackup(info).map(({ kind }) => kind),
      }
      const [backup] = (await readBackups(source as unknown as Source)).backups
      assert.deepEqual([backup!.state, backup!.lapsesAt], [state, info.at + 72 * HOUR])
    })
  }
})
