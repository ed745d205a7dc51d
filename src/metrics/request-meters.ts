/** The number of client requests by kind and result, and their latency by kind. */
import { Histogram } from './histogram.ts'

/** Each kind of request, and whether the metrics history counts it as a read or a write. */
const ACCESS = {
  get: 'read',
  batch_get: 'read',
  scan: 'read',
  query: 'read',
  count: 'read',
  conflicts: 'read',
  history: 'read',
  list_read: 'read',
  put: 'write',
  delete: 'write',
  increment: 'write',
  list_edit: 'write',
  list_pop: 'write',
  patch: 'write',
  delete_range: 'write',
  batch_put: 'write',
  transact: 'write',
  commit: 'write',
  begin: 'neither',
  resolve: 'neither',
  acknowledge: 'neither',
  reserve: 'neither',
  watch: 'neither',
  list_wait: 'neither',
  /** A request that could not be decoded, or is of a newer release. */
  unknown: 'neither',
} as const

export type RequestKind = keyof typeof ACCESS

/** Errors that mean that the cluster failed to serve a valid request. */
const FAILURES: ReadonlySet<string> = new Set([
  'NO_QUORUM',
  'DEADLINE',
  'OUTCOME_UNKNOWN',
  'OVERLOADED',
  'DISK_FULL',
  'INTERNAL',
])

/** Maximum number of distinct pairs of kind and error code. Further pairs count as `OTHER`. */
const ERROR_SERIES_MAX = 95

export interface KindMeters {
  readonly kind: RequestKind
  readonly access: (typeof ACCESS)[RequestKind]
  readonly latency: Histogram
  succeeded: number
  /** By error code. */
  readonly errors: Map<string, number>
}

export class RequestMeters {
  readonly kinds = Object.fromEntries(
    Object.entries(ACCESS).map(([kind, access]) => {
      return [kind, { kind, access, latency: new Histogram(), succeeded: 0, errors: new Map() }]
    }),
  ) as Readonly<Record<RequestKind, KindMeters>>
  /** Requests that ended with any error. */
  errors = 0
  /** Those with an error of `FAILURES`, except probes. */
  failures = 0
  /** Those that admission control rejected. */
  overloaded = 0
  /** Transactions that the client has to run again. */
  retries = 0
  private errorSeries = 0

  countError(kind: RequestKind, code: string): void {
    this.errors++
    // The SDK probes with `begin`, which a node refuses for as long as it takes to start.
    if (FAILURES.has(code) && kind !== 'begin') this.failures++
    if (code === 'OVERLOADED') this.overloaded++
    if (code === 'RETRY') this.retries++
    const { errors } = this.kinds[kind]
    const label = errors.has(code) || this.errorSeries++ < ERROR_SERIES_MAX ? code : 'OTHER'
    errors.set(label, (errors.get(label) ?? 0) + 1)
  }
}
