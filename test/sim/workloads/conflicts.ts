/**
 * Workload: offline sessions. Devices edit without a connection and commit later, in conflict with
 * each other and with online writers. A device saves its session before every commit. After a crash
 * it restores the saved session and commits again, without knowing the outcome of the last commit.
 * It also commits only some keys, and commits exports that it saved earlier. It settles conflicts
 * in the commit, with a function that takes its time, or afterwards.
 *
 * The checks use sums and sets, independently of how the store merges: every change that a device
 * made and did not drop is in the result exactly once. Amounts move between counters in one commit,
 * so their sum is constant. List elements are unique, and each one added and not removed appears
 * once. Each text line appears once. A register never holds a value that lost a conflict.
 * An online writer changes the TTL of one counter, which the devices' increments must keep. In half
 * of the runs, vector clocks are too small for all devices. Devices count in a document whose other
 * field has the rule `lww`, and also while they commit. They delete an account or let it expire,
 * and give it to a new owner, who must never get the role that a form granted to an earlier one.
 */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import type { SeededRandom } from '../../../src/base/random.ts'
import { OfflineSession } from '../../../src/client/api/client.ts'
import type { OfflineAnswer, OfflineConflict } from '../../../src/client/index.ts'
import { isConflict } from '../../../src/client/wire/errors.ts'
import type { AnyValueInput } from '../../../src/client/wire/values.ts'
import type { Policy } from '../../../src/versions/version.ts'
import { ClientCrashed, type ClientProcess } from '../client-process.ts'
import { choose, exponential } from '../faults.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const DEVICES = 3
const PAUSE_MS = 250
const RETRY_MS = 300
/** Longer than any run. */
const TTL_MS = 1_000_000_000
/** Counters between which amounts move, placed on different shards. */
const COUNTERS = ['offline-counter-0', 'offline-counter-1', 'offline-counter-2'] as const
/** A counter whose conflicts are always rejected, after which the edit is redone. */
const GUARDED = 'offline-guarded'
const LISTS = ['offline-list-0', 'offline-list-1'] as const
const TEXT = 'offline-text'
const REGISTER = 'offline-register'
const GATE = 'offline-gate'
const GATE_RULES = { '/visitors': 'counter', '/lastBy': 'lww' } as const
const ACCOUNT = 'offline-account'
const KEYS = [...COUNTERS, GUARDED, ...LISTS, TEXT, REGISTER, GATE, ACCOUNT]

/** The edits of these are never discarded, so any export may commit them. */
const COUNTED = [...COUNTERS, GUARDED, ...LISTS, GATE]

const POLICIES = new Map<string, Policy>([
  [GUARDED, 'abort'],
  [TEXT, 'text'],
  [REGISTER, 'lww'],
])

/** The expected final state. */
class Expected {
  readonly sums = new Map<string, bigint>(COUNTERS.map((key) => [key, 0n]))
  guarded = 0n
  visitors = 0
  readonly inserted = new Map<string, Set<string>>(LISTS.map((key) => [key, new Set()]))
  readonly removed = new Map<string, Set<string>>(LISTS.map((key) => [key, new Set()]))
  readonly lines = new Set<string>()
  readonly lost = new Set<string>()
}

export class Conflicts implements Workload {
  readonly name = 'conflicts'
  private readonly world: World
  private readonly expected = new Expected()
  private readonly devices: Device[]
  private readonly prunes: boolean
  private lastPlain = 0

  constructor(world: World) {
    this.world = world
    this.prunes = world.random.float() < 0.5
    this.devices = Array.from({ length: DEVICES }, (_, i) => new Device(world, this.expected, i))
  }

