/**
 * Enumerates what a device, another writer and time can do to one key, through the SDK and a node.
 * Every write adds a tag of its own, so the checks need no model of the merge. They are those of
 * docs/guarantees.md "Offline edits". The cluster is a parameter: it may be of another release.
 */
import assert from 'node:assert/strict'

const TTL_MS = 2_000
const LONG = { ttlMs: 1e9 }
const RETENTION_MS = 20_000
/** How long the steps of time take. */
const WAITS = { 'TTL passes': 1.5 * TTL_MS, 'retention passes': 3 * RETENTION_MS }
const JUMP_MICROS = 3.6e9
const KEYS_AT_ONCE = 250

/** For each type: the value with these tags, the tags of a value, and the edit that adds one. */
export const TYPES = {
  int: {
    of: (tags) => tags.reduce((sum: bigint, tag) => sum + 10n ** BigInt(tag), 0n),
    tags: (value) =>
      Array.from(String(BigInt.asUintN(64, value)))
        .reverse()
        .flatMap((count, tag) => Array.from({ length: Number(count) }, () => tag)),
    add: (to, key, tag) => to.increment(key, 10n ** BigInt(tag)),
  },
  list: {
    of: (tags) => tags.map(String),
    tags: (value) => value.map(Number),
    add: (to, key, tag) => to[tag % 2 ? 'listAppend' : 'listPrepend'](key, [String(tag)]),
  },
  json: {
    of: (tags) => Object.fromEntries(tags.map((tag) => [tag, 1])),
    tags: (value) =>
      Object.keys(value).flatMap((tag) => Array.from({ length: value[tag] }, () => Number(tag))),
    add: (to, key, tag) =>
      tag % 2
        ? to.mergePatch(key, { [tag]: 1 })
        : to.patch(key, [{ op: 'add', path: `/${tag}`, value: 1 }]),
  },
  string: {
    of: (tags) => tags.map((tag) => `${tag}\n`).join(''),
    tags: (value) => value.split('\n').slice(0, -1).map(Number),
  },
  bytes: { of: (tags) => Uint8Array.from(tags), tags: (value) => Array.from(value) },
}
export const POLICIES = ['auto', 'text', 'abort', 'lww']
/** What the device has fetched before the first step. */
const STARTS = ['value with TTL', 'value', 'no value', 'nothing']

const OVERWRITES = ['put', 'put with TTL', 'put of another value', 'delete']
const EDITS = [...OVERWRITES, 'edit', 'remove']
const OTHERS = ['other renews', 'other changes', 'other deletes', 'other creates']

export interface Sequence {
  readonly type: string
  readonly policy: string
  readonly start: string
  /** A commit follows them and, after a conflict, a redo and another commit. */
  readonly steps: readonly string[]
}

export function nameOf({ type, policy, start, steps }: Sequence): string {
  return `${type}, ${policy}, fetched ${start}: ${steps.join(', ')}`
}

/** What the program has asked for since its last successful commit. */
function noEdits() {
  return {
    steps: new Set<string>(),
    /** The last put or delete. */
    overwrite: '',
    /** The tags that it has left out on purpose. */
    removed: new Set<number>(),
    /** The tags of its own puts and edits, unless a later put or delete has replaced them. */
    own: new Set<number>(),
    hasWaited: new Set<string>(),
    /** The TTL of its put has passed, by the cluster's clock or its own. */
    hasExpired: false,
    /** That happened before a redo showed it another's write. */
    hasExpiredBlindly: false,
    /** The tags of that put and of the edits since. */
    added: new Set<number>(),
    /** It has made an edit when a value seemed to have expired. */
    followsExpiry: false,
    /** It has created the key again after it saw that put expire. */
    hasRecreated: false,
    /** The tags that expired then, unless a put has named them again. */
    expired: new Set<number>(),
  }
}

export class Run {
  readonly sequence: Sequence
  /** The outcome of each commit and failed redo, and what was stored afterwards. */
  readonly results: { outcome: string; stored: string }[] = []
  readonly violations: string[] = []
  /** The steps that could follow. */
  next: string[] = []
  /** Whether the steps have left an edit to commit. */
  isPending = false
  private readonly clients
  private readonly key: string
  private readonly type
  private readonly session
  private aheadMicros = 0
  private tag = 0
  /** The tags of the value that the program last got from the session. Its puts start from them. */
  private shown: number[] = []
  private stored
  /** The stored value when the session last read the key. */
  private fetched
  /** The other writer's steps since then. */
  private missed = new Set<string>()
  private edits = noEdits()

  constructor(sequence: Sequence, clients, key: string, nowMicros: () => number) {
    Object.assign(this, { sequence, clients, key, type: TYPES[sequence.type] })
    const wallMicros = (): number => nowMicros() + this.aheadMicros
    this.session = clients.device.offlineSession({ wallMicros })
  }

