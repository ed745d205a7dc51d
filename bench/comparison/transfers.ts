/**
 * The cost of crossing shards: transfers per second and the servers' CPU time beside etcd's,
 * with the default shards, and on twelve: between any two keys, and between two with one tag.
 */
import { ETCD_NEEDED, installedEtcd } from './compare/etcd-cluster.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { median } from '../lib/statistics.ts'
import { checkTargets, type Target } from '../lib/targets.ts'
import { measureTransfers, relative, transfersTable } from './transfers/measure.ts'

const flags = parseFlags('transfers', {
  rounds: [9, 'runs per layout'],
  roundSeconds: [4, 'measured duration of each run'],
  warmUp: [12, 'seconds of load that warm up three new nodes'],
})
if (!Number.isInteger(flags.rounds)) refuse('--rounds must be a whole number')
if (installedEtcd() === undefined) refuse(ETCD_NEEDED)
const layouts = await measureTransfers(flags)
console.log(transfersTable(layouts))
const aims = layouts.map((layout): Target => {
  return [`${layout.name}: rate / etcd's`, median(relative(layout, 'rate')), '≥', 1]
})
checkTargets({ aims })
