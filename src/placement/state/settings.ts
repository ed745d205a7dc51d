/**
 * Cluster-wide settings, stored by placement and changeable at run time. Most are limits that shard
 * leaders copy into the entries they propose, because deterministic apply must not read local
 * configuration. A change is validated and applied as a whole.
 */
import { describeValue } from '../../base/describe-value.ts'
import { isInteger } from '../../base/is-integer.ts'
import { SNAPSHOT_RATE_MIN } from '../../base/rate-limit.ts'
import { KEY_BYTES_MAX, VALUE_BYTES_DEFAULT, VALUE_BYTES_MAX } from '../../base/size-limits.ts'

const MIB = 2 ** 20
const GIB = 2 ** 30

export interface Settings {
  /** Maximum size of a key that a write stores a value under, in bytes. */
  readonly keyBytes: number
  /**
   * Maximum size of an encoded value that a write stores, in bytes. A value above 16 MiB cannot be
   * read whole or backed up.
   */
  readonly valueBytes: number
  /** Maximum number of actors in a vector clock; the oldest are pruned beyond it. */
  readonly clockActors: number
  /** Maximum number of operations in a transaction. */
  readonly transactionOperations: number
  /** Maximum total size of a transaction's keys and values, in bytes. */
  readonly transactionBytes: number
  /** Maximum number of shards that participate in a transaction. */
  readonly transactionParticipants: number
  /** The minimum retention of every keyspace, in milliseconds. It limits no transaction. */
  readonly transactionLifetimeMs: number
  /**
   * How far a node's clock may be from those of a majority, in milliseconds. Two nodes can differ
   * by twice as much.
   */
  readonly clockMaxAheadMs: number
  /**
   * Offset of cluster time from real time, in milliseconds. Timestamps cannot go backwards, so if
   * logs contain future timestamps, an administrator advances cluster time to them with `kvctl
   * clock adopt`.
   */
  readonly clockShiftMs: number
  /** 1 = rebalance replicas automatically; 0 = only on request. */
  readonly balance: number
  /**
   * 1 = if no other node is available, a replica may go to a host, rack or zone that already has
   * its share of the shard's replicas; 0 = repair waits instead.
   */
  readonly allowSharedDomains: number
  /**
   * How long a transaction can keep a key reserved by renewing its lease, in milliseconds; 0 =
   * reservations are disabled.
   */
  readonly reservationMaxMs: number
  /**
   * The size in bytes above which a shard splits while its nodes have fewer than 16 replicas each.
   * The split size doubles with every four more.
   */
  readonly splitMinBytes: number
  /**
   * The largest split size, in bytes. Set it to `splitMinBytes` for a fixed split size.
   */
  readonly splitMaxBytes: number
  /**
   * A shard splits for load only while its nodes have fewer replicas than this; 0 = never.
   */
  readonly loadSplitReplicas: number
  /**
   * The number of other nodes with which a node should share shards at most, on average; 0 = no
   * bound. Failure domains and balance come first.
   */
  readonly scatterWidth: number
  /**
   * 0 = shards with the same replicas are led by one node while it has CPU to spare; 1 = leaders
   * are always spread over the nodes.
   */
  readonly spreadLeaders: number
  /**
   * 1 = replicas move only for repairs, and no shard splits automatically.
   * `kvctl rebalance --pause` sets it.
   */
  readonly rebalancePaused: number
  /**
   * The maximum bytes per second of snapshots that each node sends, at least 64 KiB; 0 = the node's
   * own setting applies. A change affects running copies.
   */
  readonly snapshotRate: number
}

export const DEFAULT_SETTINGS: Settings = Object.freeze({
  keyBytes: 4096,
  valueBytes: VALUE_BYTES_DEFAULT,
  clockActors: 64,
  transactionOperations: 1024,
  transactionBytes: 8 * 1024 * 1024,
  transactionParticipants: 1024,
  transactionLifetimeMs: 60_000,
  clockMaxAheadMs: 500,
  clockShiftMs: 0,
  balance: 1,
  allowSharedDomains: 0,
  reservationMaxMs: 5000,
  splitMinBytes: GIB,
  splitMaxBytes: 16 * GIB,
  loadSplitReplicas: 40,
  scatterWidth: 6,
  spreadLeaders: 0,
  rebalancePaused: 0,
  snapshotRate: 0,
})

/** The supported minimum and maximum of each setting. */
const BOUNDS: Readonly<Record<keyof Settings, readonly [least: number, greatest: number]>> = {
  keyBytes: [1, KEY_BYTES_MAX],
  valueBytes: [1, VALUE_BYTES_MAX],
  clockActors: [1, 4096],
  transactionOperations: [1, 65_536],
  transactionBytes: [1, 256 * 1024 * 1024],
  transactionParticipants: [1, 1024],
  transactionLifetimeMs: [1000, 600_000],
  clockMaxAheadMs: [1, 60_000],
  // A hundred years.
  clockShiftMs: [0, 3_155_760_000_000],
  balance: [0, 1],
  allowSharedDomains: [0, 1],
  reservationMaxMs: [0, 60_000],
  // Leaders do not look for the split point of a smaller shard.
  splitMinBytes: [64 * MIB, 16 * GIB],
  splitMaxBytes: [64 * MIB, 16 * GIB],
  loadSplitReplicas: [0, 4096],
  scatterWidth: [0, 1024],
  spreadLeaders: [0, 1],
  rebalancePaused: [0, 1],
  snapshotRate: [0, 16 * GIB],
}

/**
 * Validates changes to settings. Returns a message with the setting, its value and its bounds, or
 * undefined if all are valid.
 */
export function settingsProblem(changes: Readonly<Record<string, unknown>>): string | undefined {
  for (const [name, value] of Object.entries(changes)) {
    if (!isSetting(name)) return `there is no setting ${name}`
    const [least, greatest] = BOUNDS[name]
    if (!isInteger(value, least, greatest)) {
      return `${name} must be an integer from ${least} to ${greatest}, not ${describeValue(value)}`
    }
    if (name === 'snapshotRate' && isInteger(value, 1, SNAPSHOT_RATE_MIN - 1))
      return `snapshotRate must be 0 or at least 64 KiB, not ${describeValue(value)} bytes`
  }
  return undefined
}

/**
 * Checks that every keyspace retains history for at least the transaction lifetime. Returns the
 * error message, or undefined if they all do.
 */
export function lifetimeProblem(
  { transactionLifetimeMs }: Settings,
  keyspaces: readonly { readonly name: string; readonly retentionMs: number }[],
): string | undefined {
  const short = keyspaces.find(({ retentionMs }) => retentionMs < transactionLifetimeMs)
  return (
    short &&
    `transactionLifetimeMs ${transactionLifetimeMs} exceeds the retention of keyspace ` +
      `${short.name}, ${short.retentionMs} ms: raise that first`
  )
}

/** Checks that the bounds of the split size are in order. Returns the error message if not. */
export function splitSizeProblem({ splitMinBytes, splitMaxBytes }: Settings): string | undefined {
  return splitMinBytes > splitMaxBytes
    ? `splitMinBytes ${splitMinBytes} exceeds splitMaxBytes ${splitMaxBytes}: change both together`
    : undefined
}

/** Every setting with its minimum and maximum. */
export function settingBounds(): readonly (readonly [keyof Settings, readonly [number, number]])[] {
  return Object.entries(BOUNDS) as [keyof Settings, readonly [number, number]][]
}

function isSetting(name: string): name is keyof Settings {
  return Object.hasOwn(BOUNDS, name)
}
