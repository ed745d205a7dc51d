/**
 * The Admin RPCs for maintenance windows, which suspend replica repair for labeled nodes during
 * planned work.
 */
import { invalid, RingKvError } from '../../../base/errors.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { hasLabels, sameLabels } from '../../../placement/state/nodes.ts'
import type { Node } from '../../node/node.ts'
import { proposeWithRetry } from './propose.ts'

type Labels = Readonly<Record<string, string>>

/** @throws RingKvError NOT_FOUND if no node has these labels, INVALID_ARGUMENT, NO_QUORUM */
export async function setMaintenance(
  node: Node,
  { labels: requested, forMs, plan }: wire.SetMaintenanceRequest,
): Promise<wire.SetMaintenanceResponse.$Properties> {
  const labels = Object.fromEntries(requested.map(({ name, value }) => [name ?? '', value ?? '']))
  if (requested.length === 0 && forMs > 0) {
    throw invalid('specify the labels of the nodes that are under maintenance')
  }
  const { maintenance } = await node.membership.placement.work()
  const names = Object.keys(labels)
  const matching =
    names.length === 0
      ? maintenance
      : maintenance.filter((window) => sameLabels(window.labels, labels))
  const nodes =
    names.length === 0
      ? [...new Set(matching.flatMap((window) => nodesWith(node, window.labels)))]
      : nodesWith(node, labels)
  if (forMs === 0 && matching.length === 0) return { nothing: true }
  if (forMs > 0 && nodes.length === 0) {
    throw new RingKvError('NOT_FOUND', `no node has the labels ${textOf(labels)}`)
  }
  if (!plan) {
    const at = node.clock.now()
    await proposeWithRetry(node, { kind: 'set-maintenance', at, labels, forMs })
  }
  return { nodes }
}

/** @throws RingKvError NO_QUORUM */
export async function listMaintenance(node: Node): Promise<wire.MaintenanceInfo.$Properties[]> {
  const { maintenance } = await node.membership.placement.work()
  return maintenance.map(({ labels, until }) => {
    return { labels: { ...labels }, until, nodes: nodesWith(node, labels) }
  })
}

function nodesWith({ cluster }: Node, labels: Labels): number[] {
  return cluster.view
    .nodes()
    .filter(({ intent, labels: own }) => intent !== 'removed' && hasLabels(own, labels))
    .map(({ id }) => id)
}

function textOf(labels: Labels): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join(' ')
}
