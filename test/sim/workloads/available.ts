/**
 * Workload: what a connected majority could serve is served, through every node [AVAIL]. In each
 * round a name passes to a new keyspace, which gets a merge rule and an index, and a large
 * collection gains and loses an index. No read may come from a keyspace after its rename was
 * confirmed.
 *
 * Requests go straight to the gateways, because the SDK would hide a node that fails.
 */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import type { SeededRandom } from '../../../src/base/random.ts'
import type { AdminMethod, AdminResponse } from '../../../src/net/wire/admin-calls.ts'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import type { ClusterView } from '../../../src/placement/map/cluster-view.ts'
import { RigAdmin } from '../../cluster/rig/rig-admin.ts'
import type { RigClient } from '../../cluster/rig/rig-client.ts'
import type { RigNode } from '../../cluster/rig/rig-node.ts'
import { choose, exponential } from '../faults.ts'
import type { World } from '../world.ts'
import type { Workload } from './workload.ts'

type Body = wire.Request.$Properties

const keyspace = 'available'
const COLLECTION = { keyspace, name: 'c', prefix: Buffer.from('c:') }
const INDEX = { keyspace, collection: 'c', index: 'n' }
const LARGE = { ...COLLECTION, keyspace: 'available-large' }
/** Together more documents than a node queries without the index. */
const LOAD = { batches: 7, keys: 300 }
const READS: Record<string, Body> = {
  'a scan in ring order': { scan: { keyspace } },
  'a scan in key order': { scan: { keyspace, keyOrder: true } },
  'a query': { query: INDEX },
}
/** How long a request may keep failing. It covers several elections, and a call that times out. */
const SERVED_WITHIN_MS = 9_000
/** After this long, a node must not deny that a keyspace or an index exists. */
const SETTLED_MS = 4_000
const TIMEOUT_MS = 1_500
const RETRY_MS = 100
const ROUND_PAUSE_MS = 1_000
const IDENTITY = 0xb_0000

const has = (name: string) => (view: ClusterView) => view.keyspaceNamed(name) !== undefined

export class Available implements Workload {
  readonly name = keyspace
  private readonly world: World
  private readonly random: SeededRandom
  private requests = 0
  private previousIndex: string | undefined

  constructor(world: World) {
    this.world = world
    this.random = world.random.fork()
  }

  async run(): Promise<void> {
    const { world } = this
    await this.load()
    for (let round = 0; world.active; round++) {
      await this.passName(round)
      await this.replaceIndex(`i${round}`)
    }
  }

  /** Every check is made during the run. */
  verify(): Promise<void> {
    return Promise.resolve()
  }

  private async load(): Promise<void> {
    await this.administer('CreateKeyspace', { name: LARGE.keyspace }, has(LARGE.keyspace))
    for (let batch = 0; batch < LOAD.batches; batch++) {
      const then = Array.from({ length: LOAD.keys }, (_, i) => ({
        put: {
          keyspace: LARGE.keyspace,
          key: Buffer.from(`c:{${batch}}${i}`),
          value: { json: '1' },
        },
      }))
      await this.serve('a transaction', async () => {
        const node = choose(this.random, this.world.cluster.all)
        const response = await this.send(node, (it) => ({
          transact: { header: it.header(), then },
        }))
        return response?.transact ? undefined : `node ${node.id}: ${response?.error?.message}`
      })
    }
  }

  private async passName(round: number): Promise<void> {
    // A create or rename that arrives late must not affect a later round, so names are used once.
    const [fresh, retired] = [`${keyspace}-new-${round}`, `${keyspace}-old-${round}`]
    const key = Buffer.from(`c:${round}`)
    const put = (name: string, to: Buffer) => (client: RigClient) => ({
      put: { header: client.header(), keyspace: name, key: to, value: { json: '{"n":1}' } },
    })
    await this.administer('CreateKeyspace', { name: fresh }, has(fresh))
    await this.onEveryNode('a put in a new keyspace', put(fresh, key))
    await this.administer(
      'RenameKeyspace',
      { name: fresh, newName: keyspace },
      (view) => has(keyspace)(view) && (round === 0 || has(`${keyspace}-old-${round - 1}`)(view)),
    )
    await this.administer('DefineCollection', {
      ...COLLECTION,
      indexes: [{ name: 'n', fields: ['/n'] }],
      merge: { rules: [{ path: '/n', rule: 'counter' }] },
    })
    await Promise.all([
      this.onEveryNode('a put outside the collection', put(keyspace, Buffer.from('other'))),
      this.onEveryNode('a count', () => ({ count: INDEX })),
      ...Object.entries(READS).map(([what, read]) => this.onEveryNode(what, () => read)),
    ])
    await this.world.pause(exponential(this.random, ROUND_PAUSE_MS))
    const rename = { name: keyspace, newName: retired }
    const renamed = await this.administer('RenameKeyspace', rename, has(retired))
    if (renamed?.unfenced === false) this.checkGone(key)
  }

