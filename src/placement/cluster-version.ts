/**
 * The version of the cluster: how it rises (docs/design/14-versions.md). It rises only to what
 * every node speaks, and never falls. Nodes say what they speak with their heartbeats; the log has
 * the proof: the life of each node in which it said so.
 */
import {
  rangeProblem,
  softwareOf,
  speaks,
  UNSAID,
  type ClusterVersion,
  type Release,
  type VersionRange,
} from '../base/release.ts'
import type { NodeId } from '../base/ids.ts'
import type { PlacementCommand, PlacementRefusal } from './command.ts'
import { isKnownTo } from './gates.ts'
import { ALWAYS_BOUND } from './id-binding.ts'
import type { NodeRecord } from './nodes.ts'
import { DONE, refuse, type Outcome, type PlacementState } from './state.ts'
import type { ClusterView } from './view.ts'

type SetVersion = Extract<PlacementCommand, { kind: 'set-cluster-version' }>

/** What a node said of itself in one of its lives. */
export interface SpokenBy {
  readonly node: NodeId
  readonly bootCounter: number
  readonly speaks: VersionRange
}

/** A node that keeps the version from rising. */
export interface Holder {
  readonly node: NodeId
  /** Undefined = it has not been heard since placement has its present leader. */
  readonly speaks: VersionRange | undefined
}

/** How the version could rise. */
export interface VersionOutlook {
  /** The newest version that every node speaks; the present one if some node was not heard. */
  readonly reachable: number
  /** Nodes without which a newer version could be reached. */
  readonly holders: readonly Holder[]
}

/** @param reports the last one of each node; those of earlier lives do not count */
export function versionOutlook(
  view: ClusterView,
  reports: readonly SpokenBy[],
  release: Release,
): VersionOutlook {
  const present = view.clusterVersion.number
  const nodes = view.nodes().filter(isMember)
  const said = new Map(reports.map((report) => [report.node, report]))
  const holders: Holder[] = nodes.map(({ id, boot }) => {
    const report = said.get(id)
    return { node: id, speaks: report?.bootCounter === boot.counter ? report.speaks : undefined }
  })
  const newest = (range: VersionRange | undefined): number => range?.newest ?? present
  // The node that asks may be older than others: it can name and log only what it knows.
  const known = release.speaks.newest
  const goal = Math.max(present, known, ...holders.map((holder) => newest(holder.speaks)))
  const spoken = Math.min(known, ...holders.map((holder) => newest(holder.speaks)))
  const isSpoken = holders.every((holder) => holder.speaks && speaks(holder.speaks, spoken))
  return {
    reachable: isSpoken && nodes.length > 0 ? Math.max(present, spoken) : present,
    holders: holders.filter((holder) => holder.speaks === undefined || holder.speaks.newest < goal),
  }
}

/** The command that raises the version to `to`, which every node must speak. */
export function versionCommand(
  view: ClusterView,
  release: Release,
  { to, held }: Pick<SetVersion, 'to' | 'held'>,
  reports: readonly SpokenBy[],
): SetVersion {
  const software = softwareOf(release, to) ?? view.clusterVersion.software
  const lives = reports
    .filter((report) => speaks(report.speaks, to))
    .map(({ node, bootCounter }) => ({ node, boot: bootCounter }))
  return { kind: 'set-cluster-version', to, software, held, lives }
}

export function setClusterVersion({ view }: PlacementState, command: SetVersion): Outcome {
  const refusal = versionRefusal(view, command)
  if (refusal !== undefined) return { reply: refusal }
  const { number, software, held } = view.clusterVersion
  const { to } = command
  if (to === number && command.held === held) return DONE
  const named = to === number ? software : command.software
  // A cluster without shards has accepted no write yet.
  const bindsAll = view.shards.size === 0 && isKnownTo(to, 'bind-operation-ids')
  const clusterVersion: ClusterVersion = {
    ...view.clusterVersion,
    ...{ number: to, software: named, held: command.held },
    ...(bindsAll ? { idBinding: ALWAYS_BOUND } : {}),
  }
  return { reply: { kind: 'done' }, changes: { clusterVersion } }
}

/**
 * Why the command has no effect now; undefined = it has. A node that has started again since may
 * run older software: only what it says in its present life counts.
 */
export function versionRefusal(
  view: ClusterView,
  { to, lives }: SetVersion,
): PlacementRefusal | undefined {
  const { number } = view.clusterVersion
  if (to < number) {
    return refuse('CONFLICT', `the cluster has version ${number}, which never falls`).reply
  }
  if (to === number) return undefined
  const silent = view.nodes().find(({ id, intent, boot }) => {
    return (
      intent !== 'removed' && !lives.some((life) => life.node === id && life.boot === boot.counter)
    )
  })
  if (silent === undefined) return undefined
  const message = `node ${silent.id} has not said since its last start that it speaks version ${to}`
  return refuse('CONFLICT', message).reply
}

/**
 * Why the registry does not take a node that speaks these versions. Members that are older than
 * cluster versions judge nothing, so while one may be there nobody does.
 */
export function spokenProblem(
  { clusterVersion }: ClusterView,
  range: VersionRange | undefined,
): string | undefined {
  if (clusterVersion.number === 1) return undefined
  return rangeProblem(range ?? UNSAID, clusterVersion)
}

function isMember({ intent }: NodeRecord): boolean {
  return intent !== 'removed'
}
