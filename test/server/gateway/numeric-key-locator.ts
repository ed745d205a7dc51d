/**
 * A `KeyLocator` for tests of the gateway's pure functions. Keys are numbers, and each key is its
 * own token.
 */
import { RingKvError } from '../../../src/base/errors.ts'
import {
  keyText,
  nodeId,
  replicaId,
  shardId,
  token,
  TOKEN_END,
  type Key,
  type KeyspaceId,
  type Token,
} from '../../../src/base/ids.ts'
import { ShardMap } from '../../../src/placement/map/shard-map.ts'
import type { KeyLocator } from '../../../src/server/gateway/shared/shard-fragments.ts'

export class NumericKeyLocator implements KeyLocator {
  readonly shards = new ShardMap()
  /** Whether all keyspaces count as dropped. */
  dropped = false
  private epoch = 0

  /** @param starts the start tokens of the shards after the first, which starts at 0 */
  constructor(...starts: number[]) {
    this.cut(...starts)
  }

  cut(...starts: number[]): void {
    this.epoch++
    const all = [0, ...starts]
    for (const [i, start] of all.entries()) {
      this.shards.upsert({
        shard: shardId(i + 1),
        range: { start, end: all[i + 1] ?? TOKEN_END },
        epoch: { config: 1, range: this.epoch },
        replicas: [{ replica: replicaId(1), node: nodeId(1), role: 'voter' }],
        incarnation: 'first',
        nextReplica: replicaId(2),
        settled: true,
      })
    }
  }

  tokenOf(_keyspace: KeyspaceId, key: Key): Token {
    if (this.dropped) throw new RingKvError('KEYSPACE_UNKNOWN', 'the keyspace was dropped')
    return token(Number(keyText(key)))
  }
}
