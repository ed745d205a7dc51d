/**
 * A client's connection pool and failure detector. There is one session per node, opened on demand
 * and reopened with backoff. A session counts as open only after its first frame, so requests are
 * only routed to live nodes.
 *
 * A node can become unresponsive without its connection breaking (a stopped process, a lost route).
 * A silent session with outstanding requests is probed with a request that any node serves locally.
 * If it stays silent it becomes suspect: it gets no new requests, and its outstanding ones are
 * hedged to another node. Later it is closed. Any received byte ends the silence, so a long
 * transfer is not mistaken for a dead node. Silence counts only while this process runs, so a
 * client that was paused does not declare all nodes dead.
 */
import type { Clock, Scheduler, Timer } from '../../base/clock.ts'
import type { Random } from '../../base/random.ts'
import { backoffMs } from '../../base/backoff.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { plainReason } from '../wire/reasons.ts'
import { SEEDS_AT_ONCE } from './cluster-pin.ts'
import { LinkProgress } from './link-progress.ts'
import { WINDOW_MIN, RequestWindow } from './request-window.ts'
import type {
  OpenSession,
  Receiver,
  Session,
  SessionEvents,
  SessionHello,
  WireRequest,
  WireRoutes,
} from './session.ts'

/** A session that is not open this many milliseconds after dialing has failed. */
const OPEN_TIMEOUT_MS = 3000
const REOPEN_BASE_MS = 50
const REOPEN_MAX_MS = 1000
/**
 * Silence, in milliseconds, after which a session with outstanding requests is probed, becomes
 * suspect, and is closed.
 */
const PROBE_AFTER_MS = 200
const SILENT_AFTER_MS = 700
const CLOSE_AFTER_MS = 3000
/**
 * A longer gap between two ticks means that this process was paused; the excess does not count as
 * the node's silence.
 */
const TICK_GAP_MS_MAX = 50
/** A session that receives this many bytes per `OPEN_TIMEOUT_MS` is still reading its routes. */
const OPENING_BYTES_MIN = 8 << 10
/** Number of other nodes that are dialed when the last open session breaks. */
const REPLACEMENTS_AT_ONCE = 3
/** Sessions that ask for routes. Every node would push the same ones, of the whole cluster. */
const ROUTE_SOURCES = 8

type SlotState = 'idle' | 'opening' | 'open' | 'silent'

/** The pool's state for one node. */
export interface SessionSlot {
  readonly address: string
  /** Requests without a response, excluding long polls. The request window limits this number. */
  outstanding: number
  /** Long polls of watches without a response. */
  longPolls: number
  /**
   * Time since the last data from the node, or since it last had no outstanding requests if that is
   * later.
   */
  silentMs: number
  /** A clock that advances only while the node is responding and this process is running. */
  responsiveMs: number
  readonly window: RequestWindow
  /** Undefined unless the node has reported one on this session. */
  cpuState: wire.CpuState | undefined
  session: Session | undefined
}

interface Slot extends SessionSlot {
  state: SlotState
  /** The node is shutting down: it gets requests only if no other session is open. */
  leaving: boolean
  /**
   * The node is partitioned from most other nodes: it gets requests only if no other session is
   * open.
   */
  cutOff: boolean
  /** At the last dial a node of another cluster had this address. */
  isForeign: boolean
  progress: LinkProgress
  failures: number
  /** Whether a probe was sent since the last frame from the node. */
  isProbed: boolean
  timer: Timer | undefined
  lastFailure: string
}

export interface PoolOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Scheduler
  readonly random: Random
  readonly openSession: OpenSession
  readonly hello: SessionHello
  readonly seeds: readonly string[]
}

export interface PoolEvents {
  /** A session can accept requests. */
  opened(): void
  clock(reading: number): void
  routes(routes: WireRoutes): void
  /** A node is silent despite outstanding requests, or is partitioned from the others. */
  suspect(): void
  /** A node of another cluster was found at an address. */
  foreign(): void
  /** Whether the address still belongs to the cluster. Other addresses are not redialed. */
  isWanted(address: string): boolean
  /** The known addresses of the cluster's nodes. */
  addresses(): Iterable<string>
}

const LEAVING = 'the node is stopping'

/**
 * Probes request a timestamp, which any node returns locally: immediately, or behind its queued
 * writes.
 */
