/** The Admin RPCs that show the cluster version, raise it after a rolling upgrade, or pin it. */
import { RingKvError } from '../../../base/errors.ts'
import { FIRST_VERSION } from '../../../base/release.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ClusterReports } from '../../../net/peer/transport.ts'
import {
  versionCommand,
  versionOutlook,
  type BlockingNode,
} from '../../../placement/commands/cluster-version.ts'
import type { Node } from '../../node/node.ts'
import { awaitReports } from './awaited-reports.ts'
import { PROPAGATION_TIMEOUT_MS, proposeWithRetry } from './propose.ts'

export async function showVersion(node: Node): Promise<wire.VersionInfo.$Properties> {
  return infoOf(node, await node.membership.placement.reports())
}

/**
 * Irreversibly raises the cluster version or, with `hold`, pins it. `plan` makes it a dry run.
 * @throws RingKvError CONFLICT, naming the nodes that block the upgrade; NO_QUORUM
 */
export async function finalizeVersion(
  node: Node,
  { hold, plan }: Pick<wire.FinalizeVersionRequest, 'hold' | 'plan'>,
): Promise<wire.VersionInfo.$Properties> {
  const { view } = node.cluster
  const { release } = node.environment
  const reports = await awaitReports(node, ({ nodes }) =>
    versionOutlook(view, nodes, release).blockers.every(({ speaks }) => speaks !== undefined),
  )
  if (reports.failure !== undefined) throw reports.failure
  if (reports.notLeader)
    throw new RingKvError('NO_QUORUM', 'the placement group has no reachable leader')
  const { number, held } = view.clusterVersion
  const { reachable, blockers } = versionOutlook(view, reports.nodes, release)
  if (!hold && blockers.length > 0) {
    const details = blockers.map((blocker) => describe(node, blocker)).join('; ')
    throw new RingKvError('CONFLICT', `the cluster stays at version ${number}: ${details}`)
  }
  const to = hold ? number : reachable
  // The first version cannot be proposed: software that supports only that version does not know
  // the command.
  if (to === FIRST_VERSION.number) return infoOf(node, reports)
  if (!plan && (to !== number || held !== hold)) {
    await proposeWithRetry(node, versionCommand(view, release, { to, held: hold }, reports.nodes))
    const isApplied = (): boolean => {
      const current = view.clusterVersion
      return current.number >= to && current.held === hold
    }
    await node.membership.placement.waitForMap(isApplied, PROPAGATION_TIMEOUT_MS)
  }
  return { ...infoOf(node, reports), version: to, held: hold }
}

function infoOf(node: Node, reports: ClusterReports): wire.VersionInfo.$Properties {
  const { view } = node.cluster
  const { number, software, held } = view.clusterVersion
  const { reachable, blockers } = versionOutlook(view, reports.nodes, node.environment.release)
  return {
    version: number,
    software,
    held,
    reachable,
    holders: reports.notLeader
      ? []
      : blockers.map(({ node: id, speaks }) => {
          return { node: id, software: softwareOn(node, id), newest: speaks?.newest ?? 0 }
        }),
    unknown: reports.notLeader,
  }
}

function describe(node: Node, { node: id, speaks }: BlockingNode): string {
  if (speaks === undefined) return `node ${id} has not reported its version: start it, or remove it`
  return `node ${id} runs RingKV ${softwareOn(node, id)}, which supports cluster versions up to ${speaks.newest}`
}

function softwareOn({ cluster }: Node, id: number): string {
  return cluster.view.nodes().find((each) => each.id === id)?.version ?? ''
}
