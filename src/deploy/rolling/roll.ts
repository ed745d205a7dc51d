/**
 * The rolling restart: restarts nodes one at a time while the cluster stays available. A node is
 * stopped only when all others are healthy and its leaders have been evicted. The next node waits
 * until it has caught up and regained its leaders. The first node that does not recover aborts the
 * restart, leaving the remaining nodes untouched.
 */
import type { Clock, Scheduler } from '../../base/clock.ts'
import type { Cluster, ClusterView, Member } from './cluster.ts'
import { nextOf, reasonsAgainst } from './decide.ts'
import type { Progress } from './progress.ts'

const POLL_INTERVAL_MS = 250
/** Time to wait for the cluster to become healthy, since another node may have just restarted. */
const HEALTHY_TIMEOUT_MS = 15_000
const TRANSFER_TIMEOUT_MS = 60_000
/** The eviction expires by itself, so that the node can lead again if this command dies. */
const EVICTION_MS = 10 * 60_000

/** The rolling restart was aborted at a node. */
export class RollError extends Error {
  override readonly name = 'RollError'
}

/** The systemd state of a node. `running` includes starting, and `stopped` includes failed. */
export type UnitState = 'ready' | 'running' | 'stopped'

export interface RollOptions {
  readonly cluster: Cluster
  readonly time: Clock & Scheduler
  /** Maximum time for a node to recover after its restart. */
  readonly recoveryTimeoutMs: number
  /** Stops the node, changes its version if one is given, and starts it. */
  readonly restart: (address: string, version: string | undefined) => Promise<void>
  readonly unitState: (address: string) => Promise<UnitState>
  /** Returns the last log lines of a node. */
  readonly logTail: (address: string) => Promise<string>
  /** Returns when the progress is durable. */
  readonly save: (progress: Progress) => void
  readonly notify: (line: string) => void
  /** Throws if the command has lost its lock or was interrupted. */
  readonly throwIfAborted: () => void
}

/**
 * @param progress the remaining work
 * @param stopped the nodes that are not running
 * @throws RollError; another call resumes from the last saved progress
 */
export async function roll(
  options: RollOptions,
  progress: Progress,
  stopped: ReadonlySet<string>,
): Promise<void> {
  const { save, notify, cluster } = options
  const all = progress.left.length
  let current = progress
  while (current.left.length > 0) {
    const { left, begun } = current
    const address = nextOf(left, begun?.node, stopped, await cluster.view())
    try {
      await new NodeRestart(options, current, address).run()
    } catch (error) {
      const remaining = left.length - 1
      const untouched = remaining === 0 ? '' : ` (${remaining} more not restarted)`
      throw new RollError(`${address}${untouched}: ${(error as Error).message}`, { cause: error })
    }
    current = { ...current, left: left.filter((each) => each !== address), begun: undefined }
    save(current)
    notify(`${address}: restarted and healthy (${all - current.left.length} of ${all})`)
  }
}

/** The restart of one node. */
class NodeRestart {
  private readonly options: RollOptions
  private readonly progress: Progress
  private readonly address: string

  constructor(options: RollOptions, progress: Progress, address: string) {
    this.options = options
    this.progress = progress
    this.address = address
  }

  async run(): Promise<void> {
    const { cluster, unitState } = this.options
    const begun = this.progress.begun?.node === this.address ? this.progress.begun : undefined
    const node = this.memberIn(await cluster.view())
    let led = begun?.led ?? []
    try {
      const isStopped = (await unitState(this.address)) === 'stopped'
      if (!isStopped && begun?.isRestarted !== true) led = await this.evictLeaders(node, led)
      if (isStopped || begun?.isRestarted !== true) await this.restart(led)
      await this.awaitRecovery(node)
    } catch (error) {
      // If the cluster does not respond now, the eviction expires by itself.
      await cluster.evictLeaders(node.id, 0).catch(() => undefined)
      throw error
    }
    await cluster.evictLeaders(node.id, 0)
    await this.restoreLeaders(node, led)
  }

