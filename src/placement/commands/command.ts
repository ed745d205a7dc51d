/**
 * The commands in the placement group's Raft log, and their replies. Each entry holds one command
 * as versioned UTF-8 JSON. Commands are rare and are read during debugging, so readability matters
 * more than size. Kind strings and field names are a disk and wire format and cannot be renamed.
 *
 * A command with an unknown version or kind was written by newer software. Skipping it would make
 * replicas diverge, so decoding it is a fatal error. A known command with invalid contents is
 * rejected identically by every replica.
 */
import { isRecord } from '../../base/is-record.ts'
import { FatalError, type ErrorCode } from '../../base/errors.ts'
import { MalformedBytes } from '../../base/bytes.ts'
import { parseRecord } from '../../base/parse-record.ts'
import { RELEASE, type VersionRange } from '../../base/release.ts'
import type { Definition } from '../state/collections.ts'
import type { BackupMetadata } from '../../model/backup-metadata.ts'
import type { BackupCommand } from './backup-command.ts'
import { isKnownTo } from '../state/version-rules.ts'
import type { AccessChange } from '../state/access.ts'
import type { ProtectedTimestamp } from '../state/protected-timestamps.ts'
import type { KeyspaceId, NodeId, ReplicaId, ShardId, Timestamp } from '../../base/ids.ts'
import { describeValue } from '../../base/describe-value.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import type { Keyspace, KeyspaceSpec } from '../state/keyspaces.ts'
import type { LostShard } from '../state/lost-shards.ts'
import type { NodeBoot, NodeIntent, NodeLiveness, NodeProfile, NodeRecord } from '../state/nodes.ts'
import type {
  Operator,
  OperatorReason,
  OperatorReport,
  OperatorRequest,
} from '../state/operator.ts'
import type { Settings } from '../state/settings.ts'
import type { NodeOrShardRequest, Task, TaskState } from '../state/task.ts'
import type { StoredPlan } from '../state/planned-splits.ts'

/**
 * Version of the command encoding. For a change that older replicas cannot apply, raise it behind a
 * cluster-version feature gate.
 */
const COMMAND_VERSION = 2

/** A node that the cluster is bootstrapped with. */
export interface InitialMember extends NodeProfile {
  readonly id: NodeId
}

/**
 * `at` is the proposer's hybrid clock reading. Apply never reads the local clock, which keeps it
 * deterministic.
 */
