/**
 * Scan pages over many shards, assembled from responses that arrive in any order while shards
 * split.
 */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import {
  DEFAULT_KEYSPACE,
  keyOfText,
  replicaId,
  nodeId,
  shardId,
  timestamp,
  TOKEN_END,
  type Key,
} from '../../../../src/base/ids.ts'
import { RELEASE } from '../../../../src/base/release.ts'
import { SeededRandom } from '../../../../src/base/random.ts'
import { tokenOf } from '../../../../src/model/token.ts'
import { decodeScan, encodeCursor } from '../../../../src/server/gateway/codec/read-codec.ts'
import type { wire } from '../../../../src/net/wire/protobuf.ts'
import { ClusterState } from '../../../../src/server/common/cluster/cluster-state.ts'
import type { GatewayContext } from '../../../../src/server/gateway/shared/context.ts'
import { ScanCoordinator } from '../../../../src/server/gateway/read/scan-coordinator.ts'
import type { RoutedRequest } from '../../../../src/server/common/routing/routed-request.ts'
import type { Read, ReadReply } from '../../../../src/shard/messages/request.ts'
import { runs } from '../../../properties.ts'
import { fakeRouter } from '../fake-router.ts'
import { testPools } from '../../services/intake/support.ts'
import { readPage } from '../../../../src/server/gateway/read/page-reads.ts'
import { ShardCaller } from '../../../../src/server/gateway/shared/shard-caller.ts'
import type { Call } from '../../../../src/server/gateway/shared/call.ts'
import { promisesSettle } from '../../promises.ts'

type ScanRead = Extract<Read, { kind: 'scan' }>
type Place = { readonly token: number; readonly key: Key }
type Response = wire.Response.$Properties

/** A ring of shards with rows. A shard responds only when the test tells it to. */
class ScannedRing {
  readonly cluster = new ClusterState()
  readonly asked: RoutedRequest[] = []
  mostAtOnce = 0
  bytesPerValue = 10
  nowMs = 0
  private readonly rows: readonly Place[]
  private cuts: number[]
  private version = 0

  constructor(keys: readonly string[], shards: number) {
    this.rows = keys
      .map((name) => {
        const key = keyOfText(name)
        return { token: tokenOf(DEFAULT_KEYSPACE, key, { kind: 'key' }), key }
      })
      .sort((a, b) => (isBefore(a, b) ? -1 : 1))
    this.cuts = Array.from({ length: shards }, (_, i) => Math.floor((i * TOKEN_END) / shards))
    this.publish()
  }

  get names(): readonly string[] {
    return this.rows.map(({ key }) => key)
  }

  /** Splits the shard that owns this token. */
  split(token: number): void {
    if (this.cuts.includes(token)) return
    this.cuts = [...this.cuts, token].sort((a, b) => a - b)
    this.publish()
  }

  /** Reads a page, and calls `step` whenever the scan waits. Late responses have no effect. */
  async page(
    limit: number,
    cursor: Uint8Array | undefined,
    step = (): void => this.respond(this.asked.shift()!),
    partitionOf = '',
  ): Promise<Response> {
    const context = {
      cluster: this.cluster,
      options: { pools: testPools(), load: { isOverloaded: false } },
      router: fakeRouter((request: RoutedRequest) => this.send(request)),
      // The keyspace may be dropped while the scan is in progress.
      tokenOf: () => assert.fail('the cluster does not know the rule any more'),
    } as unknown as GatewayContext
    Object.defineProperty(context, 'nowMs', { get: () => this.nowMs })
    const page = decodeScan(this.cluster, {
      limit,
      at: partitionOf === '' ? 77 : 0,
      partitionOf: Buffer.from(partitionOf),
      ...(cursor === undefined ? {} : { cursor }),
    })
    const call = new ShardCaller(context, this.nowMs + 1_000) as Call
    const response = readPage(call, page, (reads) => new ScanCoordinator(reads).read())
    while ((await Promise.race([response, promisesSettle()])) === undefined) {
      assert(this.asked.length > 0, 'the scan is stuck with no request in flight')
      step()
    }
    for (const late of this.asked.splice(0)) this.respond(late)
    return response
  }

  /** Responds to the request as the shard that currently owns its token. */
  respond(request: RoutedRequest): void {
    request.done(this.replyTo(request))
  }

