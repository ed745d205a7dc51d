/**
 * Editing without a connection (docs/design/04-versions-and-conflicts.md "A context", "Inside a
 * transaction"). A session keeps the versions that it has read, applies the program's edits to
 * them, and later sends all edits in one atomic commit. Whatever others have done meanwhile is
 * merged key by key, or the whole commit is refused with every key explained; then the program
 * takes up the stored version, or makes its edits again on top of it, and commits once more.
 *
 * A session is plain data between calls: `export` it whenever it should survive,
 * `OfflineSession.import` it in the next run, with or without a connection. Every edit is dated by
 * the session's actor, and the store knows by these dates what it has: a commit whose answer was
 * lost may simply be repeated, also by another run of the program, and nothing happens twice.
 *
 * One actor, one session at a time: two devices need two actors. A session belongs to the first
 * cluster that it is used with; with a client of another one its calls throw `WRONG_CLUSTER`.
 */
import { systemClock } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import { keyBytes, keyString, keyText, type Key } from '../../base/ids.ts'
import { actorProblem } from '../../versions/actor.ts'
import type { Policy, WriteOutcome } from '../../versions/version.ts'
import type { Client } from '../api/client.ts'
import { isOutcomeUnknown } from '../wire/errors.ts'
import { keyspaceName, shownKeyspace, toKey, type KeyInput } from '../wire/keys.ts'
import { KnownKeys } from '../api/known-keys.ts'
import { expiryAfter, type Operation } from '../api/operations.ts'
import { encodePolicy, invalid, type CallOptions } from '../api/options.ts'
import type { OneShotResult } from '../api/transact.ts'
import { checkTexts, toInt, typedScalar, typedValue, untypedValue } from '../wire/values.ts'
import type { ScalarInput, Value, ValueInput } from '../wire/values.ts'
import { OfflineClock } from './offline-clock.ts'
import { readVersions } from './offline-fetch.ts'
import { fromJson, toJson, type OfflineState } from './offline-json.ts'
import {
  dotFloor,
  edited,
  freshKey,
  isInDoubt,
  missingIn,
  redated,
  redone,
  sending,
  settled,
  type OfflineKeyState,
  type OfflineOperation,
  type OfflineVersion,
} from './offline-key.ts'

interface KeyspaceOption {
  /** Default that of the session. */
  readonly keyspace?: string
}

export interface FetchOptions extends CallOptions, KeyspaceOption {}

export interface OfflineEditOptions extends KeyspaceOption {
  /** How to resolve a conflict on this key; default: that of the commit. */
  readonly onConflict?: Policy
}

export interface OfflinePutOptions extends OfflineEditOptions {
  /** The value disappears after this many milliseconds. Default: never. */
  readonly ttlMs?: number
}

/** `timeoutMs` is that of the commit, and once more that of the read after it. */
export interface OfflineCommitOptions extends CallOptions {
  /** How to resolve conflicts on keys whose edits do not say; default: the keyspaces' policies. */
  readonly onConflict?: Policy
}

/** What became of one key's edit. */
export interface OfflineResult {
  readonly keyspace: string
  /** As text; `0x…` where the bytes are no UTF-8. */
  readonly key: string
  /** `undefined`: it was committed, and the answer that said how was lost. */
  readonly outcome: WriteOutcome | undefined
  /**
   * What the key holds now, as read after the commit, or as the commit told if that read failed.
   */
  readonly value: Value | undefined
}

export interface OfflineOptions {
  /** Name under which this device edits, at most 64 bytes. No other device may use it. */
  readonly actor: string
  /** Keyspace of calls that name none. Default `default`. */
  readonly keyspace?: string
  /** The device's clock, microseconds since 1970. Default: the system's. */
  readonly wallMicros?: () => number
}

/** A key with an edit that is not committed. */
export interface PendingEdit {
  readonly keyspace: string
  readonly key: string
  readonly value: Value | undefined
  /** A commit with it, or with a part of it, was begun, and how that ended is not known. */
  readonly inDoubt: boolean
}

const CALL = { timeoutMs: 1, signal: 1 }
const EDIT = { keyspace: 1, onConflict: 1 }
const SESSION_KEYS = new KnownKeys<OfflineOptions>('the options of an offline session', {
  actor: 1,
  keyspace: 1,
  wallMicros: 1,
})
const FETCH_KEYS = new KnownKeys<FetchOptions>('the options of fetch', { ...CALL, keyspace: 1 })
const PUT_KEYS = new KnownKeys<OfflinePutOptions>('the options of an offline put', {
  ...EDIT,
  ttlMs: 1,
})
const EDIT_KEYS = new KnownKeys<OfflineEditOptions>('the options of an offline edit', EDIT)
const COMMIT_KEYS = new KnownKeys<OfflineCommitOptions>('the options of commit', {
  ...CALL,
  onConflict: 1,
})

