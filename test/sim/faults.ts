/**
 * Faults as plain data. A plan is a list of timed faults, generated from the seed before the run
 * starts, so that it can be printed, shrunk and replayed. Each fault carries all its random
 * parameters, so removing one from a plan does not change the others.
 *
 * Nodes are numbered from 1. `leaderOf` targets the node that leads the given shard (modulo the
 * number of shards) when the fault is injected. Faults aimed at leaders find more bugs than those
 * that hit a random node.
 */
import type { Random } from '../../src/base/random.ts'
import type { SeededRandom } from '../../src/base/random.ts'
import type { DialBlock } from '../cluster/rig/rig-dials.ts'

/** The target node of a fault. */
export type Victim = { readonly node: number } | { readonly leaderOf: number }

export type Link = readonly [from: number, to: number]

type FaultAction =
  // ---- network
  | { readonly kind: 'delay'; readonly meanMs: number; readonly victim: Victim | undefined }
  | { readonly kind: 'loss'; readonly rate: number; readonly victim: Victim | undefined }
  | { readonly kind: 'duplicate'; readonly rate: number }
  | { readonly kind: 'reorder'; readonly rate: number }
  /** A network partition between the victims and the other nodes. */
  | {
      readonly kind: 'isolate'
      readonly victims: readonly Victim[]
      /**
       * Which nodes the clients reach: all, only the non-victims, or one side for each half of the
       * clients.
       */
      readonly clients: 'everywhere' | 'outside' | 'split'
    }
  /**
   * Repeatedly partitions the leader of shard `of` together with half of the clients, long enough
   * for the others to elect a new leader while it still believes that it leads.
   */
  | { readonly kind: 'depose'; readonly of: number; readonly times: number }
  /** A one-way partition: drops either what the victim sends or what it receives. */
  | { readonly kind: 'one-way'; readonly victim: Victim; readonly sends: boolean }
  /** A partial partition: two nodes cannot reach each other, but all others reach both. */
  | { readonly kind: 'partial'; readonly links: readonly Link[] }
  /**
   * One link stays down until the end of the run: from the victim, by default the placement leader,
   * to one of the other nodes.
   */
  | { readonly kind: 'link-down'; readonly victim: Victim | undefined; readonly other: number }
  /**
   * Until the end of the run, one of the other nodes can open no new connection to the victim, by
   * default the placement leader. With `closes`, its idle connections end at once.
   */
  | {
      readonly kind: 'dial-blocked'
      readonly victim: Victim | undefined
      readonly other: number
      readonly block: DialBlock
      readonly closes: boolean
    }
  | { readonly kind: 'flap'; readonly victim: Victim; readonly periodMs: number }
  /** Links are cut one by one, then restored in a different order. */
  | { readonly kind: 'swizzle'; readonly cut: readonly Link[]; readonly mend: readonly Link[] }
  // ---- process
  /**
   * `after` delays the crash by that many disk or engine operations, so that it lands in the middle
   * of a write.
   */
  | {
      readonly kind: 'crash'
      readonly victim: Victim
      readonly downMs: number
      readonly after: { readonly operations: number; readonly of: 'disk' | 'engine' } | undefined
      /** Time until peers notice that its connections are gone. */
      readonly noticeMs: number
    }
  | { readonly kind: 'crash-all'; readonly downMs: readonly number[] }
  /**
   * A total power failure, after the disks of all nodes but one have stalled. That node, whose
   * clock may be ahead, restarts last. Whatever the others promised must be on their disks, which
   * stay slow for a while.
   */
  | {
      readonly kind: 'blackout'
      readonly victim: Victim
      readonly aheadMs: number
      readonly stalls: boolean
      readonly downMs: number
      readonly slowMeanMs: number
    }
  | { readonly kind: 'restart'; readonly victim: Victim }
  | { readonly kind: 'rolling-restart' }
  | { readonly kind: 'pause'; readonly victim: Victim }
  /**
   * The machine is suspended: its monotonic clock stops, its wall clock advances, and it receives
   * nothing. After it resumes, only half of the clients reach it for `reconnectMs`.
   */
  | { readonly kind: 'suspend'; readonly victim: Victim; readonly reconnectMs: number }
  | { readonly kind: 'clock-jump'; readonly victim: Victim; readonly byMs: number }
  | { readonly kind: 'clock-drift'; readonly victim: Victim; readonly rate: number }
  /** The disk is lost. The node later restarts empty, and is rejected. */
  | { readonly kind: 'wipe'; readonly victim: Victim }
  // ---- clients
  /**
   * A client process dies during a request, and another client resolves the outcome. The client is
   * chosen modulo the number of clients.
   */
  | { readonly kind: 'client-crash'; readonly client: number; readonly noticeMs: number }
  /**
   * All client connections to a node break. The clients resend their requests elsewhere while the
   * node is still processing them.
   */
  | { readonly kind: 'reset'; readonly victim: Victim }
  /**
   * Every `periodMs`, leaders forget one in `oneIn` reservations without telling their holders.
   */
  | { readonly kind: 'lose-reservations'; readonly periodMs: number; readonly oneIn: number }
  // ---- disk
  | { readonly kind: 'disk-slow'; readonly victim: Victim; readonly meanMs: number }
  | { readonly kind: 'disk-stall'; readonly victim: Victim }
  /** One operation fails; the node exits and is restarted. */
  | {
      readonly kind: 'disk-error'
      readonly victim: Victim
      readonly operation: 'write' | 'sync' | 'read' | 'engine'
      readonly downMs: number
    }
  | { readonly kind: 'disk-full'; readonly victim: Victim; readonly freeBytes: number }
  /** The node crashes, and returns with room for writes but not for index builds, until the end. */
  | { readonly kind: 'disk-low'; readonly victim: Victim; readonly downMs: number }
  /** Bit rot: one byte in an old part of the log changes, which the node reads when it restarts. */
  | {
      readonly kind: 'bit-rot'
      readonly victim: Victim
      readonly place: number
      readonly mask: number
    }
  // ---- operations
  | { readonly kind: 'transfer'; readonly of: number; readonly to: number }
  /**
   * Splits shard `of` at this fraction of its range. With `crash`, its leader dies that many
   * milliseconds later.
   */
  | {
      readonly kind: 'split'
      readonly of: number
      readonly place: number
      readonly crashAfterMs: number | undefined
    }

  /**
   * Moves one replica of shard `of` to another node. With `crash`, its leader dies that many
   * milliseconds later.
   */
  | {
      readonly kind: 'replace'
      readonly of: number
      readonly from: number
      readonly crashAfterMs: number | undefined
    }
  /** A new node joins, and replicas move to it. */
  | { readonly kind: 'join' }
  /**
   * The node is drained. It is later made a member again or, with `leaves`, removed permanently.
   */
  | { readonly kind: 'drain'; readonly victim: Victim; readonly leaves: boolean }
  /**
   * The node dies and an administrator removes it as lost. It then returns, and must be rejected.
   */
  | { readonly kind: 'give-up'; readonly victim: Victim }
  /** The node is replaced with a new one that has its labels. */
  | { readonly kind: 'successor'; readonly victim: Victim }
  /** Rebalancing is paused, and the snapshot rate of the cluster is lowered. */
  | { readonly kind: 'brake' }
  /** All nodes of the victim's host die, and are declared down long enough for repair to act. */
  | { readonly kind: 'host-down'; readonly victim: Victim }
  /**
   * Changes the replication factor. With `crash`, the placement leader dies that many milliseconds
   * later.
   */
  | { readonly kind: 'replicas'; readonly to: number; readonly crashAfterMs: number | undefined }

