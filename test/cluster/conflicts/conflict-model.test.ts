/** Seeded histories of one key, through the SDK and a node, compared with reference-store.ts. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { SeededRandom } from '../../../src/base/random.ts'
import { OfflineSession, type Client } from '../../../src/client/api/client.ts'
import { isConflict } from '../../../src/client/wire/errors.ts'
import { peekContext } from '../../../src/versions/context.ts'
import { runs } from '../../properties.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import {
  isSame,
  merge as mergeDocs,
  ReferenceKey,
  type Doc,
  type Outcome,
  type Seen,
} from './reference-store.ts'

const CLOCK_ACTORS = 3
const ACTORS = 9
/** Steps start this far apart, and values expire halfway between two. */
const STEP_MS = 100
const merge = { '/n': 'counter', '/t': 'max' } as const

interface Editor {
  seen: Seen
  context: Uint8Array
}

/** Without `put` and `add`, a delete. */
interface Edit {
  /** When it was made, which also identifies it. */
  readonly at: number
  readonly put?: Doc | undefined
  readonly add?: number | undefined
  readonly followsExpiry: boolean
  /** A put that was redone keeps the expiry of the stored value. */
  readonly keepsTtl?: boolean
  /** The result of a redo that changes nothing. */
  readonly isVoid?: boolean
}

type Local = Pick<Seen, 'value' | 'expiresAt'>

/** An offline session as its export and as the reference sees it. */
interface Device {
  readonly saved: string
  readonly seen: Seen
  readonly edits: readonly Edit[]
  /** It has the expiry of `seen` from a redo, and not from a fetch. */
  readonly isTtlUnseen?: boolean
  /** The edits up to this time stand for those that were redone. */
  readonly redoneAt?: number | undefined
}

let cluster: RigCluster
const clients: Client[] = []
const counts: Record<string, number> = {}
let serial = 0
const wallMicros = (): number => cluster.time.nowMs * 1000

class History {
  private readonly key = `key-${++serial}`
  private readonly model = new ReferenceKey()
  private readonly editors = new Map<number, Editor>()
  private readonly devices = new Map<number, Device>()
  private sent: [number, Device][] = []
  /** For each edit that is stored, by its time: the number of versions after its commit. */
  private readonly stored = new Map<number, number>()
  /** The times of the edits whose commit has left the stored value. */
  private readonly lost = new Set<number>()
  private readonly random: SeededRandom
  /** Some histories have no deletions, so that old contexts stay mergeable. */
  private readonly deletes: boolean

  constructor(seed: number) {
    this.random = new SeededRandom(seed)
    this.deletes = this.random.integer(0, 2) > 0
  }

  async step(): Promise<void> {
    this.model.now = cluster.time.nowMs
    const actor = this.random.integer(0, ACTORS - 1)
    const kind = this.random.integer(0, 19)
    if (kind < 2) await this.writeBlindly(clients[actor]!)
    else if (kind < 8) await this.editOnline(actor % 3)
    else if (kind === 8 && this.sent.length > 0) await this.commit(...this.pick(this.sent))
    else await this.editOffline(actor)
    const { value, expiry, context } = await clients[0]!.read(this.key)
    assert.deepEqual([value, expiry > 0], [this.model.read().value, this.model.expires])
    assert.ok(peekContext(context)!.clock.actors.length <= CLOCK_ACTORS)
  }

  private async writeBlindly(kv: Client): Promise<void> {
    const { key, model } = this
    const kind = this.deletes ? this.random.integer(0, 3) : 0
    const value = this.changed(model.read().value)
    if (kind === 1) {
      await kv.delete(key)
      model.write({ value: undefined })
    } else if (kind === 2) {
      await kv.transact((tx) => {
        tx.delete(key)
        tx.put(key, value)
      })
      model.write({ value }, true)
    } else {
      const ttlMs = kind === 3 ? (this.random.integer(0, 8) + 0.5) * STEP_MS : Infinity
      await kv.put(key, value, kind === 3 ? { ttlMs } : {})
      model.write({ value, expiresAt: model.now + ttlMs })
    }
  }