  async run(): Promise<void> {
    const [auditor, writer, clerk] = await startWorkers(this.world, 3, 900)
    if (this.prunes) this.shrinkClocks()
    for (const key of [...COUNTERS, GUARDED]) await this.make(writer!, key, 0n)
    for (const key of LISTS) await this.make(writer!, key, [])
    await this.make(writer!, TEXT, 'top\nmiddle\nend')
    await this.make(writer!, GATE, { visitors: 0, lastBy: '' })
    await Promise.all([
      clerk!.loop(PAUSE_MS, () => this.grant(clerk!)),
      ...this.devices.map((device) => device.live()),
      auditor!.loop(PAUSE_MS, () => this.audit(auditor!)),
      writer!.loop(PAUSE_MS, () =>
        writer!.random.float() < 0.7 ? this.write(writer!) : this.renew(writer!),
      ),
    ])
  }

  async verify(): Promise<void> {
    for (const device of this.devices) await device.commitAll()
    const { expected: books, world } = this
    const client = await world.newClient()
    const read = (key: string) =>
      retryUntilOk(world, async () => (await client.get(key, { timeoutMs: 5_000 }))?.value)
    for (const [key, sum] of books.sums) assert.equal(await read(key), sum, key)
    assert.equal(await read(GUARDED), books.guarded, GUARDED)
    assert.equal(((await read(GATE)) as { visitors: number }).visitors, books.visitors, GATE)
    for (const key of LISTS) {
      const removed = books.removed.get(key)!
      const expected = [...books.inserted.get(key)!].filter((element) => !removed.has(element))
      assert.deepEqual([...((await read(key)) as string[])].sort(), expected.sort(), key)
    }
    const lines = ((await read(TEXT)) as string).split('\n')
    const wanted = [...books.lines, 'top', 'middle', 'end']
    assert.deepEqual(lines.sort(), wanted.sort(), TEXT)
    const value = (await read(REGISTER)) as string | undefined
    assert(value === undefined || !books.lost.has(value), `${REGISTER}: ${value} had lost`)
    const options = { limit: 100, timeoutMs: 5_000 }
    const { versions } = await retryUntilOk(world, () => client.history(COUNTERS[0], options))
    versions.slice(0, -1).forEach(({ author, expiry, timestamp }, i) => {
      if (!author.startsWith('tablet-')) return
      assert.equal(expiry, versions[i + 1]!.expiry, `${author} changed the expiry at ${timestamp}`)
    })
  }

  /** The store takes one entry. If a fault loses the proposal, the run does not prune. */
  private shrinkClocks(): void {
    const command = { kind: 'set-settings', changes: { clockActors: DEVICES } } as const
    void this.world.cluster.running[0]?.node.membership.placement
      .propose(command)
      .catch(() => undefined)
  }

  /** Sets or removes the TTL of a counter. A merge of the unchanged value adds nothing. */
  private async renew(writer: Worker): Promise<void> {
    const timeoutMs = writer.timeoutMs()
    const [key] = COUNTERS
    const read = await writer.ask(`read ${key}`, timeoutMs, () =>
      writer.client.get(key, { timeoutMs }),
    )
    if (read.type !== 'ok') return
    const { value, context, expiry } = read.response!
    const options = { context, timeoutMs, ...(expiry === 0 ? { ttlMs: TTL_MS } : {}) }
    await writer.ask(`renew ${key}`, timeoutMs, () => writer.client.put(key, value, options))
  }

  /** A form that stays open for a while, and then grants a role to the owner that it has read. */
  private async grant(clerk: Worker): Promise<void> {
    const timeoutMs = clerk.timeoutMs()
    const read = await clerk.ask(`read ${ACCOUNT}`, timeoutMs, () =>
      clerk.client.get<{ owner: string; admin?: string }>(ACCOUNT, { timeoutMs }),
    )
    if (read.type !== 'ok' || read.response === undefined) return
    const {
      value: { owner, admin = owner },
      context,
    } = read.response
    assert.equal(admin, owner, `${ACCOUNT} has the role of an earlier owner`)
    await this.world.pause(exponential(clerk.random, 4 * PAUSE_MS))
    await clerk.ask(`grant ${owner}`, timeoutMs, () =>
      clerk.client.put(ACCOUNT, { owner, admin }, { context, timeoutMs }).catch(ignoreConflict),
    )
  }

