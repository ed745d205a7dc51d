/**
 * Offline editing on top of version vectors. A session caches the versions that it has read,
 * applies the program's edits locally, and later sends all edits in one atomic commit. Concurrent
 * changes by other clients are merged key by key, or the whole commit is rejected with an
 * explanation per key. The program then adopts the stored version or rebases its edits onto it, and
 * commits again.
 *
 * Between calls a session is plain data, which `export` and `OfflineSession.import` persist. Every
 * edit carries a timestamp of the session's actor, by which the store deduplicates it: a commit
 * whose response was lost can be repeated, even by a later run of the program.
 *
 * Two devices need two actors. One device may have several sessions, whose edits of the same key
 * conflict instead of merging. A session is bound to the first cluster that it is used with.
 */
import { systemClock } from '../../../base/clock.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { keyString, keyText } from '../../../base/ids.ts'
import { quoted } from '../../../base/printable.ts'
import { actorProblem } from '../../../versions/actor.ts'
import type { Value as TypedValue } from '../../../versions/value.ts'
import type { Policy, WriteOutcome } from '../../../versions/version.ts'
import type { ClientCore } from '../client-core.ts'
import { isOutcomeUnknown } from '../../wire/errors.ts'
import { keyspaceName, shownKeyspace, toKey, type KeyInput } from '../../wire/keys.ts'
import { documentEdit, encodeRules, type PatchOperation } from '../options/document-options.ts'
import type { JsonData } from '../../wire/documents.ts'
import { expectJson } from '../../wire/entries.ts'
import { KnownKeys } from '../options/known-keys.ts'
import { refuseTransaction } from '../options/transaction-option.ts'
import { expiryAfter } from '../writes/operations.ts'
import { encodePolicy, type CallOptions, type MergeRules } from '../options/options.ts'
import type { OperationResult } from '../transactions/transact-once.ts'
import type { KeyName } from '../transactions/wanted-keys.ts'
import {
  checkElements,
  checkTexts,
  toInt,
  typedScalar,
  typedValue,
  untypedValue,
  type AnyValueInput,
  type ScalarInput,
  type Value,
} from '../../wire/values.ts'
import { OfflineClock } from './offline-clock.ts'
import { sendEdits, type SentEdits } from './offline-commit.ts'
import {
  findUnexpired,
  operationsToRedo,
  revocableExpiry,
  valueAt,
  withExpiry,
  withoutExpiry,
} from './offline-expiry.ts'
import { readVersions } from './offline-fetch.ts'
import { toJson, type OfflineState } from './offline-json.ts'
import {
  greatestDot,
  edited,
  exported,
  freshKey,
  isInDoubt,
  idOf,
  imported,
  withClampedDates,
  rebased,
  markSent,
  afterCommit,
  type OfflineKeyState,
  type OfflineOperation,
  type OfflineVersion,
} from './offline-key.ts'
import { onCommitted, readCommitted } from './offline-later-edits.ts'
import { storedDot } from './offline-stored.ts'
import { tieError } from './offline-ties.ts'
import { OfflineTurns } from './offline-turns.ts'

/** Selects a keyspace. */
interface KeyspaceOption {
  /** The keyspace to use. Default: the session's keyspace. */
  readonly keyspace?: string
}

/** Options of `fetch`, `takeTheirs` and `redo`. */
export interface FetchOptions extends CallOptions, KeyspaceOption {}

/** Options of an offline edit. */
export interface OfflineEditOptions extends KeyspaceOption {
  /** The conflict policy for this key. Default: the `onConflict` option of `commit`. */
  readonly onConflict?: Policy
  /**
   * The merge rules if the key holds a document. They take precedence over those of the key's other
   * pending edits, which still apply; together at most 32. Default: the `merge` option of `commit`.
   */
  readonly merge?: MergeRules
}

/** Options of an offline `put`. */
export interface OfflinePutOptions extends OfflineEditOptions {
  /** Time to live in milliseconds, counted from the edit. Default: the value never expires. */
  readonly ttlMs?: number
}

/**
 * Options of `commit`. `timeoutMs` applies to the commit, and again to the read that follows it.
 */
export interface OfflineCommitOptions extends CallOptions {
  /**
   * The conflict policy for edits that do not set one. Default: the policy of each key's keyspace.
   */
  readonly onConflict?: Policy
  /** The merge rules for documents whose edits set none. Default: no rules. */
  readonly merge?: MergeRules
}

