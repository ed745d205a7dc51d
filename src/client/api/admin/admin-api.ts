/** The SDK's admin client: keyspaces, protected timestamps and cluster status, in plain types. */
import { invalid } from '../../../base/errors.ts'
import type { PartitionRule } from '../../../model/token.ts'
import { encodePartition } from '../../../net/wire/partition-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { POLICIES, type Policy } from '../../../versions/version.ts'
import { decodePartitionRule } from '../../dispatch/routes.ts'
import type { AdminClient } from './admin-client.ts'
import { KnownKeys } from '../options/known-keys.ts'
import { refuseTransaction } from '../options/transaction-option.ts'
import { checkUnsigned, encodePolicy, readTime } from '../options/options.ts'
import { millisecondsOf, type DateInput, type DurationInput } from '../../wire/times.ts'

/** The rules of a keyspace that can be changed after its creation. */
export interface KeyspaceRules {
  /** The conflict policy for writes that do not set `onConflict`. Default: `auto`. */
  readonly policy?: Policy | undefined
  /** How long superseded versions stay readable, in milliseconds; above 0. Default: one hour. */
  readonly retentionMs?: DurationInput | undefined
  /** Quota for the bytes of live keys and values. Default: 0, which means no quota. */
  readonly quotaBytes?: number | undefined
}

/** The rules of a new keyspace. */
export interface NewKeyspace extends KeyspaceRules {
  /**
   * Determines which keys share a partition, and therefore a shard. It cannot be changed later.
   * Default: `{ kind: 'key' }`, where each key is its own partition.
   */
  readonly partition?: PartitionRule | undefined
}

/** A keyspace and its rules. */
export interface Keyspace {
  /** Unique id. A keyspace that is recreated under the same name gets a new id. */
  readonly id: number
  /** The keyspace's name. */
  readonly name: string
  /** Creation time, in microseconds since 1970. */
  readonly createdAt: number
  /** Determines which keys share a partition, and therefore a shard. */
  readonly partition: PartitionRule
  /** The conflict policy for writes that do not set `onConflict`. */
  readonly policy: Policy
  /** How long superseded versions stay readable, in milliseconds. */
  readonly retentionMs: number
  /** Quota for the bytes of live keys and values; 0 means no quota. */
  readonly quotaBytes: number
}

/** A keyspace with its usage, as last reported by the shard leaders about a second ago. */
export interface KeyspaceUsage extends Keyspace {
  /** Number of keys that have a value. */
  readonly keys: number
  /** Bytes of those keys and their values. */
  readonly bytes: number
  /** Bytes of superseded versions that are still readable, with their keys. */
  readonly historyBytes: number
  /** Bytes of the receipts of offline edits. Like history, they do not count toward the quota. */
  readonly receiptBytes: number
  /**
   * Whether the keyspace has reached its quota, so that writes that would enlarge it are rejected.
   */
  readonly full: boolean
}

/** Options of `takeHold`. */
export interface HoldOptions {
  /** The keyspace to protect. Default: all keyspaces. */
  readonly keyspace?: string | undefined
  /** The time that must stay readable: a date, or a timestamp in microseconds. Default: now. */
  readonly at?: number | DateInput | undefined
  /** A description that is shown to administrators; 1 to 128 characters. */
  readonly purpose: string
  /** Time to live in milliseconds, at most one hour. The hold expires unless it is renewed. */
  readonly lifeMs: DurationInput
}

/** A protected timestamp: garbage collection keeps every version that is visible at `at`. */
export interface Hold {
  /** The id to pass to `renewHold` and `releaseHold`. */
  readonly id: number
  /** The protected keyspace; `undefined` means all keyspaces. */
  readonly keyspace: string | undefined
  /** The description from `takeHold`. */
  readonly purpose: string
  /** The protected timestamp, in microseconds since 1970. Pass it as `at` to reads. */
  readonly at: number
  /** When the hold expires unless it is renewed, in microseconds since 1970. */
  readonly expiresAt: number
}