  /** Creates a key if it does not exist. */
  private async make(worker: Worker, key: string, value: AnyValueInput): Promise<void> {
    for (;;) {
      const options = { ifAbsent: true, timeoutMs: 2_000 }
      const ended = await worker.ask(`make ${key}`, 2_000, () =>
        worker.client.put(key, value, options).catch(ignoreConflict),
      )
      if (ended.type === 'ok') return
      await this.world.pause(RETRY_MS)
    }
  }

  /** Checks the sum of all counters, which is constant because amounts move in one commit. */
  private async audit(auditor: Worker): Promise<void> {
    const timeoutMs = 5_000
    const ended = await auditor.ask('sum of the offline counters', timeoutMs, () =>
      auditor.client.transact(
        async (transaction) => {
          const amounts = await Promise.all(COUNTERS.map((key) => transaction.getInt(key)))
          return amounts.reduce<bigint>((sum, amount) => sum + (amount ?? 0n), 0n)
        },
        { timeoutMs },
      ),
    )
    if (ended.type === 'ok') assert.equal(ended.response, 0n, 'the sum of the counters')
  }

  /** An online writer that is unaware of the devices. */
  private async write(writer: Worker): Promise<void> {
    const timeoutMs = writer.timeoutMs()
    const value = `plain-${++this.lastPlain}`
    await writer.ask(`put ${value}`, timeoutMs, () =>
      writer.client.put(REGISTER, value, { timeoutMs }),
    )
  }
}

/** One device: its offline session and its current process. */
class Device {
  private readonly world: World
  private readonly expected: Expected
  private readonly random: SeededRandom
  private readonly name: string
  private clientProcess: ClientProcess | undefined
  private session: OfflineSession
  /** The saved session, from which the next process restarts. */
  private saved: string
  private readonly earlierExports: string[] = []
  /** Lines that the device wants in the text. */
  private readonly ownLines = new Set<string>()
  private edits = 0

  constructor(world: World, expected: Expected, number: number) {
    this.world = world
    this.expected = expected
    this.random = world.random.fork()
    this.name = `tablet-${number}`
    this.session = new OfflineSession({ actor: this.name, ...this.options })
    this.saved = this.session.export()
  }

  private get options() {
    return { wallMicros: () => this.world.cluster.time.nowMs * 1000, random: this.random }
  }

  async live(): Promise<void> {
    try {
      while (this.world.active) {
        await this.world.pause(exponential(this.random, PAUSE_MS * this.world.pace))
        if (this.random.float() < 0.25)
          await this.attempt('fetch', (clientProcess) => this.fetch(clientProcess))
        for (let i = this.random.integer(0, 3); i > 0; i--) this.edit()
        if (this.random.float() < 0.1) this.earlierExports.push(this.session.export())
        const pick = this.random.float()
        if (pick < 0.3) await this.commit()
        else if (pick < 0.4) await this.commit(choose(this.random, [COUNTERS, LISTS, COUNTED]))
        else if (pick < 0.47 && this.earlierExports.length > 0)
          await this.commitCopy(choose(this.random, this.earlierExports))
      }
    } catch (error) {
      this.world.violation(error)
    }
  }

  /** Commits all pending edits, retrying as often as needed. */
  async commitAll(): Promise<void> {
    while (this.session.pending.length > 0) {
      await this.commit()
      await this.world.pause(RETRY_MS)
    }
    for (const text of this.earlierExports.slice(-3)) await this.commitCopy(text)
  }

  // ---- offline

  private edit(): void {
    const { session, random } = this
    const name = `${this.name}-${++this.edits}`
    const pick = random.float()
    if (pick < 0.1) this.count(name)
    else if (pick < 0.17) this.handOver(name)
    else if (pick < 0.4) this.move()
    else if (pick < 0.5) this.guard()
    else if (pick < 0.8) this.editList(choose(random, [...LISTS]), name)
    else if (pick < 0.9) this.addLine(name)
    else if (session.get(REGISTER) !== undefined) {
      session.put(REGISTER, name, { onConflict: 'lww' })
    }
  }

