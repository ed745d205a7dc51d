/**
 * The newest prefix that the client has seen for each collection, in routes and in definitions. It
 * tells a handle, without a request, that its collection has been defined again with another one.
 */
import { collectionDigest } from '../../net/wire/collection-digest.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { DEFAULT_KEYSPACE_NAME } from '../wire/keys.ts'
import type { WireRoutes } from './session.ts'

/** The prefix of one handle. */
export interface HeldPrefix {
  isReplaced(): boolean
  /** Whether the prefix was replaced by one that this key of the handle does not start with. */
  excludes(key: string): boolean
  /** Calls `listener` when the collection gets another prefix. Returns the way to unsubscribe. */
  onChange(listener: () => void): () => void
}

interface Known {
  /** The digest of the prefix. */
  prefix: number
  /** The version of the cluster map that had it. Nodes receive a map at different times. */
  mapVersion: number
  /** The prefix itself, once a definition has had it. */
  bytes?: Uint8Array | undefined
  listeners?: Set<() => void>
}

export class CollectionPrefixes {
  /** By keyspace and digest of the name. Dropping a collection does not remove it. */
  private readonly known = new Map<string, Known>()

  applyRoutes({ keyspaces, mapVersion }: WireRoutes): void {
    for (const { name: keyspace, collections } of keyspaces ?? []) {
      for (const { name, prefix } of collections ?? [])
        this.learn(idOf(keyspace!, name!), prefix!, mapVersion!)
    }
  }

  applyDefinition(info: wire.CollectionInfo.$Properties): void {
    const { name, prefix } = collectionDigest(info.name ?? '', info.prefix ?? new Uint8Array(0))
    const id = idOf(info.keyspace ?? '', name)
    this.learn(id, prefix, info.mapVersion ?? 0)
    const known = this.known.get(id)!
    if (known.prefix === prefix) known.bytes = new Uint8Array(info.prefix ?? [])
  }

  /** Undefined unless the current definition has been applied. */
  prefixOf(keyspace: string, collection: string): Uint8Array | undefined {
    const { name } = collectionDigest(collection, new Uint8Array(0))
    return this.known.get(idOf(keyspace || DEFAULT_KEYSPACE_NAME, name))?.bytes
  }

  /** For a definition that has been applied. */
  hold(keyspace: string, collection: string, prefixBytes: Uint8Array): HeldPrefix {
    const { name, prefix } = collectionDigest(collection, prefixBytes)
    const known = this.known.get(idOf(keyspace, name))!
    return {
      isReplaced: () => known.prefix !== prefix,
      excludes(key) {
        if (known.prefix === prefix) return false
        const bytes = Buffer.from(key)
        for (let end = 0; end <= bytes.length; end++) {
          const start = bytes.subarray(0, end)
          if (collectionDigest(collection, start).prefix === known.prefix) return false
        }
        return true
      },
      onChange(listener) {
        const listeners = (known.listeners ??= new Set()).add(listener)
        return () => listeners.delete(listener)
      },
    }
  }

  private learn(id: string, prefix: number, mapVersion: number): void {
    const known = this.known.get(id) ?? { prefix, mapVersion }
    if (mapVersion < known.mapVersion) return
    const isChanged = known.prefix !== prefix
    this.known.set(id, Object.assign(known, { prefix, mapVersion }))
    if (!isChanged) return
    known.bytes = undefined
    for (const listener of known.listeners ?? []) listener()
  }
}

function idOf(keyspace: string, nameDigest: number): string {
  return `${nameDigest}/${keyspace}`
}
