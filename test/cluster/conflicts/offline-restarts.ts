/**
 * The sequences of offline-sequences.ts for a device that has several sessions of one actor: it
 * restarts with a wrong clock, edits in a second session, imports an older export, and loses the
 * request or the response of a commit.
 *
 * Every edit adds a tag of its own. A tag must enter the stored value once, unless the program or
 * the policy has discarded it, a put or delete in a copy of its session has superseded it, or a
 * restart has taken its session away.
 */
import { OfflineSession } from '../../../src/client/api/client.ts'
import { outcomeUnknown } from '../../../src/client/wire/errors.ts'
import { codeOf, explore, TYPES, type Sequence } from './offline-sequences.ts'

const HOUR_MICROS = 3.6e9
/** What the device has fetched, and whether it exports after each step. It then makes one edit. */
const STARTS = ['value', 'value, saves', 'nothing', 'nothing, saves']
/** Each of them also makes an edit. */
const NEW_SESSIONS = [
  'second session',
  'second session at the same time',
  'restart with the clock behind',
  'restart with the clock equal',
  'restart with the clock ahead',
]
const IMPORTS = ['import of the last export', 'import of the first export']
const COMMITS = ['commit', 'commit loses its request', 'commit loses its response']

/** The edits that a session, or an export, has to store. */
interface Owed {
  readonly tags: readonly number[]
  /** The number of its last edit, if that is a delete. */
  readonly deletion?: number
  /** The earlier edits that its puts and deletes have superseded. */
  readonly superseded?: readonly number[]
}

/** A session, with what the checks know about it. */
interface Tracked {
  session: OfflineSession
  owed: Owed
  isFetched: boolean
  /** How far its clock is ahead of the cluster's, in microseconds. */
  offset: number
  /** The reading of its clock, in microseconds. */
  wall: number
}

class RestartRun {
  readonly sequence: Sequence
  readonly results: { outcome: string }[] = []
  readonly violations: string[] = []
  next: string[] = []
  private readonly clients
  private readonly key: string
  private readonly type
  private readonly nowMicros: () => number
  private readonly saves: boolean
  /** The session in use comes first. */
  private sessions: Tracked[] = []
  /** The exports that had a pending edit. */
  private readonly exports: { text: string; owed: Owed; offset: number }[] = []
  private tag = 0
  private lastDate = 0
  private stored: number[] | undefined
  /** The edits that have taken effect, and those that lost under `lww` or were superseded. */
  private readonly applied = new Set<number>()
  private readonly lost = new Set<number>()

  constructor(sequence: Sequence, clients, key: string, nowMicros: () => number) {
    Object.assign(this, { sequence, clients, key, nowMicros, type: TYPES[sequence.type] })
    this.saves = sequence.start.endsWith('saves')
  }

  async start(): Promise<void> {
    this.sessions = [this.open(0), this.open(0)]
    if (this.sequence.start.startsWith('value')) {
      await this.clients.other.put(this.key, this.type.of((this.stored = [0])))
      for (const each of this.sessions) await each.session.fetch(this.clients.device, [this.key])
      for (const each of this.sessions) each.isFetched = true
    }
    await this.take('edit')
  }

  async take(step: string): Promise<void> {
    if (step.startsWith('second')) this.sessions.reverse()
    else if (step.startsWith('restart')) {
      const hours = step.endsWith('behind') ? -1 : step.endsWith('ahead') ? 1 : 0
      this.sessions = [this.open(hours * HOUR_MICROS)]
    }
    if (NEW_SESSIONS.includes(step)) this.edit('edit', /(same time|equal)$/.test(step))
    else if (IMPORTS.includes(step)) this.import(step === IMPORTS[0] ? -1 : 0)
    else if (COMMITS.includes(step)) await this.commit(step)
    else if (step === 'redo') await this.redo()
    else if (step === 'other changes') await this.writeAsOther()
    else if (step !== 'retention passes') this.edit(step, false)
    this.save()
  }

  async finish(): Promise<void> {
    this.next = this.possibleSteps()
    for (; this.sessions.length > 0; this.sessions.shift()) {
      if (!this.isPending || (await this.commit('commit'))) continue
      if (!(await this.redo())) continue
      if (!(await this.commit('commit'))) this.violations.push('a commit conflicts after a redo')
    }
  }