export type FaultKind = FaultAction['kind']

export type Fault = FaultAction & {
  /** Milliseconds after the workloads started. */
  readonly atMs: number
  /** Duration in milliseconds, for faults that have one. */
  readonly forMs: number
}

export const FAULT_KINDS = [
  'delay',
  'loss',
  'duplicate',
  'reorder',
  'isolate',
  'depose',
  'one-way',
  'partial',
  'flap',
  'swizzle',
  'crash',
  'crash-all',
  'blackout',
  'restart',
  'rolling-restart',
  'pause',
  'clock-jump',
  'clock-drift',
  'wipe',
  'client-crash',
  'reset',
  'disk-slow',
  'disk-stall',
  'disk-error',
  'disk-full',
  'bit-rot',
  'transfer',
  'split',
  'replace',
  'join',
  'drain',
  'give-up',
  'suspend',
  'host-down',
  'replicas',
  'lose-reservations',
  'link-down',
  'disk-low',
  'dial-blocked',
  'successor',
  'brake',
] as const satisfies readonly FaultKind[]

/** Relative probability of each kind. */
const WEIGHTS: Readonly<Record<FaultKind, number>> = {
  delay: 2,
  loss: 2,
  duplicate: 1,
  reorder: 1,
  isolate: 4,
  depose: 1.5,
  'one-way': 2,
  partial: 2,
  flap: 2,
  swizzle: 2,
  crash: 8,
  'crash-all': 1,
  blackout: 1.5,
  restart: 1,
  'rolling-restart': 0.5,
  pause: 3,
  'clock-jump': 2,
  'clock-drift': 2,
  wipe: 0.5,
  'client-crash': 3,
  reset: 3,
  'disk-slow': 2,
  'disk-stall': 2,
  'disk-error': 2,
  'disk-full': 1,
  'bit-rot': 0.2,
  transfer: 6,
  split: 3,
  replace: 4,
  join: 2,
  drain: 3,
  'give-up': 0.5,
  suspend: 2,
  'host-down': 1.5,
  replicas: 3,
  'lose-reservations': 3,
  'link-down': 2,
  'disk-low': 1,
  'dial-blocked': 2,
  successor: 3,
  brake: 3,
}