const PROBE: WireRequest = { timeoutMs: SILENT_AFTER_MS, begin: { floor: 0 } }
const PROBE_BEHIND_WRITES: WireRequest = { begin: { floor: 0, behindCommits: true } }

const IGNORE_RESPONSE: Receiver = { onResponse: () => undefined, onBroken: () => undefined }

export class SessionPool {
  private readonly options: PoolOptions
  private readonly events: PoolEvents
  private readonly slots = new Map<string, Slot>()
  /** The open sessions that are eligible for any request. */
  private open: Slot[] = []
  /** Sessions that are silent despite outstanding requests. */
  private readonly silent = new Set<Slot>()
  /** The sessions that have asked for routes, except those of a redial that is not open yet. */
  private readonly routeSources = new Set<Slot>()
  /** The session that is being closed so that it can ask for routes. */
  private nextRouteSource: Slot | undefined
  private lastTickMs = 0
  /** Total time between ticks, excluding pauses of this process. */
  private ranMs = 0
  /**
   * Open sessions to nodes that are shutting down or partitioned. They are used only if no other is
   * open.
   */
  private deprioritized: Slot[] = []
  private turn = 0
  private closed = false

  constructor(options: PoolOptions, events: PoolEvents) {
    this.options = options
    this.events = events
  }

  start(): void {
    const { seeds, random } = this.options
    const first = seeds.length <= SEEDS_AT_ONCE ? 0 : random.integer(0, seeds.length - 1)
    for (const seed of seeds) this.slotOf(seed)
    for (let i = 0; i < Math.min(seeds.length, SEEDS_AT_ONCE); i++) {
      this.dial(this.slotOf(seeds[(first + i) % seeds.length]!))
    }
  }

  get openCount(): number {
    return this.open.length
  }

  /** Addresses of the open sessions. */
  openAddresses(): string[] {
    return this.open.map((slot) => slot.address)
  }

  /** Whether a node of another cluster has one of the addresses. */
  get hasForeign(): boolean {
    return [...this.slots.values()].some(({ isForeign }) => isForeign)
  }

  /** Whether nodes of other clusters have all addresses. */
  get isAllForeign(): boolean {
    for (const { isForeign } of this.slots.values()) if (!isForeign) return false
    return this.slots.size > 0
  }

  /** The last failure of each address that has no open session. */
  failures(): string[] {
    return [...this.slots.values()]
      .filter((slot) => slot.state !== 'open' && slot.lastFailure !== '')
      .map((slot) => `${slot.address}: ${slot.lastFailure}`)
  }

  /**
   * Picks an open session: that of `preferred` if it is open, and otherwise another one, while
   * `preferred` is dialed for next time. `avoid` is used only as a last resort. Returns `undefined`
   * if none is open; the `opened` event follows when one is.
   */
  pick(preferred: string | undefined, avoid: string | undefined): SessionSlot | undefined {
    if (preferred !== undefined && preferred !== avoid) {
      const slot = this.slotOf(preferred)
      if (slot.state === 'open' && !slot.leaving && !slot.cutOff) return slot
      if (slot.state === 'idle' && slot.timer === undefined) this.dial(slot)
    }
    const { open } = this
    if (open.length === 0) {
      for (const slot of this.slots.values()) {
        if (slot.state === 'idle' && slot.timer === undefined) this.dial(slot)
      }
      const others = this.deprioritized.filter(({ address }) => address !== avoid)
      return (
        others.find(({ address }) => address === preferred) ?? others[0] ?? this.deprioritized[0]
      )
    }
    this.turn = (this.turn + 1) % open.length
    const slot = open[this.turn]!
    return slot.address === avoid ? open[(this.turn + 1) % open.length] : slot
  }

  isOpening(address: string): boolean {
    return this.slots.get(address)?.state === 'opening'
  }

  /** The session with this node, even if it is suspect or the node is shutting down. */
  connected(address: string): SessionSlot | undefined {
    const slot = this.slots.get(address)
    return slot?.state === 'open' || slot?.state === 'silent' ? slot : undefined
  }

  /**
   * Picks the open session with the fewest outstanding requests among these addresses; `undefined`
   * = none of them is open.
   */
  pickAmong(addresses: readonly string[], avoid: string | undefined): SessionSlot | undefined {
    const { open } = this
    let best: Slot | undefined
    this.turn++
    for (let i = 0; i < open.length; i++) {
      const slot = open[(this.turn + i) % open.length]!
      if (slot.address === avoid || !addresses.includes(slot.address)) continue
      if (best === undefined || slot.outstanding < best.outstanding) best = slot
    }
    return best
  }