  async start(): Promise<void> {
    const { start } = this.sequence
    if (start !== 'no value') await this.write([0], start === 'value' ? {} : { ttlMs: TTL_MS })
    if (start === 'nothing') this.missed.add('other creates')
    else await this.take('fetch')
  }

  async take(step: string): Promise<void> {
    const { session, key, edits } = this
    if (OTHERS.includes(step)) return this.writeAsOther(step)
    if (step in WAITS || step === 'clock jumps') {
      if (step === 'clock jumps') this.aheadMicros = JUMP_MICROS
      else if (this.isBrief(this.stored)) await this.readStored()
      if (edits.steps.size > 0) edits.hasWaited.add(step)
      edits.hasExpired ||= edits.overwrite === 'put with TTL'
      return
    }
    if (step === 'fetch') {
      await session.fetch(this.clients.device, [key])
      this.hasRead()
    } else if (step === 'commit') await this.commit()
    else if (step === 'redo') await this.redo()
    else this.edit(step)
    this.shown = this.tagsOf(session.get(key))
  }

  async finish(): Promise<void> {
    this.isPending = this.edits.steps.size > 0
    this.next = this.possibleSteps()
    if (!this.isPending || (await this.commit()) || !(await this.redo())) return
    if (!(await this.commit())) this.violations.push('a commit conflicts right after a redo')
  }

  /** Leaves out steps without an effect, and orders that are equivalent to another. */
  private possibleSteps(): string[] {
    const { type, policy, start, steps } = this.sequence
    const last = steps.at(-1) ?? ''
    const { isPending } = this
    const isKnown = start !== 'nothing' || steps.some((step) => /^(fetch|put)/.test(step))
    const hasTtl = this.isBrief(this.stored) || this.edits.overwrite === 'put with TTL'
    const mayExpire = hasTtl || this.isBrief(this.fetched)
    // Only `lww` asks whether an offline edit was made before or after another's write.
    const mayEdit = policy === 'lww' || !OTHERS.includes(last)
    const possible = {
      put: mayEdit,
      'put with TTL': mayEdit,
      'put of another value': mayEdit && this.shown.length > 0,
      delete: mayEdit && isKnown && last !== 'delete',
      edit: mayEdit && isKnown && 'add' in this.type,
      remove: mayEdit && type === 'list' && this.shown.length > 0,
      fetch: !isPending && (this.missed.size > 0 || last in WAITS || last === 'clock jumps'),
      commit: isPending && last !== 'commit',
      redo: isPending && last !== 'redo',
      'clock jumps': mayEdit && this.aheadMicros === 0,
      'other renews': this.stored !== undefined && last !== 'other renews',
      'other changes': this.stored !== undefined,
      'other deletes': last !== 'other deletes',
      'other creates': this.stored === undefined,
      'TTL passes': mayExpire && !(last in WAITS),
      'retention passes': !(last in WAITS),
    }
    return Object.keys(possible).filter((step) => possible[step])
  }

  private async writeAsOther(step: string): Promise<void> {
    const { key, type, stored } = this
    const { other } = this.clients
    const tags = this.tagsOf(stored?.value)
    if (step !== 'other deletes' || stored !== undefined) this.missed.add(step)
    if (step === 'other renews') return this.write(tags, LONG)
    if (step === 'other creates') return this.write([++this.tag], LONG)
    if (step === 'other deletes') await other.delete(key)
    else if ('add' in type) await type.add(other, key, ++this.tag)
    else return this.write([++this.tag, ...tags], { expiry: stored.expiry })
    await this.readStored()
  }

  private edit(step: string): void {
    const { session, key, type, edits, shown } = this
    const visible = this.tagsOf(session.get(key))
    let removed: number[] = []
    const hasTtl = this.isBrief(this.fetched) || edits.steps.has('put with TTL')
    edits.followsExpiry ||= hasTtl && session.get(key) === undefined
    // A commit revokes an expiry that only a clock that is ahead has shown.
    const isPutOver = edits.hasExpired && session.get(key) === undefined && this.aheadMicros === 0
    edits.hasRecreated = step !== 'delete' && (edits.hasRecreated || isPutOver)
    if (OVERWRITES.includes(step)) edits.expired.clear()
    else if (isPutOver) edits.expired = new Set(edits.added)
    if (step === 'edit') {
      type.add(session, key, ++this.tag)
      edits.added.add(this.tag)
    } else if (step === 'remove') session.listRemove(key, type.of((removed = shown.slice(0, 1))))
    else if (step === 'delete') {
      session.delete(key)
      removed = [...visible, ...this.tagsOf(this.fetched?.value)]
      edits.own.clear()
    } else {
      const tags = [...(step === 'put of another value' ? [] : shown), ++this.tag]
      session.put(key, type.of(tags), step === 'put with TTL' ? { ttlMs: TTL_MS } : {})
      removed = visible.filter((tag) => !tags.includes(tag))
      edits.added = new Set(tags)
      edits.own = new Set(tags.filter((tag) => edits.own.has(tag)))
    }
    for (const tag of removed) edits.removed.add(tag)
    if (step !== 'remove' && step !== 'delete') edits.own.add(this.tag)
    edits.steps.add(step)
    if (OVERWRITES.includes(step)) Object.assign(edits, { overwrite: step, hasExpired: false })
  }

