/** The form in which routes carry a collection. It shows neither its name nor its prefix. */
import { createHash } from 'node:crypto'

const DIGEST_BYTES = 6

export interface CollectionDigest {
  readonly name: number
  readonly prefix: number
}

export function collectionDigest(name: string, prefix: Uint8Array): CollectionDigest {
  const digest = (bytes: Uint8Array): number =>
    createHash('sha256').update(name).update(bytes).digest().readUIntBE(0, DIGEST_BYTES)
  return { name: digest(new Uint8Array(0)), prefix: digest(prefix) }
}