  /**
   * Dials the address in advance. Returns false if it has a session already, or is being dialed.
   */
  prepare(address: string): boolean {
    const slot = this.slotOf(address)
    if (slot.state !== 'idle' || slot.timer !== undefined) return false
    this.dial(slot)
    return true
  }

  /**
   * Records a request sent on this session. Silence is measured from the first outstanding request.
   */
  requestSent(slot: SessionSlot, isLongPoll: boolean): void {
    if (!hasPendingRequests(slot)) slot.silentMs = 0
    if (isLongPoll) slot.longPolls++
    else slot.outstanding++
  }

  /** Whether `pick` would still return this session for a request to its node. */
  isInUse(slot: SessionSlot): boolean {
    const { state, leaving, cutOff } = slot as Slot
    return state === 'open' && (this.open.length === 0 || (!leaving && !cutOff))
  }

  /** Records that a request on this session got a response, or that the session broke. */
  released(slot: SessionSlot, isLongPoll: boolean): void {
    if (isLongPoll) slot.longPolls = Math.max(0, slot.longPolls - 1)
    else if (slot.outstanding > 0) slot.outstanding--
    const leavingSlot = this.deprioritized.find((it) => it === slot)
    if (leavingSlot !== undefined) this.closeIfDrained(leavingSlot)
  }

  /** Whether any session needs monitoring by `tick`. */
  get hasOutstanding(): boolean {
    const sessions = [...this.open, ...this.deprioritized]
    return this.silent.size > 0 || sessions.some(hasPendingRequests)
  }

  /** Whether some session may never respond to its outstanding requests. */
  get hasSuspect(): boolean {
    return this.silent.size > 0 || this.deprioritized.some(({ cutOff }) => cutOff)
  }

  /** Whether the node of this session is silent or partitioned. */
  isSuspect(slot: SessionSlot): boolean {
    return this.isSilent(slot) || (slot as Slot).cutOff
  }

  isSilent(slot: SessionSlot): boolean {
    return this.silent.has(slot as Slot)
  }

  /** Runs the failure detector. Call it frequently while any request is outstanding. */
  tick(nowMs: number): void {
    const passedMs = this.ranSinceTickMs(nowMs)
    this.lastTickMs = nowMs
    this.ranMs += passedMs
    for (const slot of [...this.open, ...this.deprioritized, ...this.silent]) {
      this.measureWait(slot)
      if (!hasPendingRequests(slot) && slot.state === 'open') continue
      if (slot.progress.hasAdvanced(slot.session, slot.silentMs, nowMs)) {
        slot.silentMs = 0
        if (slot.state === 'silent') this.markResponsive(slot)
      }
      const graceMs = slot.progress.graceMs(nowMs)
      if (slot.silentMs === 0) slot.responsiveMs += passedMs
      slot.silentMs += passedMs
      if (slot.silentMs > CLOSE_AFTER_MS + graceMs) {
        this.fail(slot, `no response for ${Math.round(slot.silentMs)} ms`)
      } else if (slot.silentMs > SILENT_AFTER_MS + graceMs && slot.state === 'open') {
        slot.state = 'silent'
        slot.lastFailure = `no response for ${Math.round(slot.silentMs)} ms`
        this.open = this.open.filter((other) => other !== slot)
        this.deprioritized = this.deprioritized.filter((other) => other !== slot)
        this.silent.add(slot)
        this.events.suspect()
      } else if (slot.silentMs > PROBE_AFTER_MS && !slot.isProbed) {
        slot.isProbed = true
        this.probe(slot, PROBE)
      }
    }
  }

  private ranSinceTickMs(nowMs: number): number {
    return Math.min(nowMs - this.lastTickMs, TICK_GAP_MS_MAX)
  }

  private measureWait(slot: Slot): void {
    const { window, outstanding } = slot
    if (outstanding <= WINDOW_MIN) window.reset()
    else if (window.tick(this.ranMs)) {
      const ended = window.probeSent(outstanding, this.ranMs)
      this.probe(slot, PROBE_BEHIND_WRITES, {
        onResponse: ({ error }) => {
          const sinceTickMs = this.ranSinceTickMs(this.options.clock.monotonicMs())
          // A rejected probe did not queue behind the writes, so it measures nothing.
          ended(error ? undefined : this.ranMs + sinceTickMs)
        },
        onBroken: () => ended(undefined),
      })
    }
  }

