/**
 * Queries and writes of a collection with two indexes, on three nodes, with documents of 1 KiB.
 *
 * - `steps`: the steps of a put and a get outside any collection, against `steps.json`.
 * - `rows`: the engine rows that a page reads as the collection grows and as documents leave the
 *   page's range, the index rows that an update writes, and the memory during a build.
 * - `times`: pages and writes, in turns with a MongoDB replica set if `mongod` is on the PATH and
 *   Node.js finds the `mongodb` driver.
 *
 * `load` only fills the stores. With `--data`, a later run of `times` uses them again.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import type { Store } from './collections/issues.ts'
import { startMongoDb } from './collections/mongodb.ts'
import { RingKvStore } from './collections/ringkv.ts'
import { measureRows } from './collections/rows.ts'
import { measureTimes } from './collections/times.ts'
import { parseFlags, refuse } from './lib/flags.ts'
import { checkTargets, failed } from './lib/targets.ts'

const PARTS = ['steps', 'rows', 'times']
const { only, documents, rounds, data } = parseFlags('collections', {
  only: [PARTS, 'the parts to run, or "load"'],
  documents: [1_000_000, 'documents in the collection, a multiple of 10'],
  rounds: [3, 'rounds of "times"'],
  data: ['', 'a directory that keeps the loaded stores between runs'],
})
const unknown = only.find((part) => ![...PARTS, 'load'].includes(part))
if (unknown !== undefined) refuse(`--only "${unknown}" is none of: ${PARTS.join(', ')}, load`)
if (documents % 10 !== 0) refuse('--documents must be a multiple of 10')
const directory = data === '' ? mkdtempSync(join(tmpdir(), 'ringkv-collections-')) : resolve(data)
const stores: Store[] = []

/** Starts a store in a directory of its own, and fills it unless an earlier run has. */
async function started<Started extends Store | undefined>(
  name: string,
  start: (path: string) => Promise<Started>,
  fill: (store: NonNullable<Started>) => Promise<void> = (store) => store.load(documents),
): Promise<void> {
  const [path, marker] = [join(directory, name), join(directory, `${name}.loaded`)]
  const isLoaded = existsSync(marker) && readFileSync(marker, 'utf8') === String(documents)
  const needsEmpty = name === 'ringkv' && only.includes('rows')
  if (existsSync(path) && (!isLoaded || needsEmpty))
    refuse(`${path} has data that this run cannot use: remove it, and ${marker} if it exists`)
  const store = await start(path)
  if (store === undefined) console.error('mongod or its driver is not installed: skipped')
  else stores.push(store)
  if (store === undefined || isLoaded) return
  await fill(store)
  writeFileSync(marker, String(documents))
}

function checkSteps(): void {
  const args = ['scripts/run-compiled.mjs', 'bench/steps.ts', '--collection']
  const { status } = spawnSync(process.execPath, args, { stdio: 'inherit' })
  if (status !== 0) failed('the steps beside a collection break their requirement')
}

async function fillRingKv(store: RingKvStore): Promise<void> {
  if (only.includes('rows')) checkTargets({ requirements: await measureRows(store, documents) })
  else await store.load(documents)
}

try {
  mkdirSync(directory, { recursive: true })
  const needsBoth = only.includes('times') || only.includes('load')
  if (only.includes('steps')) checkSteps()
  if (needsBoth || only.includes('rows'))
    await started('ringkv', (path) => RingKvStore.start(path), fillRingKv)
  if (needsBoth) await started('mongodb', startMongoDb)
  if (only.includes('times')) checkTargets({ aims: await measureTimes(stores, documents, rounds) })
} finally {
  await Promise.all(stores.map((store) => store.stop()))
  if (data === '') rmSync(directory, { recursive: true, force: true })
}
