/**
 * The node registry. A node is identified by its data directory: it presents the directory's random
 * identity and always receives the same node id, which is never reused. Initial members get their
 * ids from the bootstrap command, and are bound to an identity when they first register.
 */
import type { NodeId, Timestamp } from '../../base/ids.ts'
import { describeValue } from '../../base/describe-value.ts'

/**
 * A node's liveness, as determined by the placement leader's failure detector.
 *
 * - `up`: status reports are arriving.
 * - `suspect`: some reports were missed; no action is taken yet.
 * - `down`: no report for longer than `nodeDownAfter`; its replicas are rebuilt elsewhere.
 */
export type NodeLiveness = 'up' | 'suspect' | 'down'

/**
 * A node's administrative state. It is independent of liveness: a node may fail while it is
 * draining.
 *
 * - `member`: in normal service.
 * - `draining`: its replicas are being moved to other nodes.
 * - `removed`: permanently decommissioned.
 */
export type NodeIntent = 'member' | 'draining' | 'removed'

interface NodeAddresses {
  /** `host:port` of its gRPC services. */
  readonly rpc: string
  /** `host:port` of the metrics, health and console endpoints; empty if it serves none. */
  readonly http: string
}

/** The attributes that a node reports about itself. */
export interface NodeProfile {
  readonly addresses: NodeAddresses
  /** `zone`, `rack` and `host` define failure domains; other labels do not affect placement. */
  readonly labels: Readonly<Record<string, string>>
  /** Relative weight for placement; 1 is an ordinary node. */
  readonly capacity: number
  /** Software version. */
  readonly version: string
}

/** Identifies one run of a node's process. */
export interface NodeBoot {
  /** Incremented on every start; 0 = the node has not registered yet. */
  readonly counter: number
  /** Random id, regenerated on every start. */
  readonly id: string
}

export interface NodeRecord extends NodeProfile {
  readonly id: NodeId
  /** Random identity of its data directory; empty until an initial member has registered. */
  readonly identity: string
  readonly liveness: NodeLiveness
  readonly intent: NodeIntent
  /** The node's latest process run. */
  readonly boot: NodeBoot
  /**
   * End of leader eviction: until then the node leads only shards that no other node can. Absent =
   * no eviction.
   */
  readonly restsUntil?: Timestamp
  /** The node that replaces this one, or has; 0 = it has yet to join. Absent = no replacement. */
  readonly successor?: NodeId | 0
  /** Time of the first registration. */
  readonly registeredAt: Timestamp
}

const ADDRESS = /^(?:[^\s:/]+|\[[0-9a-fA-F:.]+\]):\d{1,5}$/
const IDENTITY = /^[\x21-\x7e]{1,128}$/
const TEXT_MAX = 256
const LABELS_MAX = 64
const CAPACITY_MIN = 0.001
const CAPACITY_MAX = 1000
const LIVENESS: readonly unknown[] = ['up', 'suspect', 'down'] satisfies NodeLiveness[]
const INTENTS: readonly unknown[] = ['member', 'draining', 'removed'] satisfies NodeIntent[]

export function isNodeLiveness(value: unknown): value is NodeLiveness {
  return LIVENESS.includes(value)
}

export function isNodeIntent(value: unknown): value is NodeIntent {
  return INTENTS.includes(value)
}

/** Whether the node is eligible to hold replicas. */
export function mayHoldReplicas({
  liveness,
  intent,
}: Pick<NodeRecord, 'liveness' | 'intent'>): boolean {
  return intent === 'member' && liveness !== 'down'
}

/** Whether a task is replacing the node, or waits for its successor to join. */
export function isBeingReplaced({ intent, successor }: NodeRecord): boolean {
  return successor !== undefined && intent !== 'removed'
}

/** Whether a leader eviction is in effect on the node. */
export function isEvictingLeaders(
  { restsUntil }: Pick<NodeRecord, 'restsUntil'>,
  now: number,
): boolean {
  return restsUntil !== undefined && restsUntil > now
}

