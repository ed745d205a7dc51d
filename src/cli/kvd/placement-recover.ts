/** What `kvd placement-recover` says. */
import { systemClock } from '../../base/clock.ts'
import { FatalError } from '../../base/errors.ts'
import type { Config } from '../../config/config.ts'
import { resolveConfig, settingsOfFlags, type Source } from '../../config/load.ts'
import type { PlacementLeft } from '../../server/node/placement-recovery.ts'
import { recoverPlacement } from '../../server/process/placement-recovery.ts'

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
  const storage = sources.map((source) => {
    const entries = Object.entries(source.settings).filter(([key]) => STORAGE_SETTINGS.has(key))
    return { ...source, settings: Object.fromEntries(entries) }
  })
  return resolveConfig(...storage, settingsOfFlags({ insecure: true }))
}

/** @throws FatalError */
export async function placementRecover(
  config: Config,
  { apply = false, acceptLoss = false }: RecoverFlags,
): Promise<string> {
  if (apply && !acceptLoss) {
    const message = 'changes may be lost: look at what is left first, then add --accept-loss'
    throw new FatalError('bad-configuration', message)
  }
  const left = await recoverPlacement(config, apply)
  const { node, members, epoch } = left
  const others = members.filter((member) => member !== node)
  if (apply) {
    return `OK node ${node} alone holds placement from its next start on, in epoch ${epoch}; others join it by themselves
Start it now, and do not run this command on another node.
`
  }
  return `${remainsText(left)}
Nothing was changed. If most of the nodes ${members.join(', ')} can be started again, do that instead: then nothing is lost.
Else keep those of ${others.join(', ')} that are lost switched off, and run the command again with --apply --accept-loss, on one node only.
Check the clock first: if this node reaches no other one, the cluster takes its time from it.
`
}

function remainsText({ clusterId, node, members, view, epoch, ...log }: PlacementLeft): string {
  const { lastTerm, lastIndex, committed } = log
  return `cluster      ${clusterId}
placement    held by nodes ${members.join(', ')}; this is node ${node}
log          up to entry ${lastIndex} of term ${lastTerm}; known to be committed up to ${committed}
map          ${view.nodes().length} nodes, ${view.shards.size} shards, ${view.keyspaces().length} keyspaces
epoch        ${epoch} after a recovery on this node
clock        ${new Date(systemClock.wallMicros() / 1000).toISOString()}
`
}
