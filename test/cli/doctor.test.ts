import assert from 'node:assert/strict'
import { findingsOf, printFindings } from '../../src/cli/kvctl/doctor/doctor-command.ts'
import type { Cluster } from '../../src/cli/kvctl/doctor/finding.ts'
import { Output } from '../../src/cli/kvctl/output/output.ts'
import { NODES, SHARDS, STATUS } from './admin-fixture.ts'

const HEALTHY: Cluster = { status: STATUS, nodes: NODES, shards: SHARDS }

/** The severity, kind, nodes and shards of each finding. */
function found(changes: Partial<Cluster>): string[] {
  return findingsOf({ ...HEALTHY, ...changes }).map(({ severity, kind, nodes, shards }) =>
    [severity, kind, nodes.join(' '), shards.join(' ')].join('|'),
  )
}

function withStates(...states: readonly string[]) {
  return NODES.map((node, i) => ({ ...node, liveness: states[i] ?? 'up' }))
}

describe('kvctl doctor', () => {
  it('finds nothing in a healthy cluster', () => {
    assert.deepEqual(found({}), [])
  })

  it('notes an available version upgrade only when the cluster version is pinned', () => {
    const version = { version: 2, reachable: 3, held: true }
    assert.deepEqual(found({ version }), ['note|version-held||'])
    assert.deepEqual(found({ version: { ...version, held: false } }), [])
    assert.deepEqual(found({ version: { ...version, reachable: 2 } }), [])
  })

  it('reports a stale backup, and its protected timestamp from half its maximum age on', () => {
    const backup = { name: 'nightly', at: 1e6, maxAgeMs: 100_000, backedUpTo: 1e6 }
    const after = (seconds: number, staleAfterMs = 1e9) =>
      found({ backups: [{ ...backup, staleAfterMs, now: (1 + seconds) * 1e6 }] })
    assert.deepEqual(after(50), [])
    assert.deepEqual(after(20, 10_000), ['warning|backup-stale||'])
    assert.deepEqual(after(51), ['warning|backup-protection-aging||'])
    assert.deepEqual(after(100), ['error|backup-protection-lapsed||'])
  })

  it('reports a restore that has made no progress for an hour', () => {
    const imports = [{ keyspace: 2, updatedAt: 1 }]
    assert.deepEqual(found({ imports: { imports, now: 3e9 } }), [])
    assert.deepEqual(found({ imports: { imports, now: 4e9 } }), ['warning|restore-abandoned||'])
  })

  it('reports the certificate and audit log problems of nodes', () => {
    const problems = ['certificate', 'audit'].map((kind) => ({ kind, node: 2, text: 'node 2: …' }))
    assert.deepEqual(found({ status: { ...STATUS, problems } }), [
      'warning|certificate|2|',
      'warning|audit|2|',
    ])
  })

  it('warns that the shards of a dead node cannot tolerate another failure', () => {
    assert.deepEqual(found({ nodes: withStates('up', 'down') }), [
      'error|node-down|2|',
      'warning|next-failure-stops||1 2 3 4',
    ])
  })

  it('distinguishes quorum loss from an election, and names the nodes to restart', () => {
    const shards = SHARDS.map((shard) => ({ ...shard, leader: 0 }))
    assert.deepEqual(found({ nodes: withStates('up', 'down', 'suspect'), shards }).slice(0, 2), [
      'error|majority-lost|2 3|1 2 3 4',
      'error|node-down|2|',
    ])
    const electing = [{ ...SHARDS[0]!, leader: 0 }, ...SHARDS.slice(1)]
    assert.deepEqual(found({ shards: electing }), ['error|no-leader||1'])
    const unreported = [{ ...SHARDS[0]!, leader: 0, leaderUnknown: true }, ...SHARDS.slice(1)]
    assert.deepEqual(found({ shards: unreported }), ['warning|leader-unknown||1'])
  })

  it('reports replicas that share a failure domain only if that is avoidable', () => {
    const inZones = (...zones: readonly string[]) =>
      zones.map((zone, i) => ({ ...NODES[0], id: i + 1, labels: { zone } }))
    assert.deepEqual(found({ nodes: inZones('a', 'a', 'b') }), [])
    assert.deepEqual(found({ nodes: inZones('a', 'a', 'b', 'c') }), [
      'warning|zone-shared||1 2 3 4',
    ])
  })

  it('ignores removed nodes', () => {
    const labels = { zone: 'gone' }
    const gone = { ...NODES[0], id: 9, intent: 'removed', version: '0.0.1', labels }
    const nodes = NODES.map((node, i) => ({ ...node, labels: { zone: i === 0 ? 'a' : 'b' } }))
    assert.deepEqual(found({ nodes: [...nodes, gone] }), [])
  })

  it('lists the problems that nodes report, most severe first', () => {
    const problems = [
      { kind: 'memory', node: 1, text: 'node 1 uses 900 MiB, its limit is 800 MiB' },
      { kind: 'disk-full', node: 3, text: 'the disk of node 3 is nearly full' },
    ]
    const wrongClocks = [{ node: 2, aheadMs: -700 }]
    assert.deepEqual(found({ status: { ...STATUS, problems, wrongClocks, placementLeader: 0 } }), [
      'error|no-placement-leader||',
      'error|disk-full|3|',
      'warning|memory|1|',
      'warning|clock-wrong|2|',
    ])
  })

  it('finds low disk space, under-replication, unbalanced leaders, empty nodes and old versions', () => {
    const [first, second, third] = NODES
    const nodes = [
      { ...first, diskFreeBytes: 2 ** 30 },
      { ...second, leaders: 20 },
      { ...third, version: '0.2.0', replicas: 0 },
    ]
    assert.deepEqual(found({ nodes, status: { ...STATUS, replicasWanted: 5 } }), [
      'warning|few-replicas||1 2 3 4',
      'warning|disk-small|1|',
      'note|leaders-crowded|2|',
      'note|node-empty|3|',
      'note|versions||',
    ])
  })

  it('prints the problem, the remedy and the next command', () => {
    let text = ''
    const output = new Output('table', false, (part) => (text += String(part)))
    printFindings(output, findingsOf({ ...HEALTHY, nodes: withStates('up', 'down') }))
    assert.deepEqual(text.split('\n'), [
      'error    node 2 at 10.0.0.2:7401 is down: 4 shards lack a replica',
      '         Restart it with its data and it will catch up. If the data is lost, remove the node: "kvctl node remove 2 --lost"',
      '         kvctl node show 2 --watch',
      'warning  shards 1 2 3 4 have a bare quorum: one more node failure causes an outage',
      '         Restore the missing nodes before stopping any other node.',
      '         kvctl placement show',
      '',
    ])
  })
})
