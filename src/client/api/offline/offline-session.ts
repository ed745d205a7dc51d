/**
 * Offline editing. A session caches the versions that it has read, and logs the program's edits
 * (offline-log.ts). It later sends them in one atomic commit (offline-commit.ts). Concurrent
 * changes by other clients are merged key by key, or the whole commit is rejected with an
 * explanation per key. A function of the program then decides each such key (offline-resolve.ts),
 * for example by redoing the edits on the stored version (offline-redo.ts).
 *
 * Between calls a session is plain data, which `export` and `OfflineSession.import` persist. Each
 * construction and import draws a random writer, and numbers its own edits. Any number of copies
 * can therefore commit the same edit, and the store's receipts let it count once.
 */
import { randomBytes } from 'node:crypto'
import { types } from 'node:util'
import { hasCode, invalid, RingKvError } from '../../../base/errors.ts'
import { keyText } from '../../../base/ids.ts'
import { quoted } from '../../../base/printable.ts'
import type { Random } from '../../../base/random.ts'
import { WRITER_BYTES } from '../../../model/receipts.ts'
import { actorProblem } from '../../../versions/actor.ts'
import { hasPassed } from '../../../versions/expiry.ts'
import { greatestCounter } from '../../../versions/vector-clock.ts'
import type { Policy, WriteOutcome } from '../../../versions/version.ts'
import { onAbort, reasonOf } from '../abort.ts'
import type { ClientCore } from '../client-core.ts'
import { isOutcomeUnknown, RESOLVE_ADVICE } from '../../wire/errors.ts'
import type { Conflict } from '../../wire/conflicts.ts'
import { toKey, type KeyInput } from '../../wire/keys.ts'
import { documentEdit, encodeRules, type PatchOperation } from '../options/document-options.ts'
import type { JsonData } from '../../wire/documents.ts'
import { expectJson } from '../../wire/entries.ts'
import { KnownKeys } from '../options/known-keys.ts'
import { expiryAfter } from '../writes/operations.ts'
import { encodePolicy, flagOf, type CallOptions, type MergeRules } from '../options/options.ts'
import type { KeyName } from '../transactions/wanted-keys.ts'
import {
  checkTexts,
  toAmount,
  typedScalar,
  typedValue,
  type AnyValue,
  type AnyValueInput,
  type ScalarInput,
  type Value,
} from '../../wire/values.ts'
import { itemsOf, type NonStringIterable } from '../../wire/iterables.ts'
import type { DurationInput } from '../../wire/times.ts'
import { OfflineClock } from './offline-clock.ts'
import { OfflineCommit, type StoredEdits } from './offline-commit.ts'
import { conflictError, conflictOf, examine } from './offline-conflicts.ts'
import { beginSnapshot, readVersions, type Call } from './offline-fetch.ts'
import { canonicalKeyspace, toJson, type OfflineState } from './offline-json.ts'
import {
  appended,
  clockOf,
  copyOf,
  editsOf,
  following,
  idOf,
  isSameEdit,
  NO_BASE,
  ownValue,
  unedited,
  valueAt,
  withoutEarlyExpiries,
  type Base,
  type Contents,
  type KeyState,
  type LoggedEdit,
  type Operation,
  type Receipt,
  type Receipts,
} from './offline-log.ts'
import { redone } from './offline-redo.ts'
import type { OfflineAnswer, OfflineConflict, Question } from './offline-resolve.ts'
import { offlineKey, receiptExpired, settled, type OfflineKey } from './offline-settle.ts'
import { OfflineTurns } from './offline-turns.ts'

/** Selects a keyspace. */
interface KeyspaceOption {
  /** The keyspace to use. Default: the session's keyspace. */
  readonly keyspace?: string | undefined
}

/**
 * Keys for a call of an offline session. An element of `session.pending`, or a conflict, stands for
 * its key in its own keyspace.
 */
export type OfflineKeys = NonStringIterable<KeyInput | Omit<OfflineKey, 'key'>>

/** Options of `fetch` and `takeTheirs`. */
export interface FetchOptions extends CallOptions, KeyspaceOption {}

/** Options of `redo`. */
export interface RedoOptions extends FetchOptions {
  /**
   * Redo edits instead of failing with `RECEIPT_EXPIRED`, although they may then count twice, and
   * also on a record that has replaced the edited one. Default: false.
   */
  readonly force?: boolean | undefined
}

