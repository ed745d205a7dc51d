/**
 * Attaches the merge rules of a collection to the puts of its keys. The rules travel in the log
 * like a write's own, so apply needs no definitions.
 *
 * A change of the rules is fenced like a rename, so a shard refuses a gateway that has missed it.
 * That gateway attaches the rules again once its map is current.
 */
import { hasFeature, type Versioned } from '../../../base/features.ts'
import { collectionOfKey, type Collection } from '../../../model/collections.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'
import { isBlind } from '../../../shard/evaluation/operations.ts'
import type { Command, TransactOperation } from '../../../shard/messages/command.ts'
import { parseRules, type PathRule } from '../../../versions/json/rules.ts'

type Put = Extract<TransactOperation, { op: 'put' }>

const parsed = new WeakMap<Collection, readonly PathRule[]>()

/**
 * The put with the stored rules after its own, which take precedence for the same path.
 * @param collections those of the put's keyspace
 */
export function withStoredRules(
  put: Put,
  collections: readonly Collection[],
  view: Versioned,
): Put {
  const { type } = put.value
  const hasRules =
    type === 'list' ? hasFeature(view, 'storedListRules') : type === 'json' || type === 'int'
  if (!hasRules || isBlind(put)) return put
  const collection = collectionOfKey(collections, put.key)
  if (collection === undefined || collection.merge.length === 0) return put
  const stored = rulesOf(collection)
  const mergeRules = put.mergeRules ? [...put.mergeRules, ...stored] : stored
  return { ...put, mergeRules, storedRuleCount: stored.length }
}

/** The operation as its client sent it. */
export function withoutStoredRules<Operation extends TransactOperation>(
  operation: Operation,
): Operation {
  if (operation.op !== 'put' || operation.storedRuleCount === undefined) return operation
  const { mergeRules, storedRuleCount, ...put } = operation
  const own = mergeRules!.slice(0, -storedRuleCount)
  return (own.length === 0 ? put : { ...put, mergeRules: own }) as Operation
}

/** A command that was decoded with an older map, with the rules of the current one. */
export function withCurrentRules(command: Command, view: ClusterView): Command {
  const renewed = <Operation extends TransactOperation>(operation: Operation): Operation => {
    if (operation.op !== 'put') return operation
    const collections = view.keyspace(operation.keyspace)?.collections ?? []
    return withStoredRules(withoutStoredRules<Put>(operation), collections, view) as Operation
  }
  if (command.kind === 'write') return { ...command, write: renewed(command.write) }
  if (command.kind === 'prepare') return { ...command, writes: command.writes.map(renewed) }
  if (command.kind !== 'transact') return command
  return { ...command, then: command.then.map(renewed), otherwise: command.otherwise.map(renewed) }
}

function rulesOf(collection: Collection): readonly PathRule[] {
  return parsed.getOrInsertComputed(collection, () =>
    parseRules(collection.merge.map(({ path, rule }) => [path, rule])),
  )
}
