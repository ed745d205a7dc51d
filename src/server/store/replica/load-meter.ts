/**
 * Counts a shard's requests and samples their keys, for load-based splitting and balancing and for
 * finding hot keys. Every request costs one increment; only sampled requests are examined.
 */
import type { KeyRef, ShardId } from '../../../base/ids.ts'
import { isCompanion } from '../../../model/receipts.ts'
import { tokenOf } from '../../../model/token.ts'
import type { LoadSample } from '../../../placement/scheduler/load-middle.ts'
import type { CommandVisitor } from '../../../shard/commands/definition.ts'
import { definitionOf } from '../../../shard/commands/index.ts'
import type { Command } from '../../../shard/messages/command.ts'
import type { Read } from '../../../shard/messages/request.ts'
import { tokenCount } from '../../../shard/token-ranges.ts'
import type { ShardSettings } from '../../common/cluster/shard-settings.ts'
import type { HotKeys } from './hot-keys.ts'

const SAMPLES_MAX = 256
/** Only the first keys of a sampled request are counted. */
const KEYS_PER_SAMPLE_MAX = 16

/** Collects the first keys of a command, each once. */
class FirstKeys implements CommandVisitor {
  readonly found: KeyRef[] = []

  read(ref: KeyRef): void {
    const { found } = this
    if (found.length === KEYS_PER_SAMPLE_MAX || isCompanion(ref.keyspace)) return
    if (!found.some(({ keyspace, key }) => key === ref.key && keyspace === ref.keyspace))
      found.push(ref)
  }

  operation(ref: KeyRef): void {
    this.read(ref)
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
  /** Numbers of requests, lock waits and conflicts since the replica was opened on this node. */
  count = 0
  lockWaits = 0
  conflicts = 0
  /** The sampled requests, oldest first. */
  readonly samples: LoadSample[] = []
  private readonly shard: ShardId
  private readonly settings: () => ShardSettings
  private readonly hotKeys: HotKeys
  /** The values of `count` at the last and at the next sample. */
  private sampledAt = 0
  private nextSampleAt = 1

  constructor(shard: ShardId, settings: () => ShardSettings, hotKeys: HotKeys) {
    this.shard = shard
    this.settings = settings
    this.hotKeys = hotKeys
  }

  command(command: Command): void {
    if (++this.count < this.nextSampleAt) return
    const visitor = new FirstKeys()
    definitionOf(command).visit(command, visitor)
    const { found } = visitor
    const isPrepare = command.kind === 'prepare'
    const atomic = isPrepare || command.kind === 'transact' ? found : found.slice(0, 1)
    this.countKeys(found)
    if (found.length > 0) this.sample(this.tokensOf(atomic), isPrepare)
  }

  read(read: Read): void {
    if (++this.count < this.nextSampleAt) return
    const refs = firstKeysOf(read).filter(({ keyspace }) => !isCompanion(keyspace))
    const partition = partitionTokenOf(read)
    this.countKeys(refs)
    if (refs.length === 0 && read.kind !== 'scan' && read.kind !== 'ordered') return
    this.sample(partition === undefined ? this.tokensOf(refs.slice(0, 1)) : [partition])
  }

  lockWait(ref: KeyRef): void {
    this.lockWaits++
    if (!isCompanion(ref.keyspace)) this.hotKeys.countsOf(this.shard, ref).lockWaits++
  }

  conflict(ref: KeyRef): void {
    this.conflicts++
    this.hotKeys.countsOf(this.shard, ref).conflicts++
  }

  /** The sample stands for all requests since the previous one. */
  private countKeys(refs: readonly KeyRef[]): void {
    const { count, hotKeys } = this
    for (const ref of refs) hotKeys.countsOf(this.shard, ref).requests += count - this.sampledAt
    hotKeys.sampledShards.add(this.shard)
    this.sampledAt = count
    this.nextSampleAt = count + hotKeys.nextInterval()
  }

  private sample(tokens: readonly number[], isPrepare = false): void {
    this.samples.push({ tokens, isPrepare })
    if (this.samples.length > SAMPLES_MAX) this.samples.shift()
  }

  private tokensOf(refs: readonly KeyRef[]): number[] {
    return refs.flatMap(({ keyspace, key }) => {
      const rules = this.settings().keyspaces.get(keyspace)
      return rules === undefined ? [] : tokenOf(keyspace, key, rules.partition)
    })
  }
}

/** The token of a scan or query of one partition. A split would not divide any other. */
function partitionTokenOf(read: Read): number | undefined {
  if (read.kind === 'scan') return read.token
  return read.kind === 'ordered' && tokenCount(read.ranges) === 1
    ? read.ranges[0]!.start
    : undefined
}

function firstKeysOf(read: Read): KeyRef[] {
  if (read.kind === 'reserve') return read.keys.slice(0, KEYS_PER_SAMPLE_MAX)
  if (read.kind !== 'get') return []
  return read.keys.slice(0, KEYS_PER_SAMPLE_MAX).map((key) => ({ keyspace: read.keyspace, key }))
}