  private move(): void {
    const { session, random, expected } = this
    const [one, two, three] = COUNTERS
    const keys = random.integer(0, 1) === 0 ? ([one, two] as const) : ([two, three] as const)
    if (keys.some((key) => session.get(key) === undefined)) return
    const amount = BigInt(random.integer(1, 9))
    for (const [key, by] of [
      [keys[0], -amount],
      [keys[1], amount],
    ] as const) {
      session.increment(key, by)
      expected.sums.set(key, expected.sums.get(key)! + by)
    }
  }

  private count(name: string): void {
    if (this.session.get(GATE) === undefined) return
    const patch = [
      { op: 'increment', path: '/visitors', value: 1 },
      { op: 'replace', path: '/lastBy', value: name },
    ] as const
    this.session.patch(GATE, patch, { merge: GATE_RULES })
    this.expected.visitors++
  }

  private handOver(owner: string): void {
    if (this.session.get(ACCOUNT) !== undefined) this.session.delete(ACCOUNT)
    this.session.put(
      ACCOUNT,
      { owner },
      choose(this.random, [{}, { ttlMs: 100 }, { ttlMs: 2_000 }]),
    )
  }

  private guard(): void {
    if (this.session.get(GUARDED) === undefined) return
    this.session.increment(GUARDED, 1n, { onConflict: 'abort' })
    this.expected.guarded += 1n
  }

  private editList(key: string, name: string): void {
    const { session, random, expected } = this
    const list = session.get(key) as readonly string[] | undefined
    if (list === undefined) return
    if (list.length > 0 && random.float() < 0.4) {
      const element = choose(random, [...list])
      session.listRemove(key, [element])
      expected.removed.get(key)!.add(element)
      return
    }
    if (random.integer(0, 1) === 0) session.listAppend(key, [name])
    else session.listPrepend(key, [name])
    expected.inserted.get(key)!.add(name)
  }

  private addLine(name: string): void {
    if (this.session.get(TEXT) === undefined) return
    this.ownLines.add(name)
    this.expected.lines.add(name)
    this.putLines()
  }

  /** Inserts each of its own lines that is missing from the text at a random position. */
  private putLines(): void {
    const lines = (this.session.get(TEXT) as string).split('\n')
    const missing = [...this.ownLines].filter((line) => !lines.includes(line))
    if (missing.length === 0) return
    for (const line of missing) lines.splice(this.random.integer(0, lines.length), 0, line)
    this.session.put(TEXT, lines.join('\n'), { onConflict: 'text' })
  }

  // ---- online

  private async commitCopy(text: string): Promise<void> {
    const copy = OfflineSession.import(text, this.options)
    await this.attempt('commit a copy', async ({ client }) => {
      const results = await copy.commit(client, {
        keys: pendingAmong(copy, COUNTED),
        timeoutMs: 2_000,
      })
      return `${results.length} keys`
    })
  }

  private async commit(some?: readonly string[]): Promise<void> {
    const { session } = this
    const ended = await this.attempt('commit', async (clientProcess) => {
      const timeoutMs = choose(this.random, [200, 1_000, 5_000])
      const register = session.get(REGISTER)
      const wasInDoubt = session.pending.some(({ inDoubt }) => inDoubt)
      const committing = session.commit(clientProcess.client, {
        timeoutMs,
        ...(this.random.float() < 0.5 && { resolve: (it) => this.answer(it, clientProcess) }),
        ...(some && { keys: pendingAmong(session, some) }),
      })
      if (this.random.float() < 0.2) {
        this.count(`${this.name}-${++this.edits}`)
        this.saved = session.export()
      }
      const results = await committing
      for (const { key, outcome } of results) {
        if (key === REGISTER && outcome === 'LOST' && !wasInDoubt) {
          this.expected.lost.add(register as string)
        }
      }
      return results.map(({ key, outcome }) => `${key} ${String(outcome)}`).join()
    })
    if (isConflict(ended)) {
      const keys = ended.details.conflicts.map(({ key, reason, relation, detail }) => {
        this.world.trace.record('conflict', 0, 0, 0, `${key} ${relation} ${reason}`)
        const policy = POLICIES.get(key)
        assert(policy !== 'lww' || reason === 'UNKNOWN_CONTEXT', `${key}: ${reason}`)
        assert(reason !== 'POLICY_ABORT' || policy === 'abort', `${key}: ${reason}`)
        assert(detail?.kind !== 'unknown' || key === ACCOUNT, `${key}: ${JSON.stringify(detail)}`)
        assert(!key.startsWith('offline-counter'), `${key}: increments conflict with ${reason}`)
        return key
      })
      await this.attempt('settle conflicts', (clientProcess) =>
        this.resolveConflicts(clientProcess, keys),
      )
    }
  }

