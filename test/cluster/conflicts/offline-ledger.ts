/**
 * A seeded history of offline devices, checked against a ledger of its own. Every edit adds a
 * unique token or power of 4, so the stored values show how often it has counted. Requests are lost
 * or arrive late, responses are lost, sessions crash and fork, clocks jump, and an office empties
 * and deletes some keys. In the end every export that was ever saved is committed, and each edit
 * must have counted once, without a refusal.
 */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import { OfflineSession, type Client } from '../../../src/client/api/client.ts'
import { isConflict, outcomeUnknown } from '../../../src/client/wire/errors.ts'

const HOUR_MICROS = 3.6e9
/** Their powers of 4 add up to a safe integer. */
const EDITS_PER_KEY = 26
/** After these, the guide's application tries again later. */
const TRANSIENT = ['RETRY', 'OUTCOME_UNKNOWN', 'NO_QUORUM', 'DEADLINE', 'OVERLOADED']

const digits = (sum: bigint | number): number[] =>
  Array.from(sum.toString(4))
    .reverse()
    .flatMap((count, token) => Array.from({ length: Number(count) }, () => token))
const increment = (path: string, value: number) => [{ op: 'increment', path, value }]
const COUNTER = { add: (to, key, token) => to.increment(key, 4 ** token), tokens: digits }
const LIST = {
  add: (to, key, token) => to.listAppend(key, [String(token)]),
  tokens: (value) => value.map(Number),
}
const DOCUMENT = {
  add: (to, key, token) => to.patch(key, increment('/sum', 4 ** token)),
  tokens: (value) => digits(value.sum ?? 0),
}

/** For each kind of key: the edit that adds a token, and the tokens of a value. */
export const KINDS = {
  counter: COUNTER,
  list: LIST,
  document: DOCUMENT,
  // The office takes the values of these away.
  'taken counter': COUNTER,
  'taken list': LIST,
  'taken document': DOCUMENT,
  'put list': { ...LIST, put: (value = [], token) => [...value, String(token)] },
  'put document': {
    add: (to, key, token) => to.mergePatch(key, { [`t${token}`]: token }),
    put: (value = { padding: 'x'.repeat(300) }, token) => ({ ...value, [`t${token}`]: token }),
    tokens: (value) => Object.values(value).filter((each) => typeof each === 'number'),
  },
}

export interface Environment {
  readonly office: Client
  /** Each with an actor. */
  readonly devices: readonly Client[]
  readonly nowMicros: () => number
  /** Lets some time pass, and now and then so much that deleted keys are collected. */
  readonly wait: (random: SeededRandom) => Promise<void>
}

interface Device {
  readonly kv: Client
  readonly sessions: OfflineSession[]
  readonly exports: string[]
  offset: number
}

export class Ledger {
  /** How often each event has happened. */
  readonly counts: Record<string, number> = {}
  private readonly environment: Environment
  private readonly random: SeededRandom
  private readonly keys
  private readonly devices: Device[]
  private readonly lateRequests: (() => Promise<unknown>)[] = []

  constructor(environment: Environment, seed: number) {
    this.environment = environment
    this.random = new SeededRandom(seed)
    this.keys = Object.keys(KINDS).map((name) => {
      return { ...KINDS[name], name, key: `${name} ${seed}`, made: 0 }
    })
    this.devices = environment.devices.map((kv) => ({ kv, sessions: [], exports: [], offset: 0 }))
  }

  get names(): string[] {
    return this.keys.map(({ key }) => key)
  }

  /** Adds a token to a key that has room for one. */
  async edit(to): Promise<void> {
    const item = this.pick(this.keys)
    if (item.made === EDITS_PER_KEY) return
    const { key, put, add } = item
    const token = item.made++
    this.count('edits')
    if (to === this.environment.office) await this.once((tx) => add(tx, key, token))
    else if (put && this.random.float() < 0.7) to.put(key, put(to.get(key), token))
    else add(to, key, token)
  }

  /** @param exports for each device, the export that it starts from */
  async run(steps: number): Promise<void> {
    for (const device of this.devices) {
      const session = this.open(device, undefined)
      await this.untilDone(() => session.fetch(device.kv, this.names))
      device.sessions.push(session)
      device.exports.push(session.export())
    }
    for (let step = 0; step < steps; step++) await this.step(this.pick(this.devices))
    const all = this.devices.flatMap((device) => device.exports.map((text) => ({ device, text })))
    while (all.length > 0) {
      const { device, text } = all.splice(this.random.integer(0, all.length - 1), 1)[0]!
      await this.sync(device.kv, this.open(device, text))
    }
    for (const send of this.lateRequests.splice(0)) await send()
    await this.verify()
  }

  /** Commits as the guide says. Any error but a transient one or a conflict is a refusal. */
  async sync(kv: Client, session: OfflineSession): Promise<void> {
    for (let round = 0; session.pending.length > 0; round++) {
      assert.ok(round < 5, 'the conflicts do not end')
      await this.untilDone(() => this.commit(kv, session, {}))
    }
  }

