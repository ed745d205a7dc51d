/**
 * Adds contexts to the write results of a committed transaction. A prepared write gets its clock
 * only at the commit, so the contexts come from a read at the commit timestamp. That also gives a
 * retry the same ones.
 */
import { RingKvError } from '../../../base/errors.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import type { TransactOutcome } from '../codec/transaction-codec.ts'
import type { Written } from '../codec/write-codec.ts'
import { revealsVersion } from '../../../shard/evaluation/operations.ts'
import type { TransactOperation } from '../../../shard/messages/command.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import type { GatewayContext } from '../shared/context.ts'
import { findWrittenVersion } from '../shared/earlier-attempt.ts'
import { laterWrites } from './result-rebuilder.ts'

/**
 * A write whose version cannot be read gets no context.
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
    if (write.op === 'get' || !('outcome' in result) || isWrittenLater[i]!) return
    const { keyspace, key } = write
    if (!revealsVersion(write, result.outcome) || !context.cluster.rules(keyspace)) return
    pending++
    const locations = [{ keyspace, token: context.tokenOf(keyspace, key) }]
    findWrittenVersion(context, { key, locations, at: outcome.timestamp, deadlineMs }, (found) => {
      if (!(found instanceof RingKvError)) {
        results[i] = context.visibleTo(from, write, { ...result, context: found?.row.context })
      }
      finishOne()
    })
  })
  finishOne()
}
