/**
 * `npm run fixture -- FORMAT COMMIT`: builds that commit, has it write the data of contents.ts to a
 * three-node cluster, and packs the data directories as the fixture of that format version. A
 * suffix, as in `10-places`, adds a fixture beside the version's first. Those that applications.ts
 * names have its data instead.
 */
import assert from 'node:assert/strict'
import { execFile, execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type * as Sdk from '../../src/client/index.ts'
import { Child } from '../e2e/harness/child.ts'
import { eventually } from '../e2e/harness/eventually.ts'
import { olderBuild } from '../e2e/harness/older-build.ts'
import { APPLICATIONS } from './applications.ts'
import {
  readContents,
  writeAndClose,
  writeCollection,
  writeContents,
  writeDeletions,
  writeDocuments,
  writeLateEdits,
  writeListDeltas,
  writeOfflineEdits,
  writeAnswers,
  writeOutlines,
  writeReceipts,
  writeRestoredKeyspace,
  writeTimeSheets,
  type Kvctl,
} from './contents.ts'
import {
  ENDINGS,
  fixtureFile,
  joinerFlags,
  nodeFlags,
  NODES,
  type Ending,
  type Manifest,
} from './fixture.ts'
import { PLACE_INDEXES, TYPED_PLACE_INDEXES, writePlaces } from './places.ts'
import { withNode } from './single-node.ts'
import {
  abandonTransaction,
  assertPausedReplacement,
  LEDGER,
  startPausedReplacement,
  SUCCESSOR,
  writeLedger,
} from './unfinished.ts'

/** Stored in the directories. Tests take their ports from another range. */
const ADDRESSES = NODES.map((node) => `127.0.0.1:${14_900 + node}`)
const METRICS = NODES.map((node) => `127.0.0.1:${14_910 + node}`)
const SUCCESSOR_ADDRESS = '127.0.0.1:14904'
const SUCCESSOR_API = '127.0.0.1:14924'

const [, , name = '', revision] = process.argv
const format = parseInt(name)
if (!/^[1-9]\d*(-[a-z]+)?$/.test(name) || revision === undefined) {
  process.stderr.write('usage: npm run fixture -- FORMAT COMMIT\n')
  process.exit(2)
}

const work = mkdtempSync(join(tmpdir(), 'ringkv-fixture-'))
process.on('exit', () => rmSync(work, { recursive: true, force: true }))
const older = olderBuild(revision) ?? assert.fail(`the git history has no commit ${revision}`)
const { commit, kvd } = older
const sdk = (await import(older.sdk)) as typeof Sdk

const kvctl: Kvctl = async (...args) => {
  const command = [older.kvctl, ...args, '--endpoints', ADDRESSES.join(',')]
  return (await promisify(execFile)(process.execPath, command)).stdout
}

const endings = name in APPLICATIONS ? (['killed'] as const) : ENDINGS
for (const ending of endings) await (name in APPLICATIONS ? makeApplication : makeEnding)(ending)
execFileSync('tar', [
  ...['-I', 'gzip -9', '-cf', fixtureFile(name), '--owner=0', '--group=0'],
  ...['--exclude=LOG*', '-C', work, ...endings],
])

async function makeApplication(ending: Ending): Promise<void> {
  const directory = join(work, ending)
  mkdirSync(directory)
  const { kvctl } = older
  const options = { sdk, kvd, kvctl, address: ADDRESSES[0]!, directory, shiftMs: 0 }
  const saved = await withNode(name, options, (deployment) => APPLICATIONS[name]!.write(deployment))
  const manifest = { commit, endedAtMs: Date.now(), saved }
  writeFileSync(join(directory, 'manifest.json'), JSON.stringify(manifest))
}

async function makeEnding(ending: Ending): Promise<void> {
  const directory = join(work, ending)
  const clusterId = `fixture-${format}-${ending}`
  mkdirSync(directory)
  // Without checkpoints, a node that is killed has all its state in the log.
  const start = (node: number): Child =>
    new Child(kvd, [
      ...nodeFlags(node, clusterId, ADDRESSES, directory),
      ...['--checkpoint-interval', '10min'],
      ...(format >= 14 ? ['--http', METRICS[node - 1]!] : []),
    ])
  const nodes = NODES.map(start)
  await healthy()
  const kv = await sdk.RingKv.connect(ADDRESSES, { actor: 'writer', timeoutMs: 60_000 })
  const saved = await writeContents(sdk, kv, kvctl, async () => {
    nodes[2]!.signal('SIGTERM')
    await nodes[2]!.exit()
    nodes[2] = start(3)
    await healthy()
  })
  await eventually('a value has expired', async () => (await kv.get('expired')) === undefined)
  if (format >= 7) await writeListDeltas(kv)
  if (format >= 9) await writeDocuments(kv)
  if (format >= 10) await writeOfflineEdits(kv)
  if (format >= 10) await writeCollection(kv)
  if (format >= 12)
    await writeLateEdits(kv, kvctl, (actor) => sdk.RingKv.connect(ADDRESSES, { actor }))
  if (format >= 13) await writeDeletions(kv)
  if (format >= 14) await writeAndClose(await sdk.RingKv.connect(ADDRESSES))
  if (format >= 15) await writeReceipts(kv)
  if (format >= 15) await writeOutlines(kv)
  if (format >= 16) await writeTimeSheets(kv)
  if (format >= 17) await writeAnswers(kv)
  if (format >= 6) await writeRestoredKeyspace(kvctl, join(work, `repository-${ending}`))
  if (format >= 10) {
    await writePlaces(kv)
    const indexes = { ...PLACE_INDEXES, ...(format >= 11 && TYPED_PLACE_INDEXES) }
    await kv.defineCollection('places', { prefix: 'place:', indexes, wait: true })
  }
  if (format >= 14) await writeLedger(kv, kvctl)
  const contents = (await readContents(kv, kvctl)) as { rows: Record<string, unknown> }
  Reflect.deleteProperty(contents.rows, LEDGER)
  await kv.close()
  if (format >= 14) await leaveUnfinished(nodes, directory)
  for (const node of nodes) node.signal(ending === 'killed' ? 'SIGKILL' : 'SIGTERM')
  await Promise.all(nodes.map((node) => node.exit()))
  const version = execFileSync(process.execPath, [kvd, '--version']).toString()
  const manifest: Manifest = { commit, clusterId, version, endedAtMs: Date.now(), saved, contents }
  writeFileSync(join(directory, 'manifest.json'), JSON.stringify(manifest))
}

async function leaveUnfinished(nodes: readonly Child[], directory: string): Promise<void> {
  await startPausedReplacement(kvctl, SUCCESSOR_ADDRESS)
  const flags = joinerFlags(SUCCESSOR, SUCCESSOR_ADDRESS, ADDRESSES, directory)
  const successor = new Child(kvd, [...flags, '--api', SUCCESSOR_API])
  await successor.waitForOutput('node started')
  await healthy()
  await assertPausedReplacement(kvctl)
  await abandonTransaction(successor, SUCCESSOR_API, nodes, METRICS)
}

function healthy(): Promise<unknown> {
  return eventually('the cluster is healthy', () =>
    kvctl('status').then(
      (status) => /\bhealthy\b/.test(status),
      () => false,
    ),
  )
}
