/**
 * Recovery from a lost quorum: two of a shard's three replicas are permanently lost, and a
 * replacement shard takes over with the survivor's data.
 */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import {
  nodeId,
  PLACEMENT_SHARD,
  replicaId,
  shardId,
  timestamp,
  type NodeId,
  type ShardId,
} from '../../../src/base/ids.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { recoverShard } from '../../../src/server/services/admin/shard-recovery.ts'
import { decideTransaction, listUndecided } from '../../../src/server/services/admin/undecided.ts'
import { decodeCommand } from '../../../src/shard/entries/command-codec.ts'
import type { Descriptor } from '../../../src/shard/descriptor.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'

const SOON_MS = 120_000

/**
 * Crash points: engine and log operations, counted from when the replacement shard owns the tokens.
 */
const STEPS = [3, 9, 14, 17, 20, 23]

const isCommitCommand = (bytes: Uint8Array): boolean => decodeCommand(bytes).kind === 'commit'

describe('a shard that has lost its majority', () => {
  let cluster: RigCluster
  let shard: ShardId
  /** A key of that shard. */
  let name: string
  let survivor: NodeId
  let lost: readonly NodeId[]
  /** Acknowledged writes, by key, with their timestamps. */
  let acknowledged: Map<string, number>

  beforeEach(async () => {
    const settings = { initialShards: 2, nodeDownAfter: '20s' }
    // The participants of a transaction must be on different nodes.
    cluster = await RigCluster.started({ nodes: 5, spreadLeaders: true, settings, seed: 23 })
    ;[shard, name] = [...keysOfShards(cluster)][0]!
    lost = []
    const leader = nodeId(cluster.leader(shard).node.id)
    const nodes = onMap(shard)!.replicas.map(({ node }) => node)
    survivor = nodes.find((node) => node !== leader)!
    lost = nodes.filter((node) => node !== survivor)
    acknowledged = new Map()
    for (let i = 0; i < 20; i++) await put(`before ${i}`)
    // Let all replicas receive a closed timestamp that covers these writes.
    await cluster.time.pass(500)
  })

  afterEach(() => cluster.assertHealthy())

  const keyOf = (text: string): string => `{${name}}${text}`

  async function put(text: string): Promise<void> {
    const at = await cluster.waitFor(cluster.client(lost[0] ?? 1).put(keyOf(text), text))
    acknowledged.set(text, at)
  }

  const living = (): RigNode =>
    cluster.running.find(({ id }) => id !== survivor && !lost.includes(id))!
  const onMap = (id: ShardId): Descriptor | undefined =>
    living().node.cluster.view.shards.byShard(id)

  /** Writes on while the survivor misses the last entries, then takes the other replicas down. */
  async function loseMajority(how: 'crash' | 'pause' = 'crash'): Promise<void> {
    cluster.network.tap = ({ to, envelopes }) =>
      to === survivor && envelopes.some((envelope) => envelope.shard === shard) ? 'drop' : 'pass'
    for (let i = 0; i < 10; i++) await put(`unheard ${i}`)
    for (const node of lost) {
      if (how === 'crash') cluster.crash(node)
      else cluster.node(node).time.pause()
    }
    cluster.network.tap = () => 'pass'
    await declareDown()
  }

  /** Waits until placement detects the failed nodes and counts them as lost. */
  async function declareDown(): Promise<void> {
    for (const node of lost) {
      const liveness = () => living().node.cluster.view.node(node)!.liveness
      await cluster.time.until(() => liveness() === 'down', `node ${node} is down`, SOON_MS)
    }
  }

  const ask = (plan: boolean) =>
    cluster.waitFor(recoverShard(living().node, new wire.RecoverShardRequest({ shard, plan })))

  const isWhole = (id: ShardId): boolean => {
    const descriptor = onMap(id)
    return (
      descriptor?.settled === true &&
      descriptor.replicas.length === 3 &&
      descriptor.replicas.every(({ role, node }) => role === 'voter' && !lost.includes(node))
    )
  }

  async function recovered(): Promise<ShardId> {
    const replacement = shardId((await ask(false)).heir!)
    await cluster.time.until(
      () => isWhole(replacement),
      'the replacement shard has three replicas',
      SOON_MS,
    )
    return replacement
  }

  /**
   * Asserts that all writes acknowledged up to `completeUpTo` exist. Returns how many later ones
   * are missing.
   */
  async function checkAcknowledged(completeUpTo: number): Promise<number> {
    let missing = 0
    for (const [text, at] of acknowledged) {
      const found = await cluster.waitFor(cluster.client(survivor).get(keyOf(text)))
      if (found === text) continue
      assert.equal(found, undefined)
      assert.ok(at > completeUpTo, `${text} of ${at} was promised to be there`)
      missing++
    }
    return missing
  }

  it('is replaced by a new shard, losing only what the plan reported as at risk', async () => {
    await loseMajority()
    const plan = await ask(true)
    assert.equal(plan.refusal, '')
    assert.deepEqual(plan.lost, [...lost].sort())
    assert.deepEqual(
      plan.survivors!.map(({ node }) => node),
      [survivor],
    )
    const completeUpTo = plan.survivors![0]!.completeUpTo!
    assert.ok(completeUpTo >= acknowledged.get('before 19')!)
    const before = onMap(shard)!
    const replacement = await recovered()
    assert.equal(onMap(shard), undefined)
    assert.deepEqual(onMap(replacement)!.range, before.range)
    assert.notEqual(onMap(replacement)!.incarnation, before.incarnation)
    assert.ok(onMap(replacement)!.epoch.range > before.epoch.range)
    assert.ok((await checkAcknowledged(completeUpTo)) > 0)
    // New timestamps are above every earlier read.
    const at = await cluster.waitFor(cluster.client(survivor).put(keyOf('after'), 'after'))
    assert.ok(at > Math.max(...acknowledged.values()))
    await cluster.assertEqualReplicas(replacement)
  })

  it('is replaced once, however often recovery is requested', async () => {
    await loseMajority()
    const responses = await Promise.all([ask(false), ask(false)])
    assert.equal(responses[0].heir, responses[1].heir)
    const replacement = await recovered()
    assert.equal((await ask(false)).heir, replacement)
    assert.equal(cluster.shards.length, 2)
  })

  it('cannot be recovered while it has, or may have, a majority', async () => {
    const rejected = async (): Promise<void> => {
      await assert.rejects(
        ask(false),
        (error) => error instanceof RingKvError && error.code === 'CONFLICT',
      )
    }
    assert.match((await ask(true)).refusal!, /has not lost its majority/)
    await rejected()
    for (const node of lost) cluster.crash(node)
    await cluster.time.pass(10_000)
    assert.match((await ask(true)).refusal!, /not declared down/)
    await rejected()
    assert.ok(onMap(shard) !== undefined)
  })

  it('is replaced even if it was in the middle of a membership change', async () => {
    const [leader, follower] = lost
    const free = cluster.all.find(({ id }) => !onMap(shard)!.replicas.some((r) => r.node === id))!
    const { node } = cluster.node(free.id)
    const remove = onMap(shard)!.replicas.find((place) => place.node === survivor)!.replica
    await cluster.waitFor(
      node.membership.placement.propose({
        kind: 'operator-add',
        at: node.clock.now(),
        shard,
        reason: 'asked',
        timeoutMs: 0,
        request: { kind: 'replace', add: free.id, remove },
      }),
    )
    const isJoint = (): boolean => onMap(shard)!.replicas.some(({ role }) => role === 'outgoing')
    await cluster.time.until(isJoint, 'a joint membership', SOON_MS)
    cluster.crash(leader!)
    cluster.crash(follower!)
    await declareDown()
    const plan = await ask(true)
    assert.deepEqual([plan.refusal, plan.survivors!.map((each) => each.joint)], ['', [true, true]])
    await recovered()
    assert.equal(await checkAcknowledged(0), 0)
  })

  it('is discarded by the failed nodes when they return', async () => {
    await loseMajority()
    const replacement = await recovered()
    for (const node of lost) await cluster.start(node)
    const hasReplica = (): boolean =>
      cluster.running.some(({ node }) => node.store.replica(shard) !== undefined)
    await cluster.time.until(() => !hasReplica(), 'its replicas are destroyed', SOON_MS)
    for (const node of lost) {
      assert.equal(cluster.node(node).node.cluster.view.shards.byShard(shard), undefined)
      const found = await cluster.waitFor(cluster.client(node).get(keyOf('before 3')))
      assert.equal(found, 'before 3')
    }
    assert.ok(onMap(replacement) !== undefined)
  })

  for (const how of ['crash', 'pause'] as const) {
    it(`is not served by an isolated old majority after a ${how}`, async () => {
      await loseMajority(how)
      await recovered()
      cluster.network.isolate(...lost)
      for (const node of lost) {
        if (how === 'crash') await cluster.start(node)
        else cluster.node(node).time.resume()
      }
      const serves = (): boolean =>
        lost.some((node) => cluster.node(node).node.store.replica(shard)?.serving === true)
      for (let polls = 0; polls < 200; polls++) {
        await cluster.time.pass(100)
        assert.equal(serves(), false, `an old replica serves after poll ${polls}`)
      }
      cluster.network.heal()
      const hasReplica = (): boolean =>
        cluster.running.some(({ node }) => node.store.replica(shard) !== undefined)
      await cluster.time.until(() => !hasReplica(), 'its replicas are destroyed', SOON_MS)
    })
  }

  it('is not served by an old majority with the old placement leader after a pause', async () => {
    const leads = (): boolean => cluster.node(lost[0]!).node.store.placement?.serving === true
    const placement = cluster.running.find(({ node }) => node.store.placement?.serving === true)!
    if (!leads()) {
      placement.node.store.placement!.raft.transferLeader(replicaId(lost[0]!))
      placement.node.driver.touch(PLACEMENT_SHARD)
    }
    await cluster.time.until(leads, 'placement is led by a node that will be lost', SOON_MS)
    // The other one reports to it.
    await cluster.time.pass(3_000)
    cluster.network.isolate(...lost)
    for (const node of lost) cluster.node(node).time.pause()
    await declareDown()
    await recovered()
    for (const node of lost) cluster.node(node).time.resume()
    const serves = (): boolean =>
      lost.some((node) => cluster.node(node).node.store.replica(shard)?.serving === true)
    for (let polls = 0; polls < 200; polls++) {
      await cluster.time.pass(100)
      assert.equal(serves(), false, `an old replica serves after poll ${polls}`)
    }
  })

  it('is fully replaced even if the survivor and the placement leader fail meanwhile', async () => {
    await loseMajority()
    await ask(false)
    for (const delayMs of [3, 40, 400]) {
      cluster.crash(survivor)
      await cluster.time.pass(delayMs)
      await cluster.start(survivor)
      await cluster.time.pass(delayMs)
    }
    const leader = cluster.running.find(({ node }) => node.store.placement?.serving === true)
    if (leader !== undefined) {
      cluster.crash(leader.id)
      await cluster.time.pass(2_000)
      await cluster.start(leader.id)
    }
    const versionOn = ({ node }: RigNode): number => node.cluster.view.version
    await cluster.time.until(
      () => cluster.running.every((node) => versionOn(node) <= versionOn(living())),
      'the newest map on the node that is asked',
      SOON_MS,
    )
    await recovered()
    assert.equal(await cluster.waitFor(cluster.client(survivor).get(keyOf('before 7'))), 'before 7')
  })

  for (const step of STEPS) {
    it(`has one complete replacement after a power failure at step ${step}`, async () => {
      await loseMajority()
      const node = cluster.node(survivor)
      let steps = 0
      const work = (): void => {
        if (!node.isUp || node.node.cluster.view.lostShard(shard)?.isReplaced !== true) return
        if (++steps === step) cluster.crash(survivor)
      }
      node.engineTap = work
      node.diskFault = () => {
        work()
        return undefined
      }
      await ask(false)
      await cluster.time.until(() => !node.isUp, 'the power fails', SOON_MS)
      await cluster.start(survivor)
      await recovered()
      assert.equal(
        await cluster.waitFor(cluster.client(survivor).get(keyOf('before 7'))),
        'before 7',
      )
      const { raftLog } = node.directory
      assert.equal(raftLog.findShard(shard), undefined)
    })
  }

  it('rejects watches that may have seen lost writes', async () => {
    const client = cluster.client(survivor)
    const watch = { watch: 1, keyspace: '', token: new Uint8Array() }
    const begun = await cluster.waitFor(client.ask({ watch }))
    const token = begun.watch!.token!
    await loseMajority()
    const replacement = await recovered()
    const goOn = (from: Uint8Array) => client.ask({ watch: { ...watch, watch: 2, token: from } })
    await assert.rejects(
      cluster.waitFor(goOn(token)),
      (error) => error instanceof RingKvError && error.code === 'SNAPSHOT_TOO_OLD',
    )
    // A new watch works, also across a leader change.
    const anew = await cluster.waitFor(client.ask({ watch: { ...watch, watch: 3 } }))
    cluster.crash(cluster.leader(replacement).node.id)
    await cluster.ready()
    const other = cluster.client(cluster.running[0]!.id)
    const next = other.ask({ watch: { ...watch, watch: 1, token: anew.watch!.token! } })
    const change = cluster.waitFor(cluster.client(cluster.running[0]!.id).put(keyOf('new'), 'new'))
    assert.ok((await cluster.waitFor(next)).watch !== undefined)
    await change
  })

  describe('with a transaction that its survivor has prepared, and that committed', () => {
    let other: string
    const both = (): Record<string, string> => ({ [keyOf('part')]: 'new', [other]: 'new' })
    const read = (key: string): Promise<string | undefined> =>
      cluster.waitFor(cluster.client(survivor).get(key))

    beforeEach(async () => {
      const shards = keysOfShards(cluster)
      other = [...shards].find(([id]) => id !== shard)![1]
      const replica = cluster.node(survivor).node.store.replica(shard)!
      const end = replica.raft.lastIndex
      // The survivor logs the prepare, but never receives the commit.
      cluster.network.tap = ({ from, to, kind }) => {
        const isOver = replica.raft.lastIndex > end
        return isOver && to === survivor && kind === 'raft' && lost.includes(from) ? 'drop' : 'pass'
      }
      assert.ok(await cluster.waitFor(cluster.client(lost[0]!).putAll(both())))
      // Both have committed it by now, and receive the forget a little later.
      await cluster.time.pass(500)
      const unforgotten = (): unknown[] =>
        cluster.shards.flatMap((each) => [
          ...cluster.leader(each).replica.machine.unforgottenBefore(timestamp(2 ** 53 - 1), 9),
        ])
      await cluster.time.until(() => unforgotten().length === 0, 'the others forget it', SOON_MS)
      assert.deepEqual([replica.raft.commit, replica.raft.lastIndex], [end, end + 1])
      for (const node of lost) cluster.crash(node)
      cluster.network.tap = () => 'pass'
    })

    it('commits it if another shard has its outcome', async () => {
      await declareDown()
      await recovered()
      assert.deepEqual([await read(keyOf('part')), await read(other)], ['new', 'new'])
      assert.equal((await cluster.waitFor(listUndecided(living().node))).transactions!.length, 0)
    })

    for (const commit of [true, false]) {
      it(`lets an administrator decide if no shard has its outcome: ${commit ? 'commit' : 'abort'}`, async () => {
        await declareDown()
        // The id expires, and with it the other shard's outcome record.
        await cluster.time.pass(90_000)
        const replacement = await recovered()
        await cluster.time.pass(5_000)
        const held = (): number =>
          [...cluster.leader(replacement).replica.machine.preparedRecords()].length
        assert.equal(held(), 1)
        const { node } = living()
        const [found] = (await cluster.waitFor(listUndecided(node))).transactions!
        assert.equal(found?.shard, replacement)
        assert.equal(Buffer.from(found.keys![0]!).toString(), keyOf('part'))
        const { client = '', sequence = 0 } = found
        const request = new wire.DecideTransactionRequest({ client, sequence, commit })
        await cluster.waitFor(decideTransaction(node, request))
        assert.equal(await read(keyOf('part')), commit ? 'new' : undefined)
        assert.equal(held(), 0)
      })
    }
  })

  it('has no part in a transaction known only to the lost replicas, so the others abort it', async () => {
    const other = [...keysOfShards(cluster)].find(([id]) => id !== shard)!
    const gateway = lost[0]!
    // No commit leaves the gateway, and the survivor receives nothing.
    cluster.network.tap = ({ from, to, envelopes, request }) => {
      const isCommit = request?.command !== undefined && isCommitCommand(request.command)
      const isMissed = to === survivor && envelopes.some((envelope) => envelope.shard === shard)
      return (from === gateway && isCommit) || isMissed ? 'drop' : 'pass'
    }
    const texts = { [keyOf('part')]: 'new', [other[1]]: 'new' }
    assert.ok(await cluster.waitFor(cluster.client(gateway).putAll(texts)))
    for (const node of lost) cluster.crash(node)
    cluster.network.tap = () => 'pass'
    await declareDown()
    await recovered()
    for (const key of Object.keys(texts)) {
      assert.equal(await cluster.waitFor(cluster.client(survivor).get(key), 60_000), undefined)
    }
  })
})
