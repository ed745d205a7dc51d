/**
 * Finds a job by its id, and keeps an id of the caller's from being used twice.
 *
 * Such an id has a key of its own, which is written with the job. It holds the due time, and so the
 * ready key. The acknowledgment gives it a TTL, after which the id is free. A generated id has no
 * key, and starts with its job's first due time instead (queue-generated-ids.ts).
 *
 * Both are only hints. A claim does not update them, and stored jobs may have been moved or
 * finished without them. A job that is not where its hint says is therefore searched for.
 */
import { describeTyped } from '../../base/describe-value.ts'
import { invalid } from '../../base/errors.ts'
import type { Transaction } from '../api/transactions/transaction.ts'
import type { Entry } from '../wire/entries.ts'
import { orderedKey } from '../wire/ordered-key.ts'
import { firstDueOf, mayHaveMoved } from './queue-generated-ids.ts'
import { recordOf, type Candidate, type JobRecord, type QueueContext } from './queue-keys.ts'
import type { Scope } from './runtime.ts'

/** The value of an id's key while its job exists. */
export interface IdRecord {
  /** The time in the job's last known ready key, in microseconds. */
  readonly due: number
  readonly keepIdMs: number
}

/** The write of an id's key that goes with the acknowledgment of its job. */
type Finishing = Scope & { readonly key: string } & (
    | { readonly op: 'delete' }
    | { readonly op: 'put'; readonly value: string; readonly ttlMs: number }
  )

export function checkIdType(id: unknown): string {
  if (typeof id === 'string') return id
  throw invalid(`a job's id is a string, not ${describeTyped(id)}`)
}

/** Whether a job with this id exists or was acknowledged recently. The commit validates a no. */
export async function isTaken(
  context: QueueContext,
  tx: Transaction,
  id: string,
): Promise<boolean> {
  const { keys, runtime } = context
  const entry = await tx.stepGet(keys.idKey(id), keys.scope)
  const hint = hintOf(context, id, entry)
  if (hint === undefined) return entry !== undefined
  const stored = idRecordOf(entry)
  if (stored === undefined && !mayHaveMoved(id, runtime)) {
    const jobs = await Promise.all(
      [hint, keys.deadKey(id)].map((key) => tx.stepGet(key, keys.scope)),
    )
    return jobs.some((job) => job !== undefined)
  }
  // The time of the acknowledgment may not be recorded. The job was due by then.
  const { due = 0, keepIdMs = 0 } = stored ?? {}
  if (keepIdMs > 0 && runtime.clusterTime() < due + keepIdMs * 1000) return true
  return (await findIn(context, tx, id)) !== undefined
}

/** Reads one snapshot, in which a job that moves is in exactly one place. */
export async function findJob(context: QueueContext, id: string): Promise<Candidate | undefined> {
  const { kv, keys } = context
  const idKey = keys.idKey(id)
  const { rows, readAt: at } = await kv.scanPage({ ...keys.range(idKey), limit: 1 })
  const hint = hintOf(context, id, rows[0])
  if (hint === undefined) return undefined
  const read = async (key: string): Promise<Candidate | undefined> =>
    jobAt(key, await kv.get(key, { ...keys.scope, at }))
  const [ready, dead] = await Promise.all([read(hint), read(keys.deadKey(id))])
  if ((ready ?? dead) !== undefined) return ready ?? dead
  for await (const row of kv.scan({ ...keys.range(keys.active), at })) {
    if ((row.value as Partial<JobRecord> | null)?.id === id) return jobAt(row.key, row)
  }
  // Even an id that looks unused: a stored job may have an id that is all random.
  const suffix = orderedKey('', id)
  for await (const { key } of kv.scan({ ...keys.range(keys.ready), at, keysOnly: true })) {
    if (key.endsWith(suffix)) return read(key)
  }
  return undefined
}

/** The ids that each transaction has tried to cancel, and has not enqueued since. */
const CANCELED = new WeakMap<Transaction, Set<string>>()

/** Returns whether `tx` has tried to cancel the id since the last call. */
export function takeCancellation(context: QueueContext, tx: Transaction, id: string): boolean {
  return CANCELED.get(tx)?.delete(nameOf(context, id)) === true
}

