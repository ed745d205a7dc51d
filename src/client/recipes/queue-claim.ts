/** The writes that take a job from where a survey found it. Each needs its key to be unchanged. */
import { optional } from './arguments.ts'
import type { Candidate, JobRecord, QueueContext } from './queue-keys.ts'
import type { Slots } from './queue-slots.ts'

/**
 * The hexadecimal digits of a claim's id. A keyspace over its quota refuses a claim that makes the
 * job larger. With all 32, an active job would be larger than a ready one.
 */
const CLAIM_DIGITS = 16
const CLAIM_DIGITS_MIN = 8
const TIMED_OUT = 'the visibility timeout passed'

/**
 * Moves a job to a free slot, and returns it there; undefined = another worker was faster. It takes
 * no signal, since an abort would leave the job invisible and use up one of its attempts.
 */
export async function claim(
  { kv, keys, runtime }: QueueContext,
  slots: Slots,
  candidate: Candidate,
): Promise<Candidate | undefined> {
  const { key, timestamp } = candidate
  const { scope } = keys
  const id = runtime.uniqueId()
  for (;;) {
    const slot = slots.take()
    const value = claimedRecord(candidate, slot, id)
    const claimed = await kv.transactOnce({
      compare: [
        { ...scope, key, is: '=', timestamp },
        { ...scope, key: slot, exists: false },
      ],
      then: [
        { op: 'delete', ...scope, key },
        { op: 'put', ...scope, key: slot, value },
      ],
      else: [{ op: 'get', ...scope, key: slot }],
    })
    if (claimed.succeeded) return { key: slot, timestamp: claimed.timestamp, record: value }
    const [read] = claimed.results ?? []
    if (read?.kind === 'read' && read.entry !== undefined) continue
    slots.free(slot)
    return undefined
  }
}

/** The claim of a job that has timed out gives up the digits that its key and attempts gain. */
function claimedRecord({ key, record }: Candidate, slot: string, id: string): JobRecord {
  const attempts = record.attempts + 1
  const growth = `${slot}${attempts}`.length - `${key}${record.attempts}`.length
  const room = typeof record.claim === 'string' ? record.claim.length - growth : CLAIM_DIGITS
  const digits = Math.min(Math.max(room, CLAIM_DIGITS_MIN), CLAIM_DIGITS)
  const kept = { id: record.id, payload: record.payload, ...optional('keepIdMs', record.keepIdMs) }
  return { ...kept, attempts, claim: id.slice(0, digits) }
}

/** Makes a dead letter of a job whose last attempt has timed out. False if the job has changed. */
export async function bury(
  { kv, keys }: QueueContext,
  { key, timestamp, record }: Candidate,
): Promise<boolean> {
  const { scope } = keys
  const value = { ...record, error: TIMED_OUT }
  const { succeeded } = await kv.transactOnce({
    compare: [{ ...scope, key, is: '=', timestamp }],
    then: [
      { op: 'delete', ...scope, key },
      { op: 'put', ...scope, key: keys.deadKey(record.id), value },
    ],
  })
  return succeeded
}
