/** Whether an administrator has stopped the cluster's balancing. */
import type { AdminClient, Lists } from '../../client/api/admin/admin-client.ts'
import { withRetries } from './admin.ts'

export type Balancing = 'on' | 'off' | 'paused'

export async function balancingOf(admin: AdminClient): Promise<Balancing> {
  return balancingIn(await withRetries(() => admin.list('settings')))
}

export function balancingIn(settings: Lists['settings']): Balancing {
  const values = new Map(settings.map(({ name, value }) => [name, value ?? 0]))
  if (values.get('balance') === 0) return 'off'
  return values.get('rebalancePaused') === 1 ? 'paused' : 'on'
}
