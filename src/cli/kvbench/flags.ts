/** Validates kvbench's flags and converts them into a benchmark plan. */
import { REQUEST_BYTES_MAX } from '../../net/grpc/channel.ts'
import { usageError } from '../../base/exit.ts'
import {
  findCertificate,
  findEndpoints,
  findLogin,
  type CertificateFlags,
} from '../kvctl/common/session.ts'
import { quoted } from '../../base/printable.ts'
import { parseInstant } from '../../base/instant.ts'
import { durationOf } from '../../base/quantities.ts'
import { parseBytes, parseCount, parseDuration } from '../../syntax/units.ts'
import {
  hasIntegers,
  hasOneKey,
  WORKLOADS,
  type BenchPlan,
  type Part,
  type Workload,
} from './plan.ts'
import { LIST_LENGTH_DEFAULT } from './sdk-workloads.ts'
import { isYcsb, YCSB_ZIPF } from './ycsb.ts'

export interface OutputFlags {
  readonly output: 'table' | 'json'
  readonly out?: string
}

export interface Flags extends CertificateFlags, OutputFlags {
  readonly keyspace: string
  readonly inFlight: string
  readonly rate: string
  readonly duration: string
  readonly warmUp: string
  readonly valueBytes: string
  readonly keys: string
  readonly zipf: string
  readonly readFraction: string
  readonly hot?: boolean
  readonly partitioned?: boolean
  readonly lock?: boolean
  readonly listLength?: string
  readonly work?: string
  readonly connections: string
  readonly workers: string
  readonly timeout: string
  readonly seed: string
  readonly fill: boolean
  readonly maxP99?: string
  readonly startAt?: string
  readonly part?: string
  readonly progress?: boolean
}

/** The flags that apply only to some workloads. */
const SPECIFIC_FLAGS: readonly (readonly [keyof Flags, string, readonly Workload[]])[] = [
  ['hot', '--hot', ['put', 'get', 'incr']],
  [
    'partitioned',
    '--partitioned',
    ['put', 'get', 'mixed', 'scan', 'txn2', ...WORKLOADS.filter(isYcsb)],
  ],
  ['lock', '--lock', ['rmw', 'transfer', 'transfer-once', 'slow-txn']],
  ['listLength', '--list-length', ['append', 'queue']],
  ['work', '--work', ['slow-txn']],
]
/** The workloads in which all generators use the same key or partition. */
const UNDIVIDED: readonly Workload[] = ['merge', 'rmw', 'patch', 'scan-deleted']
/** The rate at which a search starts without `--rate`, in operations per second. */
const FIRST_RATE = 500
const DAY_MS = 86_400_000
const MIB = 2 ** 20
/** Bytes for a value's type and length, which count toward the size limit (1 MiB by default). */
const VALUE_HEAD_BYTES = 4

/** Throws a usage error that names the flag. */
export function planOf(workload: Workload, flags: Flags): BenchPlan {
  const valueBytes = parseBytes(flags.valueBytes)
  const hot = flags.hot === true
  const { lock, listLength, work } = flags
  const plan: BenchPlan = {
    workload,
    endpoints: findEndpoints(flags.endpoints, process.env),
    tls: findCertificate(flags, process.env),
    login: findLogin(process.env),
    keyspace: flags.keyspace,
    inFlight: parseCount(flags.inFlight, '--in-flight'),
    rate: parseAmount(flags.rate, '--rate') || (flags.maxP99 === undefined ? 0 : FIRST_RATE),
    durationMs: parseDuration(flags.duration),
    // With less, a search would take the operations in flight at the end for a backlog.
    warmUpMs: Math.max(
      parseDuration(flags.warmUp),
      Math.floor(durationOf(flags.maxP99 ?? '', 0) ?? 0),
    ),
    valueBytes: valueBytes === MIB ? MIB - VALUE_HEAD_BYTES : valueBytes,
    keys: hot ? 1 : parseCount(flags.keys, '--keys'),
    part: flags.part === undefined ? undefined : parsePart(flags.part),
    startAtMs: flags.startAt === undefined ? undefined : parseStart(flags.startAt),
    zipf: parseAmount(flags.zipf, '--zipf') || (isYcsb(workload) ? YCSB_ZIPF : 0),
    readFraction: parseAmount(flags.readFraction, '--read-fraction'),
    hot,
    partitioned: flags.partitioned,
    lock,
    listLength: listLength === undefined ? undefined : parseCount(listLength, '--list-length', 0),
    workMs: work === undefined ? undefined : parseDuration(work),
    connections: parseCount(flags.connections, '--connections'),
    timeoutMs: parseDuration(flags.timeout),
    seed: parseCount(flags.seed, '--seed', 0),
  }
  if (plan.zipf >= 1) throw usageError('--zipf must be less than 1')
  if (plan.readFraction > 1) throw usageError('--read-fraction must be at most 1')
  if (plan.durationMs === 0) throw usageError('--duration must be greater than 0')
  if (valueBytes > REQUEST_BYTES_MAX) {
    throw usageError(`--value-bytes must be at most ${REQUEST_BYTES_MAX / MIB}MiB`)
  }
  for (const [name, flag, workloads] of SPECIFIC_FLAGS) {
    if (flags[name] === undefined || workloads.includes(workload)) continue
    throw usageError(`${flag} applies to ${workloads.join(', ')}, not to ${workload}`)
  }
  if (workload.startsWith('transfer') && plan.keys < 2) {
    throw usageError('--keys must be at least 2 for transfers')
  }
  if (plan.part && (hot || UNDIVIDED.includes(workload))) {
    throw usageError(`--part does not apply to ${hot ? '--hot' : workload}, whose keys are shared`)
  }
  if (plan.part && plan.keys < 2 * plan.part.of) {
    throw usageError('--part needs at least two --keys for each part')
  }
  const hasList = workload === 'append' || workload === 'queue'
  if (hasList && (plan.listLength ?? LIST_LENGTH_DEFAULT) * (valueBytes + 1) > REQUEST_BYTES_MAX) {
    throw usageError(
      `--list-length times --value-bytes must be at most ${REQUEST_BYTES_MAX / MIB}MiB`,
    )
  }
  return plan
}

