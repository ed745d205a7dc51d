/** Connects the memory limiter to a node's caches, pools, write buffers and heap. */
import { systemClock } from '../../base/clock.ts'
import type { NodeLog } from '../../base/node-log.ts'
import { bytesInTransit, limitPools } from '../flow/memory/pools.ts'
import type { Node } from '../node/node.ts'
import type { Connections } from '../services/intake/connections.ts'
import { HeapTuner, observeMarking } from './heap-tuning.ts'
import { MemoryLimiter } from '../flow/memory/memory-limiter.ts'
import { residentBytes } from './resource-monitor.ts'

/** While the pools are lowered, a write buffer is flushed at this share of its size. */
const WRITE_BUFFER_SHARE = 1 / 4
/** While memory is short, or V8 is marking, new garbage may take this share of what is free. */
const GARBAGE_SHARE_OF_FREE = 1 / 3

/** Checks at every tick, because large messages can add 100 MiB in a second. */
export function limitMemory(node: Node, connections: Connections, log: NodeLog): void {
  const { pools, config, load } = node
  const { engine } = node.environment
  const heap = new HeapTuner(config.memory)
  const isMarking = observeMarking()
  let poolShare = 1
  let flushing: Promise<unknown> | undefined
  const limiter = new MemoryLimiter(
    config.memory,
    (share) => node.limitCachesTo(share),
    (share) => {
      poolShare = share
      limitPools(pools, share)
    },
  )
  const flushEarly = async (): Promise<void> => {
    const bytes = Number(await engine.property('rocksdb.cur-size-active-mem-table'))
    if (bytes > config.writeBuffer * WRITE_BUFFER_SHARE) await engine.flush()
  }
  const flushed = (): void => (flushing = undefined)
  node.signals.loop.onTick((lateMs) => {
    const [bytes, inTransit] = [residentBytes(), bytesInTransit(pools)]
    // Prepared values may be waiting for an election, which an overloaded node would delay.
    load.recordBacklog(inTransit - pools.intents.usedBytes, lateMs)
    limiter.reserve(connections.peerBytes / Math.max(1, config.cacheHeads + config.logCache))
    const wasUnderPressure = limiter.isUnderPressure
    if (bytes !== undefined) limiter.update(bytes, inTransit, systemClock.monotonicMs())
    // All waiting reads start when the pools recover, so the limit lasts as long as the overload.
    const isShort = poolShare < 1 || (limiter.isUnderPressure && load.isOverloaded)
    const spareBytes = bytes === undefined ? 0 : (config.memory - bytes) * GARBAGE_SHARE_OF_FREE
    // During marking, a young-generation collection makes V8 finish the full collection in one
    // pause. On a busy machine, that pause can outlast an election timeout.
    heap.update(isShort ? spareBytes : Infinity, isMarking() ? spareBytes : 0)
    // The node learns of an engine failure from its own calls.
    if (poolShare < 1) flushing ??= flushEarly().then(flushed, flushed)
    if (limiter.isUnderPressure === wasUnderPressure) return
    const message = wasUnderPressure
      ? 'memory usage is within the limit again: the caches have their full size'
      : 'memory usage is near the limit: shrinking the caches; raise the limit with --memory'
    log(wasUnderPressure ? 'info' : 'warn', message, { bytes, limitBytes: config.memory })
  })
}