/** The result of `commit` for one key. */
export interface OfflineResult {
  /** Name of the key's keyspace. */
  readonly keyspace: string
  /** The key as text. Use it for display: bytes that are not UTF-8 are escaped. */
  readonly key: string
  /**
   * How the edit was applied; `undefined` if it was committed but the response with the outcome was
   * lost.
   */
  readonly outcome: WriteOutcome | undefined
  /**
   * The key's current value as read after the commit or, if that read failed, as reported by the
   * commit. `undefined` if the key has no value.
   */
  readonly value: Value | undefined
}

/** Options of `new OfflineSession`. */
export interface OfflineOptions {
  /** The name under which this device edits, at most 64 bytes. No other device may use it. */
  readonly actor: string
  /**
   * The keyspace of calls that do not specify one. Default: `default`, whichever keyspace the
   * client uses; `RingKvClient.offlineSession` takes the client's.
   */
  readonly keyspace?: string
  /** Returns the device's time, in microseconds since 1970. Default: the system clock. */
  readonly wallMicros?: () => number
}

/** A key with an uncommitted edit. */
export interface PendingEdit {
  /** Name of the key's keyspace. */
  readonly keyspace: string
  /** The key as text. Bytes that are not UTF-8 are escaped. */
  readonly key: string
  /** The local value; `undefined` if the edit deletes the key. */
  readonly value: Value | undefined
  /** Whether all or part of the edit was sent in a commit whose outcome is unknown. */
  readonly inDoubt: boolean
}

const CALL = { timeoutMs: 1, signal: 1 }
const EDIT = { keyspace: 1, onConflict: 1, merge: 1 }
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
  merge: 1,
})

/** The state and methods of `OfflineSession`, for any client that has a core. */
export abstract class OfflineSessionBase<Client extends { readonly core: ClientCore }> {
  /** The name under which this session edits. */
  readonly actor: string
  private readonly keyspace: string
  /** False if the session uses `default` only because it was given no keyspace. */
  private readonly hasKeyspace: boolean
  private readonly clock: OfflineClock
  private readonly keys: Map<string, OfflineKeyState>
  private readonly turns = new OfflineTurns()
  private clusterId: string | undefined

  /**
   * Creates an empty session without a connection; with one, use `RingKvClient.offlineSession`.
   * `state` is for `import`; omit it.
   * @throws `INVALID_ARGUMENT` for an invalid `actor`.
   */
  constructor(options: OfflineOptions, state?: OfflineState) {
    SESSION_KEYS.require(options)
    const { actor, wallMicros = systemWallMicros } = options
    const problem = actorProblem(actor)
    if (problem !== undefined) throw invalid(problem)
    this.actor = actor
    this.keyspace = canonicalKeyspace(options.keyspace ?? '')
    this.hasKeyspace = options.keyspace !== undefined
    this.clock = new OfflineClock(wallMicros, state?.clock)
    const keys = state?.keys ?? []
    this.keys = byIdentity(keys.map(imported))
    this.clusterId = state?.clusterId
  }

  /**
   * Serializes the whole session as JSON. Persist it after every change that must survive a crash,
   * and before a commit.
   */
  export(): string {
    for (const [id, state] of this.keys) this.keys.set(id, exported(state))
    const keys = [...this.keys.values()]
    const { actor, clusterId } = this
    const keyspace = this.hasKeyspace ? this.keyspace : ''
    return toJson({ actor, keyspace, clusterId, clock: this.clock.state, keys })
  }

  // ---- fetching ---------------------------------------------------------------------------------

  /**
   * Reads keys from one snapshot and caches them for offline use. A key with an uncommitted edit
   * keeps both the edit and the version that it is based on.
   */
  async fetch(kv: Client, keys: readonly KeyInput[], options: FetchOptions = {}): Promise<void> {
    FETCH_KEYS.require(options)
    const before = new Set(this.namesOf(keys, options).map((name) => this.keys.get(idOf(name))))
    for (const { id, fresh } of await this.read(kv, keys, options)) {
      const state = this.keys.get(id)
      // A commit may have ended during the read, with a newer version.
      const isOutdated = state && !before.has(state) && greatestDot(state) > greatestDot(fresh)
      if (state?.edit === undefined && isOutdated !== true) this.keys.set(id, fresh)
    }
  }

  /** Discards the pending edits of these keys, and continues from their stored versions. */
  async takeTheirs(
    kv: Client,
    keys: readonly KeyInput[],
    options: FetchOptions = {},
  ): Promise<void> {
    FETCH_KEYS.require(options)
    await this.turns.run(kv.core, options, async (left) => {
      for (const { id, fresh } of await this.read(kv, keys, { ...options, ...left }))
        this.keys.set(id, fresh)
    })
  }

