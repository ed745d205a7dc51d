/**
 * A bounded log of which entities changed in recent map versions, so that a gateway that lags
 * slightly gets an incremental delta. It is not part of the replicated state: after a restart it is
 * empty, and lagging gateways get one full delta.
 */
import type { KeyspaceId, NodeId, ShardId } from '../../base/ids.ts'
import type { EntityChanges } from '../state/placement-state.ts'

/** Maximum number of entity ids in the log. Beyond it the oldest versions are dropped. */
const IDS_MAX = 16_384

/** The parts of the map that a delta carries whole. */
const WHOLE_PARTS = [
  'settings',
  'holds',
  'placement',
  'lostShards',
  'clusterVersion',
  'access',
] as const
type WholePart = (typeof WHOLE_PARTS)[number]

interface LoggedChange {
  readonly version: number
  readonly shards: readonly ShardId[]
  readonly nodes: readonly NodeId[]
  /** Keyspaces that were created, altered or dropped. */
  readonly keyspaces: readonly KeyspaceId[]
  readonly parts: readonly WholePart[]
}

export interface ChangedEntities {
  readonly shards: ReadonlySet<ShardId>
  readonly nodes: ReadonlySet<NodeId>
  readonly keyspaces: ReadonlySet<KeyspaceId>
  readonly parts: ReadonlySet<WholePart>
}

export class ChangeLog {
  private readonly changes: LoggedChange[] = []
  private names = 0
  /** The log contains all changes after this version. */
  private oldestVersion: number

  constructor(version: number) {
    this.oldestVersion = version
  }

  record(version: number, changes: EntityChanges): void {
    const logged: LoggedChange = {
      version,
      shards: changes.descriptors?.map(({ shard }) => shard) ?? [],
      nodes: changes.nodes?.map(({ id }) => id) ?? [],
      keyspaces: [
        ...(changes.keyspaces?.map(({ id }) => id) ?? []),
        ...(changes.droppedKeyspaces?.map(({ id }) => id) ?? []),
      ],
      parts: WHOLE_PARTS.filter((part) => changes[part] !== undefined),
    }
    this.changes.push(logged)
    this.names += weightOf(logged)
    while (this.names > IDS_MAX) {
      const oldest = this.changes.shift()!
      this.names -= weightOf(oldest)
      this.oldestVersion = oldest.version
    }
  }

  /**
   * The entities that changed after `version`; undefined if the log no longer reaches back that
   * far.
   */
  since(version: number): ChangedEntities | undefined {
    if (version < this.oldestVersion) return undefined
    const later = this.changes.filter((change) => change.version > version)
    return {
      shards: new Set(later.flatMap(({ shards }) => shards)),
      nodes: new Set(later.flatMap(({ nodes }) => nodes)),
      keyspaces: new Set(later.flatMap(({ keyspaces }) => keyspaces)),
      parts: new Set(later.flatMap(({ parts }) => parts)),
    }
  }
}

function weightOf({ shards, nodes, keyspaces }: LoggedChange): number {
  return 1 + shards.length + nodes.length + keyspaces.length
}