/** Options of an offline edit. */
export interface OfflineEditOptions extends KeyspaceOption {
  /** The conflict policy for this key. Default: the `onConflict` option of `commit`. */
  readonly onConflict?: Policy | undefined
  /**
   * The merge rules if the key holds a document. They take precedence over those of the key's other
   * pending edits, which still apply; together at most 32. Default: the `merge` option of `commit`.
   */
  readonly merge?: MergeRules | undefined
}

/** Options of an offline `put`. */
export interface OfflinePutOptions extends OfflineEditOptions {
  /** Time to live in milliseconds, counted from the edit. Default: the value never expires. */
  readonly ttlMs?: DurationInput | undefined
}

/**
 * Options of `commit`. `timeoutMs` applies to the commit, and again to the read that follows it.
 */
export interface OfflineCommitOptions<V = AnyValue> extends CallOptions {
  /**
   * Decides each key that conflicts, or whose edits may be stored already. It is called for one key
   * at a time, and again if the answer does not merge with a later change. Its time counts toward
   * no timeout, and it holds up no other call. Default: every answer is `later`.
   */
  readonly resolve?:
    | ((conflict: OfflineConflict<V>) => OfflineAnswer | PromiseLike<OfflineAnswer>)
    | undefined
  /** Commit only the edits of these keys. Default: those of all keys, in every keyspace. */
  readonly keys?: OfflineKeys | undefined
  /** The keyspace of `keys`. Default: the session's keyspace. */
  readonly keyspace?: string | undefined
  /**
   * The conflict policy for edits that do not set one. Default: the policy of each key's keyspace.
   */
  readonly onConflict?: Policy | undefined
  /** The merge rules for documents whose edits set none. Default: no rules. */
  readonly merge?: MergeRules | undefined
}

/** The result of `commit` for one key. */
export interface OfflineResult extends OfflineKey {
  /**
   * How the edits were stored, by this commit or an earlier one; `undefined` if that is no longer
   * known. It is also `LOST` if an answer has left the stored value as it is.
   */
  readonly outcome: WriteOutcome | undefined
  /**
   * The key's value after the commit, without edits that are still pending; `undefined` if it has
   * none. If the key could not be read, the merged value, or else the one that was sent.
   */
  readonly value: Value | undefined
}

/** Options of `new OfflineSession`. */
export interface OfflineOptions {
  /** The name under which this device edits, at most 64 bytes. No other device may use it. */
  readonly actor: string
  /**
   * The keyspace of calls that do not specify one. Default: `default`, and such calls fail with a
   * client of another keyspace. `RingKvClient.offlineSession` takes the client's.
   */
  readonly keyspace?: string | undefined
  /** Returns the device's time, in microseconds since 1970. Default: the system clock. */
  readonly wallMicros?: (() => number) | undefined
  /** @internal For the simulator: the source of the writer. Default: the operating system. */
  readonly random?: Random
}

/** A key with an uncommitted edit. */
export interface PendingEdit extends OfflineKey {
  /** The local value; `undefined` if the edit deletes the key. */
  readonly value: Value | undefined
  /**
   * Whether a commit may have stored all or part of the edit: it was imported, or sent in a commit
   * whose outcome is not known.
   */
  readonly inDoubt: boolean
}