  /**
   * Rebases the pending edits of these keys onto their stored versions: increments, list edits and
   * patches apply to the new value, and a put or delete replaces it. An edit that the store already
   * has is not applied twice. A put whose TTL has passed does not delete another writer's value,
   * but takes its expiry, or is dropped if an edit followed the expiry. Review the result before
   * committing.
   * @throws `TYPE_MISMATCH`, `OVERFLOW` or `PATCH_FAILED` if an edit no longer applies; that key is
   *   left unchanged.
   * @throws `CONFLICT` if it cannot be determined whether an earlier commit stored an edit: the
   *   key's history no longer reaches back to it, or the edit was exported and the actor has since
   *   committed a later one that may include it. That key is left unchanged; use `takeTheirs`.
   */
  async redo(kv: Client, keys: readonly KeyInput[], options: FetchOptions = {}): Promise<void> {
    FETCH_KEYS.require(options)
    await this.turns.run(kv.core, options, (left) => this.rebase(kv, keys, { ...options, ...left }))
  }

  private async rebase(
    kv: Client,
    keys: readonly KeyInput[],
    options: FetchOptions,
  ): Promise<void> {
    for (const { id, fresh } of await this.read(kv, keys, options)) {
      const before = this.keys.get(id) ?? fresh
      const known = await storedDot(kv.core, this.actor, before, fresh.read, callOptions(options))
      // The program may have edited the key in the meantime.
      const state = this.keys.get(id)
      if (state?.edit === undefined) this.keys.set(id, fresh)
      else {
        const missing = operationsToRedo(state, fresh.read, known, this.clock.now())
        const date = (minTimestamp: number): number => this.clock.nextTimestamp(minTimestamp)
        this.keys.set(id, rebased(state, fresh.read, missing, date))
      }
    }
  }

  // ---- editing, without a connection ------------------------------------------------------------

  /**
   * Returns the local value, including pending edits; `undefined` if the key has no value, has
   * expired or was not fetched.
   */
  get(key: KeyInput, options: KeyspaceOption = {}): Value | undefined {
    refuseTransaction(options)
    const state = this.keys.get(idOf({ keyspace: this.keyspaceOf(options), key: toKey(key) }))
    return ownValue(state && valueAt(state, this.clock.now()))
  }

  /**
   * Like `get`, but returns the root of the value, which must be a document.
   * @throws `TYPE_MISMATCH` if the value has another type.
   */
  // eslint-disable-next-line @typescript-eslint/no-unnecessary-type-parameters -- as in the client
  getJson<Root = JsonData>(key: KeyInput, options: KeyspaceOption = {}): Root | undefined {
    const value = this.get(key, options)
    return value === undefined ? undefined : (expectJson(keyText(toKey(key)), value) as Root)
  }

  /** Sets the value locally. A key that was not fetched is assumed not to exist. */
  put(key: KeyInput, value: AnyValueInput, options: OfflinePutOptions = {}): void {
    PUT_KEYS.require(options)
    const { ttlMs } = options
    const expiry = ttlMs === undefined ? 0 : expiryAfter(ttlMs, this.clock.now())
    checkTexts(value, toKey(key))
    this.edit(key, { op: 'put', value: copyOf(typedValue(value)), expiry }, options)
  }

  /**
   * Deletes the value locally.
   * @throws `INVALID_ARGUMENT` if the key was not fetched.
   */
  delete(key: KeyInput, options: OfflineEditOptions = {}): void {
    this.edit(key, { op: 'delete' }, options)
  }

  /**
   * Adds `by` (default 1) to the key's integer locally. A key without a value counts as 0.
   * @throws `INVALID_ARGUMENT` if the key was not fetched.
   * @throws `TYPE_MISMATCH` if the value is not an integer, and `OVERFLOW` if the sum exceeds 64
   *   bits.
   */
  increment(key: KeyInput, by: bigint | number = 1n, options: OfflineEditOptions = {}): void {
    this.edit(key, { op: 'increment', by: toInt(by) }, options)
  }

  /**
   * Appends elements to the key's list locally.
   * @throws `INVALID_ARGUMENT` if the key was not fetched, and `TYPE_MISMATCH` if it is not a list.
   */
  listAppend(
    key: KeyInput,
    elements: readonly ScalarInput[],
    options: OfflineEditOptions = {},
  ): void {
    this.editList('append', key, elements, options)
  }

