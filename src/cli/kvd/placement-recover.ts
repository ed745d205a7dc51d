/**
 * `kvd placement-recover`: offline, unsafe recovery of a placement group that has lost its quorum.
 */
import { systemClock } from '../../base/clock.ts'
import { FatalError } from '../../base/errors.ts'
import type { Config } from '../../config/config.ts'
import type { Source } from '../../config/load.ts'
import type { SurvivingPlacement } from '../../server/store/lifecycle/placement-recovery.ts'
import { recoverPlacement } from '../../server/process/placement-recovery.ts'
import { partialConfig } from './sources.ts'

export interface RecoverFlags {
  readonly apply?: boolean
  readonly acceptLoss?: boolean
}

/** The settings that opening a data directory depends on. */
const STORAGE_SETTINGS: ReadonlySet<string> = new Set<keyof Config>([
  'data',
  'clusterId',
  'nodeId',
  'memory',
  'writeBuffer',
  'logFileSize',
  'logMax',
  'logCache',
])

/**
 * The configuration of a command that only opens a data directory. It uses no network, so
 * addresses and TLS settings are neither required nor checked.
 * @throws FatalError `bad-configuration`
 */
export function offlineConfig(sources: readonly Source[]): Config {
  return partialConfig(sources, STORAGE_SETTINGS)
}

/** @throws FatalError */
export async function placementRecover(
  config: Config,
  { apply = false, acceptLoss = false }: RecoverFlags,
): Promise<string> {
  if (apply && !acceptLoss) {
    const message =
      'changes may be lost: review the output without --apply first, then add --accept-loss'
    throw new FatalError('bad-configuration', message)
  }
  const left = await recoverPlacement(config, apply)
  const { node, members, epoch } = left
  const others = members.filter((member) => member !== node)
  if (apply) {
    return `OK node ${node} will start as the only member of the placement group, in epoch ${epoch}; other nodes are added automatically.
Start it now, and do not run this command on another node.
`
  }
  return `${remainsText(left)}
Nothing was changed. If a majority of nodes ${members.join(', ')} can be restarted, do that instead and nothing is lost.
Otherwise keep the lost ones among nodes ${others.join(', ')} switched off, and run this command with --apply --accept-loss on one node only.
Check the clock first: if this node cannot reach any other, its clock sets the cluster time.
`
}

function remainsText({
  clusterId,
  node,
  members,
  view,
  epoch,
  ...log
}: SurvivingPlacement): string {
  const { lastTerm, lastIndex, committed } = log
  return `cluster      ${clusterId}
placement    members are nodes ${members.join(', ')}; this is node ${node}
log          up to entry ${lastIndex} of term ${lastTerm}; known to be committed up to ${committed}
map          ${view.nodes().length} nodes, ${view.shards.size} shards, ${view.keyspaces().length} keyspaces
epoch        ${epoch} after a recovery on this node
clock        ${new Date(systemClock.wallMicros() / 1000).toISOString()}
`
}
