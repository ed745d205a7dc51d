/**
 * An application that follows the guide: it saves its session after each edit and around each
 * commit, crashes at any point, and restarts from the newest export with any clock. Its edits are
 * all alike, so no value reveals which of them are stored. Each must count once, without a
 * failure of `redo`.
 */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import { OfflineSession, type Client } from '../../../src/client/api/client.ts'
import { isConflict, isOutcomeUnknown, outcomeUnknown } from '../../../src/client/wire/errors.ts'
import type { Policy } from '../../../src/versions/version.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const SEEDS = 15
const STEPS = 16
const HOUR_MICROS = 3.6e9

/** For each type: its first value, an edit that adds one, and the number of edits in a value. */
const TYPES = {
  int: { first: 0n, add: (to, key) => to.increment(key), count: Number },
  list: { first: [], add: (to, key) => to.listAppend(key, ['x']), count: (it) => it.length },
  json: {
    first: { n: 0 },
    add: (to, key) => to.patch(key, [{ op: 'increment', path: '/n', value: 1 }]),
    count: (it) => it.n,
  },
  // Only the device writes these two.
  put: { first: '', add: (to, key) => to.put(key, `${to.get(key)}x`), count: (it) => it.length },
  recreated: {
    first: '',
    add: (to, key) => {
      const value = to.get(key)
      to.delete(key)
      to.put(key, `${value}x`)
    },
    count: (it) => it.length,
  },
}

function losingResponse({ core }: Client, giveUp: AbortController): Client {
  const invoke = async (...args: Parameters<Client['core']['invoke']>): Promise<unknown> => {
    const response = await core.invoke(...args)
    const [{ kind, header, keys }] = args
    if (kind !== 'transaction') return response
    giveUp.abort()
    throw outcomeUnknown({ id: header!.id, keys } as never, 'the response is lost')
  }
  return { core: Object.create(core, { invoke: { value: invoke } }) } as never
}

describe('an application that saves its offline session as the guide advises', () => {
  let cluster: RigCluster
  let device: Client
  let other: Client

  before(async () => {
    cluster = await RigCluster.started({ nodes: 1, settings: { initialShards: 2 } })
    const sdk = new RigSdk(cluster)
    device = await sdk.connect('device')
    other = await sdk.connect('other')
  })
  afterEach(() => cluster.assertHealthy())

  async function run(seed: number, onConflict: Policy): Promise<void> {
    const random = new SeededRandom(seed)
    const pick = <Item>(items: readonly Item[]): Item => items[random.integer(0, items.length - 1)]!
    const items = Object.entries(TYPES)
      .slice(seed % 5, (seed % 5) + 1 + (seed % 3))
      .map(([name, type]) => ({ ...type, key: `${onConflict}-${seed}-${name}`, edits: 0 }))
    const keys = items.map(({ key }) => key)
    const log: string[] = []
    let offset = 0
    const wallMicros = (): number => cluster.node(1).time.wallMicros() + offset
    for (const { key, first } of items) await other.put(key, first)
    let session = device.offlineSession({ wallMicros })
    await session.fetch(device, keys)
    let saved = session.export()

    /** Returns whether the commit succeeded. */
    const commit = async (losesResponse = false): Promise<boolean> => {
      saved = session.export()
      const giveUp = new AbortController()
      const client = losesResponse ? losingResponse(device, giveUp) : device
      try {
        await session.commit(client, { onConflict, signal: giveUp.signal })
        return true
      } catch (error) {
        log.push(`(${(error as Error).message})`)
        // Only the other client's edits can make the device's conflict.
        if (isConflict(error) && onConflict === 'abort') await session.redo(device, keys)
        else if (!isOutcomeUnknown(error)) throw error
        return false
      }
    }
    const restart = (): void => {
      offset += pick([-HOUR_MICROS, 0, HOUR_MICROS])
      log.push(`(${offset})`)
      session = OfflineSession.import(saved, { wallMicros })
    }
    const steps = {
      edit: () => {
        const item = pick(items)
        item.add(session, item.key)
        item.edits++
        saved = session.export()
      },
      'other edits': async () => {
        const item = pick(items)
        // Under `lww`, one of two concurrent edits is discarded.
        if (onConflict === 'lww' || item.first === '') return
        await item.add(other, item.key)
        item.edits++
      },
      commit: () => commit().then(() => (saved = session.export())),
      'commit and crash': () => commit().then(restart),
      'commit loses its response': () => commit(true).then(() => (saved = session.export())),
      redo: () => session.redo(device, keys),
      crash: restart,
    }
    try {
      for (let step = 0; step < STEPS; step++) {
        log.push(pick(['edit', 'edit', ...Object.keys(steps)]))
        await steps[log.at(-1)!]()
      }
      assert.ok((await commit()) || (await commit()) || (await commit()), 'it never commits')
      for (const { key, count, edits } of items)
        assert.equal(count((await other.get(key))!.value), edits, key)
    } catch (error) {
      throw new Error(`seed ${seed}: ${log.join(', ')}`, { cause: error })
    }
  }

  for (const policy of ['auto', 'text', 'abort', 'lww'] as const) {
    it(`stores each edit once under ${policy}`, async () => {
      const runs = Array.from({ length: SEEDS }, (_, seed) => run(seed, policy))
      await cluster.waitFor(Promise.all(runs))
    })
  }
})
