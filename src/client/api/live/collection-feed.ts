/**
 * The one watch of a collection, or of one partition of it, that all its live queries on a client
 * share. It keeps no document.
 *
 * A query that reads at or above `floor` includes every change that the feed has delivered or
 * skipped, and the feed delivers all later ones. Dropping an index produces no event, so the feed
 * also polls the collection's definition.
 */
import { backoffMs } from '../../../base/backoff.ts'
import type { Index } from '../../../model/collections.ts'
import { hasCode } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes, type Key } from '../../../base/ids.ts'
import { decodeIndexInfo } from '../../../net/wire/index-definitions.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Value } from '../../../versions/value.ts'
import { redefinedError, withAdmin } from '../admin/collections.ts'
import type { ClientCore } from '../client-core.ts'
import { isRetryable, watch } from '../reads/watch.ts'
import { Interests } from './interests.ts'
import { storedDocument } from './stored-form.ts'

/** Interval at which the definition is read again, in milliseconds. */
const DEFINITION_POLL_MS = 5_000
const RETRY_BASE_MS = 50
const RETRY_MAX_MS = 2_000

export interface FeedTarget {
  readonly keyspace: string
  readonly name: string
  readonly prefix: Key
  /** A key of the only partition to watch. */
  readonly partitionOf?: Key | undefined
}

export interface FeedListener {
  /** @param document undefined if the key was deleted, or has another type */
  changed(key: Key, timestamp: number, document: Value | undefined): void
  /** Changes may have been skipped. */
  invalidate(): void
  /** The definition has been read again. */
  checkIndex(): void
  fail(error: Error): void
}

/** What the feeds of one collection share, so that many partitions need only one poll. */
interface Polled {
  definition: wire.CollectionInfo.$Properties | undefined
  /** Monotonic time of the last poll, in milliseconds. */
  atMs: number
}

const feeds = new WeakMap<ClientCore, Map<string, CollectionFeed>>()

export class CollectionFeed {
  floor = 0
  /** Selects the listeners that a change is delivered to. */
  readonly interests = new Interests<FeedListener>()
  private readonly core: ClientCore
  private readonly target: FeedTarget
  private readonly listeners = new Set<FeedListener>()
  private readonly stop = new AbortController()
  private readonly polled: Polled
  private lookup: Promise<void> | undefined

  private constructor(core: ClientCore, target: FeedTarget, polled: Polled) {
    this.polled = polled
    this.core = core
    this.target = target
    Promise.all([this.follow(), this.pollDefinition()]).catch((error: unknown) => {
      this.stop.abort()
      for (const listener of this.listeners) listener.fail(error as Error)
    })
  }

  static join(core: ClientCore, target: FeedTarget, listener: FeedListener): CollectionFeed {
    const open = feeds.getOrInsertComputed(core, () => new Map<string, CollectionFeed>())
    const collection = JSON.stringify([target.keyspace, target.name, target.prefix])
    const id = collection + (target.partitionOf ?? '')
    let feed = open.get(id)
    if (feed === undefined) {
      const sibling = [...open].find(([other]) => other.startsWith(collection))?.[1]
      const polled = sibling?.polled ?? { definition: undefined, atMs: -Infinity }
      open.set(id, (feed = new CollectionFeed(core, target, polled)))
      feed.stop.signal.addEventListener('abort', () => open.delete(id))
    }
    feed.listeners.add(listener)
    return feed
  }

  leave(listener: FeedListener): void {
    this.listeners.delete(listener)
    this.interests.delete(listener)
    if (this.listeners.size === 0) this.stop.abort()
  }

  /** Undefined is no proof that the index is gone: the node that was asked may lag. */
  indexNamed(name: string): Index | undefined {
    const info = this.polled.definition?.indexes?.find((index) => index.name === name)
    return info && { ...decodeIndexInfo(info), id: info.id! }
  }

  /** @throws RingKvError NOT_FOUND if the collection no longer consists of the watched keys */
  checkPrefix(): void {
    const { target } = this
    const { definition } = this.polled
    if (definition && keyOfBytes(definition.prefix!) !== target.prefix)
      throw redefinedError(target.name)
  }

  /** Reads the definition. It never fails, since a query has the better error. */
  lookUp(): Promise<void> {
    const { keyspace, name } = this.target
    return (this.lookup ??= withAdmin(this.core, { signal: this.stop.signal }, (call) =>
      call('ListCollections', { keyspace, withoutProgress: true }),
    )
      .then(
        ({ collections }) => collections.find((each) => each.name === name),
        (error: unknown) =>
          isRetryable(error) || this.stop.signal.aborted ? this.polled.definition : undefined,
      )
      .then((definition) => {
        this.polled.definition = definition
        this.lookup = undefined
      }))
  }

  private async pollDefinition(): Promise<never> {
    for (;;) {
      await this.core.pause(DEFINITION_POLL_MS, this.stop.signal)
      const nowMs = this.core.dispatcher.nowMs()
      if (nowMs - this.polled.atMs > DEFINITION_POLL_MS / 2) {
        this.polled.atMs = nowMs
        await this.lookUp()
      }
      for (const listener of this.listeners) listener.checkIndex()
    }
  }

  private async follow(): Promise<never> {
    const { core, target, listeners } = this
    const { signal } = this.stop
    const { keyspace, prefix, partitionOf } = target
    const keys = {
      keyspace,
      prefix: keyBytes(prefix),
      ...(partitionOf && { partitionOf: keyBytes(partitionOf) }),
    }
    for (let failures = 1; ; failures++) {
      const from = (this.floor = core.dispatcher.clusterClock.now())
      for (const listener of listeners) listener.invalidate()
      try {
        for await (const event of watch(core, { ...keys, from, signal })) {
          if (!('key' in event)) continue
          failures = 1
          this.floor = Math.max(this.floor, event.timestamp)
          const [key, document] = [keyOfBytes(event.keyBytes), storedDocument(event.value)]
          for (const listener of this.interests.listenersOf(key, document))
            listener.changed(key, event.timestamp, document)
        }
      } catch (error) {
        // A restore may have replaced the keyspace. If it is gone, the queries fail.
        if (!isTransient(error) && !hasCode(error, 'KEYSPACE_UNKNOWN')) throw error
      }
      await backOff(core, failures, signal)
    }
  }
}

/** Whether a watch or query may succeed if it starts again, at a new timestamp. */
export function isTransient(error: unknown): boolean {
  return hasCode(error, 'SNAPSHOT_TOO_OLD', 'CLOCK_AHEAD') || isRetryable(error)
}

export function backOff(core: ClientCore, failures: number, signal: AbortSignal): Promise<void> {
  return core.pause(
    backoffMs(failures, RETRY_BASE_MS, RETRY_MAX_MS, core.dispatcher.random),
    signal,
  )
}
