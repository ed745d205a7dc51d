/** A node whose disk or links are much slower than its peers' gives up its leaderships. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { buildProgram } from '../../../src/cli/kvctl/program.ts'
import { AdminClient } from '../../../src/client/api/admin/admin-client.ts'
import { problemsOf } from '../../../src/doctor/status-problems.ts'
import { clusterBy } from '../../../src/deploy/rolling/cluster.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { RigCluster, type RigOptions } from '../rig/rig-cluster.ts'
import type { Packet } from '../rig/rig-network.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { RigOperator } from '../rig/rig-operator.ts'

const HANDOVER_MS = 15_000
const SETTINGS = { initialShards: 3, memory: '2GiB' }
const LARGE_LOG = { ...SETTINGS, logFileSize: '8MiB', logMax: '128MiB' }

describe('a slow node', () => {
  let cluster: RigCluster
  /** Leads the first shard at the start. */
  let leader: RigNode
  /** The other nodes with a replica of that shard. */
  let followers: [RigNode, RigNode]

  async function settle(): Promise<void> {
    await cluster.time.pass(11_000)
    const shard = cluster.shards[0]!
    leader = cluster.leader(shard).node
    const others = cluster.running.filter((it) => it !== leader && it.node.store.replica(shard))
    followers = others as typeof followers
  }

  async function start(options: Partial<RigOptions> = {}): Promise<void> {
    const defaults = { nodes: 3, settings: SETTINGS }
    cluster = await RigCluster.started({ ...defaults, ...options })
    await settle()
  }

  afterEach(() => {
    sinon.restore()
    cluster.assertHealthy()
  })

  /** Includes the placement group. */
  const ledBy = ({ node }: RigNode): number =>
    [...node.driver.replicas()].filter(({ raft }) => raft.isLeader).length
  const flagOf = ({ node }: RigNode) => node.peers.heartbeats.localHealth.slow
  const flags = () => cluster.running.flatMap((node) => flagOf(node) ?? [])
  const terms = () =>
    cluster.running.map(({ node }) => [...node.driver.replicas()].map(({ raft }) => raft.term))
  const admin = (via = followers[0]) => new RigAdmin(cluster, via)
  const touches = ({ from, to }: Packet, { id }: RigNode): boolean => from === id || to === id

  function slowDisk(node: RigNode, ms = 400): void {
    node.diskLatencyMs = (operation) => (operation === 'write' ? ms : 0.2)
  }

  function slowLinks(extraMs: (packet: Packet) => number): void {
    cluster.network.latencyMs = (packet) => 1 + extraMs(packet)
  }

  /** Sends five puts a second, whatever the responses, and calls `check` after each. */
  async function write(forMs: number, check = (): void => undefined): Promise<void> {
    const client = cluster.client(followers[0].id)
    for (let i = 0; i < forMs / 200; i++) {
      client.put(`key-${i}`, 'v').catch(() => undefined)
      await cluster.time.pass(200)
      check()
    }
  }

  async function assertHandsOver(node = leader): Promise<void> {
    assert(ledBy(node) > 0)
    await write(HANDOVER_MS)
    assert.equal(ledBy(node), 0)
  }

  async function assertNothingMoves(during: () => Promise<void>): Promise<void> {
    const before = terms()
    await during()
    assert.deepEqual([terms(), flags()], [before, []])
  }

  async function assertFastPuts(): Promise<void> {
    const [client, startMs] = [cluster.client(followers[0].id), cluster.time.nowMs]
    await cluster.waitFor(
      Promise.all(Array.from({ length: 20 }, (_, i) => client.put(`k${i}`, 'v'))),
    )
    assert(cluster.time.nowMs - startMs < 50, `puts take ${cluster.time.nowMs - startMs} ms`)
  }

  /** Runs a command line against the simulated cluster, and returns its output. */
  async function kvctl(line: string): Promise<string> {
    sinon
      .stub(AdminClient.prototype, 'call')
      .callsFake((name, request) => cluster.waitFor(admin().call(name, request)))
    let printed = ''
    const environment = {
      variables: { RINGKV_ENDPOINTS: followers[0].address },
      isTerminal: false,
      isColored: false,
      write: (content: string | Uint8Array) => (printed += String(content)),
      ask: () => Promise.resolve(undefined),
    }
    const words = line.split(' ').slice(1)
    await (await buildProgram(environment, '', words)).parseAsync(words, { from: 'user' })
    return printed
  }

  const jitter = (meanMs: number): number => -Math.log(1 - cluster.random.float()) * meanMs

  const FAULTS: Record<string, ['disk' | 'link', () => void]> = {
    'log writes of 400 ms': ['disk', () => slowDisk(leader)],
    'log writes of 110 ms': ['disk', () => slowDisk(leader, 110)],
    'log writes of 3 s': ['disk', () => slowDisk(leader, 3_000)],
    'log writes of random length': ['disk', () => (leader.diskLatencyMs = () => jitter(300))],
    'round trips of 120 ms': ['link', () => slowLinks((it) => (touches(it, leader) ? 60 : 0))],
    'round trips of 2 s': ['link', () => slowLinks((it) => (touches(it, leader) ? 1_000 : 0))],
    'slow sending': ['link', () => slowLinks(({ from }) => (from === leader.id ? 400 : 0))],
    'slow receiving': ['link', () => slowLinks(({ to }) => (to === leader.id ? 400 : 0))],
    'jitter and loss': [
      'link',
      () => {
        slowLinks((it) => (touches(it, leader) ? jitter(100) : 0))
        cluster.network.tap = (it) =>
          it.kind === 'raft' && touches(it, leader) && cluster.random.float() < 0.05
            ? 'drop'
            : 'pass'
      },
    ],
  }
  for (const [fault, [cause, inject]] of Object.entries(FAULTS)) {
    it(`hands over within 15 s with ${fault}`, async () => {
      await start()
      await write(1_000)
      inject()
      await assertHandsOver()
      assert.deepEqual([flagOf(leader), flags()], [cause, [cause]])
      await assertFastPuts()
    })
  }

  it('hands over although its round trip is longer than a transfer may take', async () => {
    await start({ settings: LARGE_LOG })
    // Gradually, so that the followers miss no heartbeat.
    for (const ms of [150, 300, 450]) {
      slowLinks((it) => (touches(it, leader) ? ms : 0))
      await write(1_000)
    }
    // A transfer that waits for the acknowledgment can succeed too, if a retry is timed well.
    let isHastened = false
    cluster.network.tap = ({ from, envelopes }) => {
      for (const { shard, message } of envelopes) {
        if (from !== leader.id || message.type !== 'MsgTimeoutNow') continue
        const raft = leader.node.store.replica(shard)?.raft
        if (raft?.leadTransferee === message.to)
          isHastened ||= raft.progress.get(message.to)!.match < raft.lastIndex
      }
      return 'pass'
    }
    // These puts arrive faster than they commit, so an entry is always in flight.
    const client = cluster.client(leader.id)
    const value = 'x'.repeat(600_000)
    for (let ms = 3_000; ledBy(leader) > 0; ms += 200) {
      assert(ms < HANDOVER_MS, 'the node still leads')
      client.put('large', value).catch(() => undefined)
      await cluster.time.pass(200)
    }
    assert(isHastened, 'every transfer waited for the last acknowledgment')
  })

  for (const fault of ['log writes of 400 ms', 'slow sending']) {
    const [cause, inject] = FAULTS[fault]!

    it(`hands over hibernating shards and placement with ${fault}, until it recovers`, async () => {
      await start({ spreadLeaders: true })
      leader = cluster.running.find(({ node }) => node.store.placement?.serving)!
      inject()
      await cluster.time.until(() => ledBy(leader) === 0, 'the handover', HANDOVER_MS)
      await cluster.time.pass(2_000)
      const before = terms()
      await cluster.time.pass(30_000)
      assert.deepEqual([terms(), flags()], [before, [cause]])
      slowDisk(leader, 0.2)
      slowLinks(() => 0)
      await cluster.time.pass(10_000)
      assert.equal(flagOf(leader), cause)
      await cluster.time.until(() => ledBy(leader) > 0, 'a leadership', 20_000)
      await cluster.time.pass(1_000)
      assert.deepEqual(problemsOf(await new RigOperator(cluster).status()), [])
    })

    it(`hands over on seven nodes with ${fault}`, async () => {
      await start({ nodes: 7, settings: { ...SETTINGS, initialShards: 7 } })
      inject()
      await assertHandsOver()
      assert.deepEqual(flags(), [cause])
    })

    it(`is named by status and doctor with ${fault}, whose command works`, async () => {
      await start()
      inject()
      await write(35_000)
      const { id } = leader
      const named =
        cause === 'disk' ? `disk of node ${id}` : `link from node ${id} to nodes \\d, \\d`
      const problems = problemsOf(await cluster.waitFor(admin().call('Status')))
      assert.match(
        problems.join('\n'),
        new RegExp(`^the ${named} is slow: .* 40\\d ms, against .*$`),
      )
      const [found, ...others] = await new RigOperator(cluster).doctor(followers[0])
      assert.deepEqual([found!.kind, found!.nodes, others], [`${cause}-slow`, [id], []])
      assert.equal(found!.next, `kvctl node drain ${id} --for 1h`)
      assert(problems[0]!.includes(`"${found!.next}"`) && found!.since !== null)
      assert.match(await kvctl(found!.next), /OK evicting leaders/)
      await cluster.time.until(() => leader.node.peers.heartbeats.localHealth.resting, 'eviction')
    })

    it(`gets no leadership after a restart with ${fault}`, async () => {
      await start({ spreadLeaders: true })
      inject()
      await assertHandsOver()
      await cluster.install(leader.id, leader.release)
      await write(20_000, () => {
        assert(!followers[0].node.fitness.mayLead(leader.id))
        assert.equal(ledBy(leader), 0)
      })
    })
  }

  it('is refused as a transferee, which a rolling restart accepts', async () => {
    await start()
    slowDisk(leader)
    await assertHandsOver()
    const transfer = admin().call('TransferLeader', { shard: cluster.shards[0]!, to: leader.id })
    await assert.rejects(cluster.waitFor(transfer), {
      code: 'CONFLICT',
      message: /its disk is much/,
    })
    const member = { id: leader.id, address: leader.address, liveness: 'up' }
    const rolling = clusterBy(admin(), () => admin(leader))
    await cluster.waitFor(rolling.transferLeaders(member, cluster.shards))
    assert.equal(ledBy(leader), 0)
  })

  for (const spreadLeaders of [false, true]) {
    for (const slow of [0, 1] as const) {
      it(`does not succeed a dead leader as follower ${slow}, spread: ${spreadLeaders}`, async () => {
        await start({ spreadLeaders, settings: { ...SETTINGS, initialShards: 6 } })
        slowDisk(followers[slow], 150)
        await cluster.time.pass(HANDOVER_MS)
        cluster.crash(leader.id)
        await cluster.ready()
        assert.equal(ledBy(followers[slow]), 0)
      })
    }
  }

  it('succeeds a stopping leader only if no other node can', async () => {
    await start()
    for (const node of followers) slowDisk(node, 150)
    await cluster.time.pass(HANDOVER_MS)
    assert.deepEqual(flags(), ['disk', 'disk'])
    await cluster.waitFor(leader.node.prepareShutdown(5_000))
    assert.equal(ledBy(leader), 0)
  })

  it('hands over to the only fast node', async () => {
    await start()
    for (const node of [leader, followers[1]]) slowDisk(node, 150)
    await assertHandsOver()
    assert.equal(ledBy(followers[1]), 0)
  })

  it('that was always far away is no problem, and leads only what an administrator chooses', async () => {
    cluster = new RigCluster({ nodes: 3, settings: SETTINGS })
    const far = cluster.node(1)
    slowLinks((it) => (touches(it, far) ? 70 : 0))
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    await cluster.time.pass(5_000)
    await settle()
    assert.deepEqual([ledBy(far), flags()], [0, ['distance']])
    const status = await cluster.waitFor(admin(leader).call('Status'))
    assert.deepEqual(
      [problemsOf(status), status.notices.map(({ kind }) => kind)],
      [[], ['distant']],
    )
    const [pinned, movable] = cluster.shards
    await cluster.waitFor(admin(leader).call('TransferLeader', { shard: pinned!, to: far.id }))
    await cluster.waitFor(
      admin(leader).call('TransferLeader', { shard: movable!, to: far.id, movable: true }),
    )
    await cluster.time.pass(20_000)
    assert.deepEqual([ledBy(far), cluster.leader(pinned!).node.id], [1, far.id])
  })

  describe('under uploads that fill its link', () => {
    /** Gives each node one queue for all that it sends to its peers. */
    function narrowLinks(
      megabitsOf: (node: number) => number,
      delayMs: (packet: Packet) => number = () => 0,
    ): void {
      const freeAtMs = new Map<number, number>()
      slowLinks((packet) => {
        const { from, envelopes } = packet
        const entries = envelopes.flatMap(({ message }) => message.entries)
        const bits = 8 * entries.reduce((bytes, { data }) => bytes + data.length, 0)
        const { nowMs } = cluster.time
        const sentMs = Math.max(nowMs, freeAtMs.get(from) ?? 0) + bits / megabitsOf(from) / 1000
        freeAtMs.set(from, sentMs)
        return sentMs - nowMs + delayMs(packet)
      })
    }

    /** Keeps puts in flight while `goesOn`, and returns the rate of stored values in Mbit/s. */
    async function upload(callers: number, bytes: number, goesOn: (ms: number) => boolean) {
      const [client, value] = [cluster.client(leader.id), 'x'.repeat(bytes)]
      const startMs = cluster.time.nowMs
      let stored = 0
      const call = async (_: unknown, caller: number): Promise<void> => {
        await new Promise<void>((start) => cluster.time.after((caller * 1_000) / callers, start))
        while (goesOn(cluster.time.nowMs - startMs)) {
          await client.put(`upload-${caller}`, value)
          stored += bytes
        }
      }
      await cluster.waitFor(Promise.all(Array.from({ length: callers }, call)))
      return (8 * stored) / (cluster.time.nowMs - startMs) / 1000
    }

    beforeEach(() => start({ settings: LARGE_LOG }))

    for (const [megabits, callers, bytes] of [
      [100, 8, 1_000_000],
      [20, 40, 20_000],
    ] as const) {
      it(`keeps the lead on equal links of ${megabits} Mbit/s, with ${callers} callers`, async () => {
        narrowLinks(() => megabits)
        await assertNothingMoves(async () => {
          const { latencies } = leader.node.peers.heartbeats
          let longestMs = 0
          const rate = await upload(callers, bytes, (ms) => {
            assert.deepEqual(flags(), [])
            longestMs = Math.max(longestMs, latencies.quorumRoundTripMs())
            return ms < 18_000
          })
          assert(longestMs > 300, 'there was no backlog')
          // Each value goes to two followers.
          assert(2 * rate > 0.9 * megabits, `the uploads got ${rate} Mbit/s`)
        })
      })
    }

    const delayed = (isDelayed: (packet: Packet) => boolean) => (): void =>
      narrowLinks(
        () => 40,
        (it) => (isDelayed(it) ? 150 : 0),
      )
    for (const [fault, inject] of Object.entries({
      'slow sending': delayed(({ from }) => from === leader.id),
      'slow receiving': delayed(({ to }) => to === leader.id),
      'a link of 5 Mbit/s': () => narrowLinks((node) => (node === leader.id ? 5 : 1_000)),
    })) {
      it(`hands over within 15 s with ${fault}`, async () => {
        inject()
        await upload(8, fault.startsWith('slow') ? 200_000 : 30_000, (ms) => {
          assert(ms < HANDOVER_MS, 'the node still leads')
          return ledBy(leader) > 0
        })
        assert.deepEqual([flagOf(leader), flags()], ['link', ['link']])
      })
    }
  })

  describe('is not assumed', () => {
    beforeEach(() => start({ settings: LARGE_LOG }))

    it('if all disks are slow', async () => {
      for (const node of cluster.all) slowDisk(node)
      await assertNothingMoves(() => cluster.time.pass(20_000).then(() => write(20_000)))
    })

    it('if all links are slow, or one of two', async () => {
      slowLinks(() => 100)
      await assertNothingMoves(() => write(20_000))
      slowLinks((it) => (touches(it, leader) && touches(it, followers[1]) ? 200 : 0))
      await assertNothingMoves(() => write(20_000))
      await assertFastPuts()
    })

    it("below 100 ms, or below ten times the peers' latency", async () => {
      slowDisk(leader, 95)
      await assertNothingMoves(() => write(15_000))
      for (const node of cluster.all) slowDisk(node, node === leader ? 400 : 45)
      await assertNothingMoves(() => write(15_000))
    })

    it('for hiccups', async () => {
      await assertNothingMoves(async () => {
        for (let hiccup = 0; hiccup < 3; hiccup++) {
          slowDisk(leader, 1_000)
          slowLinks((it) => (touches(it, leader) ? 150 : 0))
          await write(3_000)
          slowDisk(leader, 0.2)
          slowLinks(() => 0)
          await write(8_000, () => assert.deepEqual(flags(), []))
        }
      })
    })

    it('if only large writes are slow', async () => {
      // The simulated disk does not see sizes, so the latency follows what the log announces.
      const { raftLog } = leader.directory
      const append = raftLog.append.bind(raftLog)
      let [large, isLarge] = [0, false]
      raftLog.append = (items) => {
        isLarge = items.some(({ entries }) => entries?.some(({ data }) => data.length > 2 ** 18))
        large += Number(isLarge)
        return append(items)
      }
      leader.diskLatencyMs = (operation) => {
        const isSlow = operation === 'write' && isLarge
        if (isSlow) isLarge = false
        return isSlow ? 300 : 0.2
      }
      const client = cluster.client(leader.id)
      await assertNothingMoves(async () => {
        for (let i = 0; i < 12; i++) {
          await cluster.waitFor(client.put('large', `${i}`.padEnd(300_000, 'x')))
          await cluster.time.pass(700)
        }
      })
      assert.equal(large, 12)
    })

    it('if long turns of its event loop delay writes and heartbeats', async () => {
      const client = cluster.client(followers[0].id)
      await assertNothingMoves(async () => {
        for (let turn = 0; turn < 80; turn++) {
          client.put(`key-${turn}`, 'v').catch(() => undefined)
          leader.time.pause()
          await cluster.time.pass(250)
          leader.time.resume()
          await cluster.time.pass(0.1)
        }
      })
    })
  })
})
