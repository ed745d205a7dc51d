/** The finding type of `kvctl doctor`, and helpers shared by its rules. */
import { truncated } from '../base/text.ts'
import type { wire } from '../net/wire/protobuf.ts'

export type Node = wire.NodeInfo.$Properties
export type Shard = wire.ShardInfo.$Properties

/** Labels that name failure domains, the widest first. */
export const DOMAINS = ['zone', 'rack', 'host'] as const

export const SEVERITIES = ['error', 'warning', 'note'] as const

export interface Finding {
  /**
   * - `error`: something has failed or is about to.
   * - `warning`: the cluster works, but one more failure could change that.
   * - `note`: informational.
   */
  readonly severity: (typeof SEVERITIES)[number]
  /** A stable identifier of the rule, for scripts. */
  readonly kind: string
  /** The affected nodes and shards. */
  readonly nodes: readonly number[]
  readonly shards: readonly number[]
  /** A description of the problem. Only this field contains keys, labels and other user text. */
  readonly problem: string
  /** When it began, in ISO 8601; null if that is unknown. */
  readonly since: string | null
  /** Why it matters. */
  readonly impact: string
  /** The suggested remedy. */
  readonly advice: string
  /** The command to run next. */
  readonly next: string
}

export interface Cluster {
  readonly status: wire.StatusResponse.$Properties
  readonly nodes: readonly Node[]
  readonly shards: readonly Shard[]
  /** This and the following are undefined if the cluster is migrating or too old. */
  readonly version?: wire.VersionInfo.$Properties | undefined
  readonly backups?: readonly wire.BackupInfo.$Properties[] | undefined
  readonly imports?: wire.ListImportsResponse.$Properties | undefined
  /** Also undefined if placement does not respond. */
  readonly tasks?: readonly wire.TaskInfo.$Properties[] | undefined
  readonly observed?: wire.ListSymptomsResponse.$Properties | undefined
}

export interface Details
  extends
    Partial<Pick<Finding, 'nodes' | 'shards'>>,
    Pick<Finding, 'problem' | 'impact' | 'advice' | 'next'> {
  /** Microseconds since 1970; 0 = unknown. */
  readonly since?: number | null | undefined
}

const PROBLEM_CHARS_MAX = 600

export function finding(severity: Finding['severity'], kind: string, details: Details): Finding {
  const { nodes = [], shards = [], impact, advice, next } = details
  const problem = truncated(details.problem, PROBLEM_CHARS_MAX)
  const since = details.since ? new Date(details.since / 1000).toISOString() : null
  return { severity, kind, nodes, shards, problem, since, impact, advice, next }
}

export function symptomsOf({ observed }: Cluster, kind: string): wire.Symptom.$Properties[] {
  return (observed?.symptoms ?? []).filter((symptom) => symptom.kind === kind)
}

/** When the node's condition began; 0 = unknown. */
export function onsetOf(cluster: Cluster, kind: string, node: number): number {
  return symptomsOf(cluster, kind).find((symptom) => symptom.node === node)?.since ?? 0
}

/** When the last of these nodes, or of all, stopped responding; 0 = unknown. */
export function lastFailure(cluster: Cluster, nodes?: readonly number[]): number {
  const failed = symptomsOf(cluster, 'unresponsive').filter(
    ({ node }) => nodes?.includes(node ?? 0) ?? true,
  )
  return Math.max(0, ...failed.map(({ since }) => since ?? 0))
}

/** The nodes of a shard's voting replicas. */
export function votersOf({ replicas }: Shard): number[] {
  // Rules call this for every shard, and `flatMap` is ten times slower.
  const voters: number[] = []
  for (const { node, learner } of replicas ?? []) if (learner !== true) voters.push(node ?? 0)
  return voters
}

/** Returns one finding that covers all these shards, or none if the list is empty. */
export function findingForShards(
  shards: readonly Shard[],
  describe: (ids: number[]) => Finding,
): Finding[] {
  if (shards.length === 0) return []
  return [describe(shards.map(({ shard }) => shard ?? 0).sort((left, right) => left - right))]
}

const IDS_SHOWN = 8

/** Lists shard ids, followed by a verb. `have` becomes `has` for a single shard. */
export function listed(ids: readonly number[], verb = ''): string {
  const verbs = verb === 'have' && ids.length === 1 ? 'has' : verb
  return `${enumerated('shard', ids)} ${verbs}`.trimEnd()
}

/** For example `node 3` or `nodes 1 2 3 4 5 6 7 8 and 2 more`. */
export function enumerated(what: string, ids: readonly number[]): string {
  const more = ids.length - IDS_SHOWN
  const shown = ids.slice(0, IDS_SHOWN).join(' ')
  return `${what}${ids.length === 1 ? '' : 's'} ${shown}${more > 0 ? ` and ${more} more` : ''}`
}
