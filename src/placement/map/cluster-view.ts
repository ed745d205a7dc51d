/**
 * The cluster metadata that every gateway has: settings, nodes, keyspaces and the shard map. Its
 * version is the index of the last placement log entry that changed any of it. The placement state
 * machine owns the authoritative view, and gateways update their copies with deltas. A delta
 * carries the full current state of each changed entity, so late, duplicate and overlapping deltas
 * are harmless. A copy detects a missed delta and requests what it lacks.
 */
import { PLACEMENT_SHARD, type KeyspaceId, type NodeId, type ShardId } from '../../base/ids.ts'
import { FIRST_VERSION, type ClusterVersion } from '../../base/release.ts'
import { isVoting, type Descriptor } from '../../shard/descriptor.ts'
import { hasRule } from '../state/version-rules.ts'
import { INITIAL_RULES, type AccessRules } from '../state/access.ts'
import type { ProtectedTimestamp } from '../state/protected-timestamps.ts'
import { DROPPED_KEYSPACES_MAX, type DroppedKeyspace, type Keyspace } from '../state/keyspaces.ts'
import type { LostShard } from '../state/lost-shards.ts'
import { ShardMap } from './shard-map.ts'
import type { NodeRecord } from '../state/nodes.ts'
import { IMPLIED_SETTINGS, storedSettings } from '../state/older-settings.ts'
import type { Settings } from '../state/settings.ts'

/** The changes in the versions after `since`, up to and including `version`. Serialized as JSON. */
export interface MapDelta {
  /** 0 in a full delta. */
  readonly since: number
  readonly version: number
  /** Whether the delta contains the whole view, and so replaces the receiver's copy. */
  readonly full: boolean
  readonly descriptors: readonly Descriptor[]
  readonly nodes: readonly NodeRecord[]
  readonly keyspaces: readonly Keyspace[]
  /** Sorted by id. */
  readonly droppedKeyspaces: readonly DroppedKeyspace[]
  /** Undefined when unchanged. A missing setting has its default. */
  readonly settings: Partial<Settings> | undefined
  /** All protected timestamps; undefined if unchanged. */
  readonly holds: readonly ProtectedTimestamp[] | undefined
  /** The placement group's descriptor; undefined if unchanged. */
  readonly placement: Descriptor | undefined
  /** All lost shards; undefined if unchanged. */
  readonly lostShards: readonly LostShard[] | undefined
  /** Missing if unchanged, and in the snapshot of a cluster that has never set its version. */
  readonly clusterVersion?: ClusterVersion | undefined
  /** The complete RBAC rules; undefined if unchanged, and in an insecure cluster. */
  readonly access: AccessRules | undefined
}

export class ClusterView {
  readonly shards = new ShardMap()
  private readonly nodesById = new Map<NodeId, NodeRecord>()
  private sortedNodes: readonly NodeRecord[] | undefined
  private readonly keyspacesById = new Map<KeyspaceId, Keyspace>()
  private readonly keyspacesByName = new Map<string, Keyspace>()
  /** The most recently dropped keyspaces, by id. */
  private readonly droppedById = new Map<KeyspaceId, DroppedKeyspace>()
  private greatestKeyspace = 0
  private currentProtectedTimestamps: readonly ProtectedTimestamp[] = []
  private currentPlacement: Descriptor | undefined
  private currentLostShards: readonly LostShard[] = []
  private currentAccess: AccessRules | undefined
  private currentSettings: Settings = IMPLIED_SETTINGS
  private currentClusterVersion = FIRST_VERSION
  private currentVersion = 0

  /** The view's version; 0 = no delta has been applied yet. */
  get version(): number {
    return this.currentVersion
  }

  get settings(): Settings {
    return this.currentSettings
  }

  /** The cluster version, which determines the enabled features (src/base/release.ts). */
  get clusterVersion(): ClusterVersion {
    return this.currentClusterVersion
  }

  /** All protected timestamps in creation order, possibly including expired ones. */
  get protectedTimestamps(): readonly ProtectedTimestamp[] {
    return this.currentProtectedTimestamps
  }

  /** Users and roles; undefined = not known yet, or the cluster is insecure. */
  get access(): AccessRules | undefined {
    return this.currentAccess
  }

  /** The descriptor of the placement group; undefined = not known yet. */
  get placement(): Descriptor | undefined {
    return this.currentPlacement
  }

  /** The nodes of the placement group's voters; empty if not known yet. */
  get placementNodes(): readonly NodeId[] {
    return placementNodesOf(this.currentPlacement)
  }

  /** The descriptor of a data shard or of the placement group. */
  descriptorOf(shard: ShardId): Descriptor | undefined {
    return shard === PLACEMENT_SHARD ? this.currentPlacement : this.shards.byShard(shard)
  }

  /** Shards that permanently lost their quorum, sorted by id. */
  get lostShards(): readonly LostShard[] {
    return this.currentLostShards
  }

  lostShard(shard: ShardId): LostShard | undefined {
    return this.currentLostShards.find((lost) => lost.shard === shard)
  }

  node(id: NodeId): NodeRecord | undefined {
    return this.nodesById.get(id)
  }

  /** All nodes, sorted by id. */
  nodes(): readonly NodeRecord[] {
    return (this.sortedNodes ??= [...this.nodesById.values()].sort((a, b) => a.id - b.id))
  }

  keyspace(id: KeyspaceId): Keyspace | undefined {
    return this.keyspacesById.get(id)
  }

  keyspaceNamed(name: string): Keyspace | undefined {
    return this.keyspacesByName.get(name)
  }

  /**
   * Whether the keyspace with this id was dropped. False for a keyspace that is newer than this
   * view.
   */
  isDropped(id: KeyspaceId): boolean {
    return id <= this.greatestKeyspace && !this.keyspacesById.has(id)
  }