  /**
   * Inserts elements, in the given order, at the front of the key's list locally.
   * @throws `INVALID_ARGUMENT` if the key was not fetched, and `TYPE_MISMATCH` if it is not a list.
   */
  listPrepend(
    key: KeyInput,
    elements: readonly ScalarInput[],
    options: OfflineEditOptions = {},
  ): void {
    this.editList('prepend', key, elements, options)
  }

  /**
   * Removes every element that equals one of `elements` from the key's list locally.
   * @throws `INVALID_ARGUMENT` if the key was not fetched, and `TYPE_MISMATCH` if it is not a list.
   */
  listRemove(
    key: KeyInput,
    elements: readonly ScalarInput[],
    options: OfflineEditOptions = {},
  ): void {
    this.editList('remove', key, elements, options)
  }

  /**
   * Applies a JSON Patch to the key's document locally. The commit sends the resulting document,
   * which is merged like that of a `put`: an `increment` adds up only under the rule `counter`,
   * and a `test` is not checked again.
   * @throws `INVALID_ARGUMENT` if the key was not fetched, and as `RingKvClient.patch` does.
   */
  patch(
    key: KeyInput,
    operations: readonly PatchOperation[],
    options: OfflineEditOptions = {},
  ): void {
    this.edit(key, documentEdit({ op: 'patch', patch: operations }, keyText(toKey(key))), options)
  }

  /** Like `patch`, with a JSON Merge Patch. */
  mergePatch(key: KeyInput, changes: object, options: OfflineEditOptions = {}): void {
    this.edit(key, documentEdit({ op: 'mergePatch', patch: changes }, keyText(toKey(key))), options)
  }

  /** The uncommitted edits. */
  get pending(): readonly PendingEdit[] {
    return [...this.keys.values()].flatMap((state) => {
      const { keyspace, key, value, edit } = state
      if (edit === undefined) return []
      const inDoubt = isInDoubt(state)
      return [{ keyspace, key: keyString(key), value: ownValue(value), inDoubt }]
    })
  }

  // ---- committing -------------------------------------------------------------------------------

  /**
   * Commits all pending edits atomically, and returns one result per edited key. Each edit is
   * applied, or resolved against concurrent changes by the conflict policy. Afterwards the session
   * has the newest versions and can be used further. `kv` must be connected with this session's
   * `actor`. A call waits for an earlier `commit`, `redo` or `takeTheirs` of the session.
   * @throws `CONFLICT` if any key cannot be resolved; nothing is written. `details` explains such
   *   keys (see `isConflict`). Call `redo` or `takeTheirs` for them, and repeat until it commits.
   * @throws `RETRY` if other writers kept the keys busy until the timeout, or the keys could not be
   *   read by then; nothing is written.
   * @throws `OUTCOME_UNKNOWN` if the response was lost. Commit again: no edit is applied twice.
   * @throws `CLOCK_AHEAD` if the device's clock had run ahead. The edits now have new timestamps,
   *   by which the store recognizes them, so export again if you persist the session, then commit
   *   again.
   */
  async commit(kv: Client, options: OfflineCommitOptions = {}): Promise<readonly OfflineResult[]> {
    COMMIT_KEYS.require(options)
    if (options.merge !== undefined) encodeRules(options.merge)
    this.checkActor(kv)
    this.bindTo(kv)
    return this.turns.run(kv.core, options, (left) => this.commitNow(kv, { ...options, ...left }))
  }