  private get isPending(): boolean {
    return this.sessions[0]!.session.pending.length > 0
  }

  /** Leaves out steps without an effect, and repetitions that reach no new state. */
  private possibleSteps(): string[] {
    const last = this.sequence.steps.at(-1) ?? 'edit'
    const { isPending, sessions, exports } = this
    const hasEdited = ['edit', 'put', 'delete', ...NEW_SESSIONS].includes(last)
    // A restart would only take away the edit that was just made, and finds nothing stored.
    const mayRestart = !hasEdited && !IMPORTS.includes(last) && this.applied.size > 0
    const possible = {
      edit: 'add' in this.type || last !== 'edit',
      put: 'add' in this.type && sessions[0]!.isFetched,
      delete: last !== 'delete' && (isPending || sessions[0]!.isFetched),
      commit: isPending && last !== 'commit',
      // After an export, these only repeat what an import does.
      'commit loses its request': isPending && !this.saves && !COMMITS.includes(last),
      'commit loses its response': isPending && !this.saves && !COMMITS.includes(last),
      redo: isPending && last !== 'redo',
      'other changes': last !== 'other changes',
      'retention passes': last !== 'retention passes' && this.applied.size > 0,
      'second session': sessions.length > 1,
      'second session at the same time': sessions.length > 1,
      'restart with the clock behind': mayRestart,
      'restart with the clock equal': mayRestart,
      'restart with the clock ahead': mayRestart,
      'import of the last export': exports.length > 0 && !IMPORTS.includes(last),
      'import of the first export': exports.length > 1 && !IMPORTS.includes(last),
    }
    return Object.keys(possible).filter((step) => possible[step])
  }

  private open(offset: number, text?: string): Tracked {
    const tracked = { owed: { tags: [] }, offset, wall: this.nowMicros() + offset } as Tracked
    const options = { wallMicros: () => tracked.wall }
    tracked.session = text
      ? OfflineSession.import(text, options)
      : new OfflineSession({ actor: 'device', ...options })
    return tracked
  }

  private save(): void {
    if (!this.saves) return
    const { session, owed, offset } = this.sessions[0]!
    const text = session.export()
    const isNew = this.isPending && text !== this.exports.at(-1)?.text
    if (isNew) this.exports.push({ text, owed, offset })
  }

  private import(at: number): void {
    const { text, owed, offset } = this.exports.at(at)!
    const isFetched = this.sequence.start.startsWith('value') && !this.has('restart')
    this.sessions[0] = Object.assign(this.open(offset, text), { owed, isFetched })
  }

  private edit(step: string, isAtSameTime: boolean): void {
    const { key, type } = this
    const tracked = this.sessions[0]!
    const { session, owed } = tracked
    // Sets the device's clock so that the edit gets this date, if the session allows it.
    const clock = session['clock']
    const date = isAtSameTime ? this.lastDate : this.nowMicros() + this.tag + tracked.offset
    tracked.wall = date + (clock.state.reading === 0 ? 0 : clock.state.wall - clock.state.reading)
    const tag = ++this.tag
    const superseded = [...(owed.superseded ?? []), ...editsOf(owed)]
    if (step === 'delete') {
      session.delete(key)
      tracked.owed = { tags: [], deletion: tag, superseded }
    } else if (step === 'edit' && 'add' in type && (tracked.isFetched || this.isPending)) {
      type.add(session, key, tag)
      tracked.owed = {
        tags: [...owed.tags, tag],
        superseded: owed.deletion ? superseded : owed.superseded,
      }
    } else {
      session.put(key, type.of([tag]))
      tracked.owed = { tags: [tag], superseded }
    }
    this.lastDate = clock.state.last
  }

  private async writeAsOther(): Promise<void> {
    const { key, type } = this
    if ('add' in type) await type.add(this.clients.other, key, ++this.tag)
    else await this.clients.other.put(key, type.of([++this.tag]))
    await this.readStored()
  }

  private async redo(): Promise<boolean> {
    const tracked = this.sessions[0]!
    const failure = await tracked.session.redo(this.clients.device, [this.key]).catch(codeOf)
    if (failure !== undefined && !(failure.startsWith('CONFLICT') && this.isPending))
      this.violations.push(`a redo fails with ${failure}`)
    tracked.isFetched ||= failure === undefined
    this.checkOwed()
    return failure === undefined
  }