export class OfflineSession {
  readonly actor: string
  private readonly keyspace: string
  private readonly clock: OfflineClock
  private readonly keys: Map<string, OfflineKeyState>
  private clusterId: string | undefined

  constructor(options: OfflineOptions, state?: OfflineState) {
    SESSION_KEYS.warn(options)
    const { actor, wallMicros = systemWallMicros } = options
    const problem = actorProblem(actor)
    if (problem !== undefined) throw invalid(problem)
    this.actor = actor
    this.keyspace = spelling(options.keyspace ?? '')
    this.clock = new OfflineClock(wallMicros, state?.clock)
    const keys = state?.keys ?? []
    this.keys = byIdentity(keys)
    this.clusterId = state?.clusterId
  }

  /** The session that `export` gave. Throws `INVALID_ARGUMENT` for anything else. */
  static import(text: string, options: Pick<OfflineOptions, 'wallMicros'> = {}): OfflineSession {
    const state = fromJson(text)
    const { actor, keyspace } = state
    return new OfflineSession({ ...options, actor, keyspace }, state)
  }

  /** All of it as JSON. Keep it after every change that must survive, and before a commit. */
  export(): string {
    const keys = [...this.keys.values()]
    const { actor, keyspace, clusterId } = this
    return toJson({ actor, keyspace, clusterId, clock: this.clock.state, keys })
  }

  // ---- taking along -----------------------------------------------------------------------------

  /**
   * Reads keys as of one moment, and takes them along. A key with an edit that is not committed
   * keeps both the edit and the version that it is based on.
   */
  async fetch(kv: Client, keys: readonly KeyInput[], options: FetchOptions = {}): Promise<void> {
    for (const { id, fresh } of await this.read(kv, keys, options)) {
      if (this.keys.get(id)?.edit === undefined) this.keys.set(id, fresh)
    }
  }

  /** Drops the edits of keys, and goes on from the stored versions. */
  async takeTheirs(
    kv: Client,
    keys: readonly KeyInput[],
    options: FetchOptions = {},
  ): Promise<void> {
    for (const { id, fresh } of await this.read(kv, keys, options)) this.keys.set(id, fresh)
  }

  /**
   * Goes on from the stored versions, and makes the edits of keys again on top of them: increments
   * add to the new number, list edits go into the new list, a put or delete replaces whatever there
   * is. An edit that the store has already is not made twice. Look at the result before the commit.
   * Throws `TYPE_MISMATCH` or `OVERFLOW` where an edit does not fit any more; that key stays as it
   * is.
   */
  async redo(kv: Client, keys: readonly KeyInput[], options: FetchOptions = {}): Promise<void> {
    for (const { id, fresh } of await this.read(kv, keys, options)) {
      const state = this.keys.get(id)
      if (state?.edit === undefined) this.keys.set(id, fresh)
      else {
        const missing = missingIn(fresh.read, this.actor, state)
        const date = (floor: number): number => this.clock.date(floor)
        this.keys.set(id, redone(state, fresh.read, missing, date))
      }
    }
  }

  // ---- editing, without a connection ------------------------------------------------------------

  /**
   * The value here and now, own edits included; `undefined` if there is none, or the key was not
   * taken along.
   */
  get(key: KeyInput, options: KeyspaceOption = {}): Value | undefined {
    return untypedValue(this.keys.get(idOf(this.keyspaceOf(options), toKey(key)))?.value)
  }

  /** Sets the value. A key that was not taken along is believed not to exist. */
  put(key: KeyInput, value: ValueInput, options: OfflinePutOptions = {}): void {
    const { ttlMs } = options
    const expiry = ttlMs === undefined ? 0 : expiryAfter(ttlMs, this.clock.now())
    checkTexts(value, toKey(key))
    this.edit(key, { op: 'put', value: typedValue(value), expiry }, options)
  }

  /** Removes the value. */
  delete(key: KeyInput, options: OfflineEditOptions = {}): void {
    this.edit(key, { op: 'delete' }, options)
  }

  /** Adds to an int, from 0 if there is none. */
  increment(key: KeyInput, by: bigint | number = 1n, options: OfflineEditOptions = {}): void {
    this.edit(key, { op: 'increment', by: toInt(by) }, options)
  }

  /** Adds elements at the end of a list. */
  listAppend(
    key: KeyInput,
    elements: readonly ScalarInput[],
    options: OfflineEditOptions = {},
  ): void {
    checkTexts(elements, toKey(key))
    this.edit(key, { op: 'append', elements: elements.map(typedScalar) }, options)
  }