  async verify(): Promise<void> {
    const { office } = this.environment
    for (const { key, tokens, made } of this.keys) {
      const [value, taken] = await this.untilDone(() =>
        office.transact((tx) => Promise.all([tx.get(key), tx.getList(`from ${key}`)])),
      )
      const found = [...(value ? tokens(value.value) : []), ...(taken ?? []).map(Number)]
      const expected = Array.from({ length: made }, (_, token) => token)
      assert.deepEqual({ [key]: found.sort((a, b) => a - b) }, { [key]: expected })
    }
  }

  private async step(device: Device): Promise<void> {
    const { random, environment } = this
    const { kv, sessions, exports } = device
    const at = random.integer(0, sessions.length - 1)
    const session = sessions[at]!
    const save = (): unknown => exports.push(session.export())
    const some = this.names.filter(() => random.float() < 0.5)
    const steps = {
      edit: () => this.edit(session).then(save),
      'edit of the office': () => this.edit(environment.office),
      commit: () => this.commit(kv, session, {}).then(save),
      'partial commit': () => this.commit(kv, session, { keys: some }),
      'lost request': () => this.commitLosing('request', kv, session),
      'lost response': () => this.commitLosing('response', kv, session),
      'late request': () => this.lateRequests.shift()?.(),
      'edit during a commit': () =>
        Promise.all([this.commit(kv, session, {}), this.edit(session).then(save)]),
      redo: () => session.redo(kv, some).then(save),
      fetch: () => session.fetch(kv, some),
      crash: () => (sessions[at] = this.open(device, exports.at(-1))),
      fork: () => (sessions[random.integer(0, 1)] = this.open(device, this.pick(exports))),
      'clock jump': () => (device.offset = this.pick([-HOUR_MICROS, 0, HOUR_MICROS])),
      take: () => this.take(),
      wait: () => environment.wait(random),
    }
    const name = this.pick([...Array<string>(8).fill('edit'), ...Object.keys(steps)])
    this.count(name)
    try {
      await steps[name]()
    } catch (error) {
      if (!TRANSIENT.includes(error.code)) throw error
      this.count(error.code)
    }
  }

  private async commit(kv: Client, session: OfflineSession, options: object): Promise<void> {
    try {
      for (const { outcome } of await session.commit(kv, options)) this.count(outcome ?? 'repeated')
    } catch (error) {
      if (!isConflict(error)) throw error
      const { conflicts } = error.details
      // Tokens always merge, unless the office has deleted the value.
      for (const { key, reason } of conflicts)
        assert.match(key, /^(taken|put)/, `${key}: ${reason}`)
      this.count('conflict')
      await session.redo(kv, conflicts)
    }
  }

  /** A request that is lost arrives later. */
  private commitLosing(what: string, { core }: Client, session: OfflineSession): Promise<void> {
    const giveUp = new AbortController()
    const invoke = async (invocation, deadlineMs, signal, decode) => {
      if (invocation.kind !== 'transaction')
        return core.invoke(invocation, deadlineMs, signal, decode)
      const send = (): Promise<unknown> => {
        const until = core.deadline({})
        const header = core.newHeader(until)
        const request = { transact: { ...invocation.request.transact, header } }
        return core.invoke({ ...invocation, header, request }, until, undefined, decode).then(
          () => this.count(`stored after a lost ${what}`),
          (error: unknown) => this.count(`refused with ${error.code}`),
        )
      }
      core.dispatcher.ids.acknowledge(invocation.header.id)
      if (what === 'request') this.lateRequests.push(send)
      else await send()
      giveUp.abort()
      throw outcomeUnknown({ id: invocation.header.id, keys: invocation.keys }, 'a message is lost')
    }
    const losing = { core: Object.create(core, { invoke: { value: invoke } }) } as never
    return this.commit(losing, session, { signal: giveUp.signal })
  }

  /** Moves the tokens of a key to the office's own list, and deletes the key. */
  private async take(): Promise<void> {
    const { key, tokens } =
      this.pick(this.keys.filter(({ name }) => name.startsWith('taken'))) ?? {}
    if (key === undefined) return
    await this.once(async (tx) => {
      const entry = await tx.get(key)
      if (entry) tx.listAppend(`from ${key}`, tokens(entry.value).map(String))
      tx.delete(key)
    })
  }

  /** Runs a transaction of the office exactly once. */
  private once(body): Promise<void> {
    const marker = `done ${this.names[0]} ${this.count('transactions')}`
    return this.untilDone(() =>
      this.environment.office.transact(async (tx) => {
        if ((await tx.get(marker)) !== undefined) return
        tx.put(marker, 1)
        await body(tx)
      }),
    )
  }

  private async untilDone<Result>(call: () => Promise<Result>): Promise<Result> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await call()
      } catch (error) {
        if (!TRANSIENT.includes(error.code) || attempt === 20) throw error
      }
    }
  }

  private open(device: Device, text: string | undefined): OfflineSession {
    const wallMicros = (): number => this.environment.nowMicros() + device.offset
    const options = { wallMicros, random: this.random }
    return text ? OfflineSession.import(text, options) : device.kv.offlineSession(options)
  }

  private count(event: string): number {
    return (this.counts[event] = (this.counts[event] ?? 0) + 1)
  }

  private pick<Item>(items: readonly Item[]): Item {
    return items[this.random.integer(0, Math.max(0, items.length - 1))]!
  }
}
