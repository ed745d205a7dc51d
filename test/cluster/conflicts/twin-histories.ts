/**
 * Runs one seeded history on two keys in lockstep, through the SDK. A law changes how one of the
 * two runs takes a step, and every writer must see the same results in both. No model is involved.
 */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import { OfflineSession, type Client } from '../../../src/client/api/client.ts'
import { isConflict } from '../../../src/client/wire/errors.ts'
import type { RigCluster } from '../rig/rig-cluster.ts'

/** Steps start this far apart, and values expire halfway between two. */
export const STEP_MS = 400
export const LONG_MS = 1e9
export const WRITERS = 3

export const TYPES = {
  int: {
    changed: (from = 0n, n: number) => from + BigInt(n % 5),
    edit: (target, key, n) => target.increment(key, BigInt(n % 7)),
  },
  list: {
    changed: (from: string[] = [], n: number) => (n % 4 === 0 ? from : [...from, `e${n}`]),
    edit: (target, key, n) => target.listAppend(key, [`a${n}`]),
  },
  json: {
    changed: (from = {}, n: number) => (n % 4 === 0 ? from : { ...from, [`f${n % 3}`]: n }),
    edit: (target, key, n) => target.mergePatch(key, { [`f${n % 5}`]: n }),
  },
  string: {
    changed: (from = '', n: number) => (n % 2 === 0 ? from : `${from}line ${n}\n`),
    edit: (target, key, n) => target.put(key, `text ${n}`),
  },
}

/** One of the two runs. Both draw the same random numbers. */
export class Run {
  readonly random: SeededRandom
  readonly type: (typeof TYPES)[keyof typeof TYPES]
  readonly forms: ({ value: unknown; context: Uint8Array } | undefined)[] = []
  readonly sessions: (OfflineSession | undefined)[] = []
  readonly seen: unknown[] = []
  readonly cluster: RigCluster
  readonly clients: readonly Client[]
  readonly key: string
  /** Whether this is the run that the law changes. */
  readonly isVariant: boolean

  constructor(cluster, clients, key, isVariant, seed, types) {
    Object.assign(this, { cluster, clients, key, isVariant })
    this.random = new SeededRandom(seed)
    this.type = TYPES[this.pick(types)]
  }

  get kv(): Client {
    return this.clients[WRITERS]!
  }

  readonly wallMicros = (): number => this.cluster.time.nowMs * 1000

  number(): number {
    return this.random.integer(0, 999)
  }

  pick<One>(all: readonly One[]): One {
    return all[this.random.integer(0, all.length - 1)]!
  }

  policy() {
    return this.pick(['auto', 'auto', 'text', 'abort', 'lww'] as const)
  }

  /** No expiry, or one that passes within the history. */
  ttl() {
    return this.pick([{}, {}, { ttlMs: (this.random.integer(0, 5) + 0.5) * STEP_MS }])
  }

  async value() {
    return (await this.kv.get(this.key))?.value
  }

  /** Notes a write's outcome, or the reason of its conflict. */
  async note(write) {
    try {
      const result = await write
      this.seen.push(result.outcome)
      return result
    } catch (error) {
      if (!isConflict(error)) throw error
      const { reason, recreatedAt } = error.details.conflicts[0]!
      this.seen.push(`${reason}${recreatedAt === undefined ? '' : ' recreated'}`)
      return undefined
    }
  }

  /** Writes alone, or in a transaction with another key, which may be on another shard. */
  write(kv: Client, { op, value, ...options }) {
    const { key } = this
    if (this.number() % 2 === 0) {
      return op === 'put' ? kv.put(key, value, options) : kv.delete(key, options)
    }
    const own = { op, key, ...(op === 'put' && { value }), ...options }
    const then = [own, { op: 'put', key: `beside ${key}`, value: 1n }]
    return kv.transactOnce({ then }, { contexts: true }).then(({ results }) => results![0])
  }

  async open(writer: number): Promise<void> {
    this.forms[writer] = await this.clients[writer]!.read(this.key)
  }

