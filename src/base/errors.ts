/**
 * Error codes. Every failure that crosses a public boundary (gRPC, HTTP, SDK, CLI) has one of the
 * codes in `ERROR_TABLE`. The table is the single source for the generated error reference
 * (docs/reference/errors.md), for the status of a response, and for the clients' decision whether
 * to retry.
 *
 * `retry` is the recommended reaction:
 * - `no`: do not retry; the same request fails again
 * - `route`: the gateway retries automatically after refreshing its shard map
 * - `same-id`: the request may be resent with the same operation id
 * - `new-id`: the transaction may be restarted with a new operation id
 * - `resolve`: the outcome is unknown; resolve the operation id first
 */
export type RetryAdvice = 'no' | 'route' | 'same-id' | 'new-id' | 'resolve'

interface ErrorRow {
  /** Stable number on the wire (`Error.code` in kv.proto). Never reuse one. */
  readonly wire: number
  /** gRPC status code of a unary response. */
  readonly grpc: number
  /**
   * Status of an HTTP response. Proxies and libraries retry 429 and 502 to 504 on their own, so
   * those are only for a request that had no effect.
   */
  readonly http: number
  /** Whether and how the failed request may be retried. */
  readonly retry: RetryAdvice
  /** kvctl's exit code: 1 failed, 2 usage, 3 not found, 4 conflict, 5 unavailable. */
  readonly exit: 1 | 2 | 3 | 4 | 5
  readonly meaning: string
}

// gRPC status codes, defined here because `base` has no dependencies.
const INVALID_ARGUMENT = 3
const DEADLINE_EXCEEDED = 4
const NOT_FOUND = 5
const ALREADY_EXISTS = 6
const PERMISSION_DENIED = 7
const RESOURCE_EXHAUSTED = 8
const FAILED_PRECONDITION = 9
const ABORTED = 10
const OUT_OF_RANGE = 11
const UNIMPLEMENTED = 12
const INTERNAL = 13
const UNAVAILABLE = 14
const UNAUTHENTICATED = 16

