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
}

export interface Write {
  /** Undefined = a delete. */
  readonly value: Doc | undefined
  readonly expiresAt?: number | 'keep'
  readonly seen?: Seen
  readonly policy?: string
  readonly actor?: string
  /** When an offline edit was made. */
  readonly editedAt?: number
  /** An offline edit has deleted the value that it had seen, and then created this one. */
  readonly recreates?: boolean
}

interface Stored {
  readonly value: Doc | undefined
  readonly at: number
  readonly expiresAt: number
  /** When the value was chosen, which decides under `lww`. */
  readonly madeAt: number
  readonly write: Write
  /** The key had no value at some point since the previous version. */
  readonly followsGap: boolean
}

export type Outcome = 'APPLIED' | 'MERGED' | 'WON' | 'LOST' | 'CONFLICT'

export class ReferenceKey {
  now = 0
  private readonly versions: Stored[] = []

  read(): Seen {
    const head = this.versions.at(-1)
    return {
      count: this.versions.length,
      value: head !== undefined && head.expiresAt > this.now ? head.value : undefined,
      expiresAt: head?.expiresAt ?? Infinity,
    }
  }

  hadValueAt(time: number): boolean {
    const version = this.versions.findLast(({ at }) => at <= time)
    return version?.value !== undefined && version.expiresAt > time
  }

  get expires(): boolean {
    return this.read().value !== undefined && this.versions.at(-1)!.expiresAt < Infinity
  }

  /** The time of the newest offline edit of an actor among the versions after `count`; 0 = none. */
  lastEditOf(actor: string | undefined, count = 0): number {
    const edits = this.versions.slice(count).filter(({ write }) => write.actor === actor)
    return Math.max(0, ...edits.map(({ write }) => write.editedAt ?? 0))
  }

  /** @param isReplacement the same transaction has deleted the key first */
  write(write: Write, isReplacement = false): Outcome {
    const { seen, policy, actor, editedAt, value } = write
    const current = this.read().value
    const store = (outcome: Outcome, result: Doc | undefined, madeAt: number): Outcome => {
      const kept = current === undefined ? Infinity : this.versions.at(-1)!.expiresAt
      const missesExpiry =
        outcome === 'MERGED' &&
        !write.recreates &&
        (write.expiresAt ?? Infinity) === Infinity &&
        kept !== seen?.expiresAt
      const keeps = outcome === 'LOST' || write.expiresAt === 'keep' || missesExpiry
      const expiresAt = keeps ? kept : (write.expiresAt ?? Infinity)
      const isNew = isReplacement || (write.recreates === true && outcome !== 'LOST')
      const followsGap = current === undefined || isNew
      this.versions.push({ value: result, at: this.now, expiresAt, madeAt, write, followsGap })
      return outcome
    }
    const madeAt = editedAt ?? this.now
    if (seen === undefined) return store('APPLIED', value, madeAt)
    if (editedAt === this.lastEditOf(actor)) return 'APPLIED'
    const hasUnseenOwnEdit = this.lastEditOf(actor, seen.count) > 0
    if (editedAt !== undefined && (hasUnseenOwnEdit || editedAt < this.lastEditOf(actor))) {
      return 'CONFLICT'
    }
    const later = this.versions.slice(seen.count)
    const removedNothing = later.every((it) => it.value === undefined && it.followsGap)
    const missed = removedNothing ? [] : later
    if (policy === 'lww') {
      if (missed.length === 0) return store('APPLIED', value, madeAt)
      const theirs = missed.at(-1)!.madeAt
      return madeAt > theirs ? store('WON', value, madeAt) : store('LOST', current, theirs)
    }
    const wasDeleted =
      seen.value !== undefined && (current === undefined || missed.some((it) => it.followsGap))
    if (missed.length === 0 && !wasDeleted) return store('APPLIED', value, madeAt)
    if (policy === 'abort') return 'CONFLICT'
    if (current === undefined && value === undefined) return store('MERGED', undefined, this.now)
    if (current === undefined && write.recreates) return store('MERGED', value, this.now)
    if (wasDeleted || current === undefined || hasUnseenOwnEdit) return 'CONFLICT'
    if (value === undefined || write.recreates) {
      const isUnchanged = seen.value && FIELDS.every((name) => seen.value![name] === current[name])
      return isUnchanged ? store('MERGED', value, this.now) : 'CONFLICT'
    }
    const merged = merge(seen.value ?? {}, current, value)
    return merged === undefined ? 'CONFLICT' : store('MERGED', merged, this.now)
  }
}

const FIELDS = ['n', 't', 'x'] as const

function merge(base: Doc, theirs: Doc, mine: Doc): Doc | undefined {
  const result: Record<string, unknown> = {}
  for (const name of FIELDS) {
    const [before, their, my] = [base[name], theirs[name], mine[name]]
    let value
    if (my === before) value = their
    else if (their === before) value = my
    else if (their === undefined || my === undefined) {
      if (their !== my) return undefined
    } else if (name === 'n') value = theirs.n! + mine.n! - (base.n ?? 0)
    else if (name === 't') value = Date.parse(theirs.t!) > Date.parse(mine.t!) ? their : my
    else if (their === my) value = my
    else return undefined
    if (value !== undefined) result[name] = value
  }
  return result
}