  /** Adds elements at the front of a list, in the order given. */
  listPrepend(
    key: KeyInput,
    elements: readonly ScalarInput[],
    options: OfflineEditOptions = {},
  ): void {
    checkTexts(elements, toKey(key))
    this.edit(key, { op: 'prepend', elements: elements.map(typedScalar) }, options)
  }

  /** Removes every element equal to one of those given. */
  listRemove(
    key: KeyInput,
    elements: readonly ScalarInput[],
    options: OfflineEditOptions = {},
  ): void {
    checkTexts(elements, toKey(key))
    this.edit(key, { op: 'remove', elements: elements.map(typedScalar) }, options)
  }

  /** The edits that are not committed. */
  get pending(): readonly PendingEdit[] {
    return [...this.keys.values()].flatMap((state) => {
      const { keyspace, key, value, edit } = state
      if (edit === undefined) return []
      const inDoubt = isInDoubt(state)
      return [{ keyspace, key: keyString(key), value: untypedValue(value), inDoubt }]
    })
  }

  // ---- committing -------------------------------------------------------------------------------

  /**
   * Writes all edits at once: on every key it is applied or merged with what others did, or nothing
   * happens and the error (`CONFLICT`, see `isConflict`) explains every key that could not be
   * resolved. Then `redo` or `takeTheirs` those, and commit again. With `OUTCOME_UNKNOWN`, and
   * whenever it is not known how a commit ended, commit again: no edit happens twice. `CLOCK_AHEAD`
   * means that the device's clock had run ahead, and that the edits have new dates now. If the
   * program keeps exports, export again, then commit again: the store recognizes edits by their
   * dates.
   *
   * `kv` must be connected with this session's actor. Afterwards the session has the newest
   * versions and can go on.
   */
  async commit(kv: Client, options: OfflineCommitOptions = {}): Promise<readonly OfflineResult[]> {
    COMMIT_KEYS.warn(options)
    this.checkActor(kv)
    this.bindTo(kv)
    const before = new Map([...this.keys].filter(([, { edit }]) => edit !== undefined))
    if (before.size === 0) return []
    this.clock.heard(kv.core.dispatcher.clusterClock.now())
    const batch = [...before].map(([id, state]) => ({ id, state: sending(state) }))
    for (const { id, state } of batch) this.keys.set(id, state)
    const answer = await this.send(kv, batch, before, options)
    batch.forEach(({ id, state }, at) => {
      const result = answer.results?.[at]
      const isMerged = result?.kind === 'written' && result.outcome === 'MERGED'
      const told = isMerged ? typedValue(result.value) : state.value
      this.keys.set(id, settled(this.keys.get(id)!, state, told))
    })
    await this.refresh(kv, batch, options)
    return batch.map(({ id, state }, at) => {
      const result = answer.results?.[at]
      const { keyspace, key } = state
      const outcome = result?.kind === 'written' ? result.outcome : undefined
      return {
        keyspace,
        key: keyString(key),
        outcome,
        value: untypedValue(this.keys.get(id)!.value),
      }
    })
  }

  private async send(
    kv: Client,
    batch: readonly Sending[],
    before: ReadonlyMap<string, OfflineKeyState>,
    options: OfflineCommitOptions,
  ): Promise<OneShotResult> {
    const then = batch.map(({ state }) => operationOf(state, options.onConflict))
    try {
      return await kv.transactOnce({ then }, callOptions(options))
    } catch (error) {
      // It is certain that nothing has happened, so no dot of this commit has reached the store.
      if (error instanceof RingKvError && !isOutcomeUnknown(error)) {
        for (const { id } of batch) {
          const state = this.keys.get(id)!
          this.keys.set(id, { ...state, sent: before.get(id)!.sent })
        }
        if (error.code === 'CLOCK_AHEAD') this.dateAnew(kv.core.dispatcher.clusterClock.now())
      }
      throw error
    }
  }

  private dateAnew(now: number): void {
    this.clock.heard(now)
    this.clock.setBack(now)
    for (const [id, state] of this.keys) this.keys.set(id, redated(state, now))
  }

  /**
   * Reads the newest versions of the committed keys. If that fails, the session goes on from what
   * it knows.
   */
  private async refresh(
    kv: Client,
    batch: readonly Sending[],
    options: CallOptions,
  ): Promise<void> {
    const targets = batch.map(({ state }) => state)
    try {
      for (const version of await readVersions(kv.core, targets, callOptions(options))) {
        const { keyspace, key, read } = version
        const id = idOf(keyspace, key)
        // Edits that were made while it was read go on from the version before.
        if (this.keys.get(id)?.edit === undefined) this.keys.set(id, freshKey(keyspace, key, read))
      }
    } catch (error) {
      // The commit has happened: an abort must not report it as failed.
      if (!(error instanceof RingKvError) && options.signal?.aborted !== true) throw error
    }
  }