export const ERROR_TABLE = {
  NOT_LEADER: row(
    1,
    UNAVAILABLE,
    503,
    'route',
    5,
    'the replica that received the request is not the leader of its shard',
  ),
  STALE_EPOCH: row(
    2,
    UNAVAILABLE,
    503,
    'route',
    5,
    'the shard was split or its replicas changed after the request was routed',
  ),
  LOCKED: row(3, ABORTED, 503, 'same-id', 5, 'a prepared transaction holds a lock on the key'),
  CONFLICT: row(
    4,
    ABORTED,
    409,
    'no',
    4,
    'the write conflicts with the current version of the key, or an administrative request ' +
      'conflicts with the state of the cluster',
  ),
  RETRY: row(
    5,
    ABORTED,
    409,
    'new-id',
    5,
    'the transaction was aborted by a conflict with a concurrent one and had no effect',
  ),
  ALREADY_ANSWERED: row(
    6,
    FAILED_PRECONDITION,
    409,
    'no',
    1,
    'the client has already acknowledged the outcome of this operation id, which cannot be reused',
  ),
  OUTCOME_EXPIRED: row(
    7,
    FAILED_PRECONDITION,
    410,
    'no',
    1,
    'the operation id has expired: it can no longer take effect, and the outcome of an earlier ' +
      'attempt is unknown; or a pop was applied, but its elements are no longer in the history',
  ),
  OUTCOME_UNKNOWN: row(
    8,
    UNAVAILABLE,
    500,
    'resolve',
    5,
    'no response arrived in time, so the write may or may not have taken effect: resolve its ' +
      'operation id to find out',
  ),
  TXN_TOO_LARGE: row(
    9,
    INVALID_ARGUMENT,
    413,
    'no',
    2,
    'the transaction or range deletion exceeds a size limit: split it into smaller ones',
  ),
  VALUE_TOO_LARGE: row(
    10,
    INVALID_ARGUMENT,
    413,
    'no',
    2,
    'the encoded value exceeds the maximum value size',
  ),
  KEY_INVALID: row(
    11,
    INVALID_ARGUMENT,
    400,
    'no',
    2,
    'a key is empty or longer than the keyBytes limit',
  ),
  TYPE_MISMATCH: row(
    12,
    FAILED_PRECONDITION,
    409,
    'no',
    1,
    'the stored value does not have the type that the operation requires',
  ),
  OVERFLOW: row(
    13,
    OUT_OF_RANGE,
    409,
    'no',
    1,
    'the result does not fit in a signed 64-bit integer',
  ),
  SNAPSHOT_TOO_OLD: row(
    14,
    OUT_OF_RANGE,
    410,
    'no',
    1,
    'the history at the requested timestamp is no longer available: use a newer timestamp',
  ),
  OVERLOADED: row(
    15,
    RESOURCE_EXHAUSTED,
    429,
    'same-id',
    5,
    'the request was rejected because of overload or a resource limit: retry with backoff',
  ),
  DISK_FULL: row(
    16,
    RESOURCE_EXHAUSTED,
    507,
    'no',
    5,
    'the write was rejected because disks are nearly full, and had no effect: free space or add nodes',
  ),
  NO_QUORUM: row(
    17,
    UNAVAILABLE,
    503,
    'same-id',
    5,
    'the shard has no reachable leader: an election is in progress, or a majority of its ' +
      'replicas is unavailable',
  ),
  DEADLINE: row(
    18,
    DEADLINE_EXCEEDED,
    503,
    'same-id',
    5,
    'the deadline passed and the request had no effect',
  ),
  UNAUTHENTICATED: row(
    19,
    UNAUTHENTICATED,
    401,
    'no',
    1,
    'the credentials are missing, invalid or expired',
  ),
  PERMISSION_DENIED: row(
    20,
    PERMISSION_DENIED,
    403,
    'no',
    1,
    'the user does not have the permission that the request requires',
  ),
  INVALID_ARGUMENT: row(
    21,
    INVALID_ARGUMENT,
    400,
    'no',
    2,
    'the request is malformed or has an invalid argument',
  ),
  KEYSPACE_UNKNOWN: row(22, NOT_FOUND, 404, 'no', 3, 'the keyspace does not exist'),
  NOT_FOUND: row(
    23,
    NOT_FOUND,
    404,
    'no',
    3,
    'the named resource (such as a key, node, shard, task, user or role) does not exist',
  ),
  ALREADY_EXISTS: row(
    24,
    ALREADY_EXISTS,
    409,
    'no',
    4,
    'the resource to be created (such as a keyspace, user or role) already exists',
  ),
  CLOCK_AHEAD: row(
    25,
    INVALID_ARGUMENT,
    400,
    'no',
    1,
    'a timestamp in the request is too far ahead of cluster time: check the clock of the client',
  ),
  QUOTA_EXCEEDED: row(
    26,
    RESOURCE_EXHAUSTED,
    507,
    'no',
    1,
    'the keyspace has exceeded its quota: delete data or raise the quota',
  ),
  UNIMPLEMENTED: row(
    27,
    UNIMPLEMENTED,
    501,
    'no',
    1,
    'the server or the cluster version does not support the request: upgrade the cluster',
  ),
  SHUTTING_DOWN: row(28, UNAVAILABLE, 503, 'route', 5, 'the node is shutting down'),
  ANSWER_TOO_LARGE: row(
    30,
    RESOURCE_EXHAUSTED,
    413,
    'no',
    2,
    'the response would exceed the size limit, and the request had no effect: request less data ' +
      'at a time',
  ),
  WRONG_CLUSTER: row(
    31,
    FAILED_PRECONDITION,
    400,
    'no',
    1,
    'the node belongs to a different cluster than the client expects; the request had no effect',
  ),
  PATCH_FAILED: row(
    32,
    FAILED_PRECONDITION,
    409,
    'no',
    4,
    'a test of the patch failed, or one of its paths does not exist; the document is unchanged',
  ),
  INDEX_BUILDING: row(
    33,
    UNAVAILABLE,
    503,
    'same-id',
    5,
    'a node is still building the index that the query needs: retry, or wait for the build',
  ),
  ALREADY_STORED: row(
    34,
    ALREADY_EXISTS,
    409,
    'no',
    1,
    'an earlier commit has stored one of these offline edits, so nothing was written: read the ' +
      'receipts and send the other edits, as the SDK does',
  ),
  RECEIPT_EXPIRED: row(
    35,
    FAILED_PRECONDITION,
    410,
    'no',
    1,
    'an offline edit is too old to tell whether an earlier commit has stored it, so nothing was ' +
      'written: discard the edit, or force a redo',
  ),
  BATCH_FAILED: row(
    36,
    ABORTED,
    409,
    'no',
    1,
    'a put of `batchPut` in the SDK has failed, and others may be stored: `details.results` has ' +
      'the result or the error of each',
  ),
  INTERNAL: row(
    29,
    INTERNAL,
    500,
    'no',
    1,
    'an unexpected error occurred in the server: see its log',
  ),
} as const satisfies Record<string, ErrorRow>

