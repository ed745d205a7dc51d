/**
 * Counts a shard's requests and samples their tokens, for load-based splitting and balancing. Every
 * request costs one increment; only sampled requests are hashed.
 */
import type { Key, KeyspaceId } from '../../base/ids.ts'
import { tokenOf } from '../../base/token.ts'
import type { CommandVisitor } from '../../shard/commands/definition.ts'
import { definitionOf } from '../../shard/commands/index.ts'
import type { Command } from '../../shard/messages/command.ts'
import type { Read } from '../../shard/messages/request.ts'
import type { ShardSettings } from '../cluster/shard-settings.ts'

/** One in this many requests is sampled. */
const SAMPLE_INTERVAL = 32
const SAMPLES_MAX = 256

interface KeyRef {
  readonly keyspace: KeyspaceId
  readonly key: Key
}

/** Finds the first key of a command. */
class FirstKey implements CommandVisitor {
  found: KeyRef | undefined

  read(ref: KeyRef): void {
    this.found ??= ref
  }

  operation(ref: KeyRef): void {
    this.found ??= ref
  }

  keyspace(): void {
    // Refers to no key.
  }

  range(): void {
    // Covers many keys.
  }

  prepared(): void {
    // The transaction was counted with its prepare.
  }

  conflictLog(): void {
    // Refers to no key.
  }
}

export class LoadMeter {
  /** Number of requests since the replica was opened on this node. */
  count = 0
  /** Tokens of the sampled requests, oldest first. */
  readonly samples: number[] = []
  private readonly settings: () => ShardSettings

  constructor(settings: () => ShardSettings) {
    this.settings = settings
  }

  command(command: Command): void {
    if (++this.count % SAMPLE_INTERVAL !== 0) return
    const visitor = new FirstKey()
    definitionOf(command).visit(command, visitor)
    if (visitor.found !== undefined) this.sample(visitor.found)
  }

  read(read: Read): void {
    if (++this.count % SAMPLE_INTERVAL !== 0 || read.kind !== 'get') return
    const [key] = read.keys
    if (key !== undefined) this.sample({ keyspace: read.keyspace, key })
  }

  private sample({ keyspace, key }: KeyRef): void {
    const rules = this.settings().keyspaces.get(keyspace)
    if (rules === undefined) return
    this.samples.push(tokenOf(keyspace, key, rules.partition))
    if (this.samples.length > SAMPLES_MAX) this.samples.shift()
  }
}