  /** Whether the view records any dropped keyspace. */
  get hasDropped(): boolean {
    return this.droppedById.size > 0
  }

  /** The record of a dropped keyspace, if it is still retained. */
  dropped(id: KeyspaceId): DroppedKeyspace | undefined {
    return this.droppedById.get(id)
  }

  /** The most recently dropped keyspace with this name, if its record is still retained. */
  droppedNamed(name: string): DroppedKeyspace | undefined {
    return this.droppedKeyspaces().findLast((keyspace) => keyspace.name === name)
  }

  /** The visible keyspaces, sorted by id. */
  keyspaces(): readonly Keyspace[] {
    return this.allKeyspaces().filter(({ hidden }) => hidden === undefined)
  }

  /** All keyspaces including hidden ones, sorted by id. */
  allKeyspaces(): readonly Keyspace[] {
    return [...this.keyspacesById.values()].sort((a, b) => a.id - b.id)
  }

  /**
   * Applies a delta. If there is a gap between this view and the delta, it changes nothing and
   * returns false; the caller should then request `deltaSince(view.version)`.
   */
  apply(delta: MapDelta): boolean {
    if (delta.since > this.currentVersion) return false
    if (delta.version <= this.currentVersion) return true
    if (delta.full) this.clear()
    // A snapshot omits some settings while they have their implied values.
    if (delta.settings !== undefined)
      this.currentSettings = { ...IMPLIED_SETTINGS, ...delta.settings }
    if (delta.holds !== undefined) this.currentProtectedTimestamps = delta.holds
    if (delta.placement !== undefined) this.currentPlacement = delta.placement
    if (delta.lostShards !== undefined) this.loseShards(delta.lostShards)
    if (delta.clusterVersion !== undefined) this.currentClusterVersion = delta.clusterVersion
    // Stored access rules may lack lists too.
    if (delta.access !== undefined) this.currentAccess = { ...INITIAL_RULES, ...delta.access }
    if (delta.full || delta.nodes.length > 0) this.sortedNodes = undefined
    for (const node of delta.nodes) this.nodesById.set(node.id, node)
    for (const dropped of delta.droppedKeyspaces) this.dropKeyspace(dropped)
    for (const keyspace of delta.keyspaces) {
      this.forgetName(keyspace.id)
      this.keyspacesById.set(keyspace.id, keyspace)
      if (keyspace.hidden === undefined) this.keyspacesByName.set(keyspace.name, keyspace)
      this.greatestKeyspace = Math.max(this.greatestKeyspace, keyspace.id)
    }
    for (const descriptor of delta.descriptors) this.shards.upsert(descriptor)
    this.currentVersion = delta.version
    return true
  }

  /** The whole view as a full delta. Lists are sorted by id, and descriptors are in ring order. */
  toDelta(): MapDelta {
    return {
      since: 0,
      version: this.currentVersion,
      full: true,
      descriptors: [...this.shards.descriptors()],
      nodes: this.nodes(),
      keyspaces: this.allKeyspaces(),
      droppedKeyspaces: this.droppedKeyspaces(),
      settings: storedSettings(this.currentSettings),
      holds: this.currentProtectedTimestamps,
      placement: this.currentPlacement,
      lostShards: this.currentLostShards,
      // A snapshot of the first version lacks the field, and must keep its bytes.
      ...(this.currentClusterVersion === FIRST_VERSION
        ? {}
        : { clusterVersion: this.currentClusterVersion }),
      access: this.currentAccess,
    }
  }

  private loseShards(lost: readonly LostShard[]): void {
    this.currentLostShards = lost
    for (const { shard, isReplaced } of lost) if (isReplaced) this.shards.ban(shard)
  }

  /** Frees the keyspace's name, unless another keyspace has already taken it. */
  private forgetName(id: KeyspaceId): void {
    const known = this.keyspacesById.get(id)
    if (known !== undefined && this.keyspacesByName.get(known.name)?.id === id) {
      this.keyspacesByName.delete(known.name)
    }
  }

  private dropKeyspace(dropped: DroppedKeyspace): void {
    const { id } = dropped
    this.forgetName(id)
    this.keyspacesById.delete(id)
    this.greatestKeyspace = Math.max(this.greatestKeyspace, id)
    this.droppedById.set(id, dropped)
    if (this.droppedById.size <= DROPPED_KEYSPACES_MAX) return
    // The highest id must be retained, because `isDropped` depends on it.
    const candidates = this.droppedKeyspaces().slice(0, -1)
    // Backups need the latest drops.
    if (hasRule(this.currentClusterVersion, 'evictsEarliestDrop')) {
      candidates.sort((a, b) => a.droppedAt - b.droppedAt)
    }
    this.droppedById.delete(candidates[0]!.id)
  }

  /** The retained records of dropped keyspaces, sorted by id. */
  droppedKeyspaces(): readonly DroppedKeyspace[] {
    return [...this.droppedById.values()].sort((a, b) => a.id - b.id)
  }

  private clear(): void {
    this.shards.clear()
    this.nodesById.clear()
    this.keyspacesById.clear()
    this.keyspacesByName.clear()
    this.droppedById.clear()
    this.greatestKeyspace = 0
    this.currentProtectedTimestamps = []
    this.currentPlacement = undefined
    this.currentLostShards = []
    this.currentClusterVersion = FIRST_VERSION
    this.currentAccess = undefined
  }
}

/** The nodes of the placement group's voters. */
export function placementNodesOf(group: Descriptor | undefined): readonly NodeId[] {
  return group?.replicas.filter(({ role }) => isVoting(role)).map(({ node }) => node) ?? []
}
