/**
 * What the console's server reports about one node. Times are microseconds since 1970, and all text
 * is already escaped for display.
 */
import type { NodeRow, Series } from './cluster.ts'
import type { KeyRef } from './data.ts'

/** Another node, from the perspective of the selected one. */
export interface Peer extends Pick<NodeRow, 'id' | 'address' | 'zone' | 'state' | 'isClockWrong'> {
  /** The shards that have a replica on both nodes, and how many of those the peer leads. */
  readonly sharedShards: number
  readonly ledShards: number
  /** Relative to the selected node's clock; null = unknown. */
  readonly clockAheadMs: number | null
}

export interface NodeDetail {
  readonly node: NodeRow
  /** Those that are not up come first, and then those that share the most shards. */
  readonly peers: readonly Peer[]
  readonly peerCount: number
  /** The command that lists the node's slow requests. */
  readonly slowCommand: string
}

/** The series of a node's charts, by their names in the Admin service. */
export const NODE_SERIES = [
  ...(['reads', 'writes', 'p50Ms', 'p99Ms', 'readP99Ms', 'writeP99Ms', 'logWriteMs'] as const),
  ...(['diskFreeBytes', 'memoryBytes', 'memoryLimitBytes', 'roundTripMs'] as const),
] as const

export interface History<Name extends string> {
  /** Seconds since 1970. */
  readonly times: readonly number[]
  readonly series: Readonly<Record<Name, Series>>
  /** Nodes whose history is not included. */
  readonly missing: readonly number[]
}

export type NodeHistory = History<(typeof NODE_SERIES)[number]>

export interface SlowRequest {
  /** When it finished. */
  readonly at: number
  /** For a query, followed by its collection and index. */
  readonly kind: string
  /** `OK`, or an error code. */
  readonly code: string
  readonly totalMs: number
  /** The stages that took most of the time, longest first. */
  readonly stages: readonly { readonly name: string; readonly ms: number }[]
  /** 0 = none. */
  readonly shard: number
  /** Null if the request has no key, or `isKeyHidden`. */
  readonly key: KeyRef | null
  readonly isKeyHidden: boolean
}