/** The faults that last. A run has one of each group, so that every path has a detour. */
const LASTING: readonly (readonly FaultKind[])[] = [['link-down', 'dial-blocked'], ['disk-low']]

interface PlanOptions {
  readonly nodes: number
  readonly durationMs: number
  /** Kinds that may be drawn. */
  readonly kinds: readonly FaultKind[]
  /** Mean time between faults. */
  readonly everyMs: number
  /** Maximum clock drift. It exceeds the lease margin if reads do not use leases. */
  readonly driftMax: number
}

interface ActionOptions extends PlanOptions {
  readonly focus: Victim | undefined
}

/** Duration of one scenario, including time for the cluster to recover before the next. */
const SCENARIO_MS = 5_000

/** Generates the faults of one run, in time order. */
export function makePlan(random: SeededRandom, options: PlanOptions): Fault[] {
  const { kinds, durationMs, everyMs } = options
  const faults: Fault[] = []
  // Nodes that permanently lost their disk must stay a minority.
  let lostDisks = 0
  let scenarioEndsMs = 0
  // Simultaneous faults tend to share a victim, because many are harmless on their own.
  let focus: Victim | undefined
  if (kinds.length === 0) return faults
  for (let atMs = exponential(random, everyMs); atMs < durationMs;) {
    const kind = drawKind(random, kinds)
    const losesDisk = kind === 'wipe' || kind === 'bit-rot' || kind === 'give-up'
    const needsPeace = kind === 'blackout' || kind === 'depose'
    const isInTheWay = needsPeace && atMs < scenarioEndsMs
    if (needsPeace && !isInTheWay) scenarioEndsMs = atMs + SCENARIO_MS
    const group = LASTING.find((each) => each.includes(kind))
    const isLasting = group !== undefined
    const isRepeated = isLasting && faults.some((fault) => group.includes(fault.kind))
    if (!isInTheWay && !isRepeated && (!losesDisk || lostDisks++ === 0)) {
      const forMs = isLasting
        ? 2 * durationMs
        : Math.min(30_000, 50 + exponential(random, random.float() < 0.3 ? 6_000 : 900))
      const action = makeAction(random.fork(), kind, { ...options, focus })
      if ('victim' in action) focus = action.victim
      else if ('victims' in action) [focus] = action.victims
      faults.push(aggravated({ ...action, atMs: rounded(atMs), forMs: rounded(forMs) }))
    }
    // Sometimes inject several at once, since many bugs need a combination of faults.
    const together = random.float() < 0.35
    atMs += exponential(random, together ? 20 : everyMs)
    if (!together) focus = undefined
  }
  return faults
}

/** Makes the worst slowdowns of one node so severe and long that it gives up its leaderships. */
function aggravated(fault: Fault): Fault {
  if (fault.kind !== 'disk-slow' && fault.kind !== 'delay') return fault
  if (fault.victim === undefined || fault.meanMs < 80 || fault.meanMs > 400) return fault
  return { ...fault, meanMs: Math.max(fault.meanMs, 250), forMs: rounded(fault.forMs + 10_000) }
}

