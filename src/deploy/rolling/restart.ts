/**
 * One step of a rolling restart. Its nodes are stopped only when all others are healthy and have
 * taken over their leaders. The step ends when they have caught up and regained their leaders.
 */
import { sleep } from '../../base/sleep.ts'
import { crashText } from '../cluster/crashes.ts'
import { hasCrashed, isDown, lastLinesOf, type Unit, type Units } from '../cluster/units.ts'
import type { ClusterView, Member } from './cluster.ts'
import { reasonsAgainst } from './decide.ts'
import type { Progress } from './progress.ts'
import { nodesText } from './steps.ts'
import { awaitView, type ViewSource } from './view.ts'

const POLL_INTERVAL_MS = 250
/** Time to wait for the cluster to become healthy, since other nodes may have just restarted. */
const HEALTHY_TIMEOUT_MS = 15_000
const TRANSFER_TIMEOUT_MS = 60_000
/** The eviction expires by itself, so that the nodes can lead again if this command dies. */
const EVICTION_MS = 10 * 60_000

export interface RollOptions extends ViewSource {
  /** Maximum time for the nodes of a step to recover after their restart. */
  readonly recoveryTimeoutMs: number
  /** Slow work for a restart, which is done before the quorums are checked. */
  readonly prepare?: (addresses: readonly string[]) => Promise<void>
  /** Stops these nodes of one host, changes their version if one is given, and starts them. */
  readonly restart: (addresses: readonly string[], version: string | undefined) => Promise<void>
  /** Returns the units of these nodes of one host. */
  readonly units: (addresses: readonly string[]) => Promise<Units>
  /** Returns the end of a node's journal. */
  readonly journal: (address: string) => Promise<string>
  /** Returns when the progress is durable. */
  readonly save: (progress: Progress) => void
}

export class StepRestart {
  private readonly options: RollOptions
  private readonly progress: Progress
  private readonly addresses: readonly string[]
  /** The shards that each node led, by address. */
  private readonly led: Map<string, readonly number[]>

  constructor(options: RollOptions, progress: Progress, addresses: readonly string[]) {
    this.options = options
    this.progress = progress
    this.addresses = addresses
    const begun = (progress.step?.nodes ?? []).filter(({ node }) => addresses.includes(node))
    this.led = new Map(begun.map(({ node, led }) => [node, led]))
  }

  async run(): Promise<void> {
    const wasRestarted = this.led.size > 0 && this.progress.step?.isRestarted === true
    const view = await awaitView(this.options)
    const nodes = this.addresses.map((address) => memberAt(view, address))
    try {
      const units = await this.options.units(this.addresses)
      const due = nodes.filter(({ address }) => !wasRestarted || isFailing(units.get(address)!))
      if (due.length > 0) await this.restart(due, wasRestarted)
      await this.awaitRecovery(nodes)
    } catch (error) {
      await this.abandonEviction(nodes)
      throw error
    }
    await this.until(HEALTHY_TIMEOUT_MS, () => this.evict(nodes, 0))
    await allDone(nodes.map((node) => this.restoreLeaders(node)))
  }

  /** @param wasRestarted whether all nodes of the step have been restarted before */
  private async restart(nodes: readonly Member[], wasRestarted: boolean): Promise<void> {
    await this.options.prepare?.(addressesOf(nodes))
    const running = await this.awaitSafety(nodes)
    if (running.length > 0) await this.evictLeaders(nodes, running, wasRestarted)
    this.options.throwIfAborted()
    this.save(wasRestarted)
    await this.options.restart(addressesOf(nodes), this.progress.version)
    this.save(true)
  }

  /** Waits until the nodes may stop, and returns those that are running. */
  private async awaitSafety(nodes: readonly Member[]): Promise<readonly Member[]> {
    const { cluster, units } = this.options
    let running = nodes
    await this.until(HEALTHY_TIMEOUT_MS, async () => {
      const now = await units(addressesOf(nodes))
      running = nodes.filter(({ address }) => !isDown(now.get(address)!))
      if (running.length === 0) return undefined
      const reasons = reasonsAgainst(await cluster.view(), idsOf(nodes))
      return reasons.length === 0 ? undefined : `not safe to stop: ${reasons.join('; ')}`
    })
    return running
  }

