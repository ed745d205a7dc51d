/** An in-memory cluster for rolling restarts, which records violations of their safety rules. */
import assert from 'node:assert/strict'
import { isDown, type Unit, type Units } from '../../src/deploy/cluster/units.ts'
import type { Cluster, ClusterView } from '../../src/deploy/rolling/cluster.ts'
import type { Progress } from '../../src/deploy/rolling/progress.ts'
import type { RollOptions } from '../../src/deploy/rolling/restart.ts'
import { roll } from '../../src/deploy/rolling/roll.ts'
import { FakeTime } from '../client/fake-time.ts'

const BOOT_MS = 2_000
/** Time for the first node of a host to catch up. Each further node takes `STAGGER_MS` longer. */
const CATCH_UP_MS = 3_000
const STAGGER_MS = 300
const TRANSFER_MS = 600
const JOURNAL = `Starting ringkv@1.service - RingKV node on port 1...
kvd: the disk is full
ringkv@1.service: Main process exited, code=exited, status=69/UNAVAILABLE
ringkv@1.service: Failed with result 'exit-code'.
`

interface WorldNode {
  readonly id: number
  /** `a:1` is the first node of host `a`. */
  readonly address: string
  state: Unit['state']
  restarts: number
  /** The time from which the node has all entries. */
  caughtUpMs: number
  version: string
  evictions: boolean
  /** Counts manual starts, so that the timers of an earlier one have no effect. */
  boots: number
}

interface Group {
  voters: readonly number[]
  leader: number
}

/** Simulates a crash of the administrator's machine: no further action takes effect. */
class Crash extends Error {}

export class World {
  readonly time = new FakeTime()
  readonly nodes: readonly WorldNode[]
  /** Shard `n` is at index `n - 1`. */
  readonly shards: Group[]
  readonly placement: Group
  /** The nodes of each restart, in order. */
  readonly restarted: string[] = []
  tasks: string[] = []
  /** Nodes that crash right after each start, and that systemd starts again. */
  readonly broken = new Set<string>()
  /** The delay of those restarts. At 0, no poll finds the node down. */
  restartDelayMs = 3_000
  /** Nodes whose host does not respond. */
  readonly gone = new Set<string>()
  saved: Progress | undefined
  readonly printed: string[] = []
  /** Whether the administrator has pressed Ctrl-C. */
  isInterrupted = (): boolean => false
  /** The error of the node that is asked for the view, if any. */
  viewError = (): Error | undefined => undefined
  onEviction = (): void => undefined
  /** The number of actions until the administrator's machine crashes. */
  steps = Infinity
  private readonly violations: string[] = []

  /** Each shard and the placement group have a replica on each of up to three hosts. */
  constructor(sizes: readonly number[] = [1, 1, 1]) {
    const addresses = sizes.map((size, host) => {
      return Array.from({ length: size }, (_, index) => `${'abcdefg'[host]!}:${index + 1}`)
    })
    this.nodes = addresses.flat().map((address, index) => ({
      id: index + 1,
      address,
      state: 'ready',
      restarts: 0,
      caughtUpMs: 0,
      version: '1',
      evictions: false,
      boots: 0,
    }))
    const groupOf = (number: number): Group => {
      const voters = [0, 1, 2].map((replica) => {
        const host = addresses[replica % sizes.length]!
        return this.node(host[(number + Math.floor(replica / sizes.length)) % host.length]!).id
      })
      return { voters, leader: voters[number % 3]! }
    }
    this.placement = groupOf(0)
    this.shards = Array.from({ length: 2 * this.nodes.length }, (_, index) => groupOf(index + 1))
  }

  node(address: string): WorldNode {
    return this.nodes.find((node) => node.address === address)!
  }

  get leaders(): number[] {
    return this.shards.map(({ leader }) => leader)
  }

  /** Runs the rolling restart. Returns true, or the error with which it failed. */
  async run(progress: Progress): Promise<unknown> {
    let ended: unknown
    const running = roll(this.options, progress, this.unitsOf(progress.left)).then(
      () => (ended = true),
      (error: unknown) => (ended = error),
    )
    while (ended === undefined) {
      await this.time.pass(250)
      this.elect()
    }
    await running
    assert.deepEqual(this.violations, [])
    return ended
  }

  begin(more: Partial<Progress> = {}): Promise<unknown> {
    const left = this.nodes.map(({ address }) => address)
    this.saved = { command: 'rolling-restart', since: 'now', left, ...more }
    return this.run(this.saved)
  }

  resume(): Promise<unknown> {
    return this.run(this.saved!)
  }

  assertHealthy(): void {
    for (const { address, state, evictions } of this.nodes) {
      assert.deepEqual({ address, state, evictions }, { address, state: 'ready', evictions: false })
    }
  }

  private step(): void {
    if (this.steps-- <= 0) throw new Crash()
  }

  private get groups(): readonly Group[] {
    return [this.placement, ...this.shards]
  }

  /** Replaces the leaders that fail this test, where another voter may lead. */
  private elect(stays = (id: number): boolean => this.nodes[id - 1]?.state === 'ready'): void {
    for (const group of this.groups) {
      if (stays(group.leader)) continue
      group.leader = group.voters.find((id) => this.mayLead(id)) ?? group.leader
    }
  }

