/** Expiries against a model of one shard, with resumptions and too little memory. */
import assert from 'node:assert/strict'
import { timestamp, TOKEN_END } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import type { Polled } from '../../../src/net/wire/synced-watch.ts'
import { syncedEvents, type WatchHost } from '../../../src/net/wire/watch-events.ts'
import { encodeResumeToken, readToken } from '../../../src/net/wire/watch-token.ts'

const NONE = new Uint8Array(0)
const SNAPSHOT = 100
const END = 1_000

interface Version {
  readonly key: string
  readonly keyBytes: Uint8Array
  readonly timestamp: number
  readonly expiry: number
  readonly bytes: number
  readonly expired?: true
}

function versionOf(key: string, at: number, expiry: number): Version {
  return { key, keyBytes: Buffer.from(key), timestamp: at, expiry, bytes: 1 }
}

function liveAt(versions: readonly Version[], at: number): Version[] {
  const heads = new Map(versions.filter((it) => it.timestamp <= at).map((it) => [it.key, it]))
  return [...heads.values()]
    .filter(({ expiry }) => expiry === 0 || expiry > at)
    .sort((a, b) => (a.key < b.key ? -1 : 1))
}

/** Resolves 10 microseconds with each poll, and sends the changes of the next 10 with them. */
function hostOf(
  versions: readonly Version[],
  hasMemory: boolean,
  scans: number[],
): WatchHost<Version, Polled<Version>> {
  return {
    clusterId: 'c',
    scheduler: { after: () => ({ cancel: () => undefined }) },
    nowMs: () => 0,
    now: () => 0,
    ruleOf: () => ({ kind: 'key' }),
    newHolder: () => () => hasMemory,
    expired: (key, at) => ({ ...versionOf(Buffer.from(key).toString(), at, 0), expired: true }),
    scan: ({ at, after, keysOnly, limit }) => {
      if (keysOnly && limit! > 1) scans.push(at!)
      const last = Buffer.from(after ?? NONE).toString()
      const rows = liveAt(versions, at || SNAPSHOT).filter(({ key }) => key > last)
      return Promise.resolve({
        rows,
        cursor: NONE,
        readAt: at || SNAPSHOT,
        keyspaceId: 1,
        retentionMs: 0,
      })
    },
    pollFrom: (from) => (token) => {
      const since = token.length > 0 ? readToken(token).ranges[0]!.resolved : from
      const resolved = timestamp(token.length > 0 ? since + 10 : since)
      const until = token.length > 0 ? resolved + 10 : since
      return Promise.resolve({
        changes: versions.filter((it) => it.timestamp > since && it.timestamp <= until),
        token: encodeResumeToken(1, [{ start: 0, end: TOKEN_END, resolved }]),
        resolved,
      })
    },
  }
}

/** Returns the timestamps of the scans for expiries. */
async function follow(
  seed: number,
  keys: number,
  stopChance: number,
  hasMemory: boolean,
): Promise<number[]> {
  const random = new SeededRandom(seed)
  const drawn = Array.from({ length: 2 * keys }, (_, i) => {
    const at = i < keys ? random.integer(1, SNAPSHOT) : random.integer(SNAPSHOT + 1, 400)
    const expiry = random.float() < 0.2 ? 0 : at + random.integer(1, 400)
    return versionOf(`k${i < keys ? i : random.integer(0, keys)}`, at, expiry)
  })
  const unique = new Map(drawn.map((it) => [`${it.key} ${it.timestamp}`, it]))
  const versions = [...unique.values()].sort((a, b) => a.timestamp - b.timestamp)
  const cache = new Map<string, Version>()
  const scans: number[] = []
  let token: Uint8Array = NONE
  const apply = (event: Version, after: Uint8Array): boolean => {
    const { key, timestamp: at } = event
    if (event.expired) {
      const last = versions.findLast((it) => it.key === key && it.timestamp <= at)
      assert.equal(last?.expiry, at, `${key} has not expired at ${at}`)
      cache.delete(key)
    } else cache.set(key, event)
    token = after
    return random.float() < stopChance
  }
  for (let resolved = 0; resolved < END;) {
    const events = syncedEvents({ token }, hostOf(versions, hasMemory, scans))
    for (let hasStopped = false; !hasStopped && resolved < END;) {
      const batch = await events.next()
      if (batch.kind === 'rows') hasStopped = batch.rows.some((it) => apply(it.row, it.token))
      else if (batch.kind === 'synced') token = batch.token
      else {
        hasStopped = batch.changes.some((change) => apply(change, events.tokenAfter(change)))
        if (hasStopped) break
        ;({ token, resolved } = batch)
        for (const { key, expiry } of cache.values())
          assert(expiry === 0 || expiry > resolved, `${key} outlives ${expiry}`)
      }
    }
  }
  assert.deepEqual(new Set(cache.values()), new Set(liveAt(versions, END)))
  return scans
}

describe('the expiries of a watch with initial rows', () => {
  it('need no scan while the watch runs', async () => {
    assert.deepEqual(await follow(1, 200, 0, true), [])
  })

  it('are all reported, and only they, wherever the watch resumes', async () => {
    for (let seed = 1; seed <= 20; seed++) assert((await follow(seed, 30, 0.15, true)).length > 0)
  })

  it('are scanned again if they do not fit in memory', async () => {
    const scans = await follow(1, 2_500, 0, false)
    assert(scans.length > 0 && scans.length < 10, scans.join())
  })
})
