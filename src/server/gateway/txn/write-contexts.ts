/**
 * Adds contexts to the write results of a committed transaction. A prepared write gets its clock
 * only at the commit, so the contexts come from a read at the commit timestamp. That also gives a
 * retry the same ones.
 */
import { RingKvError } from '../../../base/errors.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import type { TransactOutcome } from '../codec/transaction-codec.ts'
import type { Written } from '../codec/write-codec.ts'
import { contextForWriter } from '../../../shard/evaluation/kept-expiry.ts'
import { revealsVersion } from '../../../shard/evaluation/operations.ts'
import type { TransactOperation } from '../../../shard/messages/command.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import type { GatewayContext } from '../shared/context.ts'
import { findWrittenVersion } from '../shared/earlier-attempt.ts'
import { laterWrites } from './result-rebuilder.ts'

/**
 * A write whose version was overwritten or cannot be read gets a context that is marked as unseen.
 * @param operations those of the branch that ran
 */
export function addContexts(
  context: GatewayContext,
  from: Requester,
  operations: readonly TransactOperation[],
  outcome: TransactOutcome,
  deadlineMs: number,
  done: (outcome: TransactOutcome) => void,
): void {
  const results: (Written | ReadRow)[] = [...outcome.results]
  const isWrittenLater = laterWrites(operations)
  let pending = 1
  const finishOne = (): void => {
    if (--pending === 0) done({ ...outcome, results })
  }
  outcome.results.forEach((result, i) => {
    const write = operations[i]!
    if (write.op === 'get' || !('outcome' in result)) return
    const { keyspace, key } = write
    if (!context.cluster.rules(keyspace)) return
    if (isWrittenLater[i]! || !revealsVersion(write, result.outcome)) {
      results[i] = context.visibleTo(from, write, result)
      return
    }
    pending++
    const locations = [{ keyspace, token: context.tokenOf(keyspace, key) }]
    findWrittenVersion(context, { key, locations, at: outcome.timestamp, deadlineMs }, (found) => {
      const row = found instanceof RingKvError ? undefined : found?.row
      results[i] = context.visibleTo(from, write, {
        ...result,
        context: row && contextForWriter(write, row),
      })
      finishOne()
    })
  })
  finishOne()
}