  /** Evicts leaders from all the nodes at once, so that none passes them to another of the step. */
  private async evictLeaders(
    nodes: readonly Member[],
    running: readonly Member[],
    wasRestarted: boolean,
  ): Promise<void> {
    const { cluster, notify } = this.options
    const ids = idsOf(running)
    const ledIn = ({ shards }: ClusterView) => shards.filter(({ leader }) => ids.includes(leader))
    const now = ledIn(await awaitView(this.options))
    for (const { id, address } of running) {
      const own = now.filter(({ leader }) => leader === id).map((shard) => shard.id)
      // An earlier attempt may already have moved some leaders.
      this.led.set(address, [...new Set([...(this.led.get(address) ?? []), ...own])])
    }
    this.save(wasRestarted)
    const name = nodesText(addressesOf(nodes))
    if (now.length > 0) notify(`${name}: transferring the leadership of ${now.length} shards`)
    try {
      await this.until(HEALTHY_TIMEOUT_MS, () => this.evict(nodes, EVICTION_MS))
      await this.until(TRANSFER_TIMEOUT_MS, async () => {
        const view = await cluster.view()
        const { length } = ledIn(view)
        if (length > 0) return `the leadership of ${length} shards could not be transferred`
        if (!ids.includes(view.placementLeader)) return undefined
        return 'the leadership of the placement group could not be transferred'
      })
      // Another node may have failed, or a replica may have moved here, in the meantime.
      await this.awaitSafety(nodes)
    } catch (error) {
      await this.abandonEviction(nodes)
      await Promise.allSettled(
        running.map((node) => cluster.transferLeaders(node, this.led.get(node.address)!)),
      )
      throw error
    }
  }

  private async evict(nodes: readonly Member[], forMs: number): Promise<undefined> {
    await allDone(nodes.map(({ id }) => this.options.cluster.evictLeaders(id, forMs)))
  }

  /** If the cluster does not respond now, the eviction expires by itself. */
  private async abandonEviction(nodes: readonly Member[]): Promise<void> {
    await this.evict(nodes, 0).catch(() => undefined)
  }

  /**
   * Waits until the nodes report ready and have applied everything that the leaders had applied by
   * then. Fails as soon as one of them crashes.
   */
  private async awaitRecovery(nodes: readonly Member[]): Promise<void> {
    const { cluster, units, recoveryTimeoutMs } = this.options
    let first: Units | undefined
    let goals: ReadonlyMap<number, number> | undefined
    let pending = nodes
    try {
      await this.until(recoveryTimeoutMs, async () => {
        const now = await units(this.addresses)
        await this.throwIfFailed(now, (first ??= now))
        const unready = nodes.find(({ address }) => now.get(address)!.state !== 'ready')
        if (unready !== undefined) {
          pending = [unready, ...pending.filter((node) => node !== unready)]
          return notReadyText(unready, now.get(unready.address)!)
        }
        const view = await cluster.view()
        const wanted = (goals ??= await this.goalsOf(nodes, view))
        const behind = await Promise.all(pending.map((node) => this.behind(node, wanted, view)))
        pending = pending.filter((_, index) => behind[index]! > 0)
        const count = behind.reduce((sum, each) => sum + each, 0)
        return count === 0 ? undefined : `${count} replicas are still catching up`
      })
    } catch (error) {
      if (!(error instanceof TimedOut)) throw error
      const { address } = pending[0]!
      const tail = lastLinesOf(await this.journalOf(address))
      if (tail === '') throw error
      throw new TimedOut(`${error.message}; last log lines of ${address}:\n${tail}`)
    }
  }

  private async throwIfFailed(now: Units, first: Units): Promise<void> {
    const [crashed, ...others] = this.addresses.filter((address) => {
      return hasCrashed(now.get(address)!, first.get(address)!)
    })
    if (crashed !== undefined) {
      throw new NodeFailed(crashText(crashed, others, await this.journalOf(crashed)))
    }
    const stopped = this.addresses.find((address) => now.get(address)!.state === 'stopped')
    if (stopped !== undefined) throw new NodeFailed(`${stopped} was stopped after its restart`)
  }

