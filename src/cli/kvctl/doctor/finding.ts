/** The finding type of `kvctl doctor`, and helpers shared by its rules. */
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Node } from '../layouts/node.ts'
import type { Shard } from '../layouts/shard.ts'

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
  /** A description of the problem. */
  readonly problem: string
  /** The suggested remedy. */
  readonly advice: string
  /** The command to run next. */
  readonly next: string
}

export interface Cluster {
  readonly status: wire.StatusResponse.$Properties
  readonly nodes: readonly Node[]
  readonly shards: readonly Shard[]
  /** Undefined if the nodes predate cluster versions. */
  readonly version?: wire.VersionInfo.$Properties | undefined
  /** This and `imports` are undefined if the nodes predate backups. */
  readonly backups?: readonly wire.BackupInfo.$Properties[] | undefined
  readonly imports?: wire.ListImportsResponse.$Properties | undefined
}

type Details = Partial<Pick<Finding, 'nodes' | 'shards'>> &
  Pick<Finding, 'problem' | 'advice' | 'next'>

export function finding(severity: Finding['severity'], kind: string, details: Details): Finding {
  return { severity, kind, nodes: [], shards: [], ...details }
}

/** The nodes of a shard's voting replicas. */
export function votersOf({ replicas }: Shard): number[] {
  return (replicas ?? []).flatMap(({ node, learner }) => (learner === true ? [] : [node ?? 0]))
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
  const more = ids.length - IDS_SHOWN
  const shown = ids.slice(0, IDS_SHOWN).join(' ')
  const isOne = ids.length === 1
  const verbs = verb === 'have' && isOne ? 'has' : verb
  const rest = more > 0 ? ` and ${more} more` : ''
  return `${isOne ? 'shard' : 'shards'} ${shown}${rest} ${verbs}`.trimEnd()
}

export function counted(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? '' : 's'}`
}