  replyTo(request: RoutedRequest): ReadReply {
    const read = request.read as ScanRead
    const { range } = this.cluster.view.shards.byToken(request.token as never)!
    const inside = this.rows.filter(
      (row) =>
        row.token >= range.start &&
        row.token < range.end &&
        (read.after === undefined || isBefore(read.after, row)),
    )
    const found = inside.slice(0, read.limit)
    const last = found[found.length - 1]
    return {
      kind: 'page',
      readAt: read.at,
      next: inside.length > found.length ? last : undefined,
      rows: found.map(({ key }) => ({
        key,
        timestamp: timestamp(5),
        value: { type: 'string', value: 'x'.repeat(this.bytesPerValue) },
        expiry: timestamp(0),
        author: '',
        context: new Uint8Array(),
      })),
    }
  }

  private send(request: RoutedRequest): void {
    this.asked.push(request)
    this.mostAtOnce = Math.max(this.mostAtOnce, this.asked.length)
  }

  private publish(): void {
    this.version++
    this.cluster.apply({
      since: 0,
      version: this.version,
      full: true,
      descriptors: this.cuts.map((start, i) => ({
        shard: shardId(i + 1),
        range: { start, end: this.cuts[i + 1] ?? TOKEN_END },
        epoch: { config: 1, range: this.version },
        replicas: [{ replica: replicaId(1), node: nodeId(1), role: 'voter' as const }],
        incarnation: 'first',
        nextReplica: replicaId(2),
        settled: true,
      })),
      nodes: [],
      keyspaces: [
        {
          id: DEFAULT_KEYSPACE,
          name: 'default',
          partition: { kind: 'key' as const },
          policy: 'auto' as const,
          retentionMs: 1_000,
          quotaBytes: 0,
        } as never,
      ],
      droppedKeyspaces: [],
      holds: [],
      placement: undefined,
      lostShards: undefined,
      access: undefined,
      settings: undefined,
      clusterVersion: { number: RELEASE.supported.newest, software: '0.0.0', held: false },
    })
  }
}

function isBefore(a: Place, b: Place): boolean {
  return a.token < b.token || (a.token === b.token && a.key < b.key)
}

function namesOf(response: Response): string[] {
  return (response.scan?.rows ?? []).map(({ key }) => Buffer.from(key!).toString('latin1'))
}

