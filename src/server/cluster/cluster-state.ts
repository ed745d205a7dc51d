/**
 * This node's copy of what placement knows: shard map, nodes, keyspaces, settings. It may be old,
 * so everything that acts on it is checked again by epochs. Besides the view it keeps what hot
 * paths need in the form in which they need it.
 */
import type { KeyspaceId, NodeId } from '../../base/ids.ts'
import { stepAt, RELEASE, type Release } from '../../base/release.ts'
import type { RequestContext, KeyspaceRef } from '../../net/wire/request-context.ts'
import { eraOf } from '../../placement/era.ts'
import type { Keyspace } from '../../placement/keyspaces.ts'
import { ClusterView, type MapDelta } from '../../placement/view.ts'
import type { KeyspaceRules, Limits } from '../../shard/messages/command.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import type { ShardSettings } from './shard-settings.ts'

export class ClusterState implements RequestContext {
  readonly view = new ClusterView()
  shardSettings: ShardSettings
  limits: Limits
  /**
   * While listeners hear of a map with which placement has begun anew: what the last one had. See
   * `eraOf`.
   */
  formerShards: readonly Descriptor[] = []
  private readonly release: Release
  private byName = new Map<string, KeyspaceRef>()
  private readonly listeners = new Set<(delta: MapDelta) => void>()

  /** @param release what this software speaks */
  constructor(release = RELEASE) {
    this.release = release
    this.limits = limitsOf(this.view.settings)
    this.shardSettings = this.settingsWith(new Map())
  }

  /**
   * Takes in a delta. Returns false and changes nothing if earlier deltas are missing: then ask
   * again from `view.version`.
   */
  apply(delta: MapDelta): boolean {
    const former = this.beginsEra(delta) ? [...this.view.shards.descriptors()] : []
    if (!this.view.apply(delta)) return false
    this.refresh()
    this.formerShards = former
    for (const listener of this.listeners) listener(delta)
    this.formerShards = []
    return true
  }

  /**
   * Takes in descriptors that replicas here know before placement does. They must be all parts that
   * a shard became, so that every token keeps an owner. Listeners get a delta of version 0.
   */
  learn(descriptors: readonly Descriptor[]): void {
    if (!this.isCoveredBy(descriptors)) return
    const news = descriptors.filter((descriptor) => this.view.shards.upsert(descriptor))
    if (news.length === 0) return
    for (const listener of this.listeners) listener({ ...NO_NEWS, descriptors: news })
  }

  private beginsEra({ full, placement }: MapDelta): boolean {
    return full && eraOf(placement) > eraOf(this.view.placement)
  }

  /**
   * Whether these descriptors cover every known shard that they overlap. Otherwise the rest of that
   * shard would have no owner.
   */
  private isCoveredBy(descriptors: readonly Descriptor[]): boolean {
    const start = Math.min(...descriptors.map(({ range }) => range.start))
    const end = Math.max(...descriptors.map(({ range }) => range.end))
    const { shards } = this.view
    const slots = shards.overlapping({ start, end })
    return (
      slots.length > 0 &&
      slots.every((slot) => {
        const { range } = shards.descriptorAt(slot)
        return range.start >= start && range.end <= end
      })
    )
  }

  /** Calls `listener` after every change; returns how to stop it. */
  onChange(listener: (delta: MapDelta) => void): () => void {
    this.listeners.add(listener)
    return () => this.listeners.delete(listener)
  }

  keyspace(name: string): KeyspaceRef | undefined {
    return this.byName.get(name)
  }

  wasDropped(name: string): boolean {
    return !this.byName.has(name) && this.view.droppedNamed(name) !== undefined
  }

  rules(id: KeyspaceId): KeyspaceRules | undefined {
    return this.shardSettings.keyspaces.get(id)
  }

  /** The name, for people; empty if the keyspace was dropped. */
  keyspaceName(id: KeyspaceId): string {
    for (const keyspace of this.view.keyspaces()) if (keyspace.id === id) return keyspace.name
    return ''
  }

  addressOf(node: NodeId): string | undefined {
    return this.view.node(node)?.addresses.rpc
  }

  private refresh(): void {
    this.limits = limitsOf(this.view.settings)
    const rules = new Map<KeyspaceId, KeyspaceRules>()
    this.byName = new Map()
    for (const keyspace of this.view.keyspaces()) {
      const { id, name, partition, policy, retentionMs } = keyspace
      const full = fullnessOf(keyspace)
      rules.set(id, { id, partition, policy, retentionMicros: retentionMs * 1000, full })
      this.byName.set(name, { id, partition })
    }
    this.shardSettings = this.settingsWith(rules)
  }

  private settingsWith(keyspaces: ShardSettings['keyspaces']): ShardSettings {
    const step = stepAt(this.release, this.view.clusterVersion.number)
    return {
      limits: this.limits,
      evaluationVersion: step.evaluation,
      largeBytes: step.largeBytes,
      keyspaces,
      wasDropped: (id) => this.view.isDropped(id),
    }
  }
}

const NO_NEWS: MapDelta = {
  since: 0,
  version: 0,
  full: false,
  descriptors: [],
  nodes: [],
  keyspaces: [],
  droppedKeyspaces: [],
  settings: undefined,
  holds: undefined,
  placement: undefined,
  lostShards: undefined,
  access: undefined,
}

function fullnessOf({ name, fullBytes, quotaBytes }: Keyspace): KeyspaceRules['full'] {
  return fullBytes === 0 ? undefined : { name, usedBytes: fullBytes, quotaBytes }
}

function limitsOf(settings: ClusterView['settings']): Limits {
  return {
    keyBytes: settings.keyBytes,
    valueBytes: settings.valueBytes,
    clockActors: settings.clockActors,
    transactionOperations: settings.transactionOperations,
    transactionBytes: settings.transactionBytes,
    transactionParticipants: settings.transactionParticipants,
    clockMaxAheadMicros: settings.clockMaxAheadMs * 1000,
  }
}