  async save(writer: number, operation): Promise<void> {
    const { context } = this.forms[writer]!
    const options = { ...operation, context, onConflict: this.policy() }
    const result = await this.note(this.write(this.clients[writer]!, options))
    const goesOn =
      this.number() % 2 === 0 && result?.context !== undefined && result.outcome !== 'LOST'
    this.forms[writer] = goesOn
      ? { value: await this.value(), context: (result.stored ?? result).context! }
      : undefined
  }

  async fetch(writer: number): Promise<void> {
    this.sessions[writer] = this.clients[writer]!.offlineSession({ wallMicros: this.wallMicros })
    await this.sessions[writer].fetch(this.clients[writer]!, [this.key])
  }

  /** The writer's session after a restart. */
  session(writer: number): OfflineSession {
    const saved = this.sessions[writer]!.export()
    return (this.sessions[writer] = OfflineSession.import(saved, { wallMicros: this.wallMicros }))
  }

  /** Returns the result for the key, and drops the session. */
  async commit(writer: number, onConflict) {
    const session = this.session(writer)
    this.sessions[writer] = undefined
    if (this.number() % 2 === 0)
      session.put(`log ${this.key} ${this.number()} ${this.seen.length}`, 1n)
    const results = await session.commit(this.clients[writer]!, { onConflict })
    return results.find(({ key }) => key === this.key) ?? {}
  }
}

/** How a law departs from the ordinary steps. */
export interface Law {
  readonly types?: readonly string[]
  /** The online operation that removes the value, if its writer has not missed a stored one. */
  removal?(run: Run): object
  /** Whether the ordinary steps edit sessions. */
  editsOffline?: false
  offlinePolicies?: readonly string[]
  /** A step of its own. */
  step?(run: Run, writer: number): Promise<void>
}

async function step(run: Run, law: Law): Promise<void> {
  const { key, type, kv } = run
  const writer = run.random.integer(0, WRITERS - 1)
  const [kind, n, ttl] = [run.random.integer(0, 13), run.number(), run.ttl()]
  const removal = law.removal?.(run) ?? { op: 'delete' }
  if (kind === 0)
    await run.write(kv, { op: 'put', value: type.changed(await run.value(), n), ...ttl })
  else if (kind === 1) await run.write(kv, removal)
  else if (kind === 2) await type.edit(kv, key, n)
  else if (kind < 5) await law.step?.(run, writer)
  else if (kind < 9) {
    const form = run.forms[writer]
    if (form === undefined) await run.open(writer)
    else if (n % 3 === 0) {
      const stored = (await kv.get(key))?.context ?? form.context
      await run.save(writer, Buffer.compare(stored, form.context) ? { op: 'delete' } : removal)
    } else await run.save(writer, { op: 'put', value: type.changed(form.value, n), ...ttl })
  } else if (run.sessions[writer] === undefined) await run.fetch(writer)
  else if (kind > 11 && run.sessions[writer].pending.length > 0) {
    const policy = run.pick(law.offlinePolicies ?? ['auto', 'auto', 'text', 'abort', 'lww'])
    await run.note(run.commit(writer, policy))
  } else if (law.editsOffline !== false) {
    const session = run.session(writer)
    if (n % 5 === 0) session.delete(key)
    else if (n % 2 === 0) type.edit(session, key, n)
    else session.put(key, type.changed(session.get(key), n), ttl)
  }
  const entry = await kv.get(key)
  run.seen.push({ kind, writer, value: entry?.value, expires: Boolean(entry?.expiry) })
}

let serial = 0

/** Returns the outcomes and reasons that occurred. */
export async function checkTwins(cluster, clients, law: Law, seed: number): Promise<unknown[]> {
  const types = law.types ?? Object.keys(TYPES)
  const runs = [true, false].map(
    (isVariant) => new Run(cluster, clients, `twin-${++serial}`, isVariant, seed, types),
  )
  for (let at = 0; at < 50; at++) {
    await cluster.time.pass(STEP_MS - (cluster.time.nowMs % STEP_MS))
    await cluster.waitFor(Promise.all(runs.map((run) => step(run, law))))
    assert.deepEqual(runs[0]!.seen, runs[1]!.seen)
  }
  return runs[0]!.seen.filter((each) => typeof each === 'string')
}
