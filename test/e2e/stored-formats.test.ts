/** Data directories of every released format version, opened by today's kvd. */
import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { OLDEST_SERVED, RELEASE } from '../../src/base/release.ts'
import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import {
  OfflineSession,
  RingKv,
  type RingKvClient,
  type ScanOptions,
} from '../../src/client/index.ts'
import {
  assertAnswers,
  assertCollection,
  assertDeletions,
  assertLateEdits,
  assertReceipts,
  assertTimeSheets,
  readContents,
  type Kvctl,
} from '../formats/contents.ts'
import {
  ENDINGS,
  joinerFlags,
  nodeFlags,
  NODES,
  shiftedClock,
  unpackFixture,
  type Ending,
  type Manifest,
} from '../formats/fixture.ts'
import { assertPlaces, assertTypedPlaces } from '../formats/places.ts'
import {
  assertLedger,
  assertPausedReplacement,
  assertReplacementEnds,
  assertStoredParts,
  SUCCESSOR,
} from '../formats/unfinished.ts'
import { Child, killAll } from './harness/child.ts'
import { eventually } from './harness/eventually.ts'
import { freePorts } from './harness/ports.ts'
import { kvctlProgram, kvdProgram } from './harness/program.ts'

const MINUTE_MS = 60_000
const POLL_MS = 100

