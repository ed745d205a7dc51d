/**
 * The median latency of operations in network round trips, on three real nodes and on etcd. Every
 * link, the client's too, has a delay so long that processor time hardly counts. _Busy_ adds two
 * puts of other keys per Raft group and round trip. Exits with 1 if a requirement is broken.
 */
import { installedEtcd } from './compare/etcd-cluster.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { checkTargets } from '../lib/targets.ts'
import { measureRoundTrips, ROUND_TRIP_DEFAULTS } from './round-trips/measure.ts'

const flags = parseFlags('round-trips', {
  roundTripMs: [ROUND_TRIP_DEFAULTS.roundTripMs, 'round trip of every link'],
  samples: [ROUND_TRIP_DEFAULTS.samples, 'runs of each operation, quiet and busy'],
  warmUp: [ROUND_TRIP_DEFAULTS.warmUp, 'seconds of load before the first'],
})
if (!Number.isInteger(flags.samples)) refuse('--samples must be a whole number')
if (installedEtcd() === undefined) console.error('etcd is not installed: skipped')
const { table, requirements } = await measureRoundTrips(flags)
console.log(table)
checkTargets({ requirements })
