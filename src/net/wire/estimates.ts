/**
 * The unsigned integer fields that hold a measurement or an estimate: a size, count, rate or
 * duration. Their encoders write the nearest value that fits, because a poor estimate must not fail
 * the message that carries it. All other fields, such as ids and timestamps, remain strict.
 */

const UINT32 = 2 ** 32 - 1
const UINT64 = Number.MAX_SAFE_INTEGER

const USAGE = { keys: UINT64, bytes: UINT64, historyBytes: UINT64, receiptBytes: UINT64 }
const RESOURCES = {
  diskFreeBytes: UINT64,
  diskTotalBytes: UINT64,
  memoryBytes: UINT64,
  uptimeSeconds: UINT64,
}
const NODE_REPORT = {
  ...RESOURCES,
  diskReserveBytes: UINT64,
  memoryLimitBytes: UINT64,
  snapshotRate: UINT64,
}

/** The largest value of each field, by message. */
const ESTIMATES = {
  // ---- between nodes
  HeartbeatRequest: NODE_REPORT,
  NodeReport: NODE_REPORT,
  ShardReport: { approximateBytes: UINT64, load: UINT32 },
  ShardSize: { approximateBytes: UINT64 },
  KeyspaceGrowth: { bytes: UINT64, seconds: UINT64 },
  ChangeMembersResponse: { entries: UINT64, entriesTotal: UINT64 },
  SnapshotRequest: { roomBytes: UINT64 },
  // ---- to administrators
  StatusResponse: { closedLagMs: UINT32 },
  NodeInfo: RESOURCES,
  ShardInfo: { approximateBytes: UINT64 },
  ShardSummaries: { approximateBytes: UINT64 },
  SplitShardResponse: { approximateBytes: UINT64 },
  KeyspaceInfo: { ...USAGE, writtenBytes: UINT64, writtenSeconds: UINT64 },
  KeyspaceShard: USAGE,
  PlannedTask: { bytes: UINT64, seconds: UINT32 },
  PlannedMove: { bytes: UINT64 },
  TaskInfo: {
    left: UINT64,
    done: UINT64,
    dropped: UINT64,
    bytesLeft: UINT64,
    lately: UINT64,
    bytesLately: UINT64,
    latelyMs: UINT32,
    secondsLeft: UINT32,
  },
  RunningOperator: { bytes: UINT64, bytesCopied: UINT64 },
  ReplicaState: { lag: UINT64 },
  ConflictedKey: { count: UINT32 },
  ListImportsResponse: { diskFreeBytes: UINT64 },
}

type Table = typeof ESTIMATES
/** Makes the compiler check that the generated classes have these fields. */
type Messages = {
  readonly [Name in keyof Table]: { readonly prototype: Record<keyof Table[Name], unknown> }
}

type Fields = Readonly<Record<string, unknown>>

interface Encoder {
  encode: (message: Fields, ...rest: unknown[]) => unknown
}

/** Wraps the generated encoders, which also call each other for nested messages. */
export function roundEstimatesIn(messages: Messages): void {
  for (const [name, limits] of Object.entries(ESTIMATES)) {
    const type = messages[name as keyof Table] as unknown as Encoder
    const { encode } = type
    const fields = Object.entries(limits)
    type.encode = (message, ...rest) => encode(withRounded(message, fields), ...rest)
  }
}

/** Copies the message only if a field changes. */
function withRounded(message: Fields, fields: readonly (readonly [string, number])[]): Fields {
  let result = message
  for (const [name, max] of fields) {
    const value = message[name]
    const fitting = Array.isArray(value)
      ? value.map((each) => rounded(each, max))
      : rounded(value, max)
    if (fitting !== value) result = { ...result, [name]: fitting }
  }
  return result
}

/** NaN becomes 0, which readers take for an unknown amount. */
function rounded(value: unknown, max: number): unknown {
  if (typeof value !== 'number') return value
  return value > 0 ? Math.min(Math.round(value), max) : 0
}
