/**
 * The client's routing cache: which node leads the shard of a key. Nodes push updates. A route is
 * only a hint that saves a hop: any node accepts any request, so a stale route costs latency, never
 * correctness. Nodes learn of a new leader at different times, a partitioned node last, so the hint
 * with the greater term wins.
 */
import { rejectionError, type RingKvError } from '../../base/errors.ts'
import { keyspaceId, TOKEN_END, type Key, type KeyspaceId } from '../../base/ids.ts'
import { OLDEST_SERVED, RELEASE, softwareOf } from '../../base/release.ts'
import { tokenOf, type PartitionRule } from '../../model/token.ts'
import { wire } from '../../net/wire/protobuf.ts'
import { CollectionPrefixes } from './collection-prefixes.ts'
import type { WireRoutes } from './session.ts'
import { DEFAULT_KEYSPACE_NAME } from '../wire/keys.ts'

interface Shard {
  readonly id: number
  readonly start: number
  readonly end: number
  /** Node of the leader; 0 = unknown. */
  readonly leader: number
  /** The leader's term; 0 = unknown. */
  readonly leaderTerm: number
  /** Nodes of all replicas. */
  readonly replicas: readonly number[]
}

interface Keyspace {
  readonly id: KeyspaceId
  readonly rule: PartitionRule
}

const { KIND_ALL, KIND_FIRST } = wire.PartitionRule.Kind

export class Routes {
  /** How far one node's time can be ahead of another's; 0 = no node has reported it. */
  maxSkewMicros = 0
  /** The highest cluster version in any routes; 0 = none. */
  clusterVersion = 0
  readonly collections = new CollectionPrefixes()
  private readonly nodes = new Map<number, string>()
  private shards = new Map<number, Shard>()
  private readonly keyspaces = new Map<string, Keyspace>()
  /** The shards, sorted by start token. */
  private ring: Shard[] = []
  /** The addresses of all shards' leaders, with `undefined` if one is unknown. */
  private leaders = new Set<string | undefined>()

  apply(update: WireRoutes): void {
    const before = this.shards
    if (update.maxSkewMicros) this.maxSkewMicros = update.maxSkewMicros
    this.clusterVersion = Math.max(this.clusterVersion, update.clusterVersion ?? 0)
    if (update.full === true) {
      // A node that has just started has no map yet; keep the known addresses in that case.
      if ((update.nodes?.length ?? 0) > 0) this.nodes.clear()
      this.shards = new Map()
      this.keyspaces.clear()
    }
    for (const { id, address } of update.nodes ?? []) {
      if (address) this.nodes.set(id ?? 0, address)
    }
    for (const shard of update.shards ?? []) {
      const id = shard.shard ?? 0
      const leaderTerm = shard.leaderTerm ?? 0
      const known = before.get(id)
      const isOld = known !== undefined && known.leaderTerm > leaderTerm
      this.shards.set(id, {
        id,
        start: shard.start ?? 0,
        end: shard.end ?? TOKEN_END,
        leader: isOld ? known.leader : (shard.leader ?? 0),
        leaderTerm: isOld ? known.leaderTerm : leaderTerm,
        replicas: shard.replicas ?? [],
      })
    }
    for (const keyspace of update.keyspaces ?? []) {
      this.keyspaces.set(keyspace.name ?? '', {
        id: keyspaceId(keyspace.id ?? 0),
        rule: decodePartitionRule(keyspace.partition),
      })
    }
    this.collections.applyRoutes(update)
    this.ring = [...this.shards.values()].sort((left, right) => left.start - right.start)
    this.leaders = new Set(this.ring.map(({ leader }) => this.nodes.get(leader)))
  }

  /**
   * The error for a cluster below the oldest version that is served, whose nodes would ignore
   * fields of requests. A node that is starting or migrating lists no shards, so it is waited for.
   */
  versionError(): RingKvError | undefined {
    if (this.clusterVersion >= OLDEST_SERVED || this.ring.length === 0) return undefined
    const found = this.clusterVersion === 0 ? 'is older' : `is at version ${this.clusterVersion}`
    return rejectionError(
      'UNIMPLEMENTED',
      `this client requires cluster version ${OLDEST_SERVED}, but the cluster ${found}: ` +
        `upgrade its nodes to RingKV ${softwareOf(RELEASE, OLDEST_SERVED)} or newer and run "kvctl cluster finalize", ` +
        'or use a client of the release that the nodes run',
    )
  }

  /** Address of the node that leads every shard; `undefined` = none is known to. */
  addressOfAll(): string | undefined {
    return this.leaders.size === 1 ? [...this.leaders][0] : undefined
  }

  /** Whether the node with this address leads any shard. */
  leads(address: string): boolean {
    return this.leaders.has(address)
  }

  /** Address of the node that leads the shard of a key; `undefined` = unknown. */
  addressOf(keyspace: string, key: Key): string | undefined {
    const known = this.keyspace(keyspace)
    return known && this.addressAt(tokenOf(known.id, key, known.rule))
  }

  /** Address of the node that leads the shard at a ring position; `undefined` = unknown. */
  addressAt(token: number): string | undefined {
    const shard = this.ring.length === 0 ? undefined : this.shardAt(token)
    return shard && this.nodes.get(shard.leader)
  }

  /** Addresses of the nodes that have a replica of the shard of a key, as far as known. */
  replicasOf(keyspace: string, key: Key): string[] {
    const known = this.keyspace(keyspace)
    if (known === undefined) return []
    const shard = this.shardAt(tokenOf(known.id, key, known.rule))
    const addresses = shard?.replicas.map((node) => this.nodes.get(node)) ?? []
    return addresses.filter((address) => address !== undefined)
  }

  /** Shard of a key; `undefined` = unknown. */
  shardOf(keyspace: string, key: Key): number | undefined {
    const known = this.keyspace(keyspace)
    return known === undefined ? undefined : this.shardAt(tokenOf(known.id, key, known.rule))?.id
  }

  /** The id of a keyspace, as last reported; `undefined` = unknown. */
  keyspaceIdOf(name: string): number | undefined {
    return this.keyspace(name)?.id
  }

  /** The partition rule of a keyspace, as last reported; `undefined` = unknown. */
  ruleOf(name: string): PartitionRule | undefined {
    return this.keyspace(name)?.rule
  }

  /** Addresses of all nodes. */
  addresses(): Iterable<string> {
    return this.nodes.values()
  }

  /** Whether a node of the cluster has this address. */
  hasAddress(address: string): boolean {
    for (const known of this.nodes.values()) if (known === address) return true
    return false
  }

  private keyspace(name: string): Keyspace | undefined {
    return this.keyspaces.get(name === '' ? DEFAULT_KEYSPACE_NAME : name)
  }

  private shardAt(token: number): Shard | undefined {
    const { ring } = this
    let low = 0
    let high = ring.length - 1
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      if (ring[middle]!.start <= token) low = middle
      else high = middle - 1
    }
    const shard = ring[low]
    return shard !== undefined && shard.start <= token && token < shard.end ? shard : undefined
  }
}

/** Decodes a keyspace's partition rule. */
export function decodePartitionRule(
  encoded: wire.PartitionRule.$Properties | null | undefined,
): PartitionRule {
  if (encoded?.kind === KIND_ALL) return { kind: 'all' }
  if (encoded?.kind === KIND_FIRST) {
    return { kind: 'first', parts: encoded.parts ?? 1, separator: encoded.separator ?? ':' }
  }
  return { kind: 'key' }
}