function drawKind(random: Random, kinds: readonly FaultKind[]): FaultKind {
  let place = random.float() * kinds.reduce((sum, kind) => sum + WEIGHTS[kind], 0)
  for (const kind of kinds) {
    place -= WEIGHTS[kind]
    if (place < 0) return kind
  }
  return kinds[kinds.length - 1]!
}

function makeAction(random: Random, kind: FaultKind, options: ActionOptions): FaultAction {
  switch (kind) {
    case 'delay':
    case 'loss':
    case 'duplicate':
    case 'reorder':
    case 'isolate':
    case 'depose':
    case 'one-way':
    case 'partial':
    case 'flap':
    case 'swizzle':
      return networkFault(random, kind, options)
    case 'link-down':
      return { kind, victim: perhapsVictim(random, options), other: random.integer(0, 1023) }
    case 'dial-blocked':
      return {
        kind,
        victim: perhapsVictim(random, options),
        other: random.integer(0, 1023),
        block: choose(random, ['refuse', 'drop'] as const),
        closes: random.float() < 0.8,
      }
    case 'disk-low':
      return { kind, victim: victim(random, options), downMs: downMs(random) }
    case 'disk-slow':
      return { kind, victim: victim(random, options), meanMs: rounded(5 + exponential(random, 60)) }
    case 'disk-stall':
    case 'pause':
    case 'restart':
    case 'reset':
    case 'wipe':
    case 'give-up':
    case 'host-down':
    case 'successor':
      return { kind, victim: victim(random, options) }
    case 'lose-reservations':
      return { kind, periodMs: choose(random, [3, 10, 50]), oneIn: random.integer(1, 5) }
    case 'suspend':
      return {
        kind,
        victim: victim(random, options),
        reconnectMs: rounded(exponential(random, 300)),
      }
    case 'join':
    case 'brake':
      return { kind }
    case 'replicas': {
      const to = choose(random, [1, 2, 3, 3, 4, 5, 5])
      const crashes = random.float() < 0.4
      return { kind, to, crashAfterMs: crashes ? rounded(exponential(random, 2_000)) : undefined }
    }
    case 'drain':
      return { kind, victim: victim(random, options), leaves: random.float() < 0.5 }
    case 'disk-error': {
      const operation = choose(random, ['write', 'write', 'sync', 'read', 'engine'] as const)
      return { kind, victim: victim(random, options), operation, downMs: downMs(random) }
    }
    case 'disk-full':
      return { kind, victim: victim(random, options), freeBytes: random.integer(0, 100_000) }
    case 'bit-rot': {
      const place = random.float()
      return { kind, victim: victim(random, options), place, mask: 1 << random.integer(0, 7) }
    }
    case 'client-crash': {
      const noticeMs = rounded(exponential(random, random.float() < 0.5 ? 5 : 10_000))
      return { kind, client: random.integer(0, 1023), noticeMs }
    }
    case 'crash':
      return crash(random, options)
    case 'crash-all':
      return { kind, downMs: Array.from({ length: options.nodes }, () => downMs(random)) }
    case 'blackout':
      return {
        kind,
        victim: { leaderOf: random.integer(0, 1023) },
        aheadMs: random.float() < 0.4 ? 0 : rounded(1_000 + random.float() * 2_000),
        stalls: random.float() < 0.5,
        downMs: rounded(2_000 + exponential(random, 2_000)),
        slowMeanMs: random.float() < 0.5 ? 0 : rounded(exponential(random, 30)),
      }
    case 'rolling-restart':
      return { kind }
    case 'clock-jump': {
      const byMs = choose(random, [50, 400, 2_000, 60_000])
      const sign = random.float() < 0.5 ? -1 : 1
      return { kind, victim: victim(random, options), byMs: rounded(sign * random.float() * byMs) }
    }
    case 'clock-drift': {
      const rate = 1 + (2 * random.float() - 1) * options.driftMax
      return { kind, victim: victim(random, options), rate }
    }
    case 'transfer':
      return { kind, of: random.integer(0, 1023), to: random.integer(1, options.nodes) }
    case 'replace': {
      const crashes = random.float() < 0.4
      return {
        kind,
        of: random.integer(0, 1023),
        from: random.integer(0, 1023),
        crashAfterMs: crashes ? rounded(exponential(random, 2_000)) : undefined,
      }
    }
    case 'split': {
      const crashes = random.float() < 0.4
      return {
        kind,
        of: random.integer(0, 1023),
        place: rounded(0.1 + 0.8 * random.float()),
        crashAfterMs: crashes ? rounded(exponential(random, 300)) : undefined,
      }
    }
  }
}

