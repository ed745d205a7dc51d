/** Seeded histories of one key, through the SDK and a node, compared with reference-store.ts. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import { SeededRandom } from '../../../src/base/random.ts'
import { OfflineSession, type Client } from '../../../src/client/api/client.ts'
import { isConflict } from '../../../src/client/wire/errors.ts'
import { peekContext } from '../../../src/versions/context.ts'
import { runs } from '../../properties.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { ReferenceKey, type Doc, type Outcome, type Seen } from './reference-store.ts'

const CLOCK_ACTORS = 3
const ACTORS = 9
/** Steps start this far apart, and values expire halfway between two. */
const STEP_MS = 100
const merge = { '/n': 'counter', '/t': 'max' } as const

interface Editor {
  seen: Seen
  context: Uint8Array
}

/** An offline session as its export and as the reference sees it. */
interface Device {
  readonly saved: string
  readonly seen: Seen
  readonly edits: readonly { first: number; at: number; put?: Doc | undefined; add?: number }[]
  /** The value that it has seen expired before an edit. */
  readonly hasExpired?: boolean
  /** Its first edit after that was a delete. */
  readonly deletesFirst?: boolean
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
  private readonly sent: [number, Device][] = []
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
      this.editors.set(actor, { seen: model.read(), context: (saved.stored ?? saved).context! })
    } catch (error) {
      if (!isConflict(error)) throw error
      this.check('online', 'CONFLICT', expected)
      const { newestContext } = error.details.conflicts[0]!
      if (!this.oneIn(3)) this.editors.set(actor, { seen: model.read(), context: newestContext })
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
    const dates = { first: model.now, at: model.now }
    let { edits } = device
    const isUnreplaced = device.seen.value !== undefined && edits.every((edit) => 'add' in edit)
    const expires = isUnreplaced && device.seen.expiresAt <= model.now
    const local = expires ? undefined : localValue(device)
    assert.deepEqual(session.get(key), local)
    if (this.oneIn(4) || local === undefined) {
      const put = this.deletes && this.oneIn(4) ? undefined : this.changed(local)
      if (put === undefined) session.delete(key)
      else session.put(key, put, { merge })
      edits = [...(put === undefined ? [] : edits.filter(isDelete)), { ...dates, put }]
    } else {
      const add = this.random.integer(-5, 5)
      session.patch(key, [{ op: 'increment', path: '/n', value: add }], { merge })
      edits = [...edits, { ...dates, add }]
    }
    const hasExpired = expires || device.hasExpired === true
    this.devices.set(actor, {
      ...device,
      saved: session.export(),
      edits,
      hasExpired,
      ...(expires && { deletesFirst: isDelete(edits[0]!) }),
    })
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
    await session.redo(clients[actor]!, [key])
    const stored = model.lastEditOf(`actor-${actor}`)
    const edits = device.edits
      .filter(({ first }) => first > stored)
      .map((edit) => ({ ...edit, at: model.now }))
    const redone = { saved: session.export(), seen: model.read(), edits }
    assert.deepEqual(session.get(key), localValue(redone))
    this.devices.set(actor, redone)
  }

  private async commit(actor: number, device: Device): Promise<boolean> {
    const { saved, edits } = device
    const deletion = edits.find(isDelete)
    // A delete also applies to a value that was renewed, whereas a put creates the key.
    const isRenewed = device.deletesFirst && this.model.hadValueAt(device.seen.expiresAt)
    const seen =
      device.hasExpired && !isRenewed ? { ...device.seen, value: undefined } : device.seen
    const isPatch = edits.every((edit) => 'add' in edit)
    const onConflict =
      isPatch || this.oneIn(2) ? this.pick(['auto', 'auto', 'text', 'abort'] as const) : 'lww'
    const expected = this.model.write({
      value: localValue(device),
      seen,
      policy: onConflict,
      actor: `actor-${actor}`,
      editedAt: edits.at(-1)!.at,
      recreates:
        seen.value &&
        localValue(device) &&
        deletion &&
        deletion.at > this.model.lastEditOf(`actor-${actor}`),
      ...(isPatch && { expiresAt: 'keep' }),
    })
    const outcome = await OfflineSession.import(saved, { wallMicros })
      .commit(clients[actor]!, { onConflict })
      .then(
        ([result]) => result!.outcome!,
        (error: unknown) => (isConflict(error) ? 'CONFLICT' : Promise.reject(error as Error)),
      )
    this.check('offline', outcome, expected)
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

function isDelete(edit: Device['edits'][number]): boolean {
  return edit.put === undefined && edit.add === undefined
}

function localValue({ seen, edits }: Device): Doc | undefined {
  return edits.reduce(
    (value, { put, add }) => (add === undefined ? put : { ...value, n: (value?.n ?? 0) + add }),
    seen.value,
  )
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
      fc.asyncProperty(fc.noShrink(fc.integer({ min: 1, max: 2 ** 31 })), async (seed) => {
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
