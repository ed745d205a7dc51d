/**
 * The cluster version, which gates new features during a rolling upgrade. It is raised only to a
 * version that every node supports, and never lowered. Nodes report their supported range
 * (`speaks`) in their status reports. The command that raises the version carries the evidence
 * (`lives`): the boot counter of the process run in which each node reported support.
 */
import {
  rangeProblem,
  softwareOf,
  supportsVersion,
  type ClusterVersion,
  type Release,
  type VersionRange,
} from '../../base/release.ts'
import type { NodeId } from '../../base/ids.ts'
import type { Command, PlacementRejection } from './command.ts'
import { hasRule } from '../state/version-rules.ts'
import { ALWAYS_BOUND } from './id-binding.ts'
import type { NodeRecord } from '../state/nodes.ts'
import { DONE, reject, type Outcome, type PlacementState } from '../state/placement-state.ts'
import { upgradedSettings } from '../state/older-settings.ts'
import type { ClusterView } from '../map/cluster-view.ts'

type SetVersion = Command<'set-cluster-version'>

/** The cluster versions that a node supports, as reported in one process run. */
export interface VersionReport {
  readonly node: NodeId
  readonly bootCounter: number
  readonly speaks: VersionRange
}

/** A node that prevents the cluster version from being raised. */
export interface BlockingNode {
  readonly node: NodeId
  /**
   * Supported versions; undefined if the node's current run has not reported to this placement
   * leader.
   */
  readonly speaks: VersionRange | undefined
}

/** How far the cluster version can be raised. */
export interface VersionOutlook {
  /**
   * The highest version that every node supports; the current version if some node has not
   * reported.
   */
  readonly reachable: number
  /** The nodes that block a higher version. */
  readonly blockers: readonly BlockingNode[]
}

/** @param reports each node's latest report; those from earlier process runs are ignored */
export function versionOutlook(
  view: ClusterView,
  reports: readonly VersionReport[],
  release: Release,
): VersionOutlook {
  const current = view.clusterVersion.number
  const nodes = view.nodes().filter(isMember)
  const reported = new Map(reports.map((report) => [report.node, report]))
  const blockers: BlockingNode[] = nodes.map(({ id, boot }) => {
    const report = reported.get(id)
    return { node: id, speaks: report?.bootCounter === boot.counter ? report.speaks : undefined }
  })
  const newest = (range: VersionRange | undefined): number => range?.newest ?? current
  // This node may run older software than others, and can propose only versions that it knows.
  const known = release.supported.newest
  const goal = Math.max(current, known, ...blockers.map((blocker) => newest(blocker.speaks)))
  const supported = Math.min(known, ...blockers.map((blocker) => newest(blocker.speaks)))
  const isSupported = blockers.every(
    (blocker) => blocker.speaks && supportsVersion(blocker.speaks, supported),
  )
  return {
    reachable: isSupported && nodes.length > 0 ? Math.max(current, supported) : current,
    blockers: blockers.filter(
      (blocker) => blocker.speaks === undefined || blocker.speaks.newest < goal,
    ),
  }
}

/** Builds the command that raises the version to `to`, which every node must support. */
export function versionCommand(
  view: ClusterView,
  release: Release,
  { to, held }: Pick<SetVersion, 'to' | 'held'>,
  reports: readonly VersionReport[],
): SetVersion {
  const software = softwareOf(release, to) ?? view.clusterVersion.software
  const boots = reports
    .filter((report) => supportsVersion(report.speaks, to))
    .map(({ node, bootCounter }) => ({ node, boot: bootCounter }))
  return { kind: 'set-cluster-version', to, software, held, lives: boots }
}

export function setClusterVersion({ view }: PlacementState, command: SetVersion): Outcome {
  const rejection = versionRejection(view, command)
  if (rejection !== undefined) return { reply: rejection }
  const { number, software, held } = view.clusterVersion
  const { to } = command
  if (to === number && command.held === held) return DONE
  const named = to === number ? software : command.software
  // A cluster without shards has not accepted any write yet, so all operation ids can be bound.
  const bindsAll = view.shards.size === 0 && hasRule({ number: to }, 'bindsIds')
  const clusterVersion: ClusterVersion = {
    ...view.clusterVersion,
    number: to,
    software: named,
    held: command.held,
    ...(bindsAll ? { idBinding: ALWAYS_BOUND } : {}),
  }
  const settings = upgradedSettings(view.settings, number, to)
  return { reply: { kind: 'done' }, changes: { clusterVersion, ...(settings && { settings }) } }
}

/**
 * The rejection that the command would get now; undefined if it would be accepted. A node that has
 * restarted may run older software, so only a report from its current process run counts.
 */
export function versionRejection(
  view: ClusterView,
  { to, lives: boots }: SetVersion,
): PlacementRejection | undefined {
  const { number } = view.clusterVersion
  if (to < number) {
    return reject(
      'CONFLICT',
      `the cluster is at version ${number}, and its version cannot be lowered`,
    ).reply
  }
  if (to === number) return undefined
  const unconfirmed = view.nodes().find(({ id, intent, boot }) => {
    return (
      intent !== 'removed' && !boots.some((run) => run.node === id && run.boot === boot.counter)
    )
  })
  if (unconfirmed === undefined) return undefined
  const message = `node ${unconfirmed.id} has not reported support for version ${to} since its last start`
  return reject('CONFLICT', message).reply
}

/** Why a node that supports only `range` cannot register; undefined if it can. */
export function unsupportedVersionProblem(
  { clusterVersion }: ClusterView,
  range: VersionRange | undefined,
): string | undefined {
  if (!hasRule(clusterVersion, 'checksSupport')) return undefined
  return rangeProblem(range ?? { oldest: 1, newest: 1 }, clusterVersion)
}

function isMember({ intent }: NodeRecord): boolean {
  return intent !== 'removed'
}
