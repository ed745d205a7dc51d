/** The tables of transfers, of sales and of round trips. Each starts its own clusters. */
import { installedEtcd } from '../comparison/compare/etcd-cluster.ts'
import { checkTargets } from '../lib/targets.ts'
import { measureRoundTrips, ROUND_TRIP_DEFAULTS } from '../comparison/round-trips/measure.ts'
import { measureTransfers, transfersTable } from '../comparison/transfers/measure.ts'
import { measureSales, SALES_TITLE } from '../comparison/transfers/sales.ts'
import { headlineRow } from './comparison.ts'
import type { Pages } from './pages.ts'
import { conditions, type Settings } from './settings.ts'

export async function publishTransfers(settings: Settings, pages: Pages): Promise<void> {
  const layouts = await measureTransfers(settings)
  const etcd = `etcd ${installedEtcd()!}`
  const rounds = `${settings.rounds} × ${settings.roundSeconds} s`
  await pages.write('transfers', conditions(etcd, 'one client', rounds), transfersTable(layouts))
  const rows = layouts.map((layout) =>
    headlineRow({ ...layout, title: `Transfer: ${layout.name.toLowerCase()}` }),
  )
  await pages.writeHeadline(rows)
}

export async function publishSales(settings: Settings, pages: Pages): Promise<void> {
  const layouts = await measureSales(settings)
  const rounds = `${settings.rounds} × ${settings.roundSeconds} s`
  const about = conditions(`etcd ${installedEtcd()!}`, 'one client', rounds)
  await pages.write('sales', about, transfersTable(layouts, SALES_TITLE))
}

export async function publishRoundTrips(
  samples: number,
  { warmUp }: Settings,
  pages: Pages,
): Promise<void> {
  const { roundTripMs } = ROUND_TRIP_DEFAULTS
  const { table, requirements } = await measureRoundTrips({ roundTripMs, samples, warmUp })
  await pages.write(
    'round-trips',
    conditions(`round trip ${roundTripMs} ms`, 'one client', `median of ${samples}`),
    table,
  )
  checkTargets({ requirements })
}