  /** The user thinks, and may count a visitor meanwhile. */
  private async answer(conflict: OfflineConflict, from: ClientProcess): Promise<OfflineAnswer> {
    const { key, theirs, mine, reason } = conflict
    const { session, random, world } = this
    world.trace.record('question', 0, 0, 0, `${key} ${reason}`)
    await world.pause(exponential(random, PAUSE_MS / 5))
    if (from.isOver || random.float() < 0.1) return { action: 'later' }
    if (random.float() < 0.2) {
      this.count(`${this.name}-${++this.edits}`)
      this.saved = session.export()
    }
    if (key === ACCOUNT) return { action: choose(random, ['theirs', 'delete'] as const) }
    if (key !== TEXT) return { action: 'redo' }
    const lines = [theirs, mine].flatMap((text) => (text as string).split('\n'))
    return { action: 'put', value: [...new Set(lines)].join('\n') }
  }

  /**
   * Resolves conflicts as a user would: redoes changes to numbers and lists, and inserts its lines
   * into the current text.
   */
  private async resolveConflicts(
    clientProcess: ClientProcess,
    keys: readonly string[],
  ): Promise<string> {
    const options = { timeoutMs: 2_000 }
    const again = keys.filter((key) => key !== TEXT && key !== ACCOUNT)
    if (again.length > 0) await this.session.redo(clientProcess.client, again, options)
    if (keys.includes(ACCOUNT))
      await this.session.takeTheirs(clientProcess.client, [ACCOUNT], options)
    if (keys.includes(TEXT)) {
      await this.session.takeTheirs(clientProcess.client, [TEXT], options)
      this.putLines()
    }
    return keys.join()
  }

  private async fetch({ client }: ClientProcess): Promise<string> {
    await this.session.fetch(client, KEYS, { timeoutMs: 2_000 })
    return 'taken along'
  }

  /**
   * Makes a request with the current process. If that crashes, the next one restores the saved
   * session.
   */
  private async attempt(
    what: string,
    request: (clientProcess: ClientProcess) => Promise<string>,
  ): Promise<unknown> {
    const { trace } = this.world
    trace.record('device', 0, 0, 0, `${this.name}: ${what}`)
    this.saved = this.session.export()
    if (this.clientProcess === undefined || this.clientProcess.isOver) {
      this.clientProcess = await this.world.newClientProcess(this.name)
    }
    const { clientProcess } = this
    try {
      const response = await clientProcess.during(() => request(clientProcess))
      trace.record('device ok', 0, 0, 0, `${this.name}: ${response}`)
      return undefined
    } catch (error) {
      trace.record('device not', 0, 0, 0, `${this.name}: ${String(error)}`)
      if (error instanceof ClientCrashed) {
        this.session = OfflineSession.import(this.saved, this.options)
        return undefined
      }
      if (!(error instanceof RingKvError) || ['INTERNAL', 'RECEIPT_EXPIRED'].includes(error.code))
        throw error
      return error
    }
  }
}

function ignoreConflict(error: unknown): void {
  if (!isConflict(error)) throw error
}

/** A session refuses the keys that it has not fetched yet. */
function pendingAmong(session: OfflineSession, keys: readonly string[]): string[] {
  return keys.filter((key) => session.pending.some((edit) => edit.key === key))
}