/** The cluster as the responding node sees it. */
export interface ClusterStatus {
  /** The cluster's id. */
  readonly clusterId: string
  /** Id of the responding node. */
  readonly nodeId: number
  /** The RingKV release of the responding node. */
  readonly version: string
  /** Number of nodes in the cluster. */
  readonly nodes: number
  /** Number of nodes that are up. */
  readonly nodesUp: number
  /** Number of shards. */
  readonly shards: number
  /** Number of shards with a known leader. */
  readonly shardsWithLeader: number
  /** Number of shards with fewer live replicas than the replication factor. */
  readonly underReplicated: number
  /** Id of the node that leads the placement group; `undefined` if unknown. */
  readonly placementLeader: number | undefined
  /** Other problems, such as a full disk: a stable `kind` and a human-readable `text`. */
  readonly problems: readonly { readonly kind: string; readonly text: string }[]
}

const RULES = { policy: 1, retentionMs: 1, quotaBytes: 1 }
const RULE_KEYS = new KnownKeys<KeyspaceRules>('the rules of alterKeyspace', RULES)
const NEW_KEYS = new KnownKeys<NewKeyspace>('a new keyspace', { ...RULES, partition: 1 })
const HOLD_KEYS = new KnownKeys<HoldOptions>('a hold', {
  keyspace: 1,
  at: 1,
  purpose: 1,
  lifeMs: 1,
})
const PARTITION_KEYS = new KnownKeys<PartitionRule>('a partition rule', {
  kind: 1,
  parts: 1,
  separator: 1,
})
const PARTITION_KINDS: readonly string[] = ['key', 'first', 'all']

/**
 * The admin client, created by `RingKv.connectAdmin`. In a secure cluster each call needs the
 * corresponding permission, and otherwise throws `PERMISSION_DENIED`. Any call throws `NO_QUORUM`
 * if no node responds in time; a change that was sent without a response throws `OUTCOME_UNKNOWN`.
 */
export class Admin implements AsyncDisposable {
  private readonly client: AdminClient

  /** @internal */
  constructor(client: AdminClient) {
    this.client = client
  }

  /** Returns the status of the cluster as seen by the node that responds. */
  async status(): Promise<ClusterStatus> {
    const status = await this.client.call('Status')
    const { clusterId, nodeId, version, nodes, nodesUp, shards, shardsWithLeader } = status
    return {
      clusterId,
      nodeId,
      version,
      nodes,
      nodesUp,
      shards,
      shardsWithLeader,
      underReplicated: status.underReplicated,
      placementLeader: status.placementLeader || undefined,
      problems: status.problems.map(({ kind, text }) => ({ kind: kind ?? '', text: text ?? '' })),
    }
  }

  /** Lists all keyspaces with their usage. */
  async listKeyspaces(): Promise<KeyspaceUsage[]> {
    return (await this.client.list('keyspaces')).map(usageOf)
  }

  /**
   * Returns a keyspace with its usage.
   * @throws `KEYSPACE_UNKNOWN` if it does not exist.
   */
  async getKeyspace(name: string): Promise<KeyspaceUsage> {
    return usageOf((await this.client.call('ShowKeyspace', { name })).keyspace!)
  }

  /**
   * Creates a keyspace. Idempotent if repeated with the same rules.
   * @throws `ALREADY_EXISTS` if the keyspace exists with other rules.
   * @throws `INVALID_ARGUMENT` for an invalid name or rule.
   */
  async createKeyspace(name: string, rules: NewKeyspace = {}): Promise<Keyspace> {
    NEW_KEYS.require(rules)
    const { partition = { kind: 'key' } } = rules
    PARTITION_KEYS.require(partition)
    if (!PARTITION_KINDS.includes(partition.kind)) {
      throw invalid(`partition.kind must be one of ${PARTITION_KINDS.join(', ')}`)
    }
    const request = { name, partition: encodePartition(partition), ...encodeRules(rules) }
    return keyspaceOf(await this.client.call('CreateKeyspace', request))
  }

  /**
   * Changes the given rules of a keyspace, and leaves the others unchanged.
   * @throws `KEYSPACE_UNKNOWN` if it does not exist.
   */
  async alterKeyspace(name: string, rules: KeyspaceRules): Promise<Keyspace> {
    RULE_KEYS.require(rules)
    return keyspaceOf(await this.client.call('AlterKeyspace', { name, ...encodeRules(rules) }))
  }

