import assert from 'node:assert/strict'
import type { ShardId } from '../../../src/base/ids.ts'
import { runTraced, type TraceSpan } from '../../../src/cli/kvctl/keys/trace.ts'
import { Output, type Format } from '../../../src/cli/kvctl/output/output.ts'
import type { SlowRequest } from '../../../src/metrics/slow-requests.ts'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import { requestLabel } from '../../../src/syntax/request-label.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

type Span = wire.Span.$Properties

function spansOf(span: Span): Span[] {
  return [span, ...(span.children ?? []).flatMap(spansOf)]
}

function named(root: Span, name: string): Span[] {
  return spansOf(root).filter((span) => span.name === name)
}

function assertNested(parent: Span): void {
  const endOf = ({ startMs, durationMs }: Span): number => startMs! + durationMs!
  for (const child of parent.children ?? []) {
    const isInside =
      child.startMs! >= parent.startMs! - 0.01 && endOf(child) <= endOf(parent) + 0.01
    assert.ok(isInside, `${child.name!} is not within ${parent.name!}`)
    assertNested(child)
  }
}

describe('timing of requests', () => {
  let cluster: RigCluster
  let shard: ShardId
  let key: string
  let leader: number
  let follower: number

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, settings: { slowRequest: '100ms' } })
    await cluster.time.pass(2_000)
    ;[shard, key] = [...keysOfShards(cluster)][0]!
    leader = cluster.leader(shard).node.id
    follower = (leader % 3) + 1
  })

  afterEach(() => cluster.assertHealthy())

  async function put(gateway: number, extra: object = { trace: true }): Promise<wire.Response> {
    const client = cluster.client(gateway)
    const body = { header: client.header(), key: Buffer.from(key), value: { string: 'text' } }
    return cluster.waitFor(client.exchange({ ...extra, put: body }))
  }

  function slowDisks(ms: number, ...nodes: number[]): void {
    for (const id of nodes) cluster.node(id).diskLatencyMs = () => ms
  }

  describe('a trace', () => {
    it('is returned only on request', async () => {
      assert.equal((await put(follower, {})).trace, null)
    })

    it('follows a forwarded write through the stages of its leader', async () => {
      const trace = (await put(follower)).trace!
      const [gateway, write, forward, replica] = spansOf(trace)
      assert.deepEqual(
        [gateway, write, forward, replica].map((span) => [span!.name, span!.node, span!.shard]),
        [
          ['gateway', follower, 0],
          ['write', 0, shard],
          ['forward', leader, 0],
          ['replica', leader, 0],
        ],
      )
      assert.equal(Math.round(forward!.durationMs! - replica!.durationMs!), 2)
      assertNested(trace)
    })

    it("tells the leader's slow disk from those of its followers", async () => {
      const longest = async (): Promise<string> => {
        const stages = named((await put(leader)).trace!, 'replica')[0]!.children!
        return stages.sort((a, b) => b.durationMs! - a.durationMs!)[0]!.name!
      }
      slowDisks(30, ...[1, 2, 3].filter((id) => id !== leader))
      assert.equal(await longest(), 'replication')
      slowDisks(30, leader)
      await cluster.time.pass(1_000)
      assert.equal(await longest(), 'log_write')
    })

    it('shows each participant of a transaction, and a write that waits for its lock', async () => {
      slowDisks(20, 1, 2, 3)
      const client = cluster.client(follower)
      const keys = [...keysOfShards(cluster)].slice(0, 3)
      const then = keys.map(([, each]) => ({ put: { key: Buffer.from(each), value: { int: 1n } } }))
      const transact = { header: client.header(), then }
      const committed = client.exchange({ trace: true, transact })
      await cluster.time.pass(5)
      const [lockWait] = named((await put(leader)).trace!, 'lock_wait')
      assert.ok(lockWait!.durationMs! >= 15, 'the put waits for the prepare')
      assert.ok(cluster.node(leader).node.stats.meters.lockWaits > 0, 'the wait is counted')
      const trace = (await cluster.waitFor(committed)).trace!
      const prepares = named(trace, 'prepare')
      assert.deepEqual(new Set(prepares.map((span) => span.shard)), new Set(keys.map(([id]) => id)))
      for (const prepare of prepares) assert.equal(named(prepare, 'log_write').length, 1)
      assertNested(trace)
    })

    it('shows the attempts during a failover', async () => {
      cluster.crash(leader)
      const trace = (await put(follower)).trace!
      const attempts = named(trace, 'write')[0]!.children!
      assert.ok(attempts.length > 1 && attempts[0]!.note !== '', 'the first attempt fails')
      assert.equal(attempts.at(-1)!.node, cluster.leader(shard).node.id)
      assertNested(trace)
    })

    it('ends at a leader that ignores the flag, as those of earlier releases do', async () => {
      const { forwarded } = cluster.node(leader).node.requests
      const handle = forwarded.handle.bind(forwarded)
      forwarded.handle = (request, respond) => handle({ ...request, trace: false }, respond)
      const { written, trace } = await put(follower)
      const [forward] = named(trace!, 'forward')
      assert.ok(written, 'the write succeeds')
      assert.deepEqual(
        [forward!.note, forward!.children],
        ['the node does not report its stages', []],
      )
    })
  })

  describe('kvctl with --trace', () => {
    async function traced(format: Format, ifAbsent: boolean): Promise<string> {
      const kv = await new RigSdk(cluster).connect('ada')
      let text = ''
      const output = new Output(format, false, (content) => (text += String(content)))
      const options = { trace: true, output, dispatcher: kv.dispatcher }
      const call = () => kv.put(key, 'text', { ifAbsent })
      const run = runTraced(options, call, ({ outcome }) => output.line(outcome))
      await cluster.waitFor(ifAbsent ? assert.rejects(run, { code: 'CONFLICT' }) : run.then())
      return text
    }

    it('prints the result and then a tree', async () => {
      const lines = (await traced('table', false)).split('\n')
      assert.deepEqual(lines.slice(0, 2), ['APPLIED', ''])
      assert.match(lines[3]!, /^client +0\.00 ms +[\d.]+ ms +█{24}$/)
      assert.match(lines[4]!, /^└─ request to 127\.0\.0\.1:740\d /)
      assert.match(lines[5]!, /^ {3}└─ gateway on node \d /)
      assert.match(lines.join('\n'), /─ replication +[\d.]+ ms +[\d.]+ ms +█/)
    })

    it('prints the trace of a request that fails as one JSON document', async () => {
      await put(leader)
      const { trace } = JSON.parse(await traced('json', true)) as { trace: TraceSpan }
      const gateway = trace.children[0]!.children[0]!
      assert.deepEqual([trace.name, gateway.name, gateway.note], ['client', 'gateway', 'CONFLICT'])
    })
  })

  describe('the slow-request log', () => {
    const latest = (id: number): readonly SlowRequest[] =>
      cluster.node(id).node.requests.slow.latest()

    it("has a remote leader's stages without a trace, and logs them without the key", async () => {
      const lines: string[] = []
      cluster.node(follower).log = (level, message, fields) => {
        if (message === 'slow request') lines.push(JSON.stringify({ level, ...fields }))
      }
      await put(follower, {})
      assert.deepEqual(latest(follower), [])
      slowDisks(150, 1, 2, 3)
      await put(follower, {})
      const [slow, ...others] = latest(follower)
      const { kind, code, keyspace, stages, durationMs } = slow!
      assert.deepEqual(
        [
          kind,
          code,
          keyspace,
          Buffer.from(slow!.key!).toString(),
          slow!.shard,
          slow!.leader,
          others,
        ],
        ['put', 'OK', 'default', key, shard, leader, []],
      )
      assert.ok(stages.find(({ name }) => name === 'log_write')!.ms >= 150, 'the disk is named')
      assert.equal(Math.round(stages.reduce((sum, { ms }) => sum + ms, 0) - durationMs) + 0, 0)
      assert.equal(lines.length, 1)
      assert.match(lines[0]!, /"level":"warn".*"log_write":/)
      assert.doesNotMatch(lines[0]!, new RegExp(key))
    })

    it('names the stage in which a write was stuck at its deadline', async () => {
      slowDisks(2_000, ...[1, 2, 3].filter((id) => id !== leader))
      await put(leader, { timeoutMs: 300 })
      const [{ code, stages }] = latest(leader) as [SlowRequest]
      assert.equal(code, 'OUTCOME_UNKNOWN')
      assert.ok(stages.find(({ name }) => name === 'replication')!.ms > 250, 'replication is named')
    })

    it('names the collection and index of a query or count, in the log and through any node', async () => {
      const kv = await new RigSdk(cluster).connect('ada')
      const definition = { prefix: 'issue:', indexes: { state: ['/state'] }, wait: true }
      await cluster.waitFor(kv.defineCollection('issues', definition))
      const lines: string[] = []
      cluster.node(follower).log = (_level, message, fields) => {
        if (message === 'slow request') lines.push(JSON.stringify(fields))
      }
      const client = cluster.client(follower)
      const named = { collection: 'issues', index: 'state' }
      cluster.node(leader).time.pause()
      const requests = [{ query: named }, { count: named }]
      const responses = Promise.all(requests.map((request) => client.exchange(request)))
      await cluster.time.pass(200)
      cluster.node(leader).time.resume()
      await cluster.waitFor(responses)
      const admin = new RigAdmin(cluster, cluster.node(leader))
      const slow = await cluster.waitFor(admin.call('ListSlowRequests', { nodes: [follower] }))
      assert.deepEqual(slow.requests.slice(0, 2).map(requestLabel).sort(), [
        'count issues state',
        'query issues state',
      ])
      assert.match(lines.join(), /"keyspace":"default","collection":"issues","index":"state"/)
    })

    it('keeps no text of a request for an unknown keyspace', async () => {
      const get = { keyspace: 'unknown', key: Buffer.alloc(1 << 20) }
      await cluster.waitFor(cluster.client(leader).exchange({ get }))
      assert.deepEqual(
        latest(leader).map((slow) => [slow.code, slow.keyspace, slow.key]),
        [['KEYSPACE_UNKNOWN', '', undefined]],
      )
    })
  })
})
