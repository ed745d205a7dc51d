/**
 * Finds the keyspaces in which a transaction committed, if their names have passed on. The outcome
 * record names none, but the keyspace that a write went to has a version at the commit timestamp.
 */
import { RingKvError } from '../../../base/errors.ts'
import type { KeyspaceId } from '../../../base/ids.ts'
import type { GatewayContext } from '../shared/context.ts'
import { findWrittenVersion } from '../shared/earlier-attempt.ts'
import type { CommittedTransaction } from './result-rebuilder.ts'
import { isWrite } from './transaction-results.ts'

/** The result is undefined if no readable version shows which keyspace one of the names meant. */
export function locateCommit(
  context: GatewayContext,
  transaction: CommittedTransaction,
  done: (located: CommittedTransaction | undefined) => void,
): void {
  const { id, at, operations, deadlineMs } = transaction
  const ambiguous = operations
    .map((operation) => ({ operation, former: context.formerLocations(id, [operation]) }))
    .filter(({ former }) => former.length > 0)
  /** By the keyspace that has the name now. */
  const used = new Map<KeyspaceId, KeyspaceId>()
  const probe = (candidates: typeof ambiguous): void => {
    const [next, ...rest] = candidates.filter(({ operation }) => !used.has(operation.keyspace))
    if (next === undefined || context.cluster.rules(next.operation.keyspace) === undefined) {
      const isKnown = ambiguous.every(({ operation }) => used.has(operation.keyspace))
      const located = operations.map((operation) => ({
        ...operation,
        keyspace: used.get(operation.keyspace) ?? operation.keyspace,
      }))
      done(isKnown ? { ...transaction, operations: located } : undefined)
      return
    }
    const { keyspace, key } = next.operation
    const locations = [{ keyspace, token: context.tokenOf(keyspace, key) }, ...next.former]
    findWrittenVersion(context, { key, locations, at, deadlineMs }, (found) => {
      // A pop of an empty list writes no version, so a later write may have to tell.
      if (found !== undefined && !(found instanceof RingKvError)) used.set(keyspace, found.keyspace)
      probe(rest)
    })
  }
  probe(ambiguous.filter(({ operation }) => isWrite(operation)))
}
