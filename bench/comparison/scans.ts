/**
 * Pages in key order, counts and index queries on three nodes with the defaults, beside etcd. A
 * node caches a range at its second read, so first reads and those from the third on are measured
 * separately. A result of the wrong size fails the run.
 */
import { ETCD_NEEDED, installedEtcd } from './compare/etcd-cluster.ts'
import { startEtcd } from './compare/etcd.ts'
import { GrpcUnary } from './compare/grpc-unary.ts'
import { startRingKv } from './compare/ringkv.ts'
import { readAtRandom, readOnce, type Reader, type Turn } from './scans/measure.ts'
import { inEtcd, inRingKv, loadEtcd, loadRingKv, readsOf } from './scans/reads.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { settled } from '../lib/process-usage.ts'
import { shown, shownSpread, table } from '../lib/report.ts'
import { median, ratios } from '../lib/statistics.ts'
import { checkTargets, type Target } from '../lib/targets.ts'
import { headlineRow } from '../publish/comparison.ts'
import { Pages } from '../publish/pages.ts'
import { step } from '../publish/prepare.ts'
import { conditions, layoutOf } from '../publish/settings.ts'

const { keys, otherKeys, rounds, seconds, publish } = parseFlags('scans', {
  keys: [1_000_000, 'keys that are read in pages'],
  otherKeys: [120_000, 'further keys that are counted, and as many documents that are queried'],
  rounds: [5, 'turns per store, for first and for repeated reads'],
  seconds: [1.5, 'duration of a turn of repeated reads'],
  publish: [false, 'write the results into docs/performance.md and the README'],
})
const reads = readsOf(keys, otherKeys)
if (!Number.isInteger(rounds)) refuse('--rounds must be a whole number')
if (reads.some(({ ranges }) => ranges <= rounds))
  refuse('each round needs unread rows: raise --keys or --other-keys, or lower --rounds')
if (installedEtcd() === undefined) refuse(ETCD_NEEDED)
const pages = publish ? new Pages('.', '.') : undefined

function rateRatios([own, etcd]: Turn[][]): number[] {
  return ratios(own!, etcd!, ({ rate }) => rate)
}

function cellsOf(stores: Turn[][]): string[] {
  const each = (figure: 'rate' | 'serverMicros'): string =>
    stores.map((turns) => shown(median(turns.map((turn) => turn[figure])))).join(' / ')
  const ratio = stores.length > 1 ? shownSpread(rateRatios(stores)) : ''
  return [each('rate'), ratio, each('serverMicros')]
}

await using started = new AsyncDisposableStack()
const ringKv = started.adopt(await startRingKv({ shards: 'default' }), ({ stop }) => stop())
const etcd = started.adopt((await startEtcd())!, ({ stop }) => stop())
for (const read of reads) {
  const load = () => Promise.all([loadRingKv(ringKv, read), loadEtcd(etcd.leader, read)])
  await step(`loading for ${read.name}`, load)
}
await step('restarting', () => Promise.all([ringKv.restart(), etcd.restart()]))
await step('settling', () => Promise.all([settled(ringKv.pids), settled(etcd.pids)]))
const ranges = await GrpcUnary.connect(etcd.leader, '/etcdserverpb.KV/Range')
started.defer(() => ranges.close())

const rows: string[][] = []
const headline: string[][] = []
const aims: Target[] = []
for (const read of reads) {
  const readers: Reader[] = [{ system: ringKv, readRange: inRingKv(ringKv, read) }]
  const readRange = inEtcd(ranges, read)
  if (readRange) readers.push({ system: etcd, readRange })
  const first = await readOnce(readers, read, rounds)
  await readOnce(readers, read, 0)
  const repeated = await readAtRandom(readers, read, rounds, seconds)
  rows.push([`${read.title}, ${read.inFlight} in flight`, ...cellsOf(first), ...cellsOf(repeated)])
  console.error(`${Math.round(process.uptime())} s: ${rows.at(-1)!.join(' | ')}`)
  if (read.name !== 'page') continue
  for (const [kind, [own, other]] of Object.entries({ first, repeated }))
    headline.push(headlineRow({ title: `${read.title}, ${kind} read`, own: own!, etcd: other! }))
  aims.push(["repeated pages: rate / etcd's", median(rateRatios(repeated)), '≥', 0.5])
}

const about = conditions(
  `etcd ${etcd.version}`,
  await layoutOf(ringKv, { keys: keys + 2 * otherKeys }),
  'one client',
  `${rounds} rounds, of ${seconds} s for repeated reads`,
)
const titlesOf = (kind: string): string[] => [`${kind}: ops/s`, 'ratio', 'server CPU µs/row']
const results = table(['RingKV / etcd', ...titlesOf('first'), ...titlesOf('repeated')], rows)
if (pages === undefined) console.log(`${about}\n\n${results}`)
await pages?.write('scans', about, results)
await pages?.writeHeadline(headline)
checkTargets({ aims })