  close(): void {
    this.closed = true
    this.open = []
    this.silent.clear()
    this.deprioritized = []
    for (const slot of this.slots.values()) {
      slot.timer?.cancel()
      slot.session?.close()
    }
    this.slots.clear()
  }

  private slotOf(address: string): Slot {
    const known = this.slots.get(address)
    if (known !== undefined) return known
    const slot: Slot = {
      address,
      outstanding: 0,
      longPolls: 0,
      window: new RequestWindow(),
      cpuState: undefined,
      session: undefined,
      state: 'idle',
      leaving: false,
      cutOff: false,
      isForeign: false,
      progress: new LinkProgress(),
      failures: 0,
      silentMs: 0,
      responsiveMs: 0,
      isProbed: false,
      timer: undefined,
      lastFailure: '',
    }
    this.slots.set(address, slot)
    return slot
  }

  private dial(slot: Slot): void {
    const { openSession, hello, clock } = this.options
    slot.state = 'opening'
    slot.leaving = false
    slot.cutOff = false
    slot.cpuState = undefined
    slot.progress = new LinkProgress()
    this.limitOpening(slot, 0)
    const wantRoutes = this.routeSources.size < ROUTE_SOURCES
    // The redials of a node that is down must not keep other sessions from asking.
    const isChosen = slot === this.nextRouteSource
    if (wantRoutes && (slot.failures === 0 || isChosen)) this.routeSources.add(slot)
    if (isChosen) this.nextRouteSource = undefined
    const events: SessionEvents = {
      opened: () => {
        if (slot.session !== session) return
        slot.isForeign = false
        if (wantRoutes) this.routeSources.add(slot)
        const sentMs = clock.monotonicMs()
        const onResponse = (): void => slot.window.opened(clock.monotonicMs() - sentMs)
        this.probe(slot, PROBE, { ...IGNORE_RESPONSE, onResponse })
      },
      clock: (reading) => {
        if (slot.session !== session) return
        slot.silentMs = 0
        slot.isProbed = false
        slot.progress.frameReceived()
        this.events.clock(reading)
        if (slot.state === 'opening') this.becomeOpen(slot)
        else if (slot.state === 'silent') this.markResponsive(slot)
      },
      routes: (routes) => {
        if (slot.session === session) this.events.routes(routes)
      },
      leaving: () => {
        if (slot.session === session) this.onNodeLeaving(slot)
      },
      cutOff: (isCutOff) => {
        if (slot.session === session) this.onNodeCutOff(slot, isCutOff)
      },
      cpuState: (state) => {
        if (slot.session === session) slot.cpuState = state
      },
      closed: (reason, isForeign) => {
        if (slot.session === session) this.retire(slot, reason, isForeign)
      },
    }
    const session = openSession(slot.address, { ...hello, wantRoutes }, events)
    slot.session = session
  }

  private limitOpening(slot: Slot, bytesBefore: number): void {
    slot.timer = this.options.scheduler.after(OPEN_TIMEOUT_MS, () => {
      const bytes = slot.session?.receivedBytes ?? 0
      if (bytes - bytesBefore >= OPENING_BYTES_MIN) this.limitOpening(slot, bytes)
      else this.fail(slot, `no response within ${OPEN_TIMEOUT_MS} ms`)
    })
  }

  private probe(slot: Slot, request: WireRequest, receiver = IGNORE_RESPONSE): void {
    try {
      slot.session?.send({ ...request }, receiver)
    } catch {
      // The session accepts no more requests. The failure detector will notice its silence.
      receiver.onBroken()
    }
  }

  private becomeOpen(slot: Slot): void {
    slot.timer?.cancel()
    slot.timer = undefined
    slot.state = 'open'
    slot.failures = 0
    slot.lastFailure = ''
    slot.outstanding = 0
    slot.longPolls = 0
    slot.window.reset()
    if (slot.cutOff) this.deprioritized.push(slot)
    else this.open.push(slot)
    for (const leavingSlot of [...this.deprioritized]) this.closeIfDrained(leavingSlot)
    this.events.opened()
    this.keepRouteSource()
  }

  private markResponsive(slot: Slot): void {
    slot.state = 'open'
    slot.lastFailure = ''
    this.silent.delete(slot)
    if (slot.leaving) {
      this.deprioritized.push(slot)
      this.closeIfDrained(slot)
      return
    }
    if (slot.cutOff) this.deprioritized.push(slot)
    else this.open.push(slot)
    this.events.opened()
  }