  // ---- details ----------------------------------------------------------------------------------

  private edit(keyInput: KeyInput, operation: OfflineOperation, options: OfflineEditOptions): void {
    const optionKeys = operation.op === 'put' ? PUT_KEYS : EDIT_KEYS
    optionKeys.warn(options)
    const { onConflict } = options
    if (onConflict !== undefined) encodePolicy(onConflict)
    const key = toKey(keyInput)
    const keyspace = this.keyspaceOf(options)
    const id = idOf(keyspace, key)
    const known = this.keys.get(id)
    if (known === undefined && operation.op !== 'put') {
      throw invalid(`"${keyText(key)}" was not taken along: fetch it while there is a connection`)
    }
    const state = known ?? freshKey(keyspace, key, NOTHING)
    const date = this.clock.date(dotFloor(state))
    this.keys.set(id, edited(state, { ...operation, date }, onConflict))
  }

  private async read(
    kv: Client,
    keys: readonly KeyInput[],
    options: FetchOptions,
  ): Promise<{ id: string; fresh: OfflineKeyState }[]> {
    FETCH_KEYS.warn(options)
    this.bindTo(kv)
    const keyspace = this.keyspaceOf(options)
    const targets = keys.map((key) => ({ keyspace, key: toKey(key) }))
    const versions = await readVersions(kv.core, targets, callOptions(options))
    this.clock.heard(kv.core.dispatcher.clusterClock.now())
    return versions.map(({ key, read }) => {
      return { id: idOf(keyspace, key), fresh: freshKey(keyspace, key, read) }
    })
  }

  private keyspaceOf({ keyspace }: KeyspaceOption): string {
    return keyspace === undefined ? this.keyspace : spelling(keyspace)
  }

  private bindTo(kv: Client): void {
    kv.core.checkCluster('the offline session', this.clusterId)
    this.clusterId ??= kv.clusterId
  }

  private checkActor(kv: Client): void {
    const { actor } = kv.core.defaults
    if (actor === this.actor) return
    throw invalid(
      `the edits are those of "${this.actor}", and the connection is ` +
        `${actor === '' ? "nobody's" : `that of "${actor}"`}: connect with actor "${this.actor}"`,
    )
  }
}

interface Sending {
  readonly id: string
  readonly state: OfflineKeyState
}

const NOTHING: OfflineVersion = {
  timestamp: 0,
  value: undefined,
  context: new Uint8Array(0),
  expiry: 0,
}

/**
 * The value as it is now, with the date of its last edit: the store compares it with what others
 * did.
 */
function operationOf(state: OfflineKeyState, policy: Policy | undefined): Operation {
  const { keyspace, key, read, value, expiry, sent, edit } = state
  const onConflict = edit!.onConflict ?? policy
  const compared = {
    keyspace,
    key: keyBytes(key),
    ownDots: sent,
    ...(read.context.length === 0 ? {} : { context: read.context }),
    ...(onConflict === undefined ? {} : { onConflict }),
  }
  return value === undefined
    ? { op: 'delete', ...compared }
    : { op: 'put', value: untypedValue(value), expiry, ...compared }
}

function callOptions({ timeoutMs, signal }: CallOptions): CallOptions {
  return {
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
    ...(signal === undefined ? {} : { signal }),
  }
}

/**
 * Older exports may hold one key under two spellings of its keyspace. Throws where both have an
 * edit.
 */
function byIdentity(keys: readonly OfflineKeyState[]): Map<string, OfflineKeyState> {
  const known = new Map<string, OfflineKeyState>()
  for (const each of keys) {
    const state = { ...each, keyspace: spelling(each.keyspace) }
    const id = idOf(state.keyspace, state.key)
    const other = known.get(id)
    if (other?.edit !== undefined && state.edit !== undefined) {
      throw invalid(`this session holds two edits of "${keyText(state.key)}" in one keyspace`)
    }
    if (other?.edit === undefined) known.set(id, state)
  }
  return known
}

/** The one spelling of a keyspace's name in a session and its exports. */
function spelling(keyspace: string): string {
  return shownKeyspace(keyspaceName(keyspace))
}

function idOf(keyspace: string, key: Key): string {
  return `${keyspace}\0${key}`
}

function systemWallMicros(): number {
  return systemClock.wallMicros()
}