  private async redo(): Promise<boolean> {
    const { edits, stored } = this
    const outcome = await this.session.redo(this.clients.device, [this.key]).catch(codeOf)
    if (outcome !== undefined) {
      this.results.push({ outcome: `redo fails with ${outcome}`, stored: this.describeStored() })
      return false
    }
    edits.hasExpiredBlindly = edits.hasExpired && (edits.hasExpiredBlindly || this.missed.size > 0)
    if (stored !== undefined && this.missed.size > 0) {
      // Only the edits since the expiry are redone on another writer's value.
      if (edits.expired.size > 0) edits.overwrite = ''
      edits.hasRecreated = false
    }
    // A put or delete that is redone wins a scalar that both have changed, and nothing else.
    if (edits.overwrite !== '' && !['json', 'list'].includes(this.sequence.type))
      for (const tag of this.tagsOf(stored?.value)) edits.removed.add(tag)
    edits.hasWaited.clear()
    this.hasRead()
    return true
  }

  /** Returns false after a conflict. */
  private async commit(): Promise<boolean> {
    const options = { onConflict: this.sequence.policy, merge: { '/*': 'counter' } }
    const send = (): Promise<string> =>
      this.session
        .commit(this.clients.device, options)
        .then(([it]) => it?.outcome ?? 'NONE', codeOf)
    const before = this.stored
    let outcome = await send()
    // For the comparison with releases before 0.16.0.
    if (outcome === 'CLOCK_AHEAD') outcome = await send()
    assert.match(outcome, /^(APPLIED|MERGED|WON|LOST|NONE|CONFLICT)/, nameOf(this.sequence))
    await this.readStored()
    this.results.push({ outcome, stored: this.describeStored() })
    const isConflict = outcome.startsWith('CONFLICT')
    this.check(before, outcome)
    if (isConflict) return false
    this.edits = noEdits()
    this.hasRead()
    return true
  }

  private check(before, outcome: string): void {
    const { stored: after, edits, missed, fetched } = this
    const isConflict = outcome.startsWith('CONFLICT')
    const [had, has] = [this.tagsOf(before?.value), this.tagsOf(after?.value)]
    const isLww = this.sequence.policy === 'lww'
    const isSeenExpiry =
      edits.steps.has('put with TTL') && missed.size === 0 && !edits.hasExpiredBlindly
    const isGone = before !== undefined && after === undefined
    const losesTag = had.some((tag) => !has.includes(tag) && !edits.removed.has(tag))
    const isChanged = String(had) !== String(has) || before?.expiry !== after?.expiry
    const hadValue = fetched !== undefined || edits.hasRecreated
    const isOfNextOwner = hadValue && missed.has('other creates') && before
    const hasPut = [...edits.steps].some((step) => step.startsWith('put'))
    const isExcused =
      (this.isBrief(fetched) && Object.keys(WAITS).some((wait) => edits.hasWaited.has(wait))) ||
      (this.isBrief(fetched) && this.aheadMicros > 0 && hasPut)
    const mayHaveExpired =
      (edits.steps.has('put with TTL') || this.isBrief(fetched)) &&
      (edits.hasWaited.size > 0 || edits.hasExpired || edits.expired.size > 0)
    const lacksOwn = [...edits.own].some((tag) => !has.includes(tag) && !edits.removed.has(tag))
    const violations = {
      'an edit is lost': lacksOwn && !isConflict && outcome !== 'LOST' && !mayHaveExpired,
      '1: a tag is counted twice': new Set(has).size < has.length,
      '2: a value disappears': isGone && edits.overwrite !== 'delete' && !isSeenExpiry,
      '2: a tag disappears': after !== undefined && losesTag && !isSeenExpiry && !isLww,
      '2: a delete removes an unseen tag': isGone && losesTag && !isSeenExpiry && !isLww,
      '3: an edit reaches a later value': isOfNextOwner && isChanged && !isLww,
      '3: an edit changes the TTL':
        before && after && edits.overwrite === '' && before.expiry !== after.expiry,
      '4: the only writer gets a conflict': isConflict && missed.size === 0 && !isExcused,
      '5: an expired tag returns': has.some((tag) => edits.expired.has(tag) && !had.includes(tag)),
      'a rejected commit changes the key': isConflict && isChanged,
    }
    this.violations.push(...Object.keys(violations).filter((name) => violations[name]))
  }

