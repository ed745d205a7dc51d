/** The shape of an index, and what a query selects from it. */
import type { IndexSpec } from '../../model/collections.ts'
import type { Key } from '../../base/ids.ts'

export interface ValueBound {
  readonly value: string
  readonly inclusive: boolean
}

/** What determines a document's rows and its position in an index. */
export interface IndexShape {
  /** JSON Pointers. */
  readonly fields: readonly string[]
  readonly types?: IndexSpec['types'] | undefined
}

/**
 * The part of a collection's index that a query reads. Values are canonical JSON text, in the form
 * of a stored document.
 *
 * A _position_ is a document's place in that part. The gateway compares positions bytewise, so
 * all nodes must compute the same.
 */
export interface IndexQuery extends IndexShape {
  /** The collection's prefix. With the keyspace and the shape, it identifies the index. */
  readonly prefix: Key
  /** The values of the leading fields, which include any with `*`. */
  readonly equals: readonly string[]
  /** This and the next two apply to the field that follows those of `equals`. */
  readonly lower?: ValueBound | undefined
  readonly upper?: ValueBound | undefined
  /** The text of a JSON string. Excludes `lower` and `upper`. */
  readonly startsWith?: string | undefined
  /**
   * Only positions beyond this one in the direction of the read. It comes from a client's cursor,
   * so it may be any bytes.
   */
  readonly after?: Key | undefined
}