  private journalOf(address: string): Promise<string> {
    return this.options.journal(address).catch(() => '')
  }

  /** The leader's applied index for each shard that has a voter on one of the nodes. */
  private async goalsOf(
    nodes: readonly Member[],
    { members, shards }: ClusterView,
  ): Promise<ReadonlyMap<number, number>> {
    const held = shards.filter(({ voters }) => nodes.some(({ id }) => voters.includes(id)))
    const goals = new Map<number, number>()
    await allDone(
      members.map(async (member) => {
        const led = held.filter(({ leader }) => leader === member.id)
        if (led.length === 0) return
        const applied = await this.options.cluster.applied(member)
        for (const { id } of led) goals.set(id, applied.get(id) ?? 0)
      }),
    )
    if (shards.length === 0 || goals.size < held.length)
      throw new Error('some shards have no leader')
    return goals
  }

  /** The number of the node's replicas that have not reached their goal. */
  private async behind(
    node: Member,
    goals: ReadonlyMap<number, number>,
    { shards }: ClusterView,
  ): Promise<number> {
    const applied = await this.options.cluster.applied(node)
    const held = shards.filter(({ voters }) => voters.includes(node.id))
    return held.filter(({ id }) => (applied.get(id) ?? 0) < (goals.get(id) ?? 0)).length
  }

  private async restoreLeaders(node: Member): Promise<void> {
    const { cluster } = this.options
    const led = this.led.get(node.address) ?? []
    if (led.length === 0) return
    await this.until(TRANSFER_TIMEOUT_MS, async () => {
      const { shards } = await cluster.view()
      // Skip shards whose replica has moved off the node in the meantime.
      const missing = shards.filter(({ id, leader, voters }) => {
        return led.includes(id) && leader !== node.id && voters.includes(node.id)
      })
      await cluster.transferLeaders(
        node,
        missing.map(({ id }) => id),
      )
      return undefined
    })
  }

  private save(isRestarted: boolean): void {
    const nodes = this.addresses.map((node) => ({ node, led: [...(this.led.get(node) ?? [])] }))
    this.options.save({ ...this.progress, step: { nodes, isRestarted } })
  }

  /** Polls `missing` until it returns undefined. A failed poll counts as not ready yet. */
  private async until(withinMs: number, missing: () => Promise<string | undefined>): Promise<void> {
    const { time, throwIfAborted } = this.options
    const giveUpAt = time.monotonicMs() + withinMs
    for (;;) {
      throwIfAborted()
      let reason: string | undefined
      try {
        reason = await missing()
      } catch (error) {
        if (error instanceof NodeFailed) throw error
        reason = (error as Error).message
      }
      if (reason === undefined) return
      if (time.monotonicMs() >= giveUpAt) throw new TimedOut(reason)
      await sleep(time, POLL_INTERVAL_MS)
    }
  }
}

class TimedOut extends Error {}

/** A node has exited, so waiting for it cannot succeed. */
class NodeFailed extends Error {}

/** Whether the node is down, or has not become ready since it crashed. */
function isFailing(unit: Unit): boolean {
  return isDown(unit) || (unit.state !== 'ready' && unit.restarts > 0)
}

function notReadyText({ address }: Member, { status }: Unit): string {
  return `${address} has started but is not ready${status === '' ? '' : `: ${status}`}`
}

/** A node that lost its disk shares its address with its former self, which has a lower id. */
function memberAt({ members }: ClusterView, address: string): Member {
  const [member] = members.filter((each) => each.address === address).sort((a, b) => b.id - a.id)
  if (member !== undefined) return member
  throw new Error(`${address} is not a member of the cluster; has it joined?`)
}

function addressesOf(nodes: readonly Member[]): readonly string[] {
  return nodes.map(({ address }) => address)
}

function idsOf(nodes: readonly Member[]): readonly number[] {
  return nodes.map(({ id }) => id)
}

/** Like `Promise.all`, but no call is still in flight when it throws. */
async function allDone(calls: readonly Promise<void>[]): Promise<void> {
  await Promise.allSettled(calls)
  await Promise.all(calls)
}