function row(
  wire: number,
  grpc: number,
  http: number,
  retry: RetryAdvice,
  exit: ErrorRow['exit'],
  meaning: string,
): ErrorRow {
  return { wire, grpc, http, retry, exit, meaning }
}

/** Identifies the kind of a `RingKvError`. Codes are stable across releases. */
export type ErrorCode = keyof typeof ERROR_TABLE

const CODE_BY_WIRE = new Map<number, ErrorCode>(
  Object.entries(ERROR_TABLE).map(([code, { wire }]) => [wire, code as ErrorCode]),
)

/**
 * Returns the code with this wire number, or `INTERNAL` for an unknown number from a newer server.
 */
export function errorCodeOfWire(wire: number): ErrorCode {
  return CODE_BY_WIRE.get(wire) ?? 'INTERNAL'
}

/**
 * The error type of the SDK, the CLI and the gRPC API. `code` identifies the failure. `message`
 * states what happened, to which key or shard, and what to do. `details` carries structured data,
 * such as the explanation of a conflict, a leader hint or a retry delay.
 */
export class RingKvError<Details = unknown> extends Error {
  override readonly name = 'RingKvError'
  readonly code: ErrorCode
  readonly details: Details | undefined

  constructor(code: ErrorCode, message: string, details?: Details) {
    super(message)
    this.code = code
    this.details = details
  }

  get retry(): RetryAdvice {
    return ERROR_TABLE[this.code].retry
  }
}

/**
 * Creates an error for a rejection by a shard or node, or for a missing response. It has no stack
 * trace: the trace would not show the caller, and capturing it costs more than the rest of a
 * rejected request.
 */
export function rejectionError<Details = unknown>(
  code: ErrorCode,
  message: string,
  details?: Details,
): RingKvError<Details> {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 0
  try {
    return new RingKvError(code, message, details)
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}

export function invalid(message: string): RingKvError {
  return new RingKvError('INVALID_ARGUMENT', message)
}

export function hasCode(error: unknown, ...codes: readonly ErrorCode[]): error is RingKvError {
  return error instanceof RingKvError && codes.includes(error.code)
}

/** A rejection handler that ignores errors with these codes, and throws all others. */
export function ignoring(...codes: readonly ErrorCode[]): (error: unknown) => undefined {
  return (error) => {
    if (!hasCode(error, ...codes)) throw error
  }
}

/**
 * The exit code of `kvd` for each kind of fatal error: a failure of the environment after which the
 * process must not continue, such as a failed log write, a corrupt log or another node's data
 * directory.
 */
export const FATAL_EXIT_CODES = {
  'bad-configuration': 64,
  'data-directory-unusable': 65,
  'data-directory-locked': 66,
  'data-directory-foreign': 67,
  'log-corrupt': 68,
  'log-write-failed': 69,
  'engine-failed': 70,
  'address-in-use': 71,
  'format-unsupported': 72,
  'cluster-foreign': 73,
  'node-removed': 74,
  'data-directory-copied': 75,
  'version-refused': 76,
  'system-unsupported': 77,
} as const

export type FatalKind = keyof typeof FATAL_EXIT_CODES

export class FatalError extends Error {
  override readonly name = 'FatalError'
  readonly kind: FatalKind
  readonly exitCode: number

  constructor(kind: FatalKind, message: string, options?: ErrorOptions) {
    super(message, options)
    this.kind = kind
    this.exitCode = FATAL_EXIT_CODES[kind]
  }
}
