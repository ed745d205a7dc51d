/**
 * The log of the placement group: one command an entry, as JSON in UTF-8 under a version. Commands
 * are rare and people debug them, so they are readable instead of small.
 *
 * A command whose version or kind is not known was written by newer software: to skip it would let
 * replicas drift apart, so decoding it is fatal. A known command with wrong contents is answered
 * with an error by every replica alike.
 */
import { isRecord } from '../base/is-record.ts'
import type { ErrorCode } from '../base/errors.ts'
import { FatalError } from '../base/errors.ts'
import { MalformedBytes } from '../base/bytes.ts'
import { RELEASE, type VersionRange } from '../base/release.ts'
import { upgradeCommand } from './format-1.ts'
import { isKnownTo } from './gates.ts'
import type { AccessChange } from './access.ts'
import type { Hold } from './holds.ts'
import type { KeyspaceId, NodeId, ReplicaId, ShardId, Timestamp } from '../base/ids.ts'
import { shown } from '../base/shown.ts'
import type { Descriptor } from '../shard/descriptor.ts'
import type { Keyspace, KeyspaceSpec } from './keyspaces.ts'
import type { LostShard } from './lost-shards.ts'
import type { NodeBoot, NodeIntent, NodeLiveness, NodeProfile, NodeRecord } from './nodes.ts'
import type { Operator, OperatorReason, OperatorReport, OperatorRequest } from './operator.ts'
import type { Settings } from './settings.ts'
import type { Task, TaskRequest, TaskState } from './task.ts'

/**
 * Version of the encoding of commands. Raise it, and gate it by the cluster version, for a change
 * that an old replica cannot follow.
 */
const COMMAND_VERSION = 2

/** A node that the cluster starts with. */
export interface InitialMember extends NodeProfile {
  readonly id: NodeId
}

/** `at` is the proposer's hybrid clock reading: time never comes from the replica that applies. */
export type PlacementCommand =
  | {
      /** The first command of every cluster. The same one again changes nothing. */
      readonly kind: 'bootstrap'
      readonly at: Timestamp
      /** Names the cluster; also the incarnation of its first shards. */
      readonly clusterId: string
      /** Replicas that each shard should have. */
      readonly replicas: number
      /** How many equal ranges the ring is cut into at first. */
      readonly initialShards: number
      /** Where they differ from the defaults. */
      readonly settings: Partial<Settings>
      readonly members: readonly InitialMember[]
    }
  | ({
      /**
       * Idempotent by identity: an unknown one gets a new id, a known one updates its profile and
       * its boot.
       */
      readonly kind: 'register-node'
      readonly at: Timestamp
      readonly identity: string
      /**
       * The id that the node believes to have (initial members, restarted nodes); 0 = it needs one.
       */
      readonly node: NodeId
      readonly boot: NodeBoot
      /** Missing from software that is older than cluster versions. */
      readonly speaks?: VersionRange
    } & NodeProfile)
  | {
      readonly kind: 'set-node-liveness'
      readonly node: NodeId
      /** Only if this is what the registry says now. */
      readonly from: NodeLiveness
      readonly to: NodeLiveness
    }
  | { readonly kind: 'set-node-intent'; readonly node: NodeId; readonly to: NodeIntent }
  | {
      /** For `forMs` from `at` the node leads nothing that another one can lead; 0 = it may. */
      readonly kind: 'rest-node'
      readonly at: Timestamp
      readonly node: NodeId
      readonly forMs: number
    }
  | { readonly kind: 'create-initial-shards' }
  | ({ readonly kind: 'create-keyspace'; readonly at: Timestamp } & KeyspaceSpec)
  | {
      /** Changes the rules that are defined here. The partition rule cannot be changed. */
      readonly kind: 'alter-keyspace'
      readonly name: string
      /** Only if the name means this one; 0 = whichever it means. */
      readonly id: KeyspaceId | 0
      readonly policy: KeyspaceSpec['policy'] | undefined
      readonly retentionMs: number | undefined
      readonly quotaBytes: number | undefined
    }
  | {
      readonly kind: 'drop-keyspace'
      readonly at: Timestamp
      readonly name: string
      /** Only if the name means this one; 0 = whichever it means. */
      readonly id: KeyspaceId | 0
    }
  | {
      /** Says how much is in the keyspace, all shards together, to judge whether it is full. */
      readonly kind: 'judge-quota'
      readonly keyspace: KeyspaceId
      readonly usedBytes: number
    }
  | {
      /** Keeps history readable from `readAt` on. */
      readonly kind: 'take-hold'
      readonly at: Timestamp
      /** 0 = all keyspaces. */
      readonly keyspace: KeyspaceId | 0
      readonly readAt: Timestamp
      readonly purpose: string
      /** The hold expires after this time unless it is renewed. */
      readonly lifeMs: number
    }
  | {
      readonly kind: 'renew-hold'
      readonly at: Timestamp
      readonly hold: number
      readonly lifeMs: number
    }
  /** `hold` 0: drop only the expired holds. */
  | { readonly kind: 'release-hold'; readonly at: Timestamp; readonly hold: number }
  | { readonly kind: 'set-settings'; readonly changes: Partial<Settings> }
  | {
      readonly kind: 'operator-add'
      readonly at: Timestamp
      readonly shard: ShardId
      readonly request: OperatorRequest
      readonly reason: OperatorReason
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
      /** What a person asks for. */
      readonly kind: 'task-add'
      readonly at: Timestamp
      readonly by: string
      readonly request: TaskRequest
    }
  | {
      /** A person cancels the task, or the placement leader finds that it is over. */
      readonly kind: 'task-end'
      readonly at: Timestamp
      readonly task: number
      readonly state: Exclude<TaskState, 'running'>
      readonly note: string
    }
  /**
   * Every earlier membership of the placement group is left for good (docs/design/06-placement.md
   * "Replacing a replica"). Only if its epoch is still this one.
   */
  | { readonly kind: 'settle-placement'; readonly config: number }
  | {
      /** Nodes that have all of these labels are worked on; 0 ms = no longer. */
      readonly kind: 'set-maintenance'
      readonly at: Timestamp
      /** None: ends all windows. */
      readonly labels: Readonly<Record<string, string>>
      readonly forMs: number
    }
  | {
      /**
       * Sent by shard leaders after they have applied a change of membership or a split. A split's
       * two halves come in one command. Descriptors that are not newer are ignored.
       */
      readonly kind: 'update-descriptor'
      readonly descriptors: readonly Descriptor[]
    }
  | {
      /** A person gives up a shard that has lost its majority for good (lost-shards.ts). */
      readonly kind: 'give-up-shard'
      readonly at: Timestamp
      readonly shard: ShardId
      /** The replica with whose log another shard begins. */
      readonly replica: ReplicaId
    }
  | {
      /** The node with that replica says that the other shard can begin. */
      readonly kind: 'replace-lost-shard'
      /** Above every stamp that the lost shard gave. */
      readonly at: Timestamp
      readonly shard: ShardId
      readonly replica: ReplicaId
      /** That of the replica, with its whole log applied. */
      readonly rangeEpoch: number
    }
  | {
      /** Raises the cluster's version, or says whether it rises by itself (cluster-version.ts). */
      readonly kind: 'set-cluster-version'
      /** The present version, or a newer one. */
      readonly to: number
      /** The first RingKV that speaks it. */
      readonly software: string
      readonly held: boolean
      /** Lives of nodes, by boot counter, in which they said that they speak it. */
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
      /** The user who asks; undefined = a node does by itself. */
      readonly by?: string | undefined
    }

