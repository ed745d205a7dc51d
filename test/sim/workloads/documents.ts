/**
 * Workload: concurrent edits of documents, by merged puts, patches, `update` and offline sessions.
 * Each edit adds a unique item and 1 to a counter, so every committed edit must be in the document
 * exactly once, and in every version the counter equals the number of items [ONCE, DUR]. Puts
 * also count their item in one slot of an array, which merges by position. The keys change every
 * few seconds, so that writers also race to create them.
 */
import assert from 'node:assert/strict'
import type { Client, OfflineSession } from '../../../src/client/api/client.ts'
import { isConflict } from '../../../src/client/wire/errors.ts'
import { choose } from '../faults.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const WORKERS = 4
const PAUSE_MS = 200
/** How long one key is used. */
const EPOCH_MS = 3_000
const EMPTY: Cart = { count: 0, items: [] }
const RULES = {
  '/count': 'counter',
  '/editor': 'lww',
  '/slots': 'position',
  '/slots/*': 'counter',
} as const
const NO_SLOTS = [0, 0, 0]

interface Cart {
  readonly count: number
  /** The id of an item that an offline session added. */
  readonly editor?: number
  /** The number of items with each `slot`. */
  readonly slots?: readonly number[]
  readonly items: readonly { readonly id: number; readonly note: string; readonly slot?: number }[]
}

/** A version that a writer knows, from a read or from its own write. */
interface Known {
  readonly cart: Cart
  readonly context: Uint8Array
}

export class Documents implements Workload {
  readonly name = 'documents'
  private readonly world: World
  /** The edits that have not failed, by the id of their item. */
  private readonly edits = new Map<number, { key: string; isCertain: boolean }>()
  private readonly lastWritten = new Map<string, Known>()
  private lastId = 0

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const workers = await startWorkers(this.world, WORKERS, 5100)
    await Promise.all(workers.map((worker) => worker.loop(PAUSE_MS, () => this.step(worker))))
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    for (const key of new Set([...this.edits.values()].map((edit) => edit.key))) {
      const read = () => client.getJson<Cart>(key, { timeoutMs: 5_000 })
      const ids = idsOf(key, (await retryUntilOk(this.world, read)) ?? EMPTY)
      for (const id of ids) assert.equal(this.edits.get(id)?.key, key, `${key}: ${id} had failed`)
      for (const [id, edit] of this.edits) {
        assert(edit.key !== key || !edit.isCertain || ids.has(id), `${key}: ${id} is missing`)
      }
    }
  }

  private async step(worker: Worker): Promise<void> {
    const key = `cart-${Math.floor(this.world.cluster.time.nowMs / EPOCH_MS)}`
    const id = ++this.lastId
    // Ten items make the document long enough for deltas.
    const item = { id, note: `é${id}`.padEnd(200, '.') }
    const slot = id % NO_SLOTS.length
    const added = (cart: Cart = EMPTY): Cart => ({
      ...cart,
      count: cart.count + 1,
      slots: (cart.slots ?? NO_SLOTS).map((count, at) => count + Number(at === slot)),
      items: [...cart.items, { ...item, slot }],
    })
    const how = choose(worker.random, ['put', 'put', 'patch', 'update', 'offline'] as const)
    const known = how === 'put' ? await this.baseOf(worker, key) : undefined
    if (how === 'put' && known === undefined) return
    const session = how === 'offline' ? await this.edited(worker, key, item) : undefined
    if (how === 'offline' && session === undefined) return
    const timeoutMs = worker.timeoutMs()
    const edit = async (client: Client): Promise<void> => {
      if (session !== undefined) {
        await session.commit(client, { timeoutMs, merge: RULES })
        return
      }
      if (how === 'update') {
        idsOf(key, await client.update<Cart>(key, added, { timeoutMs }))
        return
      }
      const mine = known && added(known.cart)
      const result = await (known === undefined
        ? client.patch<Cart>(key, patchOf(item), { timeoutMs })
        : client.put(key, mine!, { timeoutMs, context: known.context, merge: RULES }))
      const isAsSent = known !== undefined && result.outcome === 'APPLIED'
      const { value, context } = result.stored ?? { value: mine, context: result.context }
      if (context === undefined || (result.stored === undefined && !isAsSent)) return
      assert(idsOf(key, value!).has(id), `${key}: the result of adding ${id} lacks it`)
      this.lastWritten.set(`${worker.process} ${key}`, { cart: value!, context })
    }
    // An offline commit is followed by a read with the same timeout.
    const limitMs = how === 'offline' ? 2 * timeoutMs : timeoutMs
    const ended = await worker.ask(`${how} ${id} into ${key}`, limitMs, () => edit(worker.client))
    if (ended.type === 'fail' && isConflict(ended.error)) {
      const { reason = 'BASE_GONE', fields } = ended.error.details.conflicts[0] ?? {}
      // The order of two offline edits may be unknown.
      const expected = how === 'offline' && fields ? /^\/editor$/ : /BASE_GONE|UNKNOWN_CONTEXT/
      const found = fields?.map(({ path }) => path).join() ?? reason
      assert.match(found, expected, `${key}: ${ended.error.message}`)
    }
    const outcome = await worker.resolved(ended)
    if (outcome !== 'fail') this.edits.set(id, { key, isCertain: outcome === 'ok' })
  }

  /** A session with two edits of the key, the later of which has the rule `lww`. */
  private async edited(
    worker: Worker,
    key: string,
    item: Cart['items'][number],
  ): Promise<OfflineSession | undefined> {
    const wallMicros = (): number => this.world.cluster.time.nowMs * 1000
    let session!: OfflineSession
    const read = await worker.ask(`fetch ${key}`, 2_000, () => {
      session = worker.client.offlineSession({ wallMicros, random: worker.random })
      return session.fetch(worker.client, [key], { timeoutMs: 2_000 })
    })
    if (read.type !== 'ok') return undefined
    session.patch(key, patchOf(item))
    await this.world.pause(worker.random.integer(0, 300))
    session.mergePatch(key, { editor: item.id })
    return session
  }

  /** The result of the worker's last write, or else a read that ages a little. */
  private async baseOf(worker: Worker, key: string): Promise<Known | undefined> {
    const own = this.lastWritten.get(`${worker.process} ${key}`)
    if (own !== undefined && worker.random.float() < 0.5) return own
    const read = await worker.ask(`read ${key}`, 2_000, () =>
      worker.client.read<Cart>(key, { timeoutMs: 2_000 }),
    )
    if (read.type !== 'ok') return undefined
    const { value: cart = EMPTY, context } = read.response
    idsOf(key, cart)
    await this.world.pause(worker.random.integer(0, 300))
    return { cart, context }
  }
}

function patchOf(item: Cart['items'][number]) {
  return [
    { op: 'increment', path: '/count', value: 1 },
    { op: 'include', path: '/items', value: item },
  ] as const
}

/** Also asserts that the version is consistent. */
function idsOf(key: string, { count, items, editor, slots = NO_SLOTS }: Cart): Set<number> {
  const ids = new Set(items.map(({ id }) => id))
  assert(editor === undefined || ids.has(editor), `${key}: the editor ${editor} added no item`)
  assert(
    ids.size === items.length && count === ids.size,
    `${key}: count ${count} of ${items.map(({ id }) => id).join()}`,
  )
  const counted = NO_SLOTS.map((_, at) => items.filter(({ slot }) => slot === at).length)
  assert.deepEqual(slots, counted, `${key}: the slots are ${slots.join()}`)
  return ids
}