  /** The previous index is dropped while this one may still be building. */
  private async replaceIndex(index: string): Promise<void> {
    const { previousIndex } = this
    this.previousIndex = index
    const indexes = [{ name: index, fields: [`/${index}/*`] }]
    await this.administer('DefineCollection', { ...LARGE, indexes })
    const query = {
      keyspace: LARGE.keyspace,
      collection: LARGE.name,
      index,
      filter: { equals: ['1'] },
    }
    await this.onEveryNode('a query of a large collection', () => ({ query }))
    if (previousIndex === undefined) return
    await this.administer('DropIndex', { ...LARGE, index: previousIndex }, (view) => {
      const names = view
        .keyspaceNamed(LARGE.keyspace)
        ?.collections?.[0]?.indexes.map((it) => it.name)
      return names?.includes(index) === true && !names.includes(previousIndex)
    })
    await this.serve('reclaiming the space of a dropped index', async () => {
      await this.world.pause(RETRY_MS)
      const { running } = this.world.cluster
      const late = running.find(({ node }) => node.store.keyIndex.fields.uncompacted.length > 0)
      return late && `node ${late.id} has not compacted it`
    })
  }

  /** Does not wait for the responses, since nodes that know of the rename wait for the name. */
  private checkGone(key: Buffer): void {
    for (const node of this.world.cluster.running) {
      for (const [what, read] of Object.entries(READS)) {
        void this.send(node, () => read).then((response) => {
          const rows = (response?.scan ?? response?.query)?.rows ?? []
          if (rows.some((row) => key.equals(row.key!)))
            this.world.violation(`${what} through node ${node.id} read the former keyspace`)
        })
      }
    }
  }

  /** @param isDone whether a map shows that an attempt took effect despite its error */
  private async administer<Name extends AdminMethod>(
    name: Name,
    request: object,
    isDone: (view: ClusterView) => boolean = () => false,
  ): Promise<AdminResponse<Name> | undefined> {
    const { cluster } = this.world
    let node = choose(this.random, cluster.all)
    let response: AdminResponse<Name> | undefined
    await this.serve(name, async () => {
      if (!node.isUp) {
        node = choose(this.random, cluster.all)
        return 'the node is down'
      }
      try {
        const call = new RigAdmin(cluster, node).call(name, request)
        response = await Promise.race([call, this.endOf(node)])
        return response || this.isInSomeMap(isDone) ? undefined : 'the node went down'
      } catch (error) {
        if (!(error instanceof RingKvError) || error.code === 'INTERNAL') throw error
        return this.isInSomeMap(isDone) ? undefined : `node ${node.id}: ${error.message}`
      }
    })
    return response
  }

  private async onEveryNode(what: string, bodyOf: (client: RigClient) => Body): Promise<void> {
    const sentMs = this.world.cluster.time.nowMs
    const ask = async (node: RigNode): Promise<string | undefined> => {
      const error = (await this.send(node, bodyOf))?.error
      if (!error) return undefined
      const isDenial = error.name === 'NOT_FOUND' || error.name === 'KEYSPACE_UNKNOWN'
      const isSettled = sentMs >= this.servesFromMs + SETTLED_MS
      const problem = `node ${node.id}: ${error.name} ${error.message}`
      assert(error.name !== 'INTERNAL' && !(isDenial && isSettled), `[AVAIL] ${what}: ${problem}`)
      return problem
    }
    await Promise.all(this.world.cluster.running.map((node) => this.serve(what, () => ask(node))))
  }

  /** Repeats `attempt`, which returns its problem, until it succeeds or the run ends. */
  private async serve(what: string, attempt: () => Promise<string | undefined>): Promise<void> {
    const { world } = this
    const { time } = world.cluster
    let startMs = time.nowMs
    while (world.active) {
      const problem = await attempt()
      // That is the right response while all disks are full.
      if (world.areDisksFull && problem?.includes('DISK_FULL')) startMs = time.nowMs
      const tookMs = Math.round(time.nowMs - Math.max(startMs, this.servesFromMs))
      world.trace.record(problem === undefined ? 'ok' : 'not', 0, 0, 0, `${what} ${problem ?? ''}`)
      if (problem === undefined) return
      assert(tookMs < SERVED_WITHIN_MS, `[AVAIL] ${what} has failed for ${tookMs} ms: ${problem}`)
      await world.pause(RETRY_MS)
    }
  }

  /** Resolves to undefined if the node is or goes down. */
  private async send(
    node: RigNode,
    bodyOf: (client: RigClient) => Body,
  ): Promise<wire.Response | undefined> {
    if (!node.isUp) return undefined
    const client = this.world.cluster.client(node.id, IDENTITY + this.requests++)
    // A paused node reads the request when it resumes.
    const response = new Promise<wire.Response | undefined>((resolve) => {
      node.time.arrive(() => {
        const sent = client.exchange({ ...bodyOf(client), timeoutMs: TIMEOUT_MS })
        sent.then(resolve, () => resolve(undefined))
      })
    })
    return Promise.race([response, this.endOf(node)])
  }

  private endOf(node: RigNode): Promise<undefined> {
    return new Promise((resolve) => node.onDown(() => resolve(undefined)))
  }

  private isInSomeMap(condition: (view: ClusterView) => boolean): boolean {
    return this.world.cluster.running.some(({ node }) => condition(node.cluster.view))
  }

  private get servesFromMs(): number {
    return this.world.servesFromMs ?? Infinity
  }
}
