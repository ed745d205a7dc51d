/**
 * Actors of version vectors. All ordinary writes are events of one anonymous actor, the *store*, so
 * vectors stay small however many clients write. Only a client that edits offline has its own
 * actor. The store's actor is named after the shard's incarnation, so two histories of a shard have
 * different ones. It cannot collide with a client's actor, whose name must not start with `@`.
 */
import { compareBytes } from '../base/small-buffers.ts'

/** Maximum length of an actor name, in UTF-8 bytes. */
const ACTOR_BYTES_MAX = 64

const STORE_PREFIX = '@'

/**
 * The cache is cleared when it reaches this many incarnations. A node hosts thousands of shards,
 * each with one incarnation.
 */
const CACHED_INCARNATIONS_MAX = 16_384

/** The store's actor name for each incarnation, interned so that all clocks share one string. */
const storeActors = new Map<string, string>()

/** The store's actor in the shard history `incarnation`. */
export function storeActor(incarnation: string): string {
  const cached = storeActors.get(incarnation)
  if (cached !== undefined) return cached
  if (storeActors.size >= CACHED_INCARNATIONS_MAX) storeActors.clear()
  const actor = STORE_PREFIX + incarnation
  storeActors.set(incarnation, actor)
  return actor
}

/** Whether `actor` is the store's actor of any incarnation. */
export function isStoreActor(actor: string): boolean {
  return actor.startsWith(STORE_PREFIX)
}

/**
 * Validates a client's actor name. Returns the problem as a phrase, or undefined if the name is
 * valid. The phrases are stored in abort records and must not change (see txn/stored-messages.ts).
 */
export function actorProblem(actor: string): string | undefined {
  if (actor === '') return 'an offline edit must name its actor'
  if (isStoreActor(actor)) return `an actor's name must not begin with ${STORE_PREFIX}`
  if (!actor.isWellFormed()) return "an actor's name must be well-formed Unicode"
  const bytes = Buffer.byteLength(actor, 'utf8')
  if (bytes > ACTOR_BYTES_MAX) {
    return `an actor's name has at most ${ACTOR_BYTES_MAX} bytes, this one has ${bytes}`
  }
  return undefined
}

/**
 * Orders actor names by their bytes. This breaks the tie between two dots with the same counter.
 */
export function compareActors(a: string, b: string): number {
  return a === b ? 0 : compareBytes(Buffer.from(a, 'utf8'), Buffer.from(b, 'utf8'))
}