  /**
   * Handles a graceful shutdown: the node still responds to its requests, and new ones go to other
   * nodes if there are any.
   */
  private onNodeLeaving(slot: Slot): void {
    if (slot.leaving) return
    if (slot.state === 'opening') {
      this.fail(slot, LEAVING)
      return
    }
    slot.leaving = true
    // This frame ends the node's silence, and `markResponsive` handles the rest.
    if (slot.state === 'silent') return
    this.deprioritize(slot)
    for (const address of this.events.addresses()) this.slotOf(address)
    if (this.open.length === 0) this.pick(undefined, undefined)
    this.closeIfDrained(slot)
  }

  /**
   * Handles a partitioned node: its outstanding requests are hedged to other nodes if there are
   * any. Its session stays open, and is used again when the partition ends.
   */
  private onNodeCutOff(slot: Slot, isCutOff: boolean): void {
    slot.cutOff = isCutOff
    if (slot.state !== 'open' || slot.leaving) return
    if (isCutOff) {
      this.deprioritize(slot)
      this.events.suspect()
    } else {
      this.deprioritized = this.deprioritized.filter((other) => other !== slot)
      this.open.push(slot)
      this.events.opened()
    }
  }

  private deprioritize(slot: Slot): void {
    this.open = this.open.filter((other) => other !== slot)
    if (!this.deprioritized.includes(slot)) this.deprioritized.push(slot)
  }

  /**
   * Closes the session of a node that is shutting down, if it is idle and another session is open.
   */
  private closeIfDrained(slot: Slot): void {
    if (slot.leaving && !hasPendingRequests(slot) && this.open.length > 0) this.fail(slot, LEAVING)
  }

  /** Closes a session that has not reported its own end. */
  private fail(slot: Slot, reason: string): void {
    const { session } = slot
    this.retire(slot, reason)
    session?.close()
  }

  /** Handles the end of a session, and schedules a redial with backoff. */
  private retire(slot: Slot, reason: string, isForeign = false): void {
    if (this.closed) return
    const wasOpen = slot.state !== 'opening'
    slot.isForeign = isForeign
    this.open = this.open.filter((other) => other !== slot)
    this.silent.delete(slot)
    this.deprioritized = this.deprioritized.filter((other) => other !== slot)
    slot.session = undefined
    slot.state = 'idle'
    slot.outstanding = 0
    slot.longPolls = 0
    slot.failures++
    slot.lastFailure = plainReason(reason)
    slot.timer?.cancel()
    const { scheduler, random } = this.options
    const delayMs = backoffMs(slot.failures, REOPEN_BASE_MS, REOPEN_MAX_MS, random)
    slot.timer = scheduler.after(delayMs, () => {
      slot.timer = undefined
      if (this.events.isWanted(slot.address)) this.dial(slot)
      else {
        this.slots.delete(slot.address)
        if (slot === this.nextRouteSource) this.nextRouteSource = undefined
        this.keepRouteSource()
      }
    })
    // The nodes that were dialed first may be permanently gone.
    if (this.open.length === 0) this.dialOthers(wasOpen ? REPLACEMENTS_AT_ONCE : 1)
    if (isForeign) this.events.foreign()
    this.routeSources.delete(slot)
    this.keepRouteSource()
  }

  /** A session asks for routes only in its hello, so the least busy one is drained and redialed. */
  private keepRouteSource(): void {
    if (this.routeSources.size > 0 || this.nextRouteSource !== undefined) return
    const [slot] = this.open.toSorted(
      (a, b) => a.longPolls - b.longPolls || a.outstanding - b.outstanding,
    )
    if (slot === undefined) return
    this.nextRouteSource = slot
    slot.leaving = true
    this.deprioritize(slot)
    this.closeIfDrained(slot)
  }

  /** Dials up to `count` addresses that are not being tried: seeds first, then any known node. */
  private dialOthers(count: number): void {
    let dialed = 0
    for (const address of [...this.slots.keys(), ...this.events.addresses()]) {
      if (this.prepare(address) && ++dialed === count) return
    }
  }
}

/** Whether any request waits for a response of this node. */
function hasPendingRequests({ outstanding, longPolls }: SessionSlot): boolean {
  return outstanding + longPolls > 0
}