  /** The edit loop of the documents guide, and the retry loop of the conflicts guide. */
  private async editOnline(actor: number): Promise<void> {
    const { key, model } = this
    const kv = clients[actor]!
    const editor = this.editors.get(actor)
    if (editor === undefined) {
      this.editors.set(actor, { seen: model.read(), context: (await kv.read(key)).context })
      return
    }
    const { seen, context } = editor
    const kept = this.oneIn(4) ? seen.value : undefined
    const value = this.deletes && this.oneIn(8) ? undefined : (kept ?? this.changed(seen.value))
    const onConflict = this.pick(['auto', 'auto', 'text', 'abort', 'lww'] as const)
    const expected = model.write({ value, seen, policy: onConflict, actor: `actor-${actor}` })
    const options = { context, onConflict }
    try {
      const saved = await (value
        ? kv.put(key, value, { ...options, merge })
        : kv.delete(key, options))
      this.check('online', saved.outcome, expected)
      assert.deepEqual(saved.value ?? value, model.read().value)
      this.editors.set(actor, {
        seen: model.afterWrite(seen),
        context: (saved.stored ?? saved).context!,
      })
    } catch (error) {
      if (!isConflict(error)) throw error
      this.check('online', 'CONFLICT', expected)
      const { newestContext } = error.details.conflicts[0]!
      if (!this.oneIn(3))
        this.editors.set(actor, { seen: model.afterWrite(seen), context: newestContext })
    }
  }

  private async editOffline(actor: number): Promise<void> {
    const { key, model } = this
    let device = this.devices.get(actor)
    if (device === undefined) {
      const session = new OfflineSession({ actor: `actor-${actor}`, wallMicros })
      await session.fetch(clients[actor]!, [key])
      device = { saved: session.export(), seen: model.read(), edits: [] }
    } else if (device.edits.length > 0 && !this.oneIn(4)) {
      return this.commitOrRedo(actor, device)
    }
    const session = OfflineSession.import(device.saved, { wallMicros })
    const before = localOf(device.seen, device.edits)
    const followsExpiry = before.expiresAt <= model.now
    const local = followsExpiry ? undefined : before.value
    assert.deepEqual(session.get(key), local)
    let edit: Edit = { at: model.now, followsExpiry }
    if (this.oneIn(4) || local === undefined) {
      const put = this.deletes && this.oneIn(4) ? undefined : this.changed(local)
      if (put === undefined) session.delete(key)
      else session.put(key, put, { merge })
      const keepsTtl =
        device.isTtlUnseen && put && local && before.expiresAt === device.seen.expiresAt
      edit = { ...edit, put, keepsTtl: keepsTtl === true }
    } else {
      const add = this.random.integer(-5, 5)
      session.patch(key, [{ op: 'increment', path: '/n', value: add }], { merge })
      edit = { ...edit, add }
    }
    this.devices.set(actor, { ...device, saved: session.export(), edits: [...device.edits, edit] })
  }

  private async commitOrRedo(actor: number, device: Device): Promise<void> {
    const { key, model } = this
    this.sent.push([actor, device])
    if (await this.commit(actor, device)) {
      // Otherwise the device has crashed, and goes on from the export before the commit.
      if (!this.oneIn(3)) this.devices.delete(actor)
      return
    }
    const session = OfflineSession.import(device.saved, { wallMicros })
    const failure = await session
      .redo(clients[actor]!, [key])
      .catch((error: unknown) => (error as { code: string }).code)
    const seen = model.read()
    const { base, createdBy, edits: open, isAnswer } = this.unstored(device)
    const edits = redone(base, open, seen, model.hasGapAfter(createdBy))
    assert.equal(failure, edits === undefined ? 'CONFLICT' : undefined)
    if (edits === undefined) {
      this.devices.delete(actor)
      return
    }
    assert.deepEqual(session.get(key), localOf(seen, edits).value)
    const isTtlUnseen = device.isTtlUnseen === true || seen.expiresAt !== base.expiresAt
    const last = open.at(-1)!.at
    const redoneAt = edits === open ? (isAnswer ? device.redoneAt : undefined) : last
    this.devices.set(actor, { saved: session.export(), seen, edits, isTtlUnseen, redoneAt })
    // offline-ledger.ts has the copies that store a part of the edits after their redo.
    const isPart = ({ edits: own }: Device): boolean =>
      own.at(-1)!.at < last && open.some(({ at }) => at === own.at(-1)!.at)
    if (edits !== open) this.sent = this.sent.filter(([, copy]) => !isPart(copy))
  }

