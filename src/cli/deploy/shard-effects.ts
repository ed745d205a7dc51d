/** The stage of a plan that changes the members: what happens to the shards. */
import type { AdminClient } from '../../client/api/admin/admin-client.ts'
import { withRetries } from '../../deploy/cluster/admin.ts'
import { balancingOf } from '../../deploy/cluster/balancing.ts'
import { forecastOf, type Forecast, type MemberChange } from '../../deploy/cluster/forecast.ts'
import { formatBytes } from '../../syntax/units.ts'
import { shardCountText } from '../kvctl/layouts/move.ts'
import type { ShownStep } from './layouts.ts'
import type { DeploySession } from './session.ts'

export function effectStep(forecast: Forecast): ShownStep {
  const { bytes, shardsBefore, shardsAfter } = forecast
  const title = `move ${bytes === 0 ? 'no data' : `about ${formatBytes(bytes)}`}; ${shardCountText(shardsBefore, shardsAfter)}`
  return { host: { address: 'cluster' }, title, forecast }
}

/** Empty if no node joins or leaves. */
export async function effectStage(
  { topology }: DeploySession,
  admin: AdminClient,
  change: MemberChange,
): Promise<readonly ShownStep[]> {
  if (change.joining.length + change.leaving.length === 0) return []
  return [effectStep(await withRetries(() => forecastOf(admin, topology, change)))]
}

/** The cluster's own plan for its present members; empty if it has nothing to do. */
export async function rebalancingStage(admin: AdminClient): Promise<readonly ShownStep[]> {
  if ((await balancingOf(admin)) === 'off') return []
  const { planned } = await withRetries(() => admin.call('Rebalance'))
  if (!planned?.plan) return []
  const { shardsBefore, shardsAfter, bytes } = planned
  return [
    effectStep({
      shardsBefore: shardsBefore ?? 0,
      shardsAfter: shardsAfter ?? 0,
      bytes: bytes ?? 0,
    }),
  ]
}