const CALL = { timeoutMs: 1, signal: 1 }
const EDIT = { keyspace: 1, onConflict: 1, merge: 1 }
const SESSION_KEYS = new KnownKeys<OfflineOptions>('the options of an offline session', {
  actor: 1,
  keyspace: 1,
  wallMicros: 1,
  random: 1,
})
const FETCH_KEYS = new KnownKeys<FetchOptions>('the options of fetch', { ...CALL, keyspace: 1 })
const REDO_KEYS = new KnownKeys<RedoOptions>('the options of redo', {
  ...CALL,
  keyspace: 1,
  force: 1,
})
const LOCAL_KEYS = new KnownKeys<KeyspaceOption>('the options of this call', { keyspace: 1 })
const PUT_KEYS = new KnownKeys<OfflinePutOptions>('the options of an offline put', {
  ...EDIT,
  ttlMs: 1,
})
const EDIT_KEYS = new KnownKeys<OfflineEditOptions>('the options of an offline edit', EDIT)
const COMMIT_KEYS = new KnownKeys<OfflineCommitOptions>('the options of commit', {
  ...CALL,
  resolve: 1,
  keys: 1,
  keyspace: 1,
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
  private readonly keys: Map<string, KeyState>
  /** In hexadecimal. */
  private readonly writer: string
  /** That of the writer's last edit. */
  private sequence = 0
  /** The sequence at the last export. */
  private exported = 0
  /** The `idOf` each key with edits since the last reading of cluster time. */
  private readonly unchecked = new Set<string>()
  private readonly turns = new OfflineTurns()
  private clusterId: string | undefined

  /**
   * Creates an empty session without a connection; with one, use `RingKvClient.offlineSession`.
   * `state` is for `import`; omit it.
   * @throws `INVALID_ARGUMENT` for an invalid `actor`.
   */
  constructor(options: OfflineOptions, state?: OfflineState) {
    SESSION_KEYS.require(options)
    const { actor, wallMicros, random } = options
    const problem = actorProblem(actor)
    if (problem !== undefined) throw invalid(problem)
    this.actor = actor
    this.keyspace = canonicalKeyspace(options.keyspace ?? '')
    this.hasKeyspace = options.keyspace !== undefined
    this.clock = new OfflineClock(wallMicros, state?.clock)
    this.keys = new Map(state?.keys.map((each) => [idOf(each), each]))
    for (const state of this.edited(this.keys.keys())) this.unchecked.add(idOf(state))
    const seeded = random && Array.from({ length: WRITER_BYTES }, () => random.integer(0, 255))
    this.writer = (seeded ? Buffer.from(seeded) : randomBytes(WRITER_BYTES)).toString('hex')
    this.clusterId = state?.clusterId
  }

  /**
   * Serializes the whole session as JSON. Persist it after every edit that must survive a crash,
   * and after `commit`, `redo`, `takeTheirs` and `discard`.
   */
  export(): string {
    this.exported = this.sequence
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
  async fetch(kv: Client, keys: OfflineKeys, options: FetchOptions = {}): Promise<void> {
    FETCH_KEYS.require(options)
    const names = this.namesFor(kv, keys, options)
    const before = new Set(names.map((name) => this.keys.get(idOf(name))))
    const { heads, at } = await this.read(this.callOf(kv, options), names)
    for (const name of names) {
      const state = this.keys.get(idOf(name))
      // A commit may have ended during the read, with a newer version.
      const isOutdated = state && !before.has(state) && changedAt(state.base) > at
      if (isOutdated !== true) this.take(name, heads.get(idOf(name))!)
    }
  }

  /**
   * Discards the pending edits of these keys, and continues from their stored versions. If a key's
   * keyspace has been dropped, the session forgets the key. An edit that is made during the call
   * stays pending, and is merged by the next commit.
   */
  async takeTheirs(kv: Client, keys: OfflineKeys, options: FetchOptions = {}): Promise<void> {
    FETCH_KEYS.require(options)
    const names = this.namesFor(kv, keys, options)
    const last = this.sequence
    /** The edits from before the call count as lost. */
    const lost = ({ writer }: LoggedEdit): [string, Receipt] => {
      const sequence = writer === this.writer ? last : Infinity
      return [writer, { sequence, timestamp: 0, outcome: 'LOST' }]
    }
    await this.turns.run(kv.core, options, async (left) => {
      const call = this.callOf(kv, left)
      const heads = new Map<string, Base>()
      for (const keyspace of new Set(names.map((name) => name.keyspace))) {
        const some = names.filter((name) => name.keyspace === keyspace)
        try {
          for (const [id, head] of (await this.read(call, some)).heads) heads.set(id, head)
        } catch (error) {
          const isKnown = some.some((name) => this.keys.has(idOf(name)))
          if (!isKnown || !hasCode(error, 'KEYSPACE_UNKNOWN')) throw error
        }
      }
      for (const name of names) {
        const head = heads.get(idOf(name))
        const state = this.keys.get(idOf(name))
        const rest = state && settled(state, new Map(editsOf(state).map(lost)))
        if (head === undefined) this.keys.delete(idOf(name))
        else this.keys.set(idOf(name), rest?.log.length ? rest : unedited(name, head))
      }
    })
  }

  /**
   * Discards the pending edits of these keys without a connection, and continues from the values
   * before them. An edit that is `inDoubt` may be stored all the same.
   * @throws `INVALID_ARGUMENT` for a key that the session does not have; nothing is discarded.
   */
  discard(keys: OfflineKeys, options: KeyspaceOption = {}): void {
    LOCAL_KEYS.require(options)
    for (const name of this.known(this.namesOf(keys, options))) {
      const base = this.keys.get(idOf(name))?.base ?? NO_BASE
      const isKnown = base.context.length > 0 || base.ownAt > 0
      if (isKnown && base.digest === undefined) this.keys.set(idOf(name), unedited(name, base))
      else this.keys.delete(idOf(name))
    }
  }

  /**
   * Merges the net change of each key's pending edits into its stored version, for the next commit
   * to store. The result keeps every change that only the other side made. This side wins a string
   * or a number that both changed, unless a rule decides it. A put whose TTL has passed is dropped.
   * A key that fails is left unchanged, and the others are redone.
   * @throws `CONFLICT` if that is not possible without a guess, would undo a deletion, or would
   * reach a record that has replaced the edited one. Keep such edits for the option `resolve` of
   * `commit`.
   * @throws `TYPE_MISMATCH`, `OVERFLOW` or `PATCH_FAILED` if an increment, append or test fails.
   *   `details.keys` lists all such keys (see `isRedoFailed`), for `takeTheirs`.
   * @throws `RECEIPT_EXPIRED` as `commit` does.
   */
  async redo(kv: Client, keys: OfflineKeys, options: RedoOptions = {}): Promise<void> {
    REDO_KEYS.require(options)
    const force = flagOf('force', options.force)
    const names = this.namesFor(kv, keys, options)
    await this.turns.run(kv.core, options, (left) =>
      this.redoNow(this.callOf(kv, left), names, force),
    )
  }

  private async redoNow(call: Call, names: readonly KeyName[], force: boolean): Promise<void> {
    const at = await beginSnapshot(call)
    this.synchronize(call)
    const stateOf = (name: KeyName): KeyState =>
      withoutEarlyExpiries(this.keys.get(idOf(name)) ?? unedited(name, NO_BASE), at)
    const last = this.sequence
    const found = await examine(call, names.map(stateOf), at)
    const unknown: KeyState[] = []
    const refused: Conflict[] = []
    const failed: OfflineKey[] = []
    let failure: RingKvError | undefined
    for (const name of names) {
      const examined = found.get(idOf(name))!
      const state = settled(stateOf(name), examined.receipts)
      if (examined.mayBeStored && !force) {
        unknown.push(state)
        continue
      }
      // The order of fields does not hold for an edit that the program has made in the meantime.
      const { writer, sequence = 0 } = state.log.at(-1) ?? {}
      const fields = writer === this.writer && sequence > last ? [] : examined.rules.fields
      const result = redone(state, { ...examined, rules: { ...examined.rules, fields } }, force)
      if (result instanceof RingKvError) {
        failure ??= result
        failed.push(offlineKey(state))
      } else if ('log' in result) this.keys.set(idOf(name), result)
      else refused.push(conflictOf(state, examined, result, this.actor))
    }
    if (unknown.length > 0) throw receiptExpired(unknown)
    if (failure !== undefined)
      throw new RingKvError(failure.code, failure.message, { keys: failed })
    if (refused.length > 0) throw conflictError(refused, REFUSED)
  }

  /**
   * Binds the session to the cluster of `kv`, after its own cluster was restored from a backup into
   * that one. The next commit conflicts for the keys that had a value when they were fetched, and
   * `redo` resolves that. Edits that were committed after the backup do not come back.
   */
  rebind(kv: Client): void {
    this.clusterId = kv.core.dispatcher.clusterId
  }

  // ---- editing, without a connection ------------------------------------------------------------

  /**
   * Returns the local value, including pending edits; `undefined` if the key has no value, has
   * expired or was not fetched.
   */
  get(key: KeyInput, options: KeyspaceOption = {}): Value | undefined {
    return ownValue(this.liveContents(key, options)?.value)
  }

  /**
   * Returns when the local value expires, in microseconds since 1970; 0 = never, and `undefined` if
   * `get` finds no value. A `put` without `ttlMs` removes an expiry that was fetched.
   */
  getExpiry(key: KeyInput, options: KeyspaceOption = {}): number | undefined {
    return this.liveContents(key, options)?.expiry
  }

  /**
   * Like `get`, but returns the root of the value, which must be a document.
   * @throws `TYPE_MISMATCH` if the value has another type.
   */
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- as in the client
  getJson<Root = JsonData>(key: KeyInput, options: KeyspaceOption = {}): Root | undefined {
    const value = this.get(key, options)
    return value === undefined ? undefined : (expectJson(keyText(toKey(key)), value) as Root)
  }

  /** Sets the value locally. A key that was not fetched is assumed not to exist. */
  put(key: KeyInput, value: AnyValueInput, options: OfflinePutOptions = {}): void {
    PUT_KEYS.require(options)
    const { ttlMs } = options
    const ttl = ttlMs === undefined ? undefined : expiryAfter(ttlMs, 0)
    const state = this.keys.get(idOf({ keyspace: this.keyspaceOf(options), key: toKey(key) }))
    // A put removes only a TTL that the program has fetched or set.
    const keeps = state?.base.isExpiryUnseen && state.local.expiry === state.base.expiry
    const expiry =
      ttlMs === undefined ? (keeps ? undefined : 0) : expiryAfter(ttlMs, this.clock.now())
    checkTexts(value, toKey(key))
    this.edit(key, { op: 'put', value: copyOf(typedValue(value)), expiry, ttl }, options)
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
    this.edit(key, { op: 'increment', by: toAmount(by) }, options)
  }

  /**
   * Appends elements to the key's list locally.
   * @throws `INVALID_ARGUMENT` if the key was not fetched, and `TYPE_MISMATCH` if it is not a list.
   */
  listAppend(
    key: KeyInput,
    elements: NonStringIterable<ScalarInput>,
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
    elements: NonStringIterable<ScalarInput>,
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
    elements: NonStringIterable<ScalarInput>,
    options: OfflineEditOptions = {},
  ): void {
    this.editList('remove', key, elements, options)
  }

  /**
   * Applies a JSON Patch to the key's document locally. The commit merges the resulting document.
   * A field that was only incremented adds up, and a `test` that held for the fetched document must
   * hold for the stored one.
   * @throws `INVALID_ARGUMENT` if the key was not fetched, and as `RingKvClient.patch` does.
   */
  patch(
    key: KeyInput,
    operations: Iterable<PatchOperation>,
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
    return this.edited(this.keys.keys()).map((state) => {
      const value = ownValue(state.local.value)
      return { ...offlineKey(state), value, inDoubt: state.inDoubt > 0 }
    })
  }

  // ---- committing -------------------------------------------------------------------------------

  /**
   * Commits the pending edits atomically, and returns one result per edited key. Each edit is
   * applied, or resolved against concurrent changes by the conflict policy, unless an earlier
   * commit has stored it. Afterwards the session has the newest versions and can be used further.
   * `kv` must be connected with this session's `actor`. A call waits for an earlier `commit`,
   * `redo` or `takeTheirs` of the session. After any error, the edits that are not known to be
   * stored stay pending.
   * @throws `CONFLICT` if any key cannot be resolved; nothing is written. `details` explains such
   *   keys (see `isConflict`). Decide them in the option `resolve`. Also if another call has
   *   committed a key's edits, with another result, while that function was deciding them.
   * @throws `RETRY` if the keys were busy or unreachable until the timeout; nothing is written.
   * @throws `OUTCOME_UNKNOWN` if the response was lost. Commit again: no edit is applied twice.
   * @throws `TXN_TOO_LARGE` beyond the limits of a transaction. Commit some `keys` at a time.
   * @throws `RECEIPT_EXPIRED` if the store can no longer tell whether it has an edit; nothing is
   *   written. `details.keys` lists such keys. Decide them in the option `resolve`.
   * @throws `INVALID_ARGUMENT` if the session has neither fetched nor edited one of `keys`.
   */
  async commit<V = AnyValue>(
    kv: Client,
    options: OfflineCommitOptions<V> = {},
  ): Promise<readonly OfflineResult[]> {
    COMMIT_KEYS.require(options)
    const { keys, onConflict, signal } = options
    const resolve = options.resolve as OfflineCommitOptions['resolve']
    if (!['function', 'undefined'].includes(typeof resolve))
      throw invalid('resolve must be a function')
    const merge = checkedMerge(options)
    if (keys === undefined && options.keyspace !== undefined)
      throw invalid('the option keyspace of commit is that of its keys: pass keys too, or omit it')
    this.checkActor(kv)
    const names = this.known(this.namesFor(kv, keys === undefined ? [] : keys, options))
    const { dispatcher } = kv.core
    let commit: OfflineCommit | undefined
    let timeoutMs = kv.core.timeoutMs(options)
    for (;;) {
      const deadlineMs = dispatcher.nowMs() + timeoutMs
      const ended = await this.turns.run(kv.core, { ...options, timeoutMs }, async (left) => {
        const call = this.callOf(kv, left)
        commit ??= this.newCommit(kv, call, keys && names, { onConflict, merge })
        try {
          return await this.send(call, commit).then((stored) =>
            this.refresh(this.callOf(kv, options), stored),
          )
        } catch (error) {
          const questions = resolve && (await commit.questions(call, error).catch(throwAdvised))
          return questions === undefined ? throwAdvised(error) : { questions, error }
        }
      })
      if (Array.isArray(ended)) return ended
      timeoutMs = deadlineMs - dispatcher.nowMs()
      if (timeoutMs < 1)
        throw new RingKvError('RETRY', 'nothing was committed: the timeout ran out')
      for (const question of ended.questions) {
        const answer = await ask(resolve!, question, signal)
        const edits = question.editsFor(answer, dispatcher.clusterClock.now())
        if (edits === undefined) throw ended.error
        commit!.answer(question, edits)
      }
    }
  }

  /** @param names undefined = all keys */
  private newCommit(
    kv: Client,
    call: Call,
    names: readonly KeyName[] | undefined,
    defaults: KeyState['options'],
  ): OfflineCommit {
    const now = this.synchronize(call)
    const given = this.edited(names?.map(idOf) ?? this.keys.keys())
    if (given.some((state) => state.options.lacksKeyspace)) this.checkKeyspace(kv)
    const states = given.map((state) => ({ ...withoutEarlyExpiries(state, now), tried: defaults }))
    for (const state of states) this.keys.set(idOf(state), state)
    return new OfflineCommit(now, states, (id, receipts: Receipts) => {
      const state = this.keys.get(id)
      if (state !== undefined) this.keys.set(id, settled(state, receipts))
    })
  }

  private async send(call: Call, commit: OfflineCommit): Promise<StoredEdits[]> {
    /** For each key, the number of edits that only this attempt puts in doubt. */
    const doubted = new Map<string, number>()
    for (const [id, sent] of commit.open) {
      const state = this.keys.get(id)
      // The program may have discarded or committed edits while it was asked.
      if (!state?.log.length) commit.open.delete(id)
      else if (!isSameEdit(editsOf(state)[0]!, editsOf(sent)[0]!))
        commit.open.set(id, { ...state, tried: sent.tried })
      const last = commit.open.get(id)?.log.at(-1)
      if (state === undefined || last === undefined) continue
      const count = state.log.findLastIndex((edit) => isSameEdit(edit, last)) + 1
      const inDoubt = Math.max(state.inDoubt, count)
      doubted.set(id, inDoubt - state.inDoubt)
      this.keys.set(id, { ...state, inDoubt })
    }
    try {
      return await commit.run(call)
    } catch (error) {
      if (isOutcomeUnknown(error)) throw error
      // This attempt has had no effect, so only the earlier doubts remain.
      for (const [id, count] of doubted) {
        const state = this.keys.get(id)
        if (state) this.keys.set(id, { ...state, inDoubt: Math.max(0, state.inDoubt - count) })
      }
      throw error
    }
  }

  /** Continues from the stored versions. If they cannot be read, the settled bases remain. */
  private async refresh(call: Call, stored: readonly StoredEdits[]): Promise<OfflineResult[]> {
    const heads = new Map<string, Base>()
    for (const { state, result, isAsSent } of stored) {
      const { timestamp = 0, context } = result
      if (!isAsSent || context === undefined) continue
      const version = { timestamp, context, ownAt: 0, createdBy: timestamp, author: this.actor }
      heads.set(idOf(state), { ...state.base, ...version })
    }
    const unread = stored.map(({ state }) => state).filter((state) => !heads.has(idOf(state)))
    try {
      if (unread.length > 0)
        for (const [id, head] of (await this.read(call, unread)).heads) heads.set(id, head)
    } catch (error) {
      // The commit succeeded, so an abort must not report it as failed.
      if (!(error instanceof RingKvError) && call.signal?.aborted !== true) throw error
    }
    return stored.map(({ state, result }) => {
      const merged = result.outcome === 'MERGED' ? typedValue(result.value) : undefined
      const head = heads.get(idOf(state)) ?? { ...state.base, ...(merged && { value: merged }) }
      const current = this.keys.get(idOf(state))
      // A fetch may have ended in the meantime, with a newer version.
      if (current && changedAt(current.base) <= Math.max(changedAt(head), state.base.ownAt))
        this.take(state, following(state.base, head))
      const value = ownValue(valueAt(head, this.clock.now()))
      return { ...offlineKey(state), outcome: result.outcome, value }
    })
  }

  // ---- details ----------------------------------------------------------------------------------

  private liveContents(key: KeyInput, options: KeyspaceOption): Contents | undefined {
    LOCAL_KEYS.require(options)
    const state = this.keys.get(idOf({ keyspace: this.keyspaceOf(options), key: toKey(key) }))
    return state && valueAt(state.local, this.clock.now()) && state.local
  }

  private editList(
    op: 'append' | 'prepend' | 'remove',
    key: KeyInput,
    elements: NonStringIterable<ScalarInput>,
    options: OfflineEditOptions,
  ): void {
    const items = itemsOf('the elements of a list', elements)
    checkTexts(items, toKey(key))
    this.edit(key, { op, elements: items.map((each) => copyOf(typedScalar(each))) }, options)
  }

  private edit(keyInput: KeyInput, operation: Operation, given: OfflineEditOptions): void {
    const optionKeys = operation.op === 'put' ? PUT_KEYS : EDIT_KEYS
    optionKeys.require(given)
    const merge = checkedMerge(given)
    const name = { keyspace: this.keyspaceOf(given), key: toKey(keyInput) }
    const known = this.keys.get(idOf(name))
    if (known === undefined && operation.op !== 'put') {
      throw invalid(`"${keyText(name.key)}" was not fetched: fetch it while connected`)
    }
    const state = known ?? unedited(name, NO_BASE)
    const lacksKeyspace = (!this.hasKeyspace && given.keyspace === undefined) || undefined
    const options = {
      onConflict: given.onConflict ?? state.options.onConflict,
      // The later rules come first, and replace those for the same path.
      merge: merge ? { ...merge, ...state.options.merge, ...merge } : state.options.merge,
      lacksKeyspace: lacksKeyspace ?? state.options.lacksKeyspace,
    }
    // Together with those of earlier edits, the rules may exceed the limit of a write.
    if (merge !== undefined) encodeRules(options.merge!)
    const { base, local } = state
    const edit = {
      ...operation,
      writer: this.writer,
      sequence: ++this.sequence,
      date: this.clock.nextDate(Math.max(greatestCounter(clockOf(base)), base.ownAt)),
      since: this.clock.state.reading,
      made: this.clock.moment(),
      followsExpiry: hasPassed(local.expiry, this.clock.now()) || undefined,
    }
    this.keys.set(idOf(name), { ...appended(state, edit), options })
    this.unchecked.add(idOf(name))
  }

  /** The keys among `ids` that have edits. */
  private edited(ids: Iterable<string>): KeyState[] {
    const states = [...new Set(ids)].flatMap((id) => this.keys.get(id) ?? [])
    return states.filter(({ log }) => log.length > 0)
  }

  /** Continues from `head`, unless the key has edits. */
  private take(name: KeyName, head: Base): void {
    if (!this.keys.get(idOf(name))?.log.length) this.keys.set(idOf(name), unedited(name, head))
  }

  private async read(
    call: Call,
    names: readonly KeyName[],
  ): Promise<{ readonly heads: Map<string, Base>; readonly at: number }> {
    const at = await beginSnapshot(call)
    const heads = await readVersions(call, names, at)
    this.synchronize(call)
    return { heads, at }
  }

  /** Returns the cluster's time, by which it corrects the clock and the edits that it has dated. */
  private synchronize({ core }: Call): number {
    const now = core.dispatcher.clusterClock.now()
    for (const state of this.edited(this.unchecked))
      this.keys.set(idOf(state), this.clock.corrected(state, now))
    this.unchecked.clear()
    this.clock.synchronize(now)
    return now
  }

  private callOf({ core }: Client, options: CallOptions): Call {
    const mayBeSent = (state: KeyState): boolean =>
      state.inDoubt > 0 ||
      editsOf(state).some((edit) => edit.writer !== this.writer || edit.sequence <= this.exported)
    const { signal } = options
    return { core, actor: this.actor, mayBeSent, deadlineMs: core.deadline(options), signal }
  }

  /** Like `namesOf`, for a call with a connection, which must fit the session. */
  private namesFor(kv: Client, given: OfflineKeys, options: KeyspaceOption): KeyName[] {
    const keys = itemsOf('keys', given)
    const names = this.namesOf(keys, options)
    if (options.keyspace === undefined && !keys.every(isQualified)) this.checkKeyspace(kv)
    kv.core.checkCluster('the offline session', this.clusterId, REBIND_ADVICE)
    this.clusterId ??= kv.core.dispatcher.clusterId
    return names
  }

  /** A misspelled key or keyspace must not pass for a key without edits. */
  private known(names: KeyName[]): KeyName[] {
    const name = names.find((each) => !this.keys.has(idOf(each)))
    if (name === undefined) return names
    throw invalid(
      `the offline session has no key "${keyText(name.key)}" in keyspace ${quoted(name.keyspace)}: ` +
        'pass keys that it has fetched or edited, such as those of session.pending',
    )
  }

  /** Each key once. */
  private namesOf(keys: OfflineKeys, options: KeyspaceOption): KeyName[] {
    const keyspace = this.keyspaceOf(options)
    const names = itemsOf('keys', keys).map((key) =>
      isQualified(key)
        ? { keyspace: canonicalKeyspace(key.keyspace), key: toKey(key.keyBytes) }
        : { keyspace, key: toKey(key) },
    )
    return [...new Map(names.map((name) => [idOf(name), name])).values()]
  }

  private keyspaceOf({ keyspace }: KeyspaceOption): string {
    return keyspace === undefined ? this.keyspace : canonicalKeyspace(keyspace)
  }

  private checkKeyspace(kv: Client): void {
    const other = canonicalKeyspace(kv.core.defaults.keyspace)
    if (this.hasKeyspace || other === this.keyspace) return
    throw invalid(
      `the offline session has no keyspace, but its client uses ${quoted(other)}: create it with ` +
        'kv.offlineSession(), or pass the option keyspace to its constructor or to import',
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

const REBIND_ADVICE = ': if that is a restored backup of the first, call session.rebind(kv)'

const REFUSED =
  'cannot be redone without losing a change of another writer, and stay pending: ' +
  'decide them in the option resolve of commit'

/** An abort ends the wait for the answer. */
async function ask(
  resolve: NonNullable<OfflineCommitOptions['resolve']>,
  question: Question,
  signal: AbortSignal | undefined,
): Promise<OfflineAnswer> {
  if (signal?.aborted === true) throw reasonOf(signal)
  const aborted = Promise.withResolvers<never>()
  const stop = signal && onAbort(signal, () => aborted.reject(reasonOf(signal)))
  try {
    return await Promise.race([resolve(question.shown()), aborted.promise])
  } finally {
    stop?.()
  }
}

function isQualified(key: unknown): key is Omit<OfflineKey, 'key'> {
  const { keyspace, keyBytes } = Object(key) as Partial<OfflineKey>
  return typeof keyspace === 'string' && types.isUint8Array(keyBytes)
}

function changedAt({ timestamp, ownAt }: Base): number {
  return Math.max(timestamp, ownAt)
}

/** Validates the policy and the rules, and returns a copy of the rules. */
function checkedMerge({ onConflict, merge }: KeyState['options']): MergeRules | undefined {
  if (onConflict !== undefined) encodePolicy(onConflict)
  if (merge !== undefined) encodeRules(merge)
  return merge && { ...merge }
}

/** Throws the error of a commit, with the advice that applies to a session. */
function throwAdvised(error: unknown): never {
  if (!(error instanceof RingKvError)) throw error
  if (['NO_QUORUM', 'DEADLINE', 'OVERLOADED'].includes(error.code)) {
    const retry = new RingKvError('RETRY', `nothing was committed: ${error.message}`)
    throw Object.assign(retry, { cause: error })
  }
  if (error.code === 'OUTCOME_UNKNOWN')
    error.message = error.message.replace(RESOLVE_ADVICE, 'Commit again: no edit is applied twice')
  if (error.code === 'TXN_TOO_LARGE')
    error.message += '. An offline session commits some keys at a time with commit(kv, { keys })'
  throw error
}
