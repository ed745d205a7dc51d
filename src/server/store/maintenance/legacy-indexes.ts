/**
 * Decides when this node drops its indexes in the format of release 0.10.0. A gateway falls back to
 * them on all nodes while any node is rebuilding, so they stay until every node has finished.
 */
import { hasFeature } from '../../../base/features.ts'
import type { NodeContext } from '../../common/context/node-context.ts'

/** The interval at which the other nodes are asked, in milliseconds. */
const POLL_MS = 30_000
/** The time that is then left to the cursors in the old format, in milliseconds. */
const GRACE_MS = 600_000

export class LegacyIndexes {
  private readonly context: NodeContext
  private pollAtMs = 0
  private dropAtMs = Infinity

  constructor(context: NodeContext) {
    this.context = context
  }

  tick(): void {
    const { keyIndex, cluster, clock } = this.context
    const nowMs = clock.monotonicMs()
    if (nowMs < this.pollAtMs) return
    this.pollAtMs = nowMs + POLL_MS
    if (!keyIndex.fields.hasReplacedLegacy || !hasFeature(cluster.view, 'typedIndexes'))
      this.dropAtMs = Infinity
    else void this.poll()
  }

  private async poll(): Promise<void> {
    const { self, cluster, transport, clock, keyIndex } = this.context
    const collections = cluster.view.keyspaces().flatMap((each) => each.collections ?? [])
    const ids = collections.flatMap(({ indexes }) => indexes.map(({ id }) => id))
    const others = cluster.view
      .nodes()
      .filter(({ id, intent }) => id !== self && intent !== 'removed')
    const replies = await Promise.allSettled(
      others.map(async ({ id }) => transport.call(id, 'inspect', { indexes: { ids } })),
    )
    const isRebuilt = replies.every((reply) => {
      if (reply.status === 'rejected') return false
      return ids.every((_, at) => reply.value.indexes?.progress?.[at] === 1)
    })
    const nowMs = clock.monotonicMs()
    this.dropAtMs = isRebuilt ? Math.min(this.dropAtMs, nowMs + GRACE_MS) : Infinity
    if (nowMs >= this.dropAtMs) keyIndex.fields.dropLegacy()
  }
}