/** Whether the workload reads keys that must be loaded first. */
export function needsFill(workload: Workload): boolean {
  const readers = ['get', 'mixed', 'query', 'scan', 'scan-deleted', 'txn']
  return readers.includes(workload) || isYcsb(workload)
}

/** A warning for each of the `given` flags that has no effect on the run. */
export function ignoredFlags(plan: BenchPlan, flags: Flags, given: readonly string[]): string[] {
  const { workload, hot } = plan
  const is = (...workloads: Workload[]): boolean => workloads.includes(workload)
  const hasNoKeys = hasOneKey(plan) || is('append', 'queue')
  const hasNoValues = hasIntegers(workload) || is('scan-deleted')
  const writesNothing = !flags.fill && is('get', 'scan', 'ycsb-c')
  const isIgnored: Readonly<Record<string, boolean>> = {
    '--keys': hasNoKeys,
    '--zipf': hasNoKeys || is('scan-deleted'),
    '--value-bytes': hasNoValues || writesNothing,
    '--read-fraction': !is('mixed', 'query'),
    '--seed': is('merge', 'rmw', 'scan-deleted') || (hot && is('incr')),
    '--no-fill': !needsFill(workload),
  }
  const run = `${workload}${hot ? ' --hot' : ''}${writesNothing ? ' --no-fill' : ''}`
  const warnings = given.flatMap((flag) => (isIgnored[flag] ? `${run} ignores ${flag}` : []))
  if (given.includes('--zipf') && isYcsb(workload) && Number(flags.zipf) === 0)
    warnings.push(`${workload} ignores --zipf 0, and uses ${YCSB_ZIPF}`)
  return warnings
}

/** Returns the number of workers. Throws a usage error if a worker would be idle. */
export function workersOf({ rate, inFlight }: BenchPlan, flags: Flags): number {
  const workers = parseCount(flags.workers, '--workers')
  if (rate === 0 && workers > inFlight) throw usageError('--workers must be at most --in-flight')
  return workers
}

/** The latency limit of a search in milliseconds, or undefined for a single run. */
export function limitOf({ durationMs, rate }: BenchPlan, { maxP99 }: Flags): number | undefined {
  if (maxP99 === undefined) return undefined
  // Elsewhere a bare number means seconds, which nobody expects of a latency.
  const limitMs = durationOf(maxP99, 0)
  if (!limitMs) throw usageError('--max-p99 must be a time above 0 with a unit, such as 20ms')
  if (durationMs < 1000) throw usageError('--max-p99 needs a --duration of at least 1s')
  if (!Number.isInteger(rate))
    throw usageError('--max-p99 needs a whole number as its first --rate')
  return limitMs
}

/** Milliseconds until the start. Throws a usage error if it has passed or is far ahead. */
export function delayOf({ startAtMs }: BenchPlan, nowMs: number): number {
  const delayMs = (startAtMs ?? nowMs) - nowMs
  if (delayMs > DAY_MS) throw usageError('--start-at must be within a day from now')
  if (delayMs >= 0) return delayMs
  throw usageError(
    `--start-at passed ${Math.ceil(-delayMs / 1000)} s ago; allow time to load the keys and connect`,
  )
}

function parseStart(text: string): number {
  const nanos = parseInstant(text)
  if (nanos !== undefined) return Number(nanos / 1_000_000n)
  throw usageError(`--start-at must be a time such as 2027-01-31T12:00:00Z, not ${quoted(text)}`)
}

function parsePart(text: string): Part {
  const [, number = 0, of = 0] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ?? []
  if (number >= 1 && number <= of) return { number, of }
  throw usageError(`--part must be from 1/N to N/N, such as 2/3, not ${quoted(text)}`)
}

function parseAmount(text: string, flag: string): number {
  const value = Number(text)
  if (Number.isFinite(value) && value >= 0) return value
  throw usageError(`${flag} must be a non-negative number, got ${text}`)
}