describe('a scan over many shards', () => {
  it('returns every row once, in ring order, under any response order and concurrent splits', async () => {
    await fc.assert(
      fc.property(
        fc.nat(),
        fc.integer({ min: 1, max: 20 }),
        fc.nat(60),
        async (seed, shards, count) => {
          const random = new SeededRandom(seed)
          const ring = new ScannedRing(
            Array.from({ length: count }, (_, i) => `key-${i}`),
            shards,
          )
          const found: string[] = []
          let cursor: Uint8Array | undefined
          for (let pages = 0; pages < 200; pages++) {
            const limit = random.integer(1, 30)
            const response = await ring.page(limit, cursor, () => {
              if (random.float() < 0.2) ring.split(random.integer(0, TOKEN_END - 1))
              const next = ring.asked.splice(random.integer(0, ring.asked.length - 1), 1)[0]!
              if (random.float() < 0.5) ring.respond(next)
              else {
                // The response is computed before the split and delivered after it.
                const reply = ring.replyTo(next)
                ring.split(random.integer(0, TOKEN_END - 1))
                next.done(reply)
              }
            })
            const names = namesOf(response)
            assert(names.length <= limit)
            found.push(...names)
            cursor = response.scan!.cursor ?? undefined
            if (cursor === undefined) break
          }
          assert.deepEqual(found, ring.names)
          assert(ring.mostAtOnce <= 16, `${ring.mostAtOnce} shards at once`)
        },
      ),
      runs(300),
    )
  })

  it('can be read in parallel segments without duplicate or missing rows', async () => {
    let divided = 0
    await fc.assert(
      fc.property(
        fc.nat(),
        fc.integer({ min: 1, max: 20 }),
        fc.nat(200),
        async (seed, shards, count) => {
          const random = new SeededRandom(seed)
          const keys = Array.from({ length: count }, (_, i) => `key-${i}`)
          const ring = new ScannedRing(keys, shards)
          const namesFrom = async (cursor: Uint8Array | undefined): Promise<string[]> => {
            const response = await ring.page(random.integer(1, 30), cursor, () => {
              if (random.float() < 0.1) ring.split(random.integer(0, TOKEN_END - 1))
              ring.respond(ring.asked.shift()!)
            })
            const { cursor: next, parts: segments = [] } = response.scan!
            const usesSegments = segments!.length > 0 && random.float() < 0.7
            if (usesSegments) divided++
            const remainder = usesSegments
              ? segments!.map(({ cursor: segment }) => segment!)
              : next
                ? [next]
                : []
            const names = namesOf(response)
            for (const part of remainder) names.push(...(await namesFrom(part)))
            return names
          }
          assert.deepEqual(await namesFrom(undefined), ring.names)
        },
      ),
      runs(200),
    )
    assert(divided > 100, `only ${divided} pages returned segments`)
  })

  it('of one partition omits another partition with the same token', async () => {
    // xxh32 with the default keyspace's seed hashes both to 2830245266.
    const ring = new ScannedRing(['p5360', 'p182429', 'other'], 3)
    assert.deepEqual(namesOf(await ring.page(10, undefined, undefined, 'p5360')), ['p5360'])
  })

  it('is empty if its cursor ends before it begins', async () => {
    const ring = new ScannedRing(['a', 'b', 'c'], 3)
    const position = { token: 9, key: keyOfText('') }
    const cursor = encodeCursor(decodeScan(ring.cluster, {}), position, timestamp(77), 5)
    const response = await ring.page(10, cursor)
    assert.deepEqual([namesOf(response), response.scan!.cursor], [[], null])
  })

  it('ends a page at a shard boundary once half of its time has passed, and misses no row', async () => {
    const ring = new ScannedRing(['a', 'b', 'c'], 40)
    const pages: string[][] = []
    let cursor: Uint8Array | undefined
    do {
      const response = await ring.page(10, cursor, () => {
        ring.nowMs += 50
        ring.respond(ring.asked.shift()!)
      })
      pages.push(namesOf(response))
      cursor = response.scan!.cursor ?? undefined
    } while (cursor !== undefined)
    assert.equal(pages.length, 4)
    assert.deepEqual(pages.flat(), ring.names)
  })

  it('reads shards in parallel and widens the window while they return few rows', async () => {
    const ring = new ScannedRing([], 64)
    const rounds: number[] = []
    await ring.page(10, undefined, () => {
      rounds.push(ring.asked.length)
      for (const request of ring.asked.splice(0)) ring.respond(request)
    })
    assert.deepEqual(rounds.slice(0, 3), [4, 8, 16])
    assert(rounds.every((round) => round <= 16))
  })

  it('reads only a few shards if the first ones fill the page', async () => {
    const ring = new ScannedRing(
      Array.from({ length: 500 }, (_, i) => `key-${i}`),
      50,
    )
    let reads = 0
    const response = await ring.page(5, undefined, () => {
      reads++
      ring.respond(ring.asked.shift()!)
    })
    assert.equal(reads, 1)
    assert.deepEqual(namesOf(response), ring.names.slice(0, 5))
  })

  it('keeps a page below the message size limit', async () => {
    const ring = new ScannedRing(
      Array.from({ length: 64 }, (_, i) => `key-${i}`),
      8,
    )
    ring.bytesPerValue = 200_000
    const found: string[] = []
    let cursor: Uint8Array | undefined
    do {
      const response = await ring.page(1000, cursor)
      const names = namesOf(response)
      assert(names.length <= 6, `${names.length} rows of 200 kB in one page`)
      found.push(...names)
      cursor = response.scan!.cursor ?? undefined
    } while (cursor !== undefined)
    assert.deepEqual(found, ring.names)
  })

  it('works when every leader responds synchronously', async () => {
    const ring = new ScannedRing(
      Array.from({ length: 100 }, (_, i) => `key-${i}`),
      40,
    )
    ring.asked.push = (...requests) => {
      for (const request of requests) ring.respond(request)
      return 0
    }
    const response = await ring.page(1000, undefined)
    assert.deepEqual(namesOf(response), ring.names)
    assert.equal(response.scan!.cursor ?? undefined, undefined)
  })
})
