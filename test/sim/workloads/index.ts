/** All workloads by name. Options of the run can select a subset. */
import type { World } from '../world.ts'
import { Aging } from './aging.ts'
import { Available } from './available.ts'
import { Backup } from './backup.ts'
import { Bank } from './bank.ts'
import { Brief } from './brief.ts'
import { Bulk } from './bulk.ts'
import { Collections } from './collections.ts'
import { Conflicts } from './conflicts.ts'
import { Constant } from './constant.ts'
import { Counters } from './counters.ts'
import { Current } from './current.ts'
import { Documents } from './documents.ts'
import { Fencing } from './fencing.ts'
import { Fresh } from './fresh.ts'
import { Intervals } from './intervals.ts'
import { Jobs } from './jobs.ts'
import { Keys } from './keys.ts'
import { Large } from './large.ts'
import { Lists } from './lists.ts'
import { Live } from './live.ts'
import { Merges } from './merges.ts'
import { Names } from './names.ts'
import { Ordered } from './ordered.ts'
import { Outcomes } from './outcomes.ts'
import { Pairs } from './pairs.ts'
import { Pages } from './pages.ts'
import { Partitions } from './partitions.ts'
import { Past } from './past.ts'
import { Patches } from './patches.ts'
import { Queue } from './queue.ts'
import { Refusals } from './refusals.ts'
import { Repeats } from './repeats.ts'
import { Reserved } from './reserved.ts'
import { Rooms } from './rooms.ts'
import { Sales } from './sales.ts'
import { Stale } from './stale.ts'
import { Surge } from './surge.ts'
import { Twice } from './twice.ts'
import { Unary } from './unary.ts'
import { Watch } from './watch.ts'
import type { Workload } from './workload.ts'

export const WORKLOADS = {
  counters: (world) => new Counters(world),
  bank: (world) => new Bank(world),
  keys: (world) => new Keys(world),
  lists: (world) => new Lists(world),
  merges: (world) => new Merges(world),
  brief: (world) => new Brief(world),
  bulk: (world) => new Bulk(world),
  conflicts: (world) => new Conflicts(world),
  pairs: (world) => new Pairs(world),
  fresh: (world) => new Fresh(world),
  past: (world) => new Past(world),
  rooms: (world) => new Rooms(world),
  stale: (world) => new Stale(world),
  aging: (world) => new Aging(world),
  watch: (world) => new Watch(world),
  twice: (world) => new Twice(world),
  unary: (world) => new Unary(world),
  queue: (world) => new Queue(world),
  reserved: (world) => new Reserved(world),
  intervals: (world) => new Intervals(world),
  backup: (world) => new Backup(world),
  constant: (world) => new Constant(world),
  documents: (world) => new Documents(world),
  patches: (world) => new Patches(world),
  ordered: (world) => new Ordered(world),
  fencing: (world) => new Fencing(world),
  jobs: (world) => new Jobs(world),
  outcomes: (world) => new Outcomes(world),
  names: (world) => new Names(world),
  collections: (world) => new Collections(world),
  current: (world) => new Current(world),
  available: (world) => new Available(world),
  live: (world) => new Live(world),
  refusals: (world) => new Refusals(world),
  partitions: (world) => new Partitions(world),
  surge: (world) => new Surge(world),
  large: (world) => new Large(world),
  pages: (world) => new Pages(world),
  repeats: (world) => new Repeats(world),
  sales: (world) => new Sales(world),
} as const satisfies Record<string, (world: World) => Workload>

export type WorkloadName = keyof typeof WORKLOADS
