/**
 * One key as docs/guide/conflicts.md describes it, with its whole history and no clock to prune. It
 * imports nothing. A document has the counter `n`, the time `t` with the rule `max`, and `x`.
 */
export type Doc = { n?: number; t?: string; x?: string }

/** What a reader has seen: the number of versions, and the value. */
export interface Seen {
  readonly count: number
  readonly value: Doc | undefined
  readonly expiresAt: number
  /** The reader got the value from a result or a conflict, which did not show that expiry. */
  readonly isExpiryHidden?: boolean
}

export interface Write {
  /** Undefined = a delete. */
  readonly value: Doc | undefined
  readonly expiresAt?: number
  readonly seen?: Seen
  readonly policy?: string
  readonly actor?: string
}

/** The result of offline edits, as docs/guide/offline.md describes it. */
export interface OfflineWrite {
  readonly value: Doc | undefined
  readonly expiresAt: number
  readonly policy: string
  readonly actor: string
  readonly editedAt: number
  /** What the edits started from. Its `count` is that of the fetch, or of the last own commit. */
  readonly base: Seen
  /** The number of versions by which the value of the base had been created. */
  readonly createdBy: number
  readonly start: 'same' | 'deleted' | 'expired'
  readonly isPatch: boolean
}

interface Stored {
  readonly value: Doc | undefined
  readonly expiresAt: number
  /** When the value was chosen, which decides under `lww`. */
  readonly madeAt: number
  /** The key had no value at some point since the previous version. */
  readonly followsGap: boolean
}

export type Outcome = 'APPLIED' | 'MERGED' | 'WON' | 'LOST' | 'CONFLICT'

export class ReferenceKey {
  now = 0
  private readonly versions: Stored[] = []
  /** For each actor, the number of versions after its last offline commit. */
  private readonly commits = new Map<string | undefined, number>()

  read(): Seen {
    const head = this.versions.at(-1)
    return {
      count: this.versions.length,
      value: head !== undefined && head.expiresAt > this.now ? head.value : undefined,
      expiresAt: head?.expiresAt ?? Infinity,
    }
  }

  /** What a writer that had seen `before` knows from the result of its write, or its conflict. */
  afterWrite(before: Seen): Seen {
    const seen = this.read()
    const wasRead = seen.expiresAt === before.expiresAt && before.isExpiryHidden !== true
    return { ...seen, isExpiryHidden: this.expires && !wasRead }
  }

  get expires(): boolean {
    return this.read().value !== undefined && this.versions.at(-1)!.expiresAt < Infinity
  }

  /** @param isReplacement the same transaction has deleted the key first */
  write(write: Write, isReplacement = false): Outcome {
    const { seen, policy, value, expiresAt = Infinity } = write
    const current = this.read().value
    const kept = this.read().expiresAt
    const store = (outcome: Outcome, result: Doc | undefined): Outcome => {
      const isUnseen =
        seen?.isExpiryHidden === true || (outcome !== 'APPLIED' && kept !== seen?.expiresAt)
      const missesExpiry = isUnseen && expiresAt === Infinity && current !== undefined
      return this.store(outcome, result, missesExpiry ? kept : expiresAt, this.now, isReplacement)
    }
    if (seen === undefined) return store('APPLIED', value)
    const later = this.versions.slice(seen.count)
    const removedNothing = later.every((it) => it.value === undefined && it.followsGap)
    const missed = removedNothing ? [] : later
    if (policy === 'lww') return store(missed.length === 0 ? 'APPLIED' : 'WON', value)
    const wasDeleted =
      seen.value !== undefined && (current === undefined || missed.some((it) => it.followsGap))
    if (missed.length === 0 && !wasDeleted) return store('APPLIED', value)
    if (policy === 'abort') return 'CONFLICT'
    if (current === undefined && value === undefined) return store('MERGED', undefined)
    const hasUnseenOwnEdit = (this.commits.get(write.actor) ?? 0) > seen.count
    if (wasDeleted || current === undefined || hasUnseenOwnEdit) return 'CONFLICT'
    if (value === undefined)
      return isSame(seen.value, current) ? store('MERGED', value) : 'CONFLICT'
    const merged = merge(seen.value ?? {}, current, value)
    return merged === undefined ? 'CONFLICT' : store('MERGED', merged)
  }