  /** The edits that no commit has stored, and what they start from. */
  private unstored({ seen, edits, redoneAt }: Device) {
    const stored = edits.filter(({ at }) => this.stored.has(at))
    const count = Math.max(seen.count, ...stored.map(({ at }) => this.stored.get(at)!))
    const isNew = seen.value === undefined || startOf(seen, stored) !== 'same'
    const hasLost = this.lost.has(stored.at(-1)?.at ?? 0)
    const isAnswer = redoneAt !== undefined && stored.length === 0
    const base = { ...localOf(seen, stored), count }
    const createdBy = isNew ? (hasLost ? 0 : count) : seen.count
    return { base, createdBy, isAnswer, edits: edits.slice(stored.length) }
  }

  private async commit(actor: number, device: Device): Promise<boolean> {
    const { base, createdBy, edits, isAnswer } = this.unstored(device)
    const policy = this.pick(['auto', 'auto', 'text', 'abort', 'lww', 'lww'] as const)
    const { count } = this.model.read()
    const outcome = await OfflineSession.import(device.saved, { wallMicros })
      .commit(clients[actor]!, { onConflict: policy })
      .then(
        ([result]) => result!.outcome!,
        (error: unknown) => (isConflict(error) ? 'CONFLICT' : Promise.reject(error as Error)),
      )
    if (edits.length === 0) {
      assert.notEqual(outcome, 'CONFLICT')
      return true
    }
    const local = localOf(base, edits)
    const isPatch = edits.every((edit) => edit.add !== undefined || edit.isVoid)
    const isVoid = isAnswer && isPatch && isSame(local.value, base.value)
    const ofAnswer = local.value === undefined ? 'abort' : policy === 'lww' ? 'auto' : policy
    const write = {
      ...local,
      policy: isAnswer ? ofAnswer : policy,
      actor: `actor-${actor}`,
      editedAt: edits.at(-1)!.at,
      base,
      createdBy,
      start: startOf(base, edits),
      isPatch,
    }
    this.check('offline', outcome, isVoid ? 'LOST' : this.model.writeOffline(write))
    for (const { at } of outcome === 'CONFLICT' ? [] : edits) {
      this.stored.set(at, isVoid ? 0 : count + 1)
      if (outcome === 'LOST') this.lost.add(at)
    }
    // A copy from before the redo has the same edits, and they are all stored now.
    if (isAnswer && outcome !== 'CONFLICT')
      this.sent = this.sent.filter(
        ([other, copy]) => other !== actor || copy.redoneAt === device.redoneAt,
      )
    return outcome !== 'CONFLICT'
  }

  private check(kind: string, outcome: Outcome, expected: Outcome): void {
    assert.equal(outcome, expected, `the outcome of an ${kind} write`)
    counts[`${kind} ${outcome}`] = (counts[`${kind} ${outcome}`] ?? 0) + 1
  }

  private changed(from: Doc = {}): Doc {
    const { random } = this
    const kind = random.integer(0, 5)
    if (kind === 0) return { ...from, x: this.pick(['a', 'b', 'c']) }
    if (kind > 2) return { ...from, n: (from.n ?? 0) + random.integer(-9, 9) }
    // The fraction keeps all instants distinct.
    const time = `1${random.integer(0, 9)}:00:00.${String(++serial % 1000).padStart(3, '0')}`
    return { ...from, t: `2026-03-01T${time}${this.pick(['Z', '+09:00', '-05:30'])}` }
  }

  private oneIn(count: number): boolean {
    return this.random.integer(1, count) === 1
  }

  private pick<One>(all: readonly One[]): One {
    return all[this.random.integer(0, all.length - 1)]!
  }
}

