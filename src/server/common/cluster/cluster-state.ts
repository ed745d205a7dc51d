/**
 * This node's cached copy of the cluster metadata: shard map, nodes, keyspaces and settings. It may
 * be stale, so every action based on it is validated again by descriptor epochs. In addition to the
 * view, it holds derived structures for the hot paths.
 */
import type { KeyspaceId, NodeId, ReplicaId, ShardId } from '../../../base/ids.ts'
import { KEY_BYTES_MAX } from '../../../base/size-limits.ts'
import { featuresAt, RELEASE, type Release } from '../../../base/release.ts'
import { isMigrating } from '../../../migrations/cluster.ts'
import { companionOf, ownerOf } from '../../../model/receipts.ts'
import type { RequestContext, KeyspaceRef } from '../../../net/wire/request-context.ts'
import { recoveryEpochOf } from '../../../placement/state/recovery-epoch.ts'
import type { Keyspace } from '../../../placement/state/keyspaces.ts'
import { ClusterView, type MapDelta } from '../../../placement/map/cluster-view.ts'
import type { KeyspaceRules, Limits } from '../../../shard/messages/command.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'
import { hasFenceAfter, isFenced, NO_FENCES, withFences } from '../../../shard/state/name-fences.ts'
import type { ShardSettings } from './shard-settings.ts'
import { FormerReplicas } from './former-replicas.ts'

/** Why a node serves no request before its map has shards. */
export const NO_MAP =
  'this node has no shard map yet: the cluster is still starting, or the placement group is unreachable'

export class ClusterState implements RequestContext {
  readonly view = new ClusterView()
  shardSettings: ShardSettings
  limits: Limits
  /**
   * The shards of the previous map. Set only while listeners are notified of a delta that starts a
   * new recovery epoch (see `recoveryEpochOf`).
   */
  formerShards: readonly Descriptor[] = []
  /** When the newest visible keyspace was created or published. */
  lastCreatedAt = 0
  /** When the newest restored keyspace was published; 0 = there is none. */
  lastRestoredAt = 0
  /** The shortest retention of any visible keyspace. */
  leastRetentionMs = Infinity
  /** The newest `rulesVersion` of any keyspace. */
  rulesVersion = 0
  /** The map is old while its version is below this one, which a peer has reported. */
  newestPeerVersion = 0
  private readonly release: Release
  private byName = new Map<string, KeyspaceRef>()
  /** The versions at which this node saw keyspaces lose their names. */
  private lostNames = NO_FENCES
  private readonly formerReplicas = new FormerReplicas()
  private readonly listeners = new Set<(delta: MapDelta) => void>()

  /** @param release the cluster versions that this software supports */
  constructor(release = RELEASE) {
    this.release = release
    this.limits = limitsOf(this.view.settings)
    this.shardSettings = this.settingsWith(new Map())
  }

  /** Whether this node must serve nobody, because the cluster version in its map is too old. */
  get isMigrating(): boolean {
    return isMigrating(this.view, this.release)
  }

  /**
   * Applies a delta. If earlier deltas are missing it changes nothing and returns false; the caller
   * should then request the changes since `view.version`.
   */
  apply(delta: MapDelta): boolean {
    // The local placement replica may be catching up with a map that came from another node.
    if (delta.version < this.view.version) return true
    const former = this.startsRecoveryEpoch(delta) ? [...this.view.shards.descriptors()] : []
    this.formerReplicas.observe(this.view, delta)
    if (!this.view.apply(delta)) return false
    this.refresh()
    this.formerShards = former
    for (const listener of this.listeners) listener(delta)
    this.formerShards = []
    return true
  }

  /**
   * Applies descriptors that local replicas know before placement does. They must include all parts
   * of a split shard, so that every token keeps an owner. Listeners receive a delta with version 0.
   */
  applyLocalDescriptors(descriptors: readonly Descriptor[]): void {
    if (!this.isCoveredBy(descriptors)) return
    this.formerReplicas.observe(this.view, { ...EMPTY_DELTA, descriptors })
    const updated = descriptors.filter((descriptor) => this.view.shards.upsert(descriptor))
    if (updated.length === 0) return
    for (const listener of this.listeners) listener({ ...EMPTY_DELTA, descriptors: updated })
  }

