/**
 * Everything that a run measured, and its file PATH.run. The file has a line with its format, JSON
 * lines for the run and for each interval, and the SHA-256 of those JSON lines.
 */
import { createHash } from 'node:crypto'
import { appendFileSync, existsSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { usageError } from '../../base/exit.ts'
import type { ClusterEvents } from './cluster-events.ts'
import type { ClusterFacts } from './cluster-facts.ts'
import type { EncodedInterval } from './intervals.ts'
import type { BenchPlan, BenchResult, Part } from './plan.ts'
import type { Search } from './search.ts'

const FORMAT = 'RingKV benchmark run, format 1'

/** The conditions of a run. A sum has the date and machine of its first run. */
export interface Setup {
  /** The end of the run, in ISO 8601. */
  readonly date: string
  readonly machine: { readonly cpus: number; readonly cpu: string; readonly node: string }
  readonly plan: BenchPlan
  readonly workers: number
  /** As it was when the run started. */
  readonly cluster: ClusterFacts
  /** The generators: one, or several in a sum. The id is random. */
  readonly sources: readonly { readonly id: string; readonly part?: Part | undefined }[]
  /** The search of which this run was the last step. */
  readonly search?: Search
}

export interface RunRecord extends Setup {
  /** One for each worker. */
  readonly results: readonly BenchResult[]
  readonly events: ClusterEvents
  /** Those after the warm-up, at least one. */
  readonly intervals: readonly EncodedInterval[]
}

export interface SavedRun extends RunRecord {
  /** The path without its extension. */
  readonly name: string
}

/** The parameters that define the operations, and their flags. */
export const WORK_PARAMETERS = [
  ['workload', 'the workload'],
  ['keyspace', '--keyspace'],
  ['hot', '--hot'],
  ['keys', '--keys'],
  ['valueBytes', '--value-bytes'],
  ['zipf', '--zipf'],
  ['readFraction', '--read-fraction'],
  ['partitioned', '--partitioned'],
  ['lock', '--lock'],
  ['listLength', '--list-length'],
  ['workMs', '--work (ms)'],
  ['timeoutMs', '--timeout (ms)'],
  ['durationMs', '--duration (ms)'],
] as const

/** The time that all workers measured. An interrupt can reach them in different seconds. */
export function commonMs({ results }: RunRecord): number {
  return Math.min(...results.map(({ measuredMs }) => measuredMs))
}

export function describePart({ number, of }: Part): string {
  return `${number}/${of}`
}

/** Omits the password and token, because results get shared. */
export function saveRun(path: string, { intervals, ...run }: RunRecord): void {
  const file = `${path}.run`
  const hash = createHash('sha256')
  writeFileSync(file, `${FORMAT}\n`)
  for (const item of [{ ...run, plan: { ...run.plan, login: undefined } }, ...intervals]) {
    const line = JSON.stringify(item)
    hash.update(line)
    appendFileSync(file, `${line}\n`)
  }
  appendFileSync(file, `${hash.digest('hex')}\n`)
}

/** Throws a usage error unless the file is as `saveRun` wrote it. */
export async function readRun(path: string): Promise<SavedRun> {
  // `path` is the file, the prefix of --out (which may have an extension), or another of its files.
  const stem = path.replace(/\.(run|json|html|hlog|((reads|writes|with-failed)\.)?hgrm)$/, '')
  const names = path.endsWith('.run') ? [stem, path] : [path, stem]
  const name = names.find((each) => existsSync(`${each}.run`)) ?? stem
  const file = `${name}.run`
  const lines: string[] = []
  try {
    for await (const line of (await open(file)).readLines()) lines.push(line)
  } catch (error) {
    const why = (error as NodeJS.ErrnoException).code
    throw usageError(`cannot read ${file} (${why}); name the .run file that --out wrote`)
  }
  if (lines.shift() !== FORMAT) throw usageError(`${file} is not a run that this release can read`)
  const checksum = lines.pop()
  const hash = createHash('sha256')
  for (const line of lines) hash.update(line)
  if (lines.length < 2 || hash.digest('hex') !== checksum)
    throw usageError(`${file} is incomplete or damaged`)
  // JSON has no Infinity, which is the end of an event that outlasts the run.
  const revive = (key: string, value: unknown) => (key === 'toMs' ? (value ?? Infinity) : value)
  const run = JSON.parse(lines.shift()!, revive) as Omit<RunRecord, 'intervals'>
  return { ...run, name, intervals: lines.map((line) => JSON.parse(line) as EncodedInterval) }
}