export type PlacementReply =
  | { readonly kind: 'done' }
  | { readonly kind: 'node'; readonly node: NodeRecord }
  /** `existed`: the keyspace to create existed already, and nothing was changed. */
  | { readonly kind: 'keyspace'; readonly keyspace: Keyspace; readonly existed: boolean }
  /** `replicas` is what each shard has, fewer than wanted when there were too few nodes. */
  | { readonly kind: 'shards'; readonly shards: number; readonly replicas: number }
  | { readonly kind: 'operator'; readonly operator: Operator }
  | { readonly kind: 'task'; readonly task: Task }
  /** Shards whose descriptor was accepted. */
  | { readonly kind: 'descriptors'; readonly accepted: readonly ShardId[] }
  | { readonly kind: 'hold'; readonly hold: Hold }
  | { readonly kind: 'lost-shard'; readonly lost: LostShard }
  | {
      readonly kind: 'access'
      /** That of the rules which have the change. */
      readonly revision: number
      /** For who takes an invitation: its sealed packet, base64. */
      readonly sealed?: string
    }
  | PlacementRefusal

/** A refused command has changed nothing. */
export interface PlacementRefusal {
  readonly kind: 'error'
  readonly error: ErrorCode
  readonly message: string
}

export function encodeCommand(command: PlacementCommand): Buffer {
  return Buffer.from(JSON.stringify({ version: COMMAND_VERSION, command }), 'utf8')
}

/**
 * @param newest the newest cluster version that this software speaks
 * @throws FatalError `format-unsupported` on a version or kind that this software does not know
 * @throws MalformedBytes on bytes that no `encodeCommand` wrote
 */
export function decodeCommand(bytes: Uint8Array, newest = RELEASE.speaks.newest): PlacementCommand {
  const { version, command: stored } = parseRecord(bytes, 'placement command')
  if (version !== 1) requireVersion('placement command', version, COMMAND_VERSION)
  if (!isRecord(stored)) throw new MalformedBytes('placement command without contents')
  const command = version === 1 ? upgradeCommand(stored) : stored
  const { kind } = command
  if (typeof kind !== 'string' || !isKnownTo(newest, kind)) {
    throw new FatalError(
      'format-unsupported',
      `placement command ${shown(kind)} is unknown here: install the newest RingKV that other nodes run; the data is intact`,
    )
  }
  return command as unknown as PlacementCommand
}

/** Replies travel between nodes the way commands are logged. */
export function encodeReply(reply: PlacementReply): Buffer {
  return Buffer.from(JSON.stringify({ version: COMMAND_VERSION, reply }), 'utf8')
}

/** @throws FatalError `format-unsupported`, MalformedBytes */
export function decodeReply(bytes: Uint8Array): PlacementReply {
  const { version, reply } = parseRecord(bytes, 'placement reply')
  requireVersion('placement reply', version, COMMAND_VERSION)
  if (!isRecord(reply)) throw new MalformedBytes('placement reply without contents')
  return reply as unknown as PlacementReply
}

/** The object that `bytes` hold as JSON. */
export function parseRecord(bytes: Uint8Array, what: string): Record<string, unknown> {
  let parsed: unknown
  try {
    parsed = JSON.parse(Buffer.from(bytes).toString('utf8'))
  } catch {
    throw new MalformedBytes(`${what} is not JSON`)
  }
  if (!isRecord(parsed)) throw new MalformedBytes(`${what} is not an object`)
  return parsed
}

export function requireVersion(what: string, found: unknown, known: number): void {
  if (found === known) return
  throw new FatalError(
    'format-unsupported',
    `${what} has format version ${shown(found)}, this software reads ${known}: run the version that wrote it`,
  )
}
