import assert from 'node:assert/strict'
import { findingsOf } from '../../src/doctor/diagnose.ts'
import { printFindings } from '../../src/cli/kvctl/diagnostics/doctor-command.ts'
import type { Cluster, Finding } from '../../src/doctor/finding.ts'
import { Output } from '../../src/cli/kvctl/output/output.ts'
import { NODES, SHARDS, STATUS } from '../cli/admin-fixture.ts'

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
    assert.deepEqual(found({ backups: [{ ...backup, now: 2e6, problem: 'lost' }] }), [
      'error|backup-broken||',
    ])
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

  it('notes a node that leads many replica sets, but not all shards of one', () => {
    const withSets = (sets: number) => {
      const others = Array.from({ length: 6 }, (_, at) => ({ ...NODES[1], id: at + 2, leaders: 0 }))
      const shards = Array.from({ length: 24 }, (_, at) => {
        const replicas = [1, 2, 3 + (at % sets)].map((node) => ({ node }))
        return { ...SHARDS[0], shard: at + 1, leader: 1, replicas }
      })
      return found({ nodes: [{ ...NODES[0], leaders: 24 }, ...others], shards })
    }
    assert.deepEqual(withSets(1), [])
    assert.deepEqual(withSets(4), ['note|leaders-crowded|1|'])
  })

  it('reports a node as an error as soon as it cannot be called, but not for a slow response', () => {
    const missing = (reason: string) => found({ observed: { missing: [{ node: 2, reason }] } })
    assert.deepEqual(missing('unreachable'), [
      'error|node-suspect|2|',
      'warning|next-failure-stops||1 2 3 4',
    ])
    assert.deepEqual(missing('timeout'), ['note|not-examined|2|'])
  })

  it('reports the widest failure domain that is entirely dead, among 1,000 nodes', () => {
    const deadOf = (isDead: (id: number) => boolean) => {
      const nodes = Array.from({ length: 1_000 }, (_, i) => ({
        ...NODES[0],
        id: i + 1,
        leaders: 0,
        liveness: isDead(i + 1) ? 'down' : 'up',
        labels: { zone: `z${Math.floor(i / 250)}`, host: `h${Math.floor(i / 10)}` },
      }))
      const errors = findingsOf({ status: { ...STATUS, domains: {} }, nodes, shards: [] })
      return errors.map(({ kind, nodes: ids }) => `${kind} ${ids[0]!} ${ids.length}`)
    }
    assert.deepEqual(
      deadOf((id) => id > 750 || (id > 10 && id <= 21)),
      ['zone-lost 751 250', 'host-lost 11 10', 'node-down 21 1'],
    )
  })

  it('calls a disk slow only against the other nodes, or if it is very slow', () => {
    const withLatencies = (...latencies: number[]) => {
      const symptoms = latencies.map((value, i) => ({ kind: 'log-write', node: i + 1, value }))
      return found({ observed: { symptoms } })
    }
    assert.deepEqual(withLatencies(0.1, 0.1, 8), [])
    assert.deepEqual(withLatencies(30, 40, 60), [])
    assert.deepEqual(withLatencies(2, 40), ['warning|disk-slow|2|'])
    assert.deepEqual(withLatencies(300), ['warning|disk-slow|1|'])
  })

  it('warns of a hot key from 1,000 requests a second, and notes it below', () => {
    const at = (value: number) =>
      found({ observed: { symptoms: [{ kind: 'hot-key', node: 1, shard: 4, value }] } })
    assert.deepEqual([...at(300), ...at(1_000)], ['note|hot-key|1|4', 'warning|hot-key|1|4'])
  })

  it('keeps hostile keys and labels as short text, and out of its commands', () => {
    const hostile = `\x1b[2J\n"kvctl keyspace drop x" $(id) ${'x'.repeat(2 ** 20)}`
    const key = { keyspace: 'default', key: Buffer.from(hostile) }
    const symptoms = ['hot-key', 'watch-stalled'].map((kind) => ({ kind, node: 1, key }))
    const nodes = withStates('up', 'down', 'down').map((node, i) => {
      return { ...node, labels: { zone: i === 0 ? 'a' : hostile } }
    })
    const findings = findingsOf({ ...HEALTHY, nodes, observed: { symptoms } })
    const quoting = findings.filter(({ problem }) => problem.includes('$(id)'))
    assert.deepEqual(
      quoting.map(({ kind }) => kind),
      ['zone-lost', 'watch-stalled', 'hot-key'],
    )
    for (const { advice, next } of findings) assert.doesNotMatch(advice + next, /drop|\$/)
    for (const line of printed(findings)) assert.match(line, /^[^\p{Cc}]{0,300}$/u)
  })

  it('prints what is wrong, since when, why it matters, the remedy and the next command', () => {
    const since = STATUS.clock! - 125e6
    const observed = { symptoms: [{ kind: 'unresponsive', node: 2, since }] }
    assert.deepEqual(
      printed(findingsOf({ ...HEALTHY, nodes: withStates('up', 'down'), observed })),
      [
        'error    node 2 at 10.0.0.2:7401 is down; it is the only node in zone "c"',
        '         Since 2026-11-23 01:09:27 UTC (2m 5s ago).',
        '         4 shards lack a replica.',
        '         Restart it with its data and it will catch up. If the data is lost, add a node in its place first, then remove the node: "kvctl node remove 2 --lost"',
        '         kvctl node show 2 --watch',
        'warning  shards 1 2 3 4 have a bare quorum',
        '         Since 2026-11-23 01:09:27 UTC (2m 5s ago).',
        '         One more node failure causes an outage.',
        '         Restore the missing nodes before stopping any other node.',
        '         kvctl placement show',
        '',
      ],
    )
  })
})

function printed(findings: readonly Finding[]): string[] {
  let text = ''
  const output = new Output('table', false, (part) => (text += String(part)))
  printFindings(output, findings, STATUS.clock!)
  return text.split('\n')
}