  private hasRead(): void {
    this.fetched = this.stored
    this.missed.clear()
  }

  private async write(tags: number[], options): Promise<void> {
    await this.clients.other.put(this.key, this.type.of(tags), options)
    await this.readStored()
  }

  private async readStored(): Promise<void> {
    this.stored = await this.clients.other.get(this.key)
  }

  /** Whether an entry has the short TTL. */
  private isBrief(entry): boolean {
    return entry?.expiry > 0 && entry.expiry - entry.timestamp < 2 * JUMP_MICROS
  }

  private tagsOf(value): number[] {
    return value === undefined ? [] : this.type.tags(value)
  }

  private describeStored(): string {
    if (this.stored === undefined) return 'nothing'
    const ttl = this.isBrief(this.stored) ? 'short' : this.stored.expiry > 0 ? 'long' : 'no'
    return `[${this.tagsOf(this.stored.value).join()}] with ${ttl} TTL`
  }
}

export function codeOf(error): string {
  if (error.code === undefined) throw error
  return [error.code, error.details?.conflicts?.[0]?.reason].join(' ').trim()
}

/** Runs sequences on a new cluster. Those that wait alike run together, each on its own key. */
async function* runAll(rig, Kind, sequences: readonly Sequence[]): AsyncGenerator<Run> {
  const { RigCluster, RigSdk, release } = rig
  const cluster = await RigCluster.started({ nodes: 1, release, settings: { initialShards: 1 } })
  const { placement } = cluster.node(1).node.membership
  const changes = { transactionLifetimeMs: 1_000 }
  await cluster.waitFor(placement.propose({ kind: 'set-settings', changes }))
  const keyspace = { kind: 'alter-keyspace', name: 'default', id: 0, retentionMs: RETENTION_MS }
  await cluster.waitFor(placement.propose(keyspace))
  await cluster.time.pass(1_000)
  const sdk = new RigSdk(cluster)
  const clients = { device: await sdk.connect('device'), other: await sdk.connect('other') }
  const nowMicros = (): number => cluster.node(1).time.wallMicros()
  const groups = new Map<string, Run[]>()
  for (const [at, sequence] of sequences.entries()) {
    const waits = sequence.steps.filter((step) => step in WAITS).join()
    if (!groups.has(waits)) groups.set(waits, [])
    groups.get(waits)!.push(new Kind(sequence, clients, `key-${at}`, nowMicros))
  }
  for (const group of groups.values()) {
    while (group.length > 0) {
      const runs = group.splice(0, KEYS_AT_ONCE)
      await runTogether(cluster, runs)
      yield* runs
    }
  }
  cluster.assertHealthy()
}

async function runTogether(cluster, runs: readonly Run[]): Promise<void> {
  const left = runs.map((run) => [...run.sequence.steps])
  for (let isFirst = true; ; isFirst = false) {
    const untilWait = runs.map(async (run, at) => {
      const steps = left[at]!
      await (isFirst ? run.start() : run.take(steps.shift()!))
      while (steps.length > 0 && !(steps[0]! in WAITS)) await run.take(steps.shift()!)
      if (steps.length === 0) await run.finish()
    })
    // No TTL may pass by accident.
    await cluster.waitFor(Promise.all(untilWait), TTL_MS / 2)
    if (left[0]!.length === 0) return
    await cluster.time.pass(WAITS[left[0]![0]!])
  }
}

/**
 * Yields the run of every sequence of up to `depth` steps, counting the last commit but not the
 * first fetch. The shorter ones come first.
 * @param rig `RigCluster`, `RigSdk` and, optionally, a `release`
 * @param steps the first steps of every sequence, which do not count either
 */
export function enumerate(rig, type: string, policy: string, depth: number, steps: string[] = []) {
  const first = STARTS.map((start) => ({ type, policy, start, steps }))
  // The last step must leave something to commit, and a commit follows it anyway.
  const mayBeLast = (run: Run, step: string): boolean =>
    EDITS.includes(step) || (run.isPending && step !== 'commit')
  return explore(rig, Run, first, depth, mayBeLast)
}

/** Runs `sequences` with the class `Kind`, and then their continuations, `depth` rounds in all. */
export async function* explore(
  rig,
  Kind,
  sequences: readonly Sequence[],
  depth: number,
  mayBeLast: (run: Run, step: string) => boolean,
) {
  for (let length = 1; length <= depth; length++) {
    const longer: Sequence[] = []
    for await (const run of runAll(rig, Kind, sequences)) {
      yield run
      if (length === depth) continue
      for (const step of run.next) {
        if (length + 1 < depth || mayBeLast(run, step))
          longer.push({ ...run.sequence, steps: [...run.sequence.steps, step] })
      }
    }
    sequences = longer
  }
}