export type PlacementCommand =
  | BackupCommand
  | {
      /** The first command of every cluster. Idempotent. */
      readonly kind: 'bootstrap'
      readonly at: Timestamp
      /** Identifies the cluster; also the incarnation of its initial shards. */
      readonly clusterId: string
      /** Replication factor. */
      readonly replicas: number
      /** Number of equal ranges into which the ring is initially divided. */
      readonly initialShards: number
      /** Settings that differ from the defaults. */
      readonly settings: Partial<Settings>
      readonly members: readonly InitialMember[]
    }
  | ({
      /**
       * Idempotent by identity: an unknown identity gets a new node id, and a known one updates its
       * profile and boot.
       */
      readonly kind: 'register-node'
      readonly at: Timestamp
      readonly identity: string
      /** The id that the node already has (initial members, restarted nodes); 0 = allocate one. */
      readonly node: NodeId
      readonly boot: NodeBoot
      /** Supported cluster versions. A stored command without them stands for version 1. */
      readonly speaks?: VersionRange
    } & NodeProfile)
  | {
      readonly kind: 'set-node-liveness'
      readonly node: NodeId
      /** Compare-and-swap: the liveness that the registry must currently have. */
      readonly from: NodeLiveness
      readonly to: NodeLiveness
    }
  | { readonly kind: 'set-node-intent'; readonly node: NodeId; readonly to: NodeIntent }
  | {
      /** Evicts leaders from the node for `forMs` after `at`; 0 ends the eviction. */
      readonly kind: 'rest-node'
      readonly at: Timestamp
      readonly node: NodeId
      readonly forMs: number
    }
  | { readonly kind: 'create-initial-shards' }
  /** Like `create-initial-shards`, but with few distinct replica sets. */
  | { readonly kind: 'create-initial-copysets' }
  /** Like `create-initial-copysets`, with a count that the leader has chosen. */
  | { readonly kind: 'create-fewest-shards'; readonly shards: number }
  | ({ readonly kind: 'create-keyspace'; readonly at: Timestamp } & KeyspaceSpec)
  | {
      /** Changes the options that are not undefined. The partition rule is immutable. */
      readonly kind: 'alter-keyspace'
      /** Stored commands may lack it. */
      readonly at?: Timestamp
      readonly name: string
      /** The id that the named keyspace must have; 0 = any. */
      readonly id: KeyspaceId | 0
      readonly policy: KeyspaceSpec['policy'] | undefined
      readonly retentionMs: number | undefined
      readonly quotaBytes: number | undefined
    }
  | {
      readonly kind: 'drop-keyspace'
      readonly at: Timestamp
      readonly name: string
      /** The id that the named keyspace must have; 0 = any. */
      readonly id: KeyspaceId | 0
    }
  | {
      /** Creates the collection, or adds indexes to it and sets its merge rules. Idempotent. */
      readonly kind: 'define-collection'
      readonly at: Timestamp
      readonly keyspace: string
      readonly definition: Definition
    }
  | {
      readonly kind: 'drop-collection'
      readonly at: Timestamp
      readonly keyspace: string
      readonly name: string
      /** Drops only the index with this name. */
      readonly index?: string | undefined
    }
  | {
      /** Reports a keyspace's usage across all shards, to be compared with its quota. */
      readonly kind: 'judge-quota'
      readonly keyspace: KeyspaceId
      readonly usedBytes: number
    }
  | {
      /** Creates a protected timestamp (a "hold"): history stays readable from `readAt` on. */
      readonly kind: 'take-hold'
      readonly at: Timestamp
      /** 0 = all keyspaces. */
      readonly keyspace: KeyspaceId | 0
      readonly readAt: Timestamp
      readonly purpose: string
      /** Time to live in milliseconds, unless renewed. */
      readonly lifeMs: number
    }
  | {
      readonly kind: 'renew-hold'
      readonly at: Timestamp
      readonly hold: number
      readonly lifeMs: number
    }
  /** `hold` is the protected timestamp's id; 0 drops only the expired ones. */
  | { readonly kind: 'release-hold'; readonly at: Timestamp; readonly hold: number }
  | { readonly kind: 'set-settings'; readonly changes: Partial<Settings> }
  | {
      readonly kind: 'operator-add'
      readonly at: Timestamp
      readonly shard: ShardId
      readonly request: OperatorRequest
      readonly reason: OperatorReason
      readonly cause?: string
      /** Time from `at` until the operator times out; 0 = never. */
      readonly timeoutMs: number
    }
  | {
      readonly kind: 'operator-advance'
      readonly at: Timestamp
      readonly operator: number
      readonly report: OperatorReport
    }
  | {
      readonly kind: 'operator-cancel'
      readonly at: Timestamp
      readonly operator: number
      readonly reason: string
    }
  | {
      /** Starts a task on behalf of the administrator `by`. */
      readonly kind: 'task-add'
      readonly at: Timestamp
      readonly by: string
      readonly request: NodeOrShardRequest
      /** Nodes that start to drain in the same entry. Their own tasks follow. */
      readonly together?: readonly NodeId[]
    }
  | {
      /** Stores the plan of automatic balancing or, without `plan`, forgets it. */
      readonly kind: 'store-plan'
      readonly plan?: StoredPlan
    }
  | {
      /** Changes the replication factor, and starts the task that tracks the change. */
      readonly kind: 'set-replicas'
      readonly at: Timestamp
      readonly by: string
      /** Compare-and-swap: the factor for which the administrator's request was checked. */
      readonly from: number
      readonly to: number
    }
  | {
      /** An administrator cancelled the task, or the placement leader found it finished. */
      readonly kind: 'task-end'
      readonly at: Timestamp
      readonly task: number
      readonly state: Exclude<TaskState, 'running'>
      readonly note: string
    }
  /**
   * Finalizes the placement group's membership: no earlier one can take effect again. Applies only
   * if the config epoch is still `config`.
   */
  | { readonly kind: 'settle-placement'; readonly config: number }
  | {
      /**
       * Suspends replica repair for the nodes that have all of these labels; `forMs` 0 ends the
       * window.
       */
      readonly kind: 'set-maintenance'
      readonly at: Timestamp
      /** Empty, with `forMs` 0: ends all windows. */
      readonly labels: Readonly<Record<string, string>>
      readonly forMs: number
    }
  | {
      /**
       * Sent by shard leaders after they apply a membership change or a split. Both halves of a
       * split arrive in one command. Descriptors that are not newer are ignored.
       */
      readonly kind: 'update-descriptor'
      readonly descriptors: readonly Descriptor[]
    }
  | {
      /**
       * An administrator abandons a shard that has permanently lost its quorum (lost-shards.ts).
       */
      readonly kind: 'give-up-shard'
      readonly at: Timestamp
      readonly shard: ShardId
      /** The surviving replica whose log seeds the replacement shard. */
      readonly replica: ReplicaId
    }
  | {
      /** The surviving replica's node reports that the replacement shard can start. */
      readonly kind: 'replace-lost-shard'
      /** Greater than every timestamp that the lost shard assigned. */
      readonly at: Timestamp
      readonly shard: ShardId
      readonly replica: ReplicaId
      /** The replica's range epoch after applying its whole log. */
      readonly rangeEpoch: number
    }
  | {
      /**
       * Raises the cluster version, or turns automatic upgrades off (`held`) or on
       * (cluster-version.ts).
       */
      readonly kind: 'set-cluster-version'
      /** The current version, or a higher one. */
      readonly to: number
      /** The first RingKV release that supports this version. */
      readonly software: string
      readonly held: boolean
      /**
       * For each node, the boot counter of the process run that reported support for this version.
       */
      readonly lives: readonly { readonly node: NodeId; readonly boot: number }[]
    }
  | {
      /** Sets the expiry after which operation ids are bound to users (id-binding.ts). */
      readonly kind: 'bind-operation-ids'
      readonly cutoff: Timestamp
      readonly final: boolean
    }
  | {
      readonly kind: 'change-access'
      readonly change: AccessChange
      /** The requesting user; undefined = a node made the change itself. */
      readonly by?: string | undefined
    }