  private startsRecoveryEpoch({ full, placement }: MapDelta): boolean {
    return full && recoveryEpochOf(placement) > recoveryEpochOf(this.view.placement)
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

  /** Calls `listener` after every change. Returns a function that unsubscribes. */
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

  /** Whether the keyspace may have lost a name since this node's map had this version. */
  hasLostName(id: KeyspaceId, sinceVersion: number): boolean {
    return isFenced(this.lostNames, id, sinceVersion)
  }

  /** Like `hasLostName`, for any keyspace. */
  haveNamesChanged(sinceVersion: number): boolean {
    return hasFenceAfter(this.lostNames, sinceVersion)
  }

  rules(id: KeyspaceId): KeyspaceRules | undefined {
    return this.shardSettings.keyspaces.get(id)
  }

  /** The keyspace's name, for messages; empty if it was dropped. */
  keyspaceName(id: KeyspaceId): string {
    for (const keyspace of this.view.keyspaces()) if (keyspace.id === id) return keyspace.name
    return ''
  }

  /** The node of a current or recently removed replica; undefined if it is not known. */
  nodeOfReplica(shard: ShardId, replica: ReplicaId): NodeId | undefined {
    const place = this.view.descriptorOf(shard)?.replicas.find((each) => each.replica === replica)
    return place?.node ?? this.formerReplicas.nodeOf(shard, replica)
  }

  private refresh(): void {
    this.limits = limitsOf(this.view.settings)
    const rules = new Map<KeyspaceId, KeyspaceRules>()
    const former = this.byName
    this.byName = new Map()
    this.lastCreatedAt = this.lastRestoredAt = this.rulesVersion = 0
    this.leastRetentionMs = Infinity
    for (const keyspace of this.view.allKeyspaces()) {
      const { id, name, partition, policy, retentionMs } = keyspace
      const full = fullnessOf(keyspace)
      const retentionMicros = retentionMs * 1000
      const shared = { partition, policy, retentionMicros, ...readability(keyspace) }
      rules.set(id, { id, ...shared, full })
      // A quota never refuses a receipt.
      rules.set(companionOf(id), { id: companionOf(id), ...shared, full: undefined })
      if (keyspace.hidden !== undefined) continue
      this.byName.set(name, { id, partition, collections: keyspace.collections })
      this.rulesVersion = Math.max(this.rulesVersion, keyspace.rulesVersion ?? 0)
      this.lastCreatedAt = Math.max(this.lastCreatedAt, keyspace.createdAt)
      this.leastRetentionMs = Math.min(this.leastRetentionMs, retentionMs)
      if (keyspace.restored) this.lastRestoredAt = Math.max(this.lastRestoredAt, keyspace.createdAt)
    }
    this.shardSettings = this.settingsWith(rules)
    const lost = [...former].flatMap(([name, { id }]) =>
      this.byName.get(name)?.id === id ? [] : [id],
    )
    this.lostNames = withFences(this.lostNames, lost, this.view.version)
  }

  private settingsWith(keyspaces: ShardSettings['keyspaces']): ShardSettings {
    const features = featuresAt(this.release, this.view.clusterVersion.number)
    const { largeBytes, hasOutlines = false } = features
    return {
      // A shard would apply `keyBytes` to deletes and reads too, so only gateways enforce it.
      limits: { ...this.limits, keyBytes: KEY_BYTES_MAX },
      evaluationVersion: features.evaluation,
      large: largeBytes === undefined ? undefined : { bytes: largeBytes, hasOutlines },
      isMigrating: this.isMigrating,
      reservationMaxMs: this.view.settings.reservationMaxMs,
      keyspaces,
      wasDropped: (id) => this.view.isDropped(ownerOf(id)),
    }
  }
}

const EMPTY_DELTA: MapDelta = {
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

function readability({ hidden, restored, createdAt }: Keyspace): { readableFrom?: number } {
  if (hidden !== undefined) return { readableFrom: Infinity }
  return restored ? { readableFrom: createdAt } : {}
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