  /** Whether the key has had no value at some point after this number of versions. */
  hasGapAfter(count: number): boolean {
    return this.versions.slice(count).some((it) => it.followsGap)
  }

  writeOffline(write: OfflineWrite): Outcome {
    const outcome = this.resolveOffline(write)
    if (outcome !== 'CONFLICT') this.commits.set(write.actor, this.versions.length)
    return outcome
  }

  private resolveOffline(write: OfflineWrite): Outcome {
    const { value, policy, editedAt, base, start, isPatch } = write
    const { value: current, expiresAt: theirExpiry, count } = this.read()
    const head = this.versions.at(-1)
    const before = start === 'expired' ? undefined : base.value
    const isBase = isSame(before, current)
    const replaces = policy === 'lww' && !isPatch
    const missesTtl = write.expiresAt === Infinity && theirExpiry !== base.expiresAt
    const keepsTtl = start === 'same' && (write.expiresAt === base.expiresAt || missesTtl)
    const inherits = keepsTtl && current !== undefined
    const expiresAt = inherits ? theirExpiry : write.expiresAt
    // A put whose expiry has passed counts as a delete.
    const store = (outcome: Outcome, result: Doc | undefined, madeAt: number): Outcome =>
      this.store(
        outcome,
        expiresAt > this.now ? result : undefined,
        expiresAt,
        madeAt,
        start !== 'same',
      )
    const hasStayedEmpty = this.versions.slice(base.count).every((it) => !it.value && it.followsGap)
    if (isBase && (count === base.count || (!before && hasStayedEmpty)))
      return store('APPLIED', value, editedAt)
    if (policy === 'lww' && head !== undefined && head.madeAt > editedAt)
      return this.store('LOST', current, theirExpiry, head.madeAt, false)
    const creates = before === undefined || start !== 'same'
    if (current === undefined && (creates || value === undefined))
      return store('APPLIED', value, editedAt)
    if (value !== undefined && expiresAt <= this.now) return 'CONFLICT'
    if (start === 'expired' && !replaces) return 'CONFLICT'
    if (policy === 'lww') return store('WON', value, editedAt)
    const isRecreated = before && this.hasGapAfter(write.createdBy)
    if (policy === 'abort' || current === undefined || isRecreated) return 'CONFLICT'
    if (value === undefined || start !== 'same')
      return isBase ? store('MERGED', value, this.now) : 'CONFLICT'
    const merged = merge(before ?? {}, current, value)
    return merged === undefined ? 'CONFLICT' : store('MERGED', merged, this.now)
  }

  private store(
    outcome: Outcome,
    value: Doc | undefined,
    expiresAt: number,
    madeAt: number,
    isNew: boolean,
  ): Outcome {
    const followsGap = (isNew && value !== undefined) || this.read().value === undefined
    this.versions.push({ value, expiresAt: value ? expiresAt : Infinity, madeAt, followsGap })
    return outcome
  }
}

const FIELDS = ['n', 't', 'x'] as const

export function isSame(a: Doc | undefined, b: Doc | undefined): boolean {
  return a && b ? FIELDS.every((name) => a[name] === b[name]) : a === b
}

/**
 * @param mineWins whether `x` gets the value of `mine` if both sides have changed that of the base
 */
export function merge(base: Doc, theirs: Doc, mine: Doc, mineWins = false): Doc | undefined {
  const result: Record<string, unknown> = {}
  for (const name of FIELDS) {
    const [before, their, my] = [base[name], theirs[name], mine[name]]
    const wins = mineWins && name === 'x' && before !== undefined
    let value
    if (my === before) value = their
    else if (their === before) value = my
    else if (their === undefined || my === undefined) {
      if (their !== my && !wins) return undefined
      value = my
    } else if (name === 'n') value = theirs.n! + mine.n! - (base.n ?? 0)
    else if (name === 't') value = Date.parse(theirs.t!) > Date.parse(mine.t!) ? their : my
    else if (their === my || wins) value = my
    else return undefined
    if (value !== undefined) result[name] = value
  }
  return result
}