  private mayLead(id: number): boolean {
    const { state, evictions } = this.nodes[id - 1]!
    return state === 'ready' && !evictions
  }

  private readonly cluster: Cluster = {
    view: () =>
      this.acting(() => {
        const error = this.viewError()
        if (error !== undefined) throw error
        return this.view
      }),
    evictLeaders: (node, forMs) =>
      this.acting(() => {
        this.nodes[node - 1]!.evictions = forMs > 0
        if (forMs > 0) this.onEviction()
        this.time.after(TRANSFER_MS, () => this.elect((id) => this.mayLead(id)))
      }),
    transferLeaders: async ({ id: node }, shards) => {
      for (const shard of shards) {
        await this.acting(() => {
          if (!this.mayLead(node)) throw new Error(`node ${node} does not lead shard ${shard}`)
          this.shards[shard - 1]!.leader = node
        })
      }
    },
    applied: ({ id, address }) =>
      this.acting(() => {
        const { state, caughtUpMs } = this.node(address)
        if (state !== 'ready') throw new Error('no response')
        const indexIn = ({ voters, leader }: Group): number => {
          if (!voters.includes(id)) return 0
          return leader === id || this.time.monotonicMs() >= caughtUpMs ? 100 : 7
        }
        return new Map(this.shards.map((shard, index) => [index + 1, indexIn(shard)]))
      }),
  }

  private acting<Result>(act: () => Result): Promise<Result> {
    return Promise.resolve().then(() => {
      this.step()
      return act()
    })
  }

  private get view(): ClusterView {
    return {
      members: this.nodes.map(({ id, address, state }) => {
        return { id, address, liveness: state === 'ready' ? 'up' : 'suspect' }
      }),
      shards: this.shards.map((shard, index) => ({ id: index + 1, ...shard })),
      replicasWanted: this.shards[0]!.voters.length,
      placementLeader: this.placement.leader,
      placementNodes: this.placement.voters,
      tasks: this.tasks,
    }
  }

  private unitsOf(addresses: readonly string[]): Units {
    return new Map(addresses.map((address) => [address, { ...this.node(address), status: '' }]))
  }

  private restart(addresses: readonly string[], version: string | undefined): void {
    const nodes = addresses.map((address) => this.node(address))
    const running = nodes.filter((node) => !isDown({ ...node, status: '' }))
    if (running.length > 0) this.checkStop(nodes, running)
    this.restarted.push(addresses.join(' '))
    for (const [index, node] of nodes.entries()) {
      node.version = version ?? node.version
      node.restarts = 0
      node.caughtUpMs = this.time.monotonicMs() + CATCH_UP_MS + index * STAGGER_MS
      this.boot(node, ++node.boots)
    }
  }

  private checkStop(nodes: readonly WorldNode[], running: readonly WorldNode[]): void {
    const what = `${nodes.map(({ address }) => address).join(' ')} stopped`
    const usable = this.nodes.filter((node) => {
      const isCurrent = this.time.monotonicMs() >= node.caughtUpMs
      return !nodes.includes(node) && node.state === 'ready' && isCurrent
    })
    if (usable.length * 2 <= this.nodes.length) this.violations.push(`${what}: no majority is left`)
    for (const [number, { voters, leader }] of this.groups.entries()) {
      if (usable.filter(({ id }) => voters.includes(id)).length * 2 <= voters.length) {
        this.violations.push(`${what}: group ${number} has no quorum`)
      }
      if (running.some(({ id }) => id === leader)) this.violations.push(`${what}: leads ${number}`)
    }
  }

  private boot(node: WorldNode, boots: number): void {
    const later = (delayMs: number, act: () => void): void =>
      void this.time.after(delayMs, () => node.boots === boots && act())
    const again = (): void => {
      node.restarts++
      this.boot(node, boots)
    }
    node.state = 'starting'
    later(BOOT_MS, () => {
      node.state = this.broken.has(node.address) ? 'crashed' : 'ready'
      if (node.state === 'ready') return
      if (this.restartDelayMs === 0) again()
      else later(this.restartDelayMs, again)
    })
  }

  private get options(): RollOptions {
    const onHost = <Result>([address]: readonly string[], act: () => Result): Promise<Result> =>
      this.acting(() => {
        if (this.gone.has(address!)) throw new Error('no route to host')
        return act()
      })
    return {
      cluster: this.cluster,
      time: this.time,
      recoveryTimeoutMs: 300_000,
      restart: (addresses, version) => onHost(addresses, () => this.restart(addresses, version)),
      units: (addresses) => onHost(addresses, () => this.unitsOf(addresses)),
      journal: (address) => onHost([address], () => JOURNAL),
      save: (progress) => {
        this.step()
        this.saved = progress
      },
      notify: (line) => this.printed.push(line),
      throwIfAborted: () => {
        if (this.steps < 0) throw new Crash()
        if (this.isInterrupted()) throw new Error('interrupted')
      },
    }
  }
}