  /**
   * Permanently deletes a keyspace and all its data.
   * @throws `KEYSPACE_UNKNOWN` if it does not exist.
   * @throws `INVALID_ARGUMENT` for the keyspace `default`.
   */
  dropKeyspace(name: string): Promise<void>
  async dropKeyspace(name: string, unexpected?: unknown): Promise<void> {
    refuseTransaction(unexpected)
    await this.client.call('DropKeyspace', { name })
  }

  /**
   * Creates a protected timestamp (a hold), which keeps the history at that time readable
   * regardless of the keyspace's retention, until it is released or expires.
   * @throws `SNAPSHOT_TOO_OLD` if the time is already outside the retention.
   */
  async takeHold(options: HoldOptions): Promise<Hold> {
    HOLD_KEYS.require(options)
    const { keyspace = '', at, purpose, lifeMs } = options
    const request = {
      keyspace,
      purpose,
      readAt: readTime(at),
      lifeMs: wholeMilliseconds('lifeMs', lifeMs),
    }
    return holdOf(await this.client.call('TakeHold', request))
  }

  /**
   * Extends a protected timestamp to `lifeMs` milliseconds from now, at most one hour. It expires
   * at the latest one day after its creation.
   * @throws `NOT_FOUND` if it has expired; the history that it protected may be gone.
   */
  renewHold(id: number, lifeMs: DurationInput): Promise<Hold>
  async renewHold(id: number, lifeMs: DurationInput, unexpected?: unknown): Promise<Hold> {
    refuseTransaction(unexpected)
    return holdOf(
      await this.client.call('RenewHold', {
        id: checkUnsigned('id', id),
        lifeMs: wholeMilliseconds('lifeMs', lifeMs),
      }),
    )
  }

  /** Releases a protected timestamp. Succeeds if it no longer exists. */
  releaseHold(id: number): Promise<void>
  async releaseHold(id: number, unexpected?: unknown): Promise<void> {
    refuseTransaction(unexpected)
    await this.client.call('ReleaseHold', { id: checkUnsigned('id', id) })
  }

  /** Lists the active protected timestamps. */
  async listHolds(): Promise<Hold[]> {
    return (await this.client.list('holds')).map(holdOf)
  }

  /** Closes all connections, which ends the calls in flight. A later call reconnects. */
  close(): Promise<void> {
    this.client.close()
    return Promise.resolve()
  }

  /** Calls `close`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

function wholeMilliseconds(name: string, duration: DurationInput): number {
  return checkUnsigned(name, millisecondsOf(name, duration))
}

function encodeRules(rules: KeyspaceRules): wire.AlterKeyspaceRequest.$Properties {
  const { policy, retentionMs: retention, quotaBytes } = rules
  const retentionMs =
    retention === undefined ? undefined : wholeMilliseconds('retentionMs', retention)
  // On the wire, 0 would select the default.
  if (retentionMs === 0) throw invalid('retentionMs must be above 0')
  return {
    ...(policy !== undefined && { policy: encodePolicy(policy) }),
    ...(retentionMs !== undefined && { retentionMs }),
    ...(quotaBytes !== undefined && { quotaBytes: checkUnsigned('quotaBytes', quotaBytes) }),
  }
}

/** A decoded message has every scalar field set. */
type Decoded<Message> = { [Field in keyof Message]-?: Exclude<Message[Field], null> }

function keyspaceOf(info: wire.KeyspaceInfo.$Properties): Keyspace {
  const { id, name, policy, retentionMs, quotaBytes, createdAt } = info as Decoded<typeof info>
  const rules = {
    partition: decodePartitionRule(info.partition),
    policy: POLICIES[policy - 1] ?? 'auto',
  }
  return { id, name, ...rules, retentionMs, quotaBytes, createdAt }
}

function usageOf(info: wire.KeyspaceInfo.$Properties): KeyspaceUsage {
  const { keys, bytes, historyBytes, receiptBytes, full } = info as Decoded<typeof info>
  return { ...keyspaceOf(info), keys, bytes, historyBytes, receiptBytes, full }
}

function holdOf(info: wire.HoldInfo.$Properties): Hold {
  const { id, keyspace, purpose, readAt, expiresAt } = info as Decoded<typeof info>
  return { id, keyspace: keyspace || undefined, purpose, at: readAt, expiresAt }
}