/** The node's state for messages, such as `up` or `down, draining`. */
export function conditionOf({ liveness, intent }: Pick<NodeRecord, 'liveness' | 'intent'>): string {
  if (intent === 'removed') return intent
  return intent === 'member' ? liveness : `${liveness}, ${intent}`
}

/**
 * Copies only the profile fields, with labels sorted by name, so that other fields of a command do
 * not enter the replicated state.
 */
export function profileOf({ addresses, labels, capacity, version }: NodeProfile): NodeProfile {
  const { rpc, http } = addresses
  const sorted = Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1))
  return { addresses: { rpc, http }, labels: Object.fromEntries(sorted), capacity, version }
}

export function sameProfile(a: NodeProfile, b: NodeProfile): boolean {
  return (
    a.addresses.rpc === b.addresses.rpc &&
    a.addresses.http === b.addresses.http &&
    a.capacity === b.capacity &&
    a.version === b.version &&
    sameLabels(a.labels, b.labels)
  )
}

type Labels = NodeProfile['labels']

/** Whether `labels` contains all of `wanted`. */
export function hasLabels(labels: Labels, wanted: Labels): boolean {
  return Object.entries(wanted).every(([name, value]) => labels[name] === value)
}

export function sameLabels(a: Labels, b: Labels): boolean {
  return Object.keys(a).length === Object.keys(b).length && hasLabels(a, b)
}

/** Validates a `NodeBoot`. Returns the error message, or undefined if it is valid. */
export function bootProblem(boot: unknown): string | undefined {
  const { counter, id } = (boot ?? {}) as Readonly<Record<keyof NodeBoot, unknown>>
  return Number.isSafeInteger(counter) && Number(counter) > 0 && isLabel(id)
    ? undefined
    : 'a boot must have a positive counter and an id'
}

/** Validates a node identity. Returns the error message, or undefined if it is valid. */
export function identityProblem(identity: unknown): string | undefined {
  return typeof identity === 'string' && IDENTITY.test(identity)
    ? undefined
    : 'a node identity must be 1 to 128 printable characters without spaces'
}

/** Validates a node profile. Returns the error message, or undefined if it is valid. */
export function profileProblem(profile: NodeProfile): string | undefined {
  // The profile comes from a log entry, so its static type cannot be trusted.
  const { addresses, labels, capacity, version } = profile as {
    readonly [Field in keyof NodeProfile]: unknown
  }
  const { rpc, http } = (addresses ?? {}) as Record<keyof NodeAddresses, unknown>
  if (!isAddress(rpc)) return `the address must be host:port, not ${describeValue(rpc)}`
  if (http !== '' && !isAddress(http)) {
    return `the HTTP address must be host:port or empty, not ${describeValue(http)}`
  }
  if (typeof capacity !== 'number' || !(capacity >= CAPACITY_MIN && capacity <= CAPACITY_MAX)) {
    return `capacity must be from ${CAPACITY_MIN} to ${CAPACITY_MAX}, not ${describeValue(capacity)}`
  }
  if (typeof version !== 'string' || version.length > TEXT_MAX)
    return `the version must be a string of at most ${TEXT_MAX} characters`
  if (typeof labels !== 'object' || labels === null || Array.isArray(labels)) {
    return 'labels must be name-value pairs'
  }
  const entries = Object.entries(labels as Record<string, unknown>)
  if (entries.length > LABELS_MAX) return `a node can have at most ${LABELS_MAX} labels`
  const invalid = entries.find(([name, value]) => name.length > TEXT_MAX || !isLabel(value))
  return invalid && `label ${invalid[0]} must be a string of 1 to ${TEXT_MAX} characters`
}

export function isAddress(value: unknown): boolean {
  return typeof value === 'string' && value.length <= TEXT_MAX && ADDRESS.test(value)
}

function isLabel(value: unknown): boolean {
  return typeof value === 'string' && value.length >= 1 && value.length <= TEXT_MAX
}