/** See `WorkQueue.cancel`. */
export async function cancelJob(
  context: QueueContext,
  id: string,
  tx: Transaction | undefined,
): Promise<boolean> {
  const { kv, keys } = context
  const isWaiting = (job: Candidate | undefined): job is Candidate =>
    job?.key.startsWith(keys.ready) === true
  const remove = async (within: Transaction, { key }: Candidate): Promise<boolean> => {
    // The search may have read a later snapshot, to which a locking read moves the transaction.
    if ((await within.get(key, { ...keys.scope, forUpdate: true })) === undefined) return false
    within.delete(key, keys.scope)
    within.delete(keys.idKey(id), keys.scope)
    return true
  }
  if (tx !== undefined) {
    return inOrder(context, tx, id, async () => {
      CANCELED.set(tx, (CANCELED.get(tx) ?? new Set<string>()).add(nameOf(context, id)))
      const job = await findIn(context, tx, id)
      return isWaiting(job) && remove(tx, job)
    })
  }
  for (;;) {
    const job = await findJob(context, id)
    if (!isWaiting(job)) return false
    if (await kv.transact((own) => remove(own, job))) return true
  }
}

/** Restores the field that marks an id of the caller's, which a stored job may lack. */
export async function withKeepTime({ kv, keys }: QueueContext, job: JobRecord): Promise<JobRecord> {
  if (job.keepIdMs !== undefined || firstDueOf(job.id) !== undefined) return job
  const stored = idRecordOf(await kv.get(keys.idKey(job.id), keys.scope))
  return stored === undefined ? job : { ...job, keepIdMs: stored.keepIdMs }
}

export async function finishingOf(
  context: QueueContext,
  job: JobRecord,
): Promise<Finishing | undefined> {
  const { id, keepIdMs } = await withKeepTime(context, job)
  if (keepIdMs === undefined) return undefined
  const target = { ...context.keys.scope, key: context.keys.idKey(id) }
  if (keepIdMs === 0) return { ...target, op: 'delete' }
  return { ...target, op: 'put', value: 'finished', ttlMs: keepIdMs }
}

/** The last step for each id in a transaction, of all queue objects. */
const STEPS = new WeakMap<Transaction, Map<string, Promise<unknown>>>()

/** Runs the steps for one id in the order of their calls, so that each sees the earlier writes. */
export function inOrder<Result>(
  context: QueueContext,
  tx: Transaction,
  id: string,
  step: () => Promise<Result>,
): Promise<Result> {
  const steps = STEPS.getOrInsertComputed(tx, () => new Map<string, Promise<unknown>>())
  const name = nameOf(context, id)
  const result = steps.get(name)?.then(step, step) ?? step()
  steps.set(name, result)
  return result
}

function nameOf({ keys }: QueueContext, id: string): string {
  return `${keys.scope.keyspace} ${keys.ids}${id}`
}

/** Like `findJob`, but with the transaction's own writes. */
export async function findIn(
  context: QueueContext,
  tx: Transaction,
  id: string,
): Promise<Candidate | undefined> {
  const { keys } = context
  const hint = hintOf(context, id, await tx.stepGet(keys.idKey(id), keys.scope))
  if (hint === undefined) return undefined
  const waiting = jobAt(hint, await tx.stepGet(hint, keys.scope))
  if (waiting !== undefined) return waiting
  const job = await findJob(context, id)
  const isDeleted = job !== undefined && tx.writesOf(job.key, keys.scope) > 0
  return isDeleted ? undefined : job
}

/** The ready key that the job probably has; undefined = there is no job with this id. */
function hintOf({ keys }: QueueContext, id: string, entry: Entry | undefined): string | undefined {
  const stored = idRecordOf(entry)
  if (stored !== undefined) return keys.readyKey(stored.due, id)
  const due = entry === undefined ? firstDueOf(id) : undefined
  return due === undefined ? undefined : keys.readyKey(due, id)
}

/** Undefined = the id is free, or its job was acknowledged. */
function idRecordOf(entry: Entry | undefined): IdRecord | undefined {
  const { due, keepIdMs } = (entry?.value ?? {}) as Partial<IdRecord>
  return due === undefined || keepIdMs === undefined ? undefined : { due, keepIdMs }
}

function jobAt(key: string, entry: Entry | undefined): Candidate | undefined {
  return entry && { key, timestamp: entry.timestamp, record: recordOf(key, entry.value) }
}