  private async commitNow(
    kv: Client,
    options: OfflineCommitOptions,
  ): Promise<readonly OfflineResult[]> {
    const expired = [...this.keys.values()].filter((each) => revocableExpiry(each) !== undefined)
    if (expired.length > 0) {
      for (const id of await findUnexpired(kv.core, expired, callOptions(options))) {
        this.keys.set(id, withoutExpiry(this.keys.get(id)!))
      }
    }
    const before = new Map([...this.keys].filter(([, { edit }]) => edit !== undefined))
    if (before.size === 0) return []
    if ([...before.values()].some(({ keyspace }) => keyspace === this.keyspace)) {
      this.checkKeyspace(kv)
    }
    this.clock.synchronize(kv.core.dispatcher.clusterClock.now())
    const batch = [...before].map(([id, state]) => ({ id, state: markSent(state) }))
    for (const { id, state } of batch) this.keys.set(id, state)
    const { response, ties } = await this.send(kv, before, options)
    this.markUnsent(ties.keys(), before)
    const written = batch
      .map((item, at) => ({ ...item, result: response.results?.[at] }))
      .filter(({ id }) => !ties.has(id))
    const committed = written.map(({ id, state, result }) => {
      const isMerged = result?.kind === 'written' && result.outcome === 'MERGED'
      const committedValue = isMerged ? typedValue(result.value) : state.value
      const after = afterCommit(this.keys.get(id)!, state, committedValue)
      this.keys.set(id, after)
      // Later edits start from this value.
      return { id, state: after.edit === undefined ? after : state, result }
    })
    if (committed.length > 0) await this.refresh(kv, committed, options)
    if (ties.size > 0) throw tieError(ties, before)
    return written.map(({ id, state, result }) => {
      const { keyspace, key } = state
      const outcome = result?.kind === 'written' ? result.outcome : undefined
      return {
        keyspace,
        key: keyString(key),
        outcome,
        value: ownValue(valueAt(this.keys.get(id)!, this.clock.now())),
      }
    })
  }

  private async send(
    kv: Client,
    before: ReadonlyMap<string, OfflineKeyState>,
    options: OfflineCommitOptions,
  ): Promise<SentEdits> {
    try {
      return await sendEdits(kv.core, before, options, callOptions(options))
    } catch (error) {
      // The commit certainly had no effect, so none of its dots has reached the store.
      if (error instanceof RingKvError && !isOutcomeUnknown(error)) {
        this.markUnsent(before.keys(), before)
        if (error.code === 'CLOCK_AHEAD') this.clampDates(kv.core.dispatcher.clusterClock.now())
      }
      throw error
    }
  }

  private markUnsent(ids: Iterable<string>, before: ReadonlyMap<string, OfflineKeyState>): void {
    for (const id of ids) this.keys.set(id, { ...this.keys.get(id)!, sent: before.get(id)!.sent })
  }

  private clampDates(now: number): void {
    this.clock.synchronize(now)
    this.clock.setBack(now)
    for (const [id, state] of this.keys) this.keys.set(id, withClampedDates(state, now))
  }

  /**
   * Reads the newest versions of the committed keys. If that fails, the session keeps its local
   * state.
   */
  private async refresh(
    kv: Client,
    batch: readonly BatchItem[],
    options: OfflineCommitOptions,
  ): Promise<void> {
    const targets = batch.map(({ state }) => state)
    try {
      for (const version of await readVersions(kv.core, targets, callOptions(options))) {
        const { keyspace, key, read } = version
        const id = idOf({ keyspace, key })
        if (this.keys.get(id)?.edit === undefined) this.keys.set(id, freshKey(keyspace, key, read))
      }
      const rebases = batch.map(async ({ id, state, result }) => {
        if (this.keys.get(id)!.edit === undefined || result?.kind !== 'written') return
        if (this.keys.get(id)!.read !== state.read) return
        const committed = await readCommitted(kv.core, state, result, callOptions(options))
        this.keys.set(id, onCommitted(this.keys.get(id)!, committed, options, this.clock))
      })
      // No read may change the session after the commit has returned.
      await Promise.allSettled(rebases)
      await Promise.all(rebases)
    } catch (error) {
      // The commit succeeded, so an abort must not report it as failed.
      if (!(error instanceof RingKvError) && options.signal?.aborted !== true) throw error
    }
  }

  // ---- details ----------------------------------------------------------------------------------

  private editList(
    op: 'append' | 'prepend' | 'remove',
    key: KeyInput,
    elements: readonly ScalarInput[],
    options: OfflineEditOptions,
  ): void {
    checkElements(elements, toKey(key))
    this.edit(key, { op, elements: elements.map((each) => copyOf(typedScalar(each))) }, options)
  }

  private edit(keyInput: KeyInput, operation: OfflineOperation, options: OfflineEditOptions): void {
    const optionKeys = operation.op === 'put' ? PUT_KEYS : EDIT_KEYS
    optionKeys.require(options)
    const { onConflict, merge } = options
    if (merge !== undefined) encodeRules(merge)
    if (onConflict !== undefined) encodePolicy(onConflict)
    const key = toKey(keyInput)
    const keyspace = this.keyspaceOf(options)
    const id = idOf({ keyspace, key })
    const known = this.keys.get(id)
    if (known === undefined && operation.op !== 'put') {
      throw invalid(`"${keyText(key)}" was not fetched: fetch it while connected`)
    }
    const state = known ?? freshKey(keyspace, key, NO_VERSION)
    const date = this.clock.nextTimestamp(greatestDot(state))
    const current = withExpiry(state, this.clock.now(), { ...operation, date })
    const next = edited(
      current,
      { ...operation, date },
      { onConflict, merge: merge && { ...merge } },
    )
    // Together with those of earlier edits, the rules may exceed the limit of a write.
    if (merge !== undefined) encodeRules(next.edit!.merge!)
    this.keys.set(id, next)
  }

