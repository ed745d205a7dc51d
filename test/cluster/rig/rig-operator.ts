/** An administrator of a simulated cluster, who follows the recovery procedures of the runbook. */
import assert from 'node:assert/strict'
import { diagnose } from '../../../src/doctor/diagnose.ts'
import type { Finding } from '../../../src/doctor/finding.ts'
import { problemsOf } from '../../../src/doctor/status-problems.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { adminService } from '../../../src/server/services/admin/admin-service.ts'
import { RigAdmin } from './rig-admin.ts'
import type { RigCluster } from './rig-cluster.ts'
import type { RigNode } from './rig-node.ts'

/** Simulated time that a step may take, in seconds. */
const STEP_SECONDS = 120

export class RigOperator {
  private readonly cluster: RigCluster

  constructor(cluster: RigCluster) {
    this.cluster = cluster
  }

  status(): Promise<wire.StatusResponse> {
    return this.call('Status', {}, this.cluster.running[0])
  }

  /** `kvctl doctor`. */
  doctor(via = this.cluster.running[0]!): Promise<Finding[]> {
    return this.cluster.waitFor(diagnose(new RigAdmin(this.cluster, via)), 60_000)
  }

  /** Waits until `kvctl doctor` has a finding of this kind whose advice or next step matches. */
  advised(kind: string, text: RegExp): Promise<Finding> {
    return this.retried(async () => {
      const all = await this.doctor()
      const found = all.find((it) => it.kind === kind && text.test(`${it.advice}\n${it.next}`))
      assert.ok(found, `doctor says ${JSON.stringify(all)}`)
      return found
    })
  }

  /** Stops the node, applies `kvd placement-recover`, and starts it. Returns the epoch. */
  async recoverPlacement(node: RigNode): Promise<number> {
    const { time } = this.cluster
    if (node.isUp) await time.waitFor(node.shutDown(), 'a stop', 60_000)
    const { epoch } = await time.waitFor(node.recoverPlacement(true), 'placement-recover')
    await time.waitFor(node.start(), 'a start')
    return epoch
  }

  /** `kvctl shard recover --apply --accept-loss`, repeated until the new shard is in place. */
  recoverShard(shard: number): Promise<void> {
    return this.retried(async () => {
      const request = new wire.RecoverShardRequest({ shard })
      assert.ok((await this.call<wire.RecoverShardResponse>('RecoverShard', request)).replaced)
    })
  }

  /** `kvd --join` on an empty directory, at the address of a lost node. */
  async replace({ address }: RigNode): Promise<RigNode> {
    const { cluster } = this
    const node = cluster.addJoiningNode(address, [cluster.running[0]!.address])
    await cluster.time.waitFor(node.start(), 'a join', STEP_SECONDS * 1000)
    return node
  }

  /** `kvctl node remove --wait`, with `--lost` if the node does not run. */
  async remove(node: RigNode): Promise<void> {
    const request = new wire.DrainNodeRequest({ node: node.id, remove: true, lost: !node.isUp })
    await this.retried(async () => {
      assert.ok((await this.call<wire.PlannedTask>('DrainNode', request)).nothing, 'not removed')
    })
  }

  /** Waits until each running node reports a healthy cluster of exactly the running nodes. */
  healthy(): Promise<void> {
    const { running } = this.cluster
    return this.retried(async () => {
      for (const node of running) {
        const status = await this.call<wire.StatusResponse>('Status', {}, node)
        assert.deepEqual(problemsOf(status), [])
        assert.equal(status.nodes, running.length)
        // Two nodes have one or two voters: the group grows while a replaced node still counts.
        if (running.length !== 2) assert.equal(status.placementNodes.length, running.length)
        const findings = (await this.doctor(node)).filter(({ severity }) => severity !== 'note')
        assert.deepEqual(findings, [])
      }
    })
  }

  private async retried<Value>(attempt: () => Promise<Value>): Promise<Value> {
    const { time } = this.cluster
    const endMs = time.nowMs + STEP_SECONDS * 1000
    for (;;) {
      try {
        return await attempt()
      } catch (error) {
        if (time.nowMs >= endMs) throw error
      }
      await time.pass(1_000)
    }
  }

  /** Calls the Admin service of a running node. */
  call<Response>(
    method: keyof ReturnType<typeof adminService>,
    request: object,
    { node, time } = this.cluster.running[0]!,
  ): Promise<Response> {
    const handler = adminService(node, { clock: time, scheduler: time })[method]
    const response = new Promise<Response>((resolve, reject) => {
      const done = (error: Error | null, value: Response): void => {
        if (error === null) resolve(value)
        else reject(new Error(`${method}: ${error.message}`))
      }
      handler({ request, getDeadline: () => Infinity } as never, done as never)
    })
    return this.cluster.waitFor(response, 60_000)
  }
}
