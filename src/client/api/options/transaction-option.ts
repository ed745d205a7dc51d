/**
 * The option `tx`. A call that gets a transaction joins it or throws, because a write outside it
 * would survive an abort and be repeated by a retry.
 */
import { describeTyped } from '../../../base/describe-value.ts'
import { invalid } from '../../../base/errors.ts'
import type { CallOptions } from './options.ts'

interface Joinable {
  track<Result>(step: () => Promise<Result>, mustBeAwaited: boolean): Promise<Result>
}

/** Also recognizes the transactions of another copy of the SDK. */
function isTransaction(value: unknown): value is Joinable {
  return typeof value === 'object' && value !== null && 'commitRequest' in value
}

/** Catches a client in place of a transaction, whose writes would not commit together. */
export function checkTransaction(tx: unknown): void {
  if (isTransaction(tx)) return
  throw invalid(`expected the transaction that transact passes, not ${describeTyped(tx)}`)
}

/** The transaction in options that are not checked yet, or in their place. */
export function transactionOf(options: unknown): unknown {
  return isTransaction(options) ? options : (options as { tx?: unknown } | null | undefined)?.tx
}

/** For the options of a call that can join a transaction. */
export function checkTransactionOption(options: unknown): void {
  if (isTransaction(options)) throw invalid('pass the transaction as an option: { tx }')
  const tx = transactionOf(options)
  if (tx !== undefined) checkTransaction(tx)
}

/** @throws `INVALID_ARGUMENT` if `options` is a transaction, or has one as `key`. */
export function refuseTransaction(options: unknown, key = 'tx'): void {
  const value = (options as Record<string, unknown> | null | undefined)?.[key]
  if (!isTransaction(options) && !isTransaction(value)) return
  throw invalid(
    'this call cannot take part in the transaction that it was given: use a method of the ' +
      'transaction, such as tx.put, or a call that has the option "tx", such as query, queryAll, ' +
      'count and list of the handle that kv.collection returns',
  )
}

export function refuseCallOptions({ timeoutMs, signal }: CallOptions): void {
  if (timeoutMs === undefined && signal === undefined) return
  throw invalid('a step of a transaction takes no "timeoutMs" or "signal": pass them to transact')
}

/** Runs `step`. If `tx` is a transaction, it fails with the step; see `Transaction.track`. */
export function stepOf<Result>(
  tx: unknown,
  step: () => Promise<Result>,
  mustBeAwaited = false,
): Promise<Result> {
  return isTransaction(tx) ? tx.track(step, mustBeAwaited) : step()
}
