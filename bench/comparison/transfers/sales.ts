/** Measures sales that all increment one total, in alternating rounds with etcd. */
import { shardsText } from '../../publish/settings.ts'
import type { Measure } from '../compare/measure.ts'
import { startRingKv } from '../compare/ringkv.ts'
import { MANY_SHARDS, measureLayouts, type Layout, type Rounds } from './measure.ts'

const SALES: Measure = { workload: 'sale', inFlight: 64 }
export const SALES_TITLE = 'An order and an increment of one total, 64 callers'

/** Needs etcd. Returns the default layout, and many shards. */
export function measureSales(settings: Rounds): Promise<Layout[]> {
  return measureLayouts(SALES, settings, async (warmedUp) => {
    const sharded = await warmedUp(await startRingKv({ shards: MANY_SHARDS }))
    const standard = await warmedUp(await startRingKv({ shards: 'default' }))
    const { shards } = await standard.admin.call('Status')
    return [
      { ...standard, name: `The default, ${shardsText(shards)}` },
      { ...sharded, name: shardsText(MANY_SHARDS) },
    ]
  })
}