  /** Returns false after a conflict. */
  private async commit(step: string): Promise<boolean> {
    const outcome = await this.send(step)
    this.results.push({ outcome })
    if (!/^(APPLIED|MERGED|WON|LOST|NONE|CONFLICT|OUTCOME_UNKNOWN)/.test(outcome))
      this.violations.push(`a commit fails with ${outcome}`)
    const had = this.stored ?? []
    await this.readStored()
    this.checkStored(had)
    this.checkOwed()
    if (!this.isPending) this.sessions[0]!.isFetched = true
    return !outcome.startsWith('CONFLICT')
  }

  /** Commits through a client that watches the transaction, and may lose a message of it. */
  private send(step: string): Promise<string> {
    const { session, owed } = this.sessions[0]!
    const { core } = this.clients.device
    const giveUp = new AbortController()
    const invoke = async (invocation, ...rest) => {
      if (invocation.kind !== 'transaction') return core.invoke(invocation, ...rest)
      const response = step.endsWith('request') ? undefined : await core.invoke(invocation, ...rest)
      const result = response?.results[0]
      if (result?.outcome === 'LOST') for (const tag of editsOf(owed)) this.lost.add(tag)
      if (result) for (const tag of owed.superseded ?? []) this.lost.add(tag)
      if (owed.deletion && result) this.applied.add(owed.deletion)
      if (step === 'commit') return response
      giveUp.abort()
      throw outcomeUnknown({ id: invocation.header.id, keys: invocation.keys }, 'a message is lost')
    }
    const client = { core: Object.create(core, { invoke: { value: invoke } }) }
    const options = { onConflict: this.sequence.policy, merge: { '/*': 'counter' } }
    return session
      .commit(client as never, { ...options, signal: giveUp.signal } as never)
      .then(([it]) => it?.outcome ?? 'NONE', codeOf)
  }

  /** Nothing is counted twice. */
  private checkStored(had: readonly number[]): void {
    const has = this.stored ?? []
    const entered = this.sessions[0]!.owed.tags.filter(
      (it) => has.includes(it) && !had.includes(it),
    )
    const again = entered.filter((tag) => this.applied.has(tag))
    // Under `lww`, a later edit brings the whole of the session's value.
    const isReplaced = this.sequence.policy === 'lww' && again.length < entered.length
    if (new Set(has).size < has.length) this.violations.push('a tag is counted twice')
    if (again.length > 0 && !isReplaced) this.violations.push('an edit is applied again')
    for (const tag of entered) this.applied.add(tag)
  }

  /** Nothing is lost: an edit that is no longer pending has taken effect, or lost under `lww`. */
  private checkOwed(): void {
    if (this.isPending) return
    const tracked = this.sessions[0]!
    const missing = editsOf(tracked.owed).filter(
      (it) => !this.applied.has(it) && !this.lost.has(it),
    )
    if (missing.length > 0) this.violations.push('an edit is lost')
    tracked.owed = { tags: [] }
  }

  private has(part: string): boolean {
    return this.sequence.steps.some((step) => step.includes(part))
  }

  private async readStored(): Promise<void> {
    const value = (await this.clients.other.get(this.key))?.value
    // Two puts that replace the same amount subtract it twice, which must not borrow from a tag.
    const isInt = typeof value === 'bigint'
    const tags = value === undefined ? undefined : this.type.tags(isInt ? value + BIAS : value)
    this.stored = isInt ? withoutBias(tags) : tags
  }
}

/** Three of each tag. */
const BIAS = 3_333_333_333_333n

function withoutBias(tags: readonly number[]): number[] {
  return tags.filter((tag, at) => tags[at - 3] === tag)
}

function editsOf({ tags, deletion }: Owed): readonly number[] {
  return deletion === undefined ? tags : [deletion]
}

/**
 * Yields the run of every sequence of up to `depth` steps after the first edit. Each session then
 * commits and, after a conflict, redoes its edits and commits again.
 * @param steps the first steps of every sequence, which do not count
 */
export function enumerateRestarts(
  rig,
  type: string,
  policy: string,
  depth: number,
  steps: string[] = [],
) {
  const first = STARTS.map((start) => ({ type, policy, start, steps }))
  return explore(rig, RestartRun, first, depth + 1, (_, step) => step !== 'commit')
}