  private async read(
    kv: Client,
    keys: readonly KeyInput[],
    options: FetchOptions,
  ): Promise<{ id: string; fresh: OfflineKeyState }[]> {
    this.bindTo(kv)
    if (options.keyspace === undefined) this.checkKeyspace(kv)
    const keyspace = this.keyspaceOf(options)
    const versions = await readVersions(kv.core, this.namesOf(keys, options), callOptions(options))
    this.clock.synchronize(kv.core.dispatcher.clusterClock.now())
    return versions.map(({ key, read }) => {
      return { id: idOf({ keyspace, key }), fresh: freshKey(keyspace, key, read) }
    })
  }

  private namesOf(keys: readonly KeyInput[], options: KeyspaceOption): KeyName[] {
    const given: unknown = keys
    if (!Array.isArray(given)) throw invalid('keys must be an array')
    const keyspace = this.keyspaceOf(options)
    return keys.map((key) => ({ keyspace, key: toKey(key) }))
  }

  private keyspaceOf({ keyspace }: KeyspaceOption): string {
    return keyspace === undefined ? this.keyspace : canonicalKeyspace(keyspace)
  }

  private bindTo(kv: Client): void {
    kv.core.checkCluster('the offline session', this.clusterId)
    this.clusterId ??= kv.core.dispatcher.clusterId
  }

  private checkKeyspace(kv: Client): void {
    const other = canonicalKeyspace(kv.core.defaults.keyspace)
    if (this.hasKeyspace || other === this.keyspace) return
    throw invalid(
      `an offline session without a keyspace uses "${this.keyspace}", but its client uses ` +
        `${quoted(other)}: create it with kv.offlineSession(), give it the option keyspace, or ` +
        `use a client of "${this.keyspace}"`,
    )
  }

  private checkActor(kv: Client): void {
    const { actor } = kv.core.defaults
    if (actor === this.actor) return
    throw invalid(
      `the edits belong to actor "${this.actor}", but the connection has ` +
        `${actor === '' ? 'no actor' : `actor "${actor}"`}: connect with actor "${this.actor}"`,
    )
  }
}

interface BatchItem {
  readonly id: string
  readonly state: OfflineKeyState
  readonly result: OperationResult | undefined
}

const NO_VERSION: OfflineVersion = {
  timestamp: 0,
  value: undefined,
  context: new Uint8Array(0),
  expiry: 0,
}

/** A copy that the program may modify. */
function ownValue(value: TypedValue | undefined): Value | undefined {
  return untypedValue(value && copyOf(value))
}

/** Shares no bytes with `value`, which the program may hold and modify. */
function copyOf<Typed extends TypedValue>(value: Typed): Typed {
  if (value.type === 'list')
    return { type: 'list', value: value.value.map(copyOf) } as unknown as Typed
  return value.type === 'bytes' ? { ...value, value: new Uint8Array(value.value) } : value
}

function callOptions({ timeoutMs, signal }: CallOptions): CallOptions {
  return {
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
    ...(signal === undefined ? {} : { signal }),
  }
}

/**
 * Indexes keys by canonical keyspace name and key. Older exports may contain one key under two
 * names of its keyspace; throws if both have an edit.
 */
function byIdentity(keys: readonly OfflineKeyState[]): Map<string, OfflineKeyState> {
  const known = new Map<string, OfflineKeyState>()
  for (const each of keys) {
    const state = { ...each, keyspace: canonicalKeyspace(each.keyspace) }
    const id = idOf(state)
    const other = known.get(id)
    if (other?.edit !== undefined && state.edit !== undefined) {
      throw invalid(`this session holds two edits of "${keyText(state.key)}" in one keyspace`)
    }
    if (other?.edit === undefined) known.set(id, state)
  }
  return known
}

/** The canonical name of a keyspace in a session and its exports. */
function canonicalKeyspace(keyspace: string): string {
  return shownKeyspace(keyspaceName(keyspace))
}

function systemWallMicros(): number {
  return systemClock.wallMicros()
}
