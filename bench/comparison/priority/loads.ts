/** The loads beside which small puts are measured. */

/** What the other process runs, in a closed loop. */
export interface OtherLoad {
  readonly operation: 'scan' | 'get' | 'upload'
  readonly clients: number
  /** Of all clients together. */
  readonly inFlight: number
  /** Makes it a burst, and the puts are measured until that ends. */
  readonly count?: number
}

export interface Scenario {
  readonly name: string
  readonly title: string
  readonly putsPerSecond: number
  readonly beside?: OtherLoad
  /** The required latencies, as multiples of those of release 0.12.0. */
  readonly required?: { readonly p50: number; readonly p99?: number }
}

export const PAGE_ROWS = 100
export const UPLOAD_BYTES = 1_000_000

const SCANS: OtherLoad = { operation: 'scan', clients: 1, inFlight: 32 }
const GETS: OtherLoad = { operation: 'get', clients: 1, inFlight: 256 }

/** The uploads come last, because their compactions would disturb the others. */
export const SCENARIOS: readonly Scenario[] = [
  { name: 'quiet', title: 'nothing', putsPerSecond: 100 },
  { name: 'busy', title: 'nothing, at 1,500 puts a second', putsPerSecond: 1500 },
  {
    name: 'scans',
    title: `32 callers that scan ${PAGE_ROWS} rows`,
    putsPerSecond: 100,
    beside: SCANS,
    required: { p50: 0.25, p99: 0.5 },
  },
  {
    name: 'gets',
    title: '256 gets in flight',
    putsPerSecond: 100,
    beside: GETS,
    required: { p50: 0.65 },
  },
  {
    name: 'clients',
    title: 'the same from 16 clients',
    putsPerSecond: 100,
    beside: { ...GETS, clients: 16 },
    required: { p50: 0.65 },
  },
  { name: 'scans-alone', title: 'those scans without puts', putsPerSecond: 0, beside: SCANS },
  { name: 'gets-alone', title: 'those gets without puts', putsPerSecond: 0, beside: GETS },
  {
    name: 'uploads',
    title: '100 uploads of 1 MB at once',
    putsPerSecond: 100,
    beside: { operation: 'upload', clients: 1, inFlight: 100, count: 100 },
    required: { p50: 0.35 },
  },
]
