/** Starts and stops the nodes of a local cluster. A dead node is reported, not restarted. */
import { realClock, realScheduler } from '../base/real-time.ts'
import { CliError, EXIT_FAILED } from '../base/exit.ts'
import { sleep } from '../base/sleep.ts'
import type { AdminClient } from '../client/api/admin/admin-client.ts'
import type { wire } from '../net/wire/protobuf.ts'
import { DevNode, type Inherited, type NodeExit } from './dev-node.ts'
import { markRemoved, type DevPlan } from './dev-plan.ts'

/** Startup fails if it makes no progress for this long. */
const STUCK_AFTER_MS = 60_000
const POLL_MS = 50
const STOP_GRACE_MS = 10_000

export class LocalCluster {
  nodes: readonly DevNode[]
  stopping = false
  /** Why the cluster cannot go on. Setting this or `stopping` ends the startup. */
  failure: string | undefined
  private readonly plan: DevPlan

  constructor(plan: DevPlan, onExit: (node: DevNode, exit: NodeExit) => void) {
    this.plan = plan
    this.nodes = plan.nodes.map((node) => new DevNode(node, onExit))
  }

  /** Joining nodes start one at a time, so that node ids match the directory names. */
  async startNodes(kvd: readonly string[], inherited: Inherited = {}): Promise<void> {
    const joining: DevNode[] = []
    for (const node of this.nodes) {
      if (node.plan.id > this.plan.bootstrap.nodes && !node.isMember) joining.push(node)
      else node.start(kvd, inherited)
    }
    const giveUpAt = realClock.monotonicMs() + STUCK_AFTER_MS
    for (const node of joining) {
      if (this.hasFailed()) return
      node.start(kvd, inherited)
      while (!node.isMember) {
        if (this.hasFailed() || realClock.monotonicMs() > giveUpAt) return
        await sleep(realScheduler, POLL_MS)
      }
    }
  }

  /** A method, because both fields can change across an `await`. */
  private hasFailed(): boolean {
    return this.stopping || this.failure !== undefined
  }

  /** Reports its progress in `status.text`. */
  async waitUntilReady(status: { text: string }): Promise<void> {
    const { AdminClient } = await import('../client/api/admin/admin-client.ts')
    const { nodes, tls, clusterId } = this.plan
    const options = { timeoutMs: 2000, tls, clusterId }
    const admins = nodes.map(({ listen }) => new AdminClient([listen], options))
    try {
      let giveUpAt = realClock.monotonicMs() + STUCK_AFTER_MS
      const progress = (text: string): void => {
        if (text !== status.text) giveUpAt = realClock.monotonicMs() + STUCK_AFTER_MS
        status.text = text
      }
      while (!this.stopping && !(await this.isReady(admins, progress))) {
        if (this.failure !== undefined) throw new CliError(EXIT_FAILED, this.failure)
        if (realClock.monotonicMs() > giveUpAt) {
          throw new CliError(
            EXIT_FAILED,
            `the cluster did not become ready: no progress for ${STUCK_AFTER_MS / 1000} s ` +
              `(${status.text}); see the logs in ${this.plan.data}`,
          )
        }
        await sleep(realScheduler, POLL_MS)
      }
    } finally {
      for (const admin of admins) admin.close()
    }
  }

  /** Whether every node reports the cluster ready, since the next command may use any of them. */
  private async isReady(
    admins: readonly AdminClient[],
    progress: (text: string) => void,
  ): Promise<boolean> {
    if (!this.nodes.every(({ hasData }) => hasData)) return false
    try {
      const views = await Promise.all(admins.map((admin) => admin.call('Status')))
      const { nodesUp, nodes, shards, shardsWithLeader } = views[0]!
      progress(
        `${nodesUp} of ${nodes} nodes up, ${shardsWithLeader} of ${shards} shards have a leader`,
      )
      if (!views.every((view) => view.nodesUp >= this.nodes.length && isAvailable(view)))
        return false
      // After a restart on different ports, every node must advertise the new addresses.
      const lists = await Promise.all(admins.map((admin) => admin.list('nodes')))
      return lists.every((list) => {
        const addresses = new Set(list.map(({ address }) => address))
        return this.nodes.every(({ plan }) => addresses.has(plan.listen))
      })
    } catch {
      // Not listening yet.
      return false
    }
  }

  remove(node: DevNode): void {
    markRemoved(this.plan, node.plan)
    this.nodes = this.nodes.filter((other) => other !== node)
  }

  async stop(): Promise<void> {
    this.stopping = true
    await Promise.all(this.nodes.map((node) => node.stop(STOP_GRACE_MS)))
  }
}

/** Whether all shards and the placement group have leaders, according to the responding node. */
function isAvailable(status: wire.StatusResponse): boolean {
  const { shards, shardsWithLeader, placementLeader, problems, timeAgreed } = status
  const hasPlacementLeader =
    placementLeader > 0 && !problems.some(({ kind }) => kind === 'no-reports')
  return shards > 0 && shardsWithLeader >= shards && hasPlacementLeader && timeAgreed
}