describe('stored data of earlier releases', () => {
  let directory: string
  let addresses: string[]
  let successorAddress: string
  let manifest: Manifest
  let shiftMs: number
  let nodes: Child[] = []
  let kv: RingKvClient | undefined

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ringkv-formats-'))
    addresses = (await freePorts(NODES.length + 1)).map((port) => `127.0.0.1:${port}`)
    successorAddress = addresses.pop()!
  })

  afterEach(async () => {
    await kv?.close()
    await killAll(nodes)
    rmSync(directory, { recursive: true })
  })

  function unpack(format: number | string, ending: Ending): void {
    manifest = unpackFixture(format, ending, directory)
    shiftMs = manifest.endedAtMs + MINUTE_MS - Date.now()
  }

  function run(flags: readonly string[]): Child {
    return new Child(kvdProgram(), [...flags], { environment: shiftedClock(shiftMs) })
  }

  function flagsOf(node: number): string[] {
    return nodeFlags(node, manifest.clusterId, addresses, directory)
  }

  function start(...flags: string[]): void {
    const members = NODES.map(flagsOf)
    if (existsSync(join(directory, `node-${SUCCESSOR}`)))
      members.push(joinerFlags(SUCCESSOR, successorAddress, addresses, directory))
    nodes = members.map((own) => run([...own, ...flags]))
  }

  const kvctl: Kvctl = async (...args) => {
    const child = new Child(kvctlProgram(), [...args, '--endpoints', addresses.join(',')])
    assert.equal((await child.exit()).code, 0, child.stdout + child.stderr)
    return child.stdout
  }

  async function awaitLeaders(): Promise<void> {
    const admin = new AdminClient(addresses, { timeoutMs: 2000 })
    const isReady = async () => {
      const { shards, shardsWithLeader, nodesUp } = await admin.call('Status')
      return shards > 0 && shardsWithLeader === shards && nodesUp === nodes.length
    }
    await eventually('every shard has a leader', isReady, undefined, POLL_MS).finally(() =>
      admin.close(),
    )
  }

  async function connect(): Promise<RingKvClient> {
    await kv?.close()
    for (const node of nodes) await node.waitForOutput('node started')
    // Each poll of kvctl starts a process, so it is asked only once it is likely to agree.
    await awaitLeaders()
    await eventually('the cluster is healthy', async () =>
      /\bhealthy\b/.test(await kvctl('status')),
    )
    return (kv = await RingKv.connect(addresses, { actor: 'tablet', timeoutMs: MINUTE_MS }))
  }

  async function clusterVersion(): Promise<readonly [version: number, isHeld: boolean]> {
    const admin = new AdminClient(addresses, { timeoutMs: MINUTE_MS })
    const { version, held } = await admin.call('ShowVersion').finally(() => admin.close())
    return [version, held]
  }

  /** A later release may add fields. The text of a binary key has changed; its bytes have not. */
  async function assertContents(client: RingKvClient): Promise<void> {
    const contents = withoutKeyTexts(manifest.contents)
    assert.deepEqual(withFieldsOf(contents, await readContents(client, kvctl)), contents)
  }

  /** Finalizes the upgrade. Key order and prefixes must then agree with a walk over all heads. */
  async function assertKeyIndex(client: RingKvClient): Promise<void> {
    await kvctl('cluster', 'finalize')
    const keysOf = async (options: ScanOptions): Promise<string[]> => {
      const keys: string[] = []
      for await (const row of client.scan(options))
        keys.push(Buffer.from(row.keyBytes).toString('latin1'))
      return keys
    }
    await eventually('every node scans in key order', async () => {
      const { notices } = JSON.parse(await kvctl('status', '-o', 'json')) as { notices: string[] }
      return notices.length === 0 && (await client.scanPage({ limit: 1 })).rows.length === 1
    })
    for (const keyspace of Object.keys((manifest.contents as { rows: object }).rows)) {
      const all = await keysOf({ keyspace })
      const sorted = all.toSorted()
      assert.deepEqual(await keysOf({ keyspace, order: 'key', pageRows: 50 }), sorted)
      assert.deepEqual(await keysOf({ keyspace, reverse: true }), sorted.toReversed())
      const few = all.filter((key) => key.startsWith('l'))
      assert.deepEqual(await keysOf({ keyspace, prefix: 'l', order: 'ring' }), few)
      assert.deepEqual(await keysOf({ keyspace, prefix: 'l' }), few.toSorted())
    }
  }

  async function assertSavedStateWorks(client: RingKvClient): Promise<void> {
    const { context, watchToken } = manifest.saved
    const options = { context: Buffer.from(context, 'base64'), merge: { '': 'counter' } } as const
    const merged = await client.put('counter', 110n, options)
    assert.equal(merged.outcome, 'MERGED')
    assert.equal(await client.getInt('counter'), 116n)
    const from = Buffer.from(watchToken, 'base64')
    for await (const event of client.watch({ prefix: 'watched:', from })) {
      if (event.type === 'put' && event.value === 'after the token') break
    }
  }

  /** An offline commit needs the upgrade to be finalized. */
  async function assertExportCommits(client: RingKvClient): Promise<void> {
    await kvctl('cluster', 'finalize')
    const session = OfflineSession.import(manifest.saved.offlineSession)
    await eventually('the node knows the cluster version', () => session.commit(client))
    assert.deepEqual(await client.getList('list'), ['candles', 'milk', 2n, 'flour'])
  }

  for (let format = 1; format <= RELEASE.supported.newest; format++) {
    // A killed cluster has its state in the log, and one restarted node in its engine too.
    const endings = format >= 14 ? ENDINGS : (['killed'] as const)
    for (const ending of endings) {
      it(`opens format ${format} intact after its nodes were ${ending}`, async () => {
        unpack(format, ending)
        if (format >= 14 && ending === 'stopped') await assertStoredParts(directory)
        start()
        const client = await connect()
        if (format >= 14) await assertLedger(client)
        await assertContents(client)
        await assertSavedStateWorks(client)
        if (format >= 10) await assertCollection(client)
        if (format >= 11) await assertPlaces(client)
        if (format >= 11) await assertTypedPlaces(client)
        if (format >= 12) await assertLateEdits(client)
        if (format >= 13) await assertDeletions(client)
        if (format >= 15) {
          await using writer = await RingKv.connect(addresses, {
            actor: 'writer',
            timeoutMs: MINUTE_MS,
          })
          await assertReceipts(writer, OfflineSession)
          if (format >= 17) await assertAnswers(writer, OfflineSession)
        }
        if (format >= 16) await assertTimeSheets(client)
        if (ending === 'killed') await assertKeyIndex(client)
        if (format >= 14) await assertPausedReplacement(kvctl)
        if (format >= 14 && ending === 'stopped') await assertReplacementEnds(kvctl)
        await assertExportCommits(client)
      })
    }
  }

  it('rebuilds the indexes of release 0.10.0 after its nodes were killed', async () => {
    unpack('10-places', 'killed')
    start()
    const client = await connect()
    assert.equal(await client.count('places', 'byHeight', { lt: -100 }), 950)
    await eventually('the order is right', () => assertPlaces(client).then(() => true))
    await assertContents(client)
  })

  it('loses nothing of format 1 when its migration is killed, and stays held until finalized', async () => {
    unpack(1, 'killed')
    const identity = (): string => readFileSync(join(directory, 'node-3', 'node.json'), 'utf8')
    const original = identity()
    const interruptions = [
      () => eventually('node.json is rewritten', () => identity() !== original),
      () => nodes[2]!.waitForOutput('node started'),
      () => Promise.any(nodes.map((node) => node.waitForOutput('migrating the cluster'))),
      connect,
    ]
    for (const interruption of interruptions) {
      start('--checkpoint-interval', '1s')
      await interruption()
      await killAll(nodes)
    }
    start()
    await connect()
    assert.deepEqual(await clusterVersion(), [OLDEST_SERVED, true], 'version 1 is held')
    await kvctl('cluster', 'finalize')
    for (const node of nodes) node.signal('SIGTERM')
    await Promise.all(nodes.map((node) => node.exit()))
    start()
    await assertContents(await connect())
  })

  it('migrates format 5 without one node, which catches up later', async () => {
    unpack(5, 'killed')
    nodes = [1, 2].map((node) => run(flagsOf(node)))
    kv = await RingKv.connect(addresses.slice(0, 2), { timeoutMs: MINUTE_MS })
    await kv.put('meanwhile', 'written without node 3')
    await kv.delete('meanwhile')
    assert.equal((await clusterVersion())[0], OLDEST_SERVED)
    nodes.push(run(flagsOf(3)))
    await connect()
    const admin = new AdminClient(addresses, { timeoutMs: MINUTE_MS })
    const shards = await admin.list('shards').finally(() => admin.close())
    for (const { shard } of shards) await kvctl('shard', 'check', String(shard))
  })

  it('migrates format 13 after its placement group was recovered', async () => {
    unpack(13, 'stopped')
    const flags = ['--data', join(directory, 'node-1'), '--apply', '--accept-loss']
    const recovery = run(['placement-recover', ...flags])
    assert.equal((await recovery.exit()).code, 0, recovery.stderr)
    start()
    kv = await RingKv.connect(addresses, { timeoutMs: MINUTE_MS })
    await awaitLeaders()
    await assertContents(kv)
  })

  it('leaves format 1 untouched when the initial members are not configured', async () => {
    unpack(1, 'stopped')
    const data = join(directory, 'node-1')
    const before = readFileSync(join(data, 'node.json'), 'utf8')
    const kvd = new Child(kvdProgram(), ['--data', data, '--listen', addresses[0]!, '--insecure'])
    assert.notEqual((await kvd.exit()).code, 0)
    assert.match(kvd.stderr, /written by RingKV 0\.1\.0: .* --members/)
    assert.equal(readFileSync(join(data, 'node.json'), 'utf8'), before)
  })
})

function withoutKeyTexts(contents: unknown): unknown {
  return JSON.parse(JSON.stringify(contents), (_name, value: unknown) => {
    if (isObject(value) && 'keyBytes' in value) delete value['key']
    return value
  })
}

/** `actual` without the fields of objects that `model` lacks. Arrays keep their length. */
function withFieldsOf(model: unknown, actual: unknown): unknown {
  if (!isObject(model) || !isObject(actual)) return actual
  if (Array.isArray(actual)) return actual.map((item, index) => withFieldsOf(model[index], item))
  return Object.fromEntries(
    Object.keys(model).map((name) => [name, withFieldsOf(model[name], actual[name])]),
  )
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null
}
