/** Polls the shard map, and records every shard whose voters are on fewer than three hosts. */
import assert from 'node:assert/strict'
import { setTimeout as pause } from 'node:timers/promises'
import type { AdminClient } from '../../../src/client/api/admin/admin-client.ts'
import { eventually } from '../../e2e/harness/eventually.ts'

const HOSTS_MIN = 3
const POLL_MS = 500

export class SpreadWatch {
  private readonly admin: AdminClient
  private readonly violations = new Set<string>()
  private readonly running: Promise<void>
  private isStopped = false
  private samples = 0
  private lastError: unknown

  constructor(admin: AdminClient) {
    this.admin = admin
    this.running = this.run()
  }

  /** Waits for a further sample, and asserts that none so far has shown a violation. */
  async assertProgress(): Promise<void> {
    const before = this.samples
    await eventually('the shard map is read', () => {
      assert(this.samples > before, String(this.lastError))
      return true
    })
    assert.deepEqual([...this.violations], [])
  }

  async stop(): Promise<void> {
    await this.assertProgress()
    this.isStopped = true
    await this.running
  }

  private async run(): Promise<void> {
    while (!this.isStopped) {
      // The node that is asked may be failing.
      await this.sample().catch((error: unknown) => (this.lastError = error))
      await pause(POLL_MS)
    }
  }

  private async sample(): Promise<void> {
    const shards = await this.admin.list('shards')
    const nodes = await this.admin.list('nodes')
    const hosts = new Map(nodes.map(({ id, labels }) => [id, labels?.['host']]))
    for (const { shard, replicas } of shards) {
      const voters = (replicas ?? []).filter(({ learner }) => learner !== true)
      const used = voters.map(({ node }) => hosts.get(node))
      assert(!used.includes(undefined), `shard ${shard} is on a node without a host label`)
      if (new Set(used).size < HOSTS_MIN) this.violations.add(`shard ${shard} on ${used.join(' ')}`)
    }
    if (shards.length > 0) this.samples++
  }
}
