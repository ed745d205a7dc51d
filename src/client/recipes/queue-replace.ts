/**
 * Makes room for a job that replaces another with the same id.
 *
 * An active job leaves its slot, so that no worker of any release can retry it, bury it or finish
 * its id. Its delivery moves to a key of its own, with which it can still end exactly once.
 */
import { RingKvError } from '../../base/errors.ts'
import type { Transaction } from '../api/transactions/transaction.ts'
import { LEASE_MS_MAX } from './arguments.ts'
import { findIn } from './queue-ids.ts'
import type { Candidate, JobRecord, QueueContext } from './queue-keys.ts'

/** Deletes the job with this id in whatever state it is, and returns it. */
export async function removeJob(
  context: QueueContext,
  tx: Transaction,
  id: string,
): Promise<Candidate | undefined> {
  const { keys } = context
  const job = await findIn(context, tx, id)
  if (job === undefined) return undefined
  const entry = await tx.stepGet<JobRecord>(job.key, { ...keys.scope, forUpdate: true })
  if (entry?.value.id !== id) throw new RingKvError('RETRY', 'a worker has just moved the job')
  tx.delete(job.key, keys.scope)
  if (job.key.startsWith(keys.active)) keepReplaced(context, tx, entry.value)
  return job
}

/** The key expires in case the worker has died. */
export function keepReplaced({ keys }: QueueContext, tx: Transaction, delivery: JobRecord): void {
  tx.put(keys.replacedKey(delivery), 1, { ...keys.scope, ttlMs: LEASE_MS_MAX })
}