function isDelete(edit: Edit): boolean {
  return edit.put === undefined && edit.add === undefined && edit.isVoid !== true
}

/** The edits on top of `seen`; undefined if they would lose a change or undo a deletion. */
function redone(
  base: Local,
  open: readonly Edit[],
  stored: Local,
  hasGap: boolean,
): readonly Edit[] | undefined {
  const [theirs, mine, start] = [localOf(stored, []), localOf(base, open), startOf(base, open)]
  const isAnother = hasGap && base.value !== undefined && theirs.value !== undefined
  const isBase = !isAnother && isSame(base.value, theirs.value)
  const edit = { at: open.at(-1)!.at, followsExpiry: false }
  const nothing = [{ ...edit, isVoid: true }]
  const isKept = isSame(mine.value, base.value)
  if (start === 'same' && isKept && mine.expiresAt === base.expiresAt) return nothing
  if (isBase && base.expiresAt === theirs.expiresAt && start !== 'expired') return open
  const created = mine.value ? [{ ...edit, put: mine.value }] : []
  if (start !== 'same' && !theirs.value) return mine.value ? created : nothing
  if (start !== 'same') return isBase && start === 'deleted' ? [edit, ...created] : undefined
  const onlyCounts =
    (base.value?.t ?? base.value?.x) === undefined &&
    open.every((it) => it.add !== undefined || it.isVoid)
  if (onlyCounts && (isAnother || !base.value !== !theirs.value))
    return open.map((it) => ({ ...it, ...edit }))
  if (isAnother || !theirs.value) return undefined
  const put = isBase ? mine.value : mergeDocs(base.value ?? {}, theirs.value, mine.value!, true)
  const keepsTtl = mine.expiresAt === base.expiresAt || theirs.expiresAt !== base.expiresAt
  if (put === undefined) return undefined
  return isSame(put, theirs.value) && keepsTtl ? nothing : [{ ...edit, put, keepsTtl }]
}

function localOf(base: Local, edits: readonly Edit[]): Local {
  return edits.reduce(
    ({ value, expiresAt }, { put, add, keepsTtl, isVoid }) => {
      if (isVoid) return { value, expiresAt }
      if (add !== undefined) return { value: { ...value, n: (value?.n ?? 0) + add }, expiresAt }
      return { value: put, expiresAt: keepsTtl ? expiresAt : Infinity }
    },
    { value: base.value, expiresAt: base.value ? base.expiresAt : Infinity },
  )
}

function startOf(base: Local, edits: readonly Edit[]) {
  const end = edits.find((edit) => edit.followsExpiry || (base.value && isDelete(edit)))
  return end === undefined ? 'same' : end.followsExpiry ? 'expired' : 'deleted'
}

describe('the outcomes of writes with more actors than a clock holds', () => {
  before(async () => {
    cluster = await RigCluster.started({ nodes: 1, seed: 78, settings: { initialShards: 1 } })
    const changes = { clockActors: CLOCK_ACTORS }
    const { placement } = cluster.node(1).node.membership
    await cluster.waitFor(placement.propose({ kind: 'set-settings', changes }))
    await cluster.time.pass(1_000)
    const sdk = new RigSdk(cluster)
    for (let at = 0; at < ACTORS; at++) clients.push(await sdk.connect(`actor-${at}`))
  })

  it('equal those of a store with unbounded clocks and the whole history', async () => {
    await fc.assert(
      fc.property(fc.noShrink(fc.integer({ min: 1, max: 2 ** 31 })), async (seed) => {
        const history = new History(seed)
        for (let step = 0; step < 150; step++) {
          await cluster.time.pass(STEP_MS - (cluster.time.nowMs % STEP_MS))
          await cluster.waitFor(history.step())
        }
      }),
      runs(10),
    )
    for (const outcome of ['APPLIED', 'MERGED', 'WON', 'CONFLICT']) {
      for (const kind of ['online', 'offline'])
        assert.ok(`${kind} ${outcome}` in counts, `${kind} ${outcome}`)
    }
    assert.ok('offline LOST' in counts)
    cluster.assertHealthy()
  })
})