function networkFault(
  random: Random,
  kind: FaultKind &
    (
      | 'delay'
      | 'loss'
      | 'duplicate'
      | 'reorder'
      | 'isolate'
      | 'depose'
      | 'one-way'
      | 'partial'
      | 'flap'
      | 'swizzle'
    ),
  options: ActionOptions,
): FaultAction {
  switch (kind) {
    case 'delay': {
      const meanMs = rounded(exponential(random, random.float() < 0.2 ? 400 : 30))
      return { kind, meanMs, victim: perhapsVictim(random, options) }
    }
    case 'loss': {
      const rate = random.float() ** 2 * 0.5
      return { kind, rate, victim: perhapsVictim(random, options) }
    }
    case 'duplicate':
    case 'reorder':
      return { kind, rate: random.float() * 0.5 }
    case 'isolate': {
      const count = random.integer(1, Math.max(1, Math.floor((options.nodes - 1) / 2)))
      const victims = Array.from({ length: count }, () => victim(random, options))
      const clients = choose(random, ['everywhere', 'outside', 'split', 'split'] as const)
      return { kind, victims, clients }
    }
    case 'depose':
      return { kind, of: random.integer(0, 1023), times: random.integer(1, 2) }
    case 'one-way':
      return { kind, victim: victim(random, options), sends: random.float() < 0.5 }
    case 'partial':
      return { kind, links: someLinks(random, options, 0.4) }
    case 'flap':
      return {
        kind,
        victim: victim(random, options),
        periodMs: rounded(20 + exponential(random, 300)),
      }
    case 'swizzle': {
      const cut = shuffled(random, someLinks(random, options, 0.7))
      return { kind, cut, mend: shuffled(random, cut) }
    }
  }
}

function crash(random: Random, options: ActionOptions): FaultAction {
  const at = random.float()
  const after =
    at < 0.4
      ? undefined
      : {
          operations: random.integer(1, 30),
          of: at < 0.75 ? ('disk' as const) : ('engine' as const),
        }
  const noticeMs = random.float() < 0.5 ? 1 : rounded(exponential(random, 3_000))
  return { kind: 'crash', victim: victim(random, options), downMs: downMs(random), after, noticeMs }
}

/** Both directions of some pairs of nodes. */
function someLinks(random: Random, { nodes }: ActionOptions, share: number): Link[] {
  const links: Link[] = []
  for (let one = 1; one <= nodes; one++) {
    for (let other = one + 1; other <= nodes; other++) {
      if (random.float() < share || (links.length === 0 && one === nodes - 1)) {
        links.push([one, other], [other, one])
      }
    }
  }
  return links
}

function victim(random: Random, { nodes, focus }: ActionOptions): Victim {
  if (focus !== undefined && random.float() < 0.8) return focus
  return random.float() < 0.5
    ? { node: random.integer(1, nodes) }
    : { leaderOf: random.integer(0, 1023) }
}

function perhapsVictim(random: Random, options: ActionOptions): Victim | undefined {
  return random.float() < 0.5 ? undefined : victim(random, options)
}

function downMs(random: Random): number {
  return rounded(random.float() < 0.3 ? 1 : exponential(random, 3_000))
}

export function exponential(random: Random, mean: number): number {
  return -Math.log(1 - random.float()) * mean
}

export function choose<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.integer(0, items.length - 1)]!
}

export function shuffled<Item>(random: Random, items: readonly Item[]): Item[] {
  const all = [...items]
  for (let last = all.length - 1; last > 0; last--) {
    const other = random.integer(0, last)
    const item = all[last]!
    all[last] = all[other]!
    all[other] = item
  }
  return all
}

/** Rounds a time, to keep printed plans readable. */
function rounded(ms: number): number {
  return Math.round(ms * 1000) / 1000
}

/** Describes a fault on one line. */
export function describeFault({ atMs, forMs, ...action }: Fault): string {
  const { kind, ...rest } = action
  return `${(atMs / 1000).toFixed(3)} s  ${kind} for ${forMs} ms ${JSON.stringify(rest)}`
}
