/**
 * Randomized rolling upgrades: releases, the cluster version and users change while nodes fail. For
 * more seeds, run this file with `SEEDS=200 npx mocha`.
 */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import { RELEASE, type Release } from '../../../src/base/release.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { finalizeVersion } from '../../../src/server/services/admin/cluster-version.ts'
import { addUser, dropUser } from '../../../src/server/services/admin/users.ts'
import { BEFORE, NEXT } from '../rig/releases.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'

const SEEDS = Number(process.env['SEEDS'] ?? 8)
const STEPS = 40
const NODES = 3
const SECURE = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key', initialShards: 2 }
const UPGRADES = [BEFORE, RELEASE, NEXT]

/** One cluster, and the changes that it has acknowledged. */
class Upgrades {
  private readonly random: SeededRandom
  private readonly cluster: RigCluster
  /** Whether each user exists; undefined if the response was lost. */
  private readonly users = new Map<string, boolean | undefined>()
  /** The version that an administrator has pinned, if no later request changed that. */
  private heldAt: number | undefined
  private known = 1
  private readonly reported: string[] = []

  constructor(seed: number) {
    this.random = new SeededRandom(seed)
    this.cluster = new RigCluster({ nodes: NODES, seed, settings: SECURE, release: BEFORE })
  }

  async run(): Promise<void> {
    const { cluster, random } = this
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    for (let step = 0; step < STEPS; step++) {
      await this.change(cluster.node(random.integer(1, NODES)), step)
      await cluster.time.pass(random.integer(0, 4_000))
      this.check()
    }
    cluster.network.heal()
    for (const { id } of cluster.all) await cluster.install(id, NEXT)
    await cluster.ready()
    await cluster.time.pass(10_000)
    this.check()
    await this.ends()
  }

  private async change(node: RigNode, step: number): Promise<void> {
    const { cluster, random } = this
    const { id } = node
    const kind = random.integer(0, 9)
    if (kind <= 2) await this.install(id, step)
    else if (kind === 3 && node.isUp) cluster.crash(id)
    else if (kind === 4) cluster.network.isolate(node.id)
    else if (kind <= 6) cluster.network.heal()
    else if (kind === 7 && node.isUp) await this.finalize(node)
    else if (kind >= 8 && node.isUp) await this.changeUser(node)
    this.reported.push(`step ${step}: kind ${kind} at node ${id}`)
  }

  /**
   * Installs newer releases over time, and sometimes the oldest that the cluster version allows.
   */
  private async install(id: number, step: number): Promise<void> {
    const wanted = Math.floor(((step + this.random.integer(0, 9)) * UPGRADES.length) / STEPS)
    const release = UPGRADES.slice(wanted).find((each) => newestOf(each) >= this.greatest()) ?? NEXT
    await this.cluster.install(id, release)
    this.reported.push(`node ${id} supports up to ${newestOf(release)}`)
  }

  private async finalize({ node }: RigNode): Promise<void> {
    const hold = this.random.integer(0, 1) === 1
    // From here on a late request may undo the pin.
    if (!hold) this.heldAt = undefined
    const info = await this.outcomeOf(finalizeVersion(node, { hold, plan: false }))
    if (hold && info !== undefined) this.heldAt = info.version!
  }

  private async changeUser({ node }: RigNode): Promise<void> {
    const name = `user-${this.random.integer(0, 3)}`
    const adds = this.random.integer(0, 2) > 0
    this.users.set(name, undefined)
    const asked: Promise<unknown> = adds
      ? addUser(node, new wire.AddUserRequest({ name }))
      : dropUser(node, new wire.DropUserRequest({ name }))
    if ((await this.outcomeOf(asked)) !== undefined) this.users.set(name, adds)
  }

  /** Returns undefined if the request was rejected or its outcome is unknown. */
  private async outcomeOf<Value>(asked: Promise<Value>): Promise<Value | undefined> {
    try {
      return await this.cluster.waitFor(asked)
    } catch (error) {
      // A partitioned leader does not know the outcome, and responds only once it does.
      const isOpen = error instanceof assert.AssertionError && /not within/.test(error.message)
      if (!isOpen && !(error instanceof RingKvError)) throw error
      this.reported.push((error as Error).message)
      return undefined
    }
  }

  /** The highest cluster version that any node has seen. */
  private greatest(): number {
    const known = this.cluster.running.map(({ node }) => node.cluster.view.clusterVersion.number)
    this.known = Math.max(this.known, ...known)
    return this.known
  }

  private check(): void {
    const { heldAt } = this
    const story = this.reported.join('\n')
    assert(heldAt === undefined || this.greatest() <= heldAt, `held at ${heldAt}:\n${story}`)
    for (const { failures } of this.cluster.all) assert.deepEqual(failures, [], story)
  }

  /** Asserts that all nodes end with the newest version, the acknowledged users and equal state. */
  private async ends(): Promise<void> {
    const { cluster, users } = this
    await cluster.waitFor(finalizeVersion(cluster.node(1).node, { hold: false, plan: false }))
    const views = cluster.running.map(({ node }) => node.cluster.view)
    const isThere = (): boolean =>
      views.every(({ clusterVersion, access }) => {
        return clusterVersion.number === newestOf(NEXT) && access !== undefined
      })
    await cluster.time.until(isThere, 'the newest version, and users, everywhere')
    await cluster.time.pass(5_000)
    for (const { access } of views) {
      const known = access!.users.map(({ name }) => name)
      for (const [name, isUser] of users) {
        if (isUser !== undefined)
          assert.equal(known.includes(name), isUser, this.reported.join('\n'))
      }
    }
    const machines = cluster.running.map(({ node }) => node.store.placement!.machine)
    const indexes = (): number => new Set(machines.map(({ appliedIndex }) => appliedIndex)).size
    await cluster.time.until(() => indexes() === 1, 'placement at one index')
    const states = new Set(machines.map((machine) => machine.toSnapshot().toString()))
    assert.equal(states.size, 1, 'equal states have equal bytes')
    for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
  }
}

function newestOf({ supported }: Release): number {
  return supported.newest
}

describe('a cluster that is upgraded while nodes fail and users change', () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    it(`keeps every acknowledged change (seed ${seed})`, () => new Upgrades(seed).run())
  }
})
