/** The SDK's admin client: keyspaces, holds and cluster status, in plain types. */
import type { PartitionRule } from '../../base/token.ts'
import { encodePartition } from '../../net/wire/partition-codec.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { POLICIES, type Policy } from '../../versions/version.ts'
import { decodePartitionRule } from '../dispatch/routes.ts'
import type { AdminClient } from './admin.ts'
import { KnownKeys } from './known-keys.ts'
import { counted, encodePolicy, invalid, readTime } from './options.ts'

export interface KeyspaceRules {
  /** How conflicts are resolved. Default `auto`. */
  readonly policy?: Policy
  /** How long history is kept. Default one hour. */
  readonly retentionMs?: number
  /** Limit for the bytes of live keys and values; 0 = none, the default. */
  readonly quotaBytes?: number
}

export interface NewKeyspace extends KeyspaceRules {
  /** Which keys share a shard. It cannot be changed later. Default `{ kind: 'key' }`. */
  readonly partition?: PartitionRule
}

export interface Keyspace extends Required<NewKeyspace> {
  /** A later keyspace of the same name has another id. */
  readonly id: number
  readonly name: string
  /** Microseconds since 1970. */
  readonly createdAt: number
}

/** The counts are what shard leaders last reported, about a second ago. */
export interface KeyspaceUsage extends Keyspace {
  readonly keys: number
  readonly bytes: number
  readonly historyBytes: number
  /** Whether it has reached its quota. */
  readonly full: boolean
}

export interface HoldOptions {
  /** Default: all keyspaces. */
  readonly keyspace?: string
  /** The time that must stay readable, as a date or in microseconds. Default now. */
  readonly at?: number | Date
  /** Shown to operators; 1 to 128 characters. */
  readonly purpose: string
  /** The hold expires after this time unless it is renewed; at most one hour. */
  readonly lifeMs: number
}

/** A protected timestamp: garbage collection keeps every version that is visible at `at`. */
export interface Hold {
  readonly id: number
  /** Undefined = all keyspaces. */
  readonly keyspace: string | undefined
  readonly purpose: string
  /** Microseconds since 1970, like `expiresAt`. Pass it as `at` to reads. */
  readonly at: number
  readonly expiresAt: number
}

/** The cluster as the responding node sees it. */
export interface ClusterStatus {
  readonly clusterId: string
  /** The responding node, and its software version. */
  readonly nodeId: number
  readonly version: string
  readonly nodes: number
  readonly nodesUp: number
  readonly shards: number
  readonly shardsWithLeader: number
  readonly underReplicated: number
  /** Undefined = not known. */
  readonly placementLeader: number | undefined
  /** Alarms beyond these counts, such as a full disk. */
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
const PARTITION_KINDS: readonly string[] = ['key', 'first', 'all']

/** Made by `RingKv.connectAdmin`. In a secure cluster each call needs its permission. */
export class Admin implements AsyncDisposable {
  private readonly client: AdminClient

  /** @internal */
  constructor(client: AdminClient) {
    this.client = client
  }

  async status(): Promise<ClusterStatus> {
    const status = await this.client.status()
    const { clusterId, nodeId, version, nodes, nodesUp, shards, shardsWithLeader } = status
    return {
      ...{ clusterId, nodeId, version, nodes, nodesUp, shards, shardsWithLeader },
      underReplicated: status.underReplicated,
      placementLeader: status.placementLeader || undefined,
      problems: status.problems.map(({ kind, text }) => ({ kind: kind ?? '', text: text ?? '' })),
    }
  }

  async listKeyspaces(): Promise<KeyspaceUsage[]> {
    return (await this.client.listKeyspaces()).map(usageOf)
  }

  /** Throws `KEYSPACE_UNKNOWN`. */
  async getKeyspace(name: string): Promise<KeyspaceUsage> {
    return usageOf((await this.client.showKeyspace(name)).keyspace!)
  }

  /** May be repeated with the same rules. Throws `ALREADY_EXISTS` if the keyspace has others. */
  async createKeyspace(name: string, rules: NewKeyspace = {}): Promise<Keyspace> {
    NEW_KEYS.require(rules)
    const { partition = { kind: 'key' } } = rules
    if (!PARTITION_KINDS.includes(partition.kind)) {
      throw invalid(`partition.kind must be one of ${PARTITION_KINDS.join(', ')}`)
    }
    const request = { name, partition: encodePartition(partition), ...encodeRules(rules) }
    return keyspaceOf(await this.client.createKeyspace(request))
  }

  /** Changes the rules that are given. Throws `KEYSPACE_UNKNOWN`. */
  async alterKeyspace(name: string, rules: KeyspaceRules): Promise<Keyspace> {
    RULE_KEYS.require(rules)
    return keyspaceOf(await this.client.alterKeyspace({ name, ...encodeRules(rules) }))
  }

  /** Deletes the keyspace with all its data, for good. Throws `KEYSPACE_UNKNOWN`. */
  async dropKeyspace(name: string): Promise<void> {
    await this.client.dropKeyspace(name)
  }

  /** Throws `SNAPSHOT_TOO_OLD` if the time is outside the retention already. */
  async takeHold(options: HoldOptions): Promise<Hold> {
    HOLD_KEYS.require(options)
    const { keyspace = '', at, purpose, lifeMs } = options
    const request = { keyspace, purpose, readAt: readTime(at), lifeMs: counted('lifeMs', lifeMs) }
    return holdOf(await this.client.takeHold(request))
  }

  /** Throws `NOT_FOUND` if the hold has expired: its history may be gone. */
  async renewHold(id: number, lifeMs: number): Promise<Hold> {
    return holdOf(await this.client.renewHold(counted('id', id), counted('lifeMs', lifeMs)))
  }

  async releaseHold(id: number): Promise<void> {
    await this.client.releaseHold(counted('id', id))
  }

  async listHolds(): Promise<Hold[]> {
    return (await this.client.listHolds()).map(holdOf)
  }

  close(): Promise<void> {
    this.client.close()
    return Promise.resolve()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

function encodeRules({
  policy,
  retentionMs,
  quotaBytes,
}: KeyspaceRules): wire.AlterKeyspaceRequest.$Properties {
  // On the wire 0 would mean the default.
  if (retentionMs === 0) throw invalid('retentionMs must be above 0')
  return {
    ...(policy !== undefined && { policy: encodePolicy(policy) }),
    ...(retentionMs !== undefined && { retentionMs: counted('retentionMs', retentionMs) }),
    ...(quotaBytes !== undefined && { quotaBytes: counted('quotaBytes', quotaBytes) }),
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
  const { keys, bytes, historyBytes, full } = info as Decoded<typeof info>
  return { ...keyspaceOf(info), keys, bytes, historyBytes, full }
}

function holdOf(info: wire.HoldInfo.$Properties): Hold {
  const { id, keyspace, purpose, readAt, expiresAt } = info as Decoded<typeof info>
  return { id, keyspace: keyspace || undefined, purpose, at: readAt, expiresAt }
}