export type Command<Kind extends PlacementCommand['kind']> = Extract<
  PlacementCommand,
  { kind: Kind }
>

export type PlacementReply =
  | { readonly kind: 'done' }
  | { readonly kind: 'node'; readonly node: NodeRecord }
  /** `existed`: the keyspace already existed before the command. */
  | { readonly kind: 'keyspace'; readonly keyspace: Keyspace; readonly existed: boolean }
  /**
   * `replicas` is the actual count per shard, below the replication factor if there were too few
   * nodes.
   */
  | { readonly kind: 'shards'; readonly shards: number; readonly replicas: number }
  | { readonly kind: 'operator'; readonly operator: Operator }
  | { readonly kind: 'task'; readonly task: Task }
  /** Shards whose descriptor was accepted. */
  | { readonly kind: 'descriptors'; readonly accepted: readonly ShardId[] }
  | { readonly kind: 'hold'; readonly hold: ProtectedTimestamp }
  | { readonly kind: 'metadata'; readonly metadata: BackupMetadata }
  | { readonly kind: 'lost-shard'; readonly lost: LostShard }
  | {
      readonly kind: 'access'
      /** Revision of the access rules that contain the change. */
      readonly revision: number
      /** For `take-invitation`: the invitation's encrypted packet, in base64. */
      readonly sealed?: string
    }
  | PlacementRejection

/** A rejected command leaves the state unchanged. */
export interface PlacementRejection {
  readonly kind: 'error'
  readonly error: ErrorCode
  readonly message: string
}

export function encodeCommand(command: PlacementCommand): Buffer {
  return Buffer.from(JSON.stringify({ version: COMMAND_VERSION, command }), 'utf8')
}

/**
 * @param newest the highest cluster version that this software supports
 * @param upgrade converts a command of format 1, which only a log can have
 * @throws FatalError `format-unsupported` if the format version or command kind is unknown
 * @throws MalformedBytes if the bytes were not written by `encodeCommand`
 */
export function decodeCommand(
  bytes: Uint8Array,
  newest = RELEASE.supported.newest,
  upgrade?: (command: Record<string, unknown>) => Record<string, unknown>,
): PlacementCommand {
  const { version, command: stored } = parseRecord(bytes, 'placement command')
  const isOlder = version === 1 && upgrade !== undefined
  if (!isOlder) requireVersion('placement command', version, COMMAND_VERSION)
  if (!isRecord(stored)) throw new MalformedBytes('placement command has no body')
  const command = isOlder ? upgrade(stored) : stored
  const { kind } = command
  if (typeof kind !== 'string' || !isKnownTo(newest, kind)) {
    throw new FatalError(
      'format-unsupported',
      `unknown placement command ${describeValue(kind)}: install the newest RingKV that other nodes run; the data is intact`,
    )
  }
  return command as unknown as PlacementCommand
}

/** Replies use the same versioned JSON envelope as commands. */
export function encodeReply(reply: PlacementReply): Buffer {
  return Buffer.from(JSON.stringify({ version: COMMAND_VERSION, reply }), 'utf8')
}

/** @throws FatalError `format-unsupported`, MalformedBytes */
export function decodeReply(bytes: Uint8Array): PlacementReply {
  const { version, reply } = parseRecord(bytes, 'placement reply')
  requireVersion('placement reply', version, COMMAND_VERSION)
  if (!isRecord(reply)) throw new MalformedBytes('placement reply has no body')
  return reply as unknown as PlacementReply
}

export function requireVersion(what: string, found: unknown, known: number): void {
  if (found === known) return
  throw new FatalError(
    'format-unsupported',
    `${what} has format version ${describeValue(found)}, this software reads ${known}: run the version that wrote it`,
  )
}