  /** Evicts the node's leaders and returns the shards that it led. */
  private async evictLeaders(node: Member, ledBefore: readonly number[]): Promise<number[]> {
    const { cluster, notify } = this.options
    await this.until(HEALTHY_TIMEOUT_MS, async () => {
      const reasons = reasonsAgainst(await cluster.view(), node)
      return reasons.length === 0 ? undefined : `not safe to stop: ${reasons.join('; ')}`
    })
    const { shards } = await cluster.view()
    const now = shards.filter(({ leader }) => leader === node.id).map(({ id }) => id)
    // An earlier attempt may already have moved some leaders.
    const led = [...new Set([...ledBefore, ...now])]
    this.save(led, false)
    notify(`${this.address}: transferring the leadership of ${now.length} shards`)
    await cluster.evictLeaders(node.id, EVICTION_MS)
    try {
      await this.until(TRANSFER_TIMEOUT_MS, async () => {
        const { leaders } = this.memberIn(await cluster.view())
        return leaders === 0
          ? undefined
          : `the leadership of ${leaders} shards could not be transferred`
      })
    } catch (error) {
      await cluster.evictLeaders(node.id, 0).catch(() => undefined)
      for (const shard of led) await cluster.transferLeader(node.id, shard).catch(() => undefined)
      throw error
    }
    return led
  }

  private async restart(led: number[]): Promise<void> {
    this.options.throwIfAborted()
    this.save(led, false)
    await this.options.restart(this.address, this.progress.version)
    this.save(led, true)
  }

  /**
   * Waits until the node reports ready and has applied everything that the leaders had applied by
   * then.
   */
  private async awaitRecovery(node: Member): Promise<void> {
    const { cluster, unitState, logTail, recoveryTimeoutMs } = this.options
    let goals: ReadonlyMap<number, number> | undefined
    try {
      await this.until(recoveryTimeoutMs, async () => {
        const state = await unitState(this.address)
        if (state === 'stopped') throw new WaitFailed('the node failed to start')
        if (state === 'running') return 'the node has started but is not ready'
        goals ??= await this.goalsOf(node)
        const applied = await cluster.applied(node)
        const behind = [...goals].filter(([shard, index]) => (applied.get(shard) ?? 0) < index)
        return behind.length === 0
          ? undefined
          : `${behind.length} of its replicas are still catching up`
      })
    } catch (error) {
      if (!(error instanceof WaitFailed)) throw error
      const tail = (await logTail(this.address).catch(() => '')).trimEnd()
      if (tail === '') throw error
      throw new WaitFailed(`${error.message}; last log lines:\n${tail}`)
    }
  }

  private async goalsOf(node: Member): Promise<ReadonlyMap<number, number>> {
    const { members, shards } = await this.options.cluster.view()
    const held = shards.filter(({ voters }) => voters.includes(node.id))
    const goals = new Map<number, number>()
    for (const member of members) {
      const led = held.filter(({ leader }) => leader === member.id)
      if (led.length === 0) continue
      const applied = await this.options.cluster.applied(member)
      for (const { id } of led) goals.set(id, applied.get(id) ?? 0)
    }
    if (goals.size < held.length) throw new Error('some of its shards have no leader')
    return goals
  }

  private async restoreLeaders(node: Member, led: readonly number[]): Promise<void> {
    const { cluster } = this.options
    await this.until(TRANSFER_TIMEOUT_MS, async () => {
      const { shards } = await cluster.view()
      // Skip shards whose replica has moved off the node in the meantime.
      const missing = shards.filter(({ id, leader, voters }) => {
        return led.includes(id) && leader !== node.id && voters.includes(node.id)
      })
      for (const { id } of missing) await cluster.transferLeader(node.id, id)
      return undefined
    })
  }

  private memberIn({ members }: ClusterView): Member {
    const member = members.find(({ address }) => address === this.address)
    if (member === undefined)
      throw new Error('the node is not a member of the cluster; has it joined?')
    return member
  }

  private save(led: number[], isRestarted: boolean): void {
    const begun = { node: this.address, led, isRestarted }
    this.options.save({ ...this.progress, begun })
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
        if (error instanceof WaitFailed) throw error
        reason = (error as Error).message
      }
      if (reason === undefined) return
      if (time.monotonicMs() >= giveUpAt) throw new WaitFailed(reason)
      await new Promise<void>((resolve) => void time.after(POLL_INTERVAL_MS, resolve))
    }
  }
}

/** The wait timed out or cannot succeed. */
class WaitFailed extends Error {}
