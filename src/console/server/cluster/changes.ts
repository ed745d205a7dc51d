/**
 * Derives events from the differences between successive snapshots. The cluster's own event list
 * has finished tasks and operators, but neither elections nor failures.
 */
import { addTo } from '../../../base/maps.ts'
import { shortened } from '../replies.ts'
import type { ClusterEvent } from '../../api/cluster.ts'
import { replicasOf, type Shard, type Snapshot } from './snapshot.ts'

const EVENTS_KEPT = 100
/** More changes of one kind than this in one snapshot are reported as a single event. */
const KINDS_MAX = 8
const SHARDS_NAMED = 12

type Change = Omit<ClusterEvent, 'at'>

export class ChangeLog {
  /** Newest first. */
  events: readonly ClusterEvent[] = []
  private last: Snapshot | undefined

  observe(snapshot: Snapshot, at: number): void {
    const { last } = this
    this.last = snapshot
    if (last === undefined) return
    const changes = [...shardChanges(last, snapshot), ...nodeChanges(last, snapshot)]
    const events = changes.map((change) => ({ ...change, at }))
    this.events = [...events, ...this.events].slice(0, EVENTS_KEPT)
  }
}

function nodeChanges(before: Snapshot, after: Snapshot): Change[] {
  const changes: Change[] = []
  for (const { id, info, isUp } of after.nodes.values()) {
    const earlier = before.nodes.get(id)
    const detail = shortened(info.address ?? '')
    if (earlier === undefined) changes.push({ tone: 'good', text: `Node ${id} joined`, detail })
    else if (earlier.isUp === isUp) continue
    else if (isUp) changes.push({ tone: 'good', text: `Node ${id} is up`, detail })
    else changes.push({ tone: 'bad', text: `Node ${id} stopped responding`, detail })
  }
  for (const id of before.nodes.keys()) {
    if (after.nodes.has(id)) continue
    changes.push({ tone: 'neutral', text: `Node ${id} was removed`, detail: '' })
  }
  if (changes.length <= KINDS_MAX) return changes
  const tone = changes.some((change) => change.tone === 'bad') ? 'bad' : 'good'
  return [{ tone, text: `${changes.length} nodes changed state`, detail: 'see the Nodes page' }]
}

function shardChanges(before: Snapshot, after: Snapshot): Change[] {
  const earlier = new Map(before.shards.map((shard) => [shard.id, shard]))
  const shardsByText = new Map<string, number[]>()
  for (const shard of after.shards) {
    for (const text of differences(earlier.get(shard.id), shard)) {
      addTo(shardsByText, text, shard.id)
    }
  }
  if (shardsByText.size > KINDS_MAX) {
    const shards = [...new Set([...shardsByText.values()].flat())]
    return [{ tone: 'neutral', text: 'Leaders or replicas moved', detail: named(shards) }]
  }
  return [...shardsByText].map(([text, shards]) => {
    return { tone: text === NO_LEADER ? 'bad' : 'neutral', text, detail: named(shards) }
  })
}

const NO_LEADER = 'Leader lost'

function differences(before: Shard | undefined, after: Shard): string[] {
  if (before === undefined) return ['Shard created']
  const texts: string[] = []
  // A leader that has failed is often unknown first.
  if (after.state !== 'unknown' && (after.leader !== before.leader || before.state === 'unknown'))
    texts.push(leaderChange(before.leader, after.leader))
  if (hasSameReplicas(before, after)) return texts
  for (const { node, isLearner } of replicasOf(after)) {
    const earlier = replicasOf(before).find((replica) => replica.node === node)
    if (isLearner && earlier === undefined) texts.push(`Copying a replica to node ${node}`)
    if (!isLearner && earlier?.isLearner !== false) texts.push(`Replica added on node ${node}`)
  }
  for (const { node } of replicasOf(before)) {
    if (after.replicas.some((replica) => replica.node === node)) continue
    texts.push(`Replica removed from node ${node}`)
  }
  return texts
}

function hasSameReplicas({ replicas: before }: Shard, { replicas: after }: Shard): boolean {
  return (
    before.length === after.length &&
    before.every(
      ({ node, learner }, at) => node === after[at]!.node && learner === after[at]!.learner,
    )
  )
}

function leaderChange(from: number, to: number): string {
  if (to === 0) return NO_LEADER
  return from === 0 ? `Node ${to} elected leader` : `Leader moved from node ${from} to node ${to}`
}

function named(shards: readonly number[]): string {
  const shown = shards.toSorted((a, b) => a - b).slice(0, SHARDS_NAMED)
  const more = shards.length > shown.length ? ` and ${shards.length - shown.length} more` : ''
  return `${shards.length === 1 ? 'shard' : 'shards'} ${shown.join(', ')}${more}`
}
