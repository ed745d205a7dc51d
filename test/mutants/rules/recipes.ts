/** The locks and work queues of the SDK. */
import type { MutantGroup } from '../mutant.ts'

const LOCK = { tests: ['test/cluster/lock.test.ts'] }
const QUEUE = { tests: ['test/cluster/work-queue.test.ts'] }
const FENCING = { workloads: ['fencing'], faults: ['crash', 'isolate'], seconds: 20 }
const JOBS = { workloads: ['jobs'], faults: ['crash', 'isolate'], seconds: 20 }

export const RECIPES: MutantGroup = {
  title: 'Locks and work queues of the SDK',
  mutants: [
    {
      name: 'lock-condition-accepts-any-holder',
      rule: 'a fenced write, a renewal and a release need the value of their own acquisition',
      where: 'src/client/recipes/lock-key.ts',
      find: "...this.keyspace, is: '=', value: holder }",
      put: '...this.keyspace, exists: true }',
      caughtBy: { ...LOCK, sim: FENCING },
    },
    {
      name: 'lock-guard-trusts-the-signal',
      rule: 'a guarded transaction reads the lock',
      where: 'src/client/recipes/held-lock.ts',
      find: 'return this.checkHolderIn(tx)',
      put: 'return Promise.resolve()',
      caughtBy: LOCK,
    },
    {
      name: 'lock-lease-counted-from-response',
      rule: 'a holder counts its lease from when it sent the request',
      where: 'src/client/recipes/acquire.ts',
      find: 'new HeldLock(key, holder, { sentMs, timestamp })',
      put: 'new HeldLock(key, holder, { sentMs: runtime.nowMs(), timestamp })',
      caughtBy: LOCK,
    },
    {
      name: 'lock-ttl-ignores-clock-skew',
      rule: "the key of a lock outlasts its holder's lease by the maximum clock skew",
      where: 'src/client/recipes/lock-key.ts',
      find: 'return this.ttlMs + this.runtime.maxSkewMicros / 1000',
      put: 'return this.ttlMs',
      caughtBy: LOCK,
    },
    {
      name: 'lock-returned-after-its-lease',
      rule: 'an acquisition whose response is late is repeated',
      where: 'src/client/recipes/acquire.ts',
      find: 'runtime.nowMs() - sentMs > key.ttlMs * LATE_SHARE',
      put: 'false',
      caughtBy: LOCK,
    },
    {
      name: 'job-claimed-without-compare',
      rule: 'a claim takes only the version of a job that the worker has read',
      where: 'src/client/recipes/queue-claim.ts',
      find: `        { ...scope, key, is: '=', timestamp },
`,
      put: '',
      caughtBy: { ...QUEUE, sim: JOBS },
    },
    {
      name: 'job-overwrites-used-slot',
      rule: 'a claim needs a free slot',
      where: 'src/client/recipes/queue-claim.ts',
      find: '{ ...scope, key: slot, exists: false },',
      put: '',
      caughtBy: QUEUE,
    },
    {
      name: 'job-acknowledged-by-earlier-delivery',
      rule: 'only the current delivery of a job can finish it',
      where: 'src/client/recipes/job.ts',
      find: ' && stored.claim === this.record.claim',
      put: '',
      caughtBy: QUEUE,
    },
    {
      name: 'job-delivery-known-by-attempts',
      rule: 'a delivery from before a requeue cannot finish one after it',
      where: 'src/client/recipes/job.ts',
      find: 'stored.claim === this.record.claim',
      put: 'stored.attempts === this.record.attempts',
      caughtBy: QUEUE,
    },
    {
      name: 'job-added-below-floor',
      rule: 'a job that arrives after the floor has passed its time is written again',
      where: 'src/client/recipes/queue-producer.ts',
      find: "compare: [{ ...floorKey, is: '>', value: time }]",
      put: "compare: [{ ...floorKey, is: '<', value: 0 }]",
      caughtBy: QUEUE,
    },
    {
      name: 'job-committed-below-floor',
      rule: 'a transaction that adds a job conflicts with a floor that passes its time',
      where: 'src/client/recipes/queue-producer.ts',
      find: 'this.floors.get(tx) ?? this.floorIn(tx)',
      put: 'Promise.resolve(0)',
      caughtBy: QUEUE,
    },
    {
      name: 'queue-cursor-passes-floor',
      rule: 'the cursor moves only up to a floor that was stored before the scan',
      where: 'src/client/recipes/queue-cursor.ts',
      find: 'hasBacklog ? first : keys.readyFrom(floor)',
      put: 'hasBacklog ? first : keys.readyFrom(readAt - FLOOR_LAG_MICROS)',
      caughtBy: QUEUE,
    },
    {
      name: 'queue-scanned-from-its-start',
      rule: 'workers skip the tombstones of finished jobs',
      where: 'src/client/recipes/queue-survey.ts',
      find: 'start: positions.cursor, limit',
      put: 'limit',
      caughtBy: QUEUE,
    },
  ],
}
