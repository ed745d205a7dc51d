/**
 * The sessions of one client: one per node, opened when first wanted, opened again with backoff
 * when they break. A session counts as open when its node has answered a first frame, so that a
 * client is only ever pointed at a node that is alive.
 *
 * A node can fall silent without its connection breaking (stopped process, lost route). A session
 * that owes answers and is silent is probed with a request that every node answers by itself. If it
 * stays silent, it gets no new requests, and its open requests go to another node as well. It is
 * closed only later. Any received byte ends the silence, so a long transfer is not taken for a dead
 * node. Silence counts only while this process runs: a client that was stopped itself must not take
 * all nodes for dead.
 */
import type { Clock, Scheduler, Timer } from '../../base/clock.ts'
import type { Random } from '../../base/random.ts'
import { backoffMs } from '../../base/backoff.ts'
import { plainReason } from '../wire/reasons.ts'
import { SEEDS_AT_ONCE } from './cluster-pin.ts'
import { LinkProgress } from './link-progress.ts'
import { OWED_ALWAYS, RequestWindow } from './request-window.ts'
import type {
  OpenSession,
  Receiver,
  Session,
  SessionEvents,
  SessionHello,
  WireRequest,
  WireRoutes,
} from './session.ts'

/** A session that is not open this long after dialling has failed. */
const OPEN_TIMEOUT_MS = 3000
const REOPEN_BASE_MS = 50
const REOPEN_MAX_MS = 1000
/** Silence after which a session that owes answers is probed, used no more, and closed. */
const PROBE_AFTER_MS = 200
const SILENT_AFTER_MS = 700
const CLOSE_AFTER_MS = 3000
/**
 * If two looks are further apart, this process stood still, and the time is not the node's silence.
 */
const LOOK_MS_MAX = 50
/** A session that receives this many bytes per `OPEN_TIMEOUT_MS` is still reading its routes. */
const OPENING_BYTES_MIN = 8 << 10
/** How many other nodes are dialled when the last open session breaks. */
const REPLACEMENTS_AT_ONCE = 3

type SlotState = 'idle' | 'opening' | 'open' | 'silent'

/** One node as the pool knows it. */
export interface SessionSlot {
  readonly address: string
  /** Requests that the node has not answered yet, without long polls. The window limits these. */
  outstanding: number
  /** Long polls of watches that the node has not answered yet. */
  longPolls: number
  /** Time since the node was last heard, or since it began to owe answers if that was later. */
  silentMs: number
  /** A clock that runs only while the node is answering, and this process is running. */
  answeringMs: number
  readonly window: RequestWindow
  session: Session | undefined
}

interface Slot extends SessionSlot {
  state: SlotState
  /** The node stops soon: it gets requests only if no other session is open. */
  leaving: boolean
  /** Most other nodes do not answer this one: it gets requests only if no other session is open. */
  cutOff: boolean
  /** At the last dial a node of another cluster had this address. */
  isForeign: boolean
  progress: LinkProgress
  failures: number
  /** Whether a probe was sent since the node was last heard. */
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
  /** A session can take requests. */
  opened(): void
  clock(reading: number): void
  routes(routes: WireRoutes): void
  /** A node owes answers and is silent, or is cut off from the others. */
  doubtful(): void
  /** A node of another cluster was found at an address. */
  foreign(): void
  /**
   * Whether the address is still one of the cluster's: a broken session to another one is
   * forgotten.
   */
  isWanted(address: string): boolean
  /** The known addresses of the cluster's nodes. */
  addresses(): Iterable<string>
}

const LEAVING = 'the node is stopping'

/** Probes ask for the time, which every node tells alone: at once, or behind its writes. */
const PROBE: WireRequest = { timeoutMs: SILENT_AFTER_MS, begin: { floor: 0 } }
const PROBE_BEHIND_WRITES: WireRequest = { begin: { floor: 0, behindCommits: true } }

const IGNORE_ANSWER: Receiver = { answered: () => undefined, broken: () => undefined }

export class SessionPool {
  private readonly options: PoolOptions
  private readonly events: PoolEvents
  private readonly slots = new Map<string, Slot>()
  /** The open sessions from which any may be picked. */
  private open: Slot[] = []
  /** Sessions that owe answers and are silent. */
  private readonly silent = new Set<Slot>()
  private lookedAtMs = 0
  /** The time between all looks, without that in which this process stood still. */
  private ranMs = 0
  /**
   * Open sessions to nodes that stop soon or are cut off. They are used only if no other is open.
   */
  private shunned: Slot[] = []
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

  /** What went wrong with each address that is not open. */
  failures(): string[] {
    return [...this.slots.values()]
      .filter((slot) => slot.state !== 'open' && slot.lastFailure !== '')
      .map((slot) => `${slot.address}: ${slot.lastFailure}`)
  }

  /**
   * An open session: that of `preferred` if it is open, else another one (and `preferred` is
   * dialled for next time). `avoid` is only used when there is no other. `undefined` = none is
   * open; `opened` will tell.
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
      const others = this.shunned.filter(({ address }) => address !== avoid)
      return others.find(({ address }) => address === preferred) ?? others[0] ?? this.shunned[0]
    }
    this.turn = (this.turn + 1) % open.length
    const slot = open[this.turn]!
    return slot.address === avoid ? open[(this.turn + 1) % open.length] : slot
  }

  /**
   * The open session among these addresses that owes the fewest answers; `undefined` = none of them
   * is open.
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
   * A session to this address is wanted soon. False = there is one already, or it is being dialled.
   */
  prepare(address: string): boolean {
    const slot = this.slotOf(address)
    if (slot.state !== 'idle' || slot.timer !== undefined) return false
    this.dial(slot)
    return true
  }

  /**
   * A request was given to the session of this slot. Its silence counts from the first that is not
   * answered.
   */
  asked(slot: SessionSlot, isLongPoll: boolean): void {
    if (!isAwaited(slot)) slot.silentMs = 0
    if (isLongPoll) slot.longPolls++
    else slot.outstanding++
  }

  /** Whether `pick` would still give this session for a request to its node. */
  isInUse(slot: SessionSlot): boolean {
    const { state, leaving, cutOff } = slot as Slot
    return state === 'open' && (this.open.length === 0 || (!leaving && !cutOff))
  }

  /** The session of this slot has answered a request, or broken. */
  released(slot: SessionSlot, isLongPoll: boolean): void {
    if (isLongPoll) slot.longPolls = Math.max(0, slot.longPolls - 1)
    else if (slot.outstanding > 0) slot.outstanding--
    const left = this.shunned.find((it) => it === slot)
    if (left !== undefined) this.partIfIdle(left)
  }

  /** Whether `tick` has something to watch. */
  get owesAnswers(): boolean {
    const sessions = [...this.open, ...this.shunned]
    return this.silent.size > 0 || sessions.some(isAwaited)
  }

  /** Whether some session may never answer its open requests. */
  get hasDoubtful(): boolean {
    return this.silent.size > 0 || this.shunned.some(({ cutOff }) => cutOff)
  }

  /** The node of this session is silent or cut off. */
  isDoubtful(slot: SessionSlot): boolean {
    return this.silent.has(slot as Slot) || (slot as Slot).cutOff
  }

  /** Looks after silent sessions. Call often while one owes answers. */
  tick(nowMs: number): void {
    const passedMs = this.ranSinceLookMs(nowMs)
    this.lookedAtMs = nowMs
    this.ranMs += passedMs
    for (const slot of [...this.open, ...this.shunned, ...this.silent]) {
      this.measureWait(slot)
      if (!isAwaited(slot) && slot.state === 'open') continue
      if (slot.progress.hasAdvanced(slot.session, slot.silentMs, nowMs)) {
        slot.silentMs = 0
        if (slot.state === 'silent') this.speaksAgain(slot)
      }
      const graceMs = slot.progress.graceMs(nowMs)
      if (slot.silentMs === 0) slot.answeringMs += passedMs
      slot.silentMs += passedMs
      if (slot.silentMs > CLOSE_AFTER_MS + graceMs) {
        this.fail(slot, `no answer for ${Math.round(slot.silentMs)} ms`)
      } else if (slot.silentMs > SILENT_AFTER_MS + graceMs && slot.state === 'open') {
        slot.state = 'silent'
        slot.lastFailure = `no answer for ${Math.round(slot.silentMs)} ms`
        this.open = this.open.filter((other) => other !== slot)
        this.shunned = this.shunned.filter((other) => other !== slot)
        this.silent.add(slot)
        this.events.doubtful()
      } else if (slot.silentMs > PROBE_AFTER_MS && !slot.isProbed) {
        slot.isProbed = true
        this.probe(slot, PROBE)
      }
    }
  }

  private ranSinceLookMs(nowMs: number): number {
    return Math.min(nowMs - this.lookedAtMs, LOOK_MS_MAX)
  }

  private measureWait(slot: Slot): void {
    const { window, outstanding } = slot
    if (outstanding <= OWED_ALWAYS) window.forget()
    else if (window.tick(this.ranMs)) {
      const ended = window.probeSent(outstanding, this.ranMs)
      this.probe(slot, PROBE_BEHIND_WRITES, {
        answered: ({ error }) => {
          const sinceLookMs = this.ranSinceLookMs(this.options.clock.monotonicMs())
          // A refused probe has not stood behind the writes.
          ended(error ? undefined : this.ranMs + sinceLookMs)
        },
        broken: () => ended(undefined),
      })
    }
  }

  close(): void {
    this.closed = true
    this.open = []
    this.silent.clear()
    this.shunned = []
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
      session: undefined,
      state: 'idle',
      leaving: false,
      cutOff: false,
      isForeign: false,
      progress: new LinkProgress(),
      failures: 0,
      silentMs: 0,
      answeringMs: 0,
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
    slot.progress = new LinkProgress()
    this.limitOpening(slot, 0)
    const events: SessionEvents = {
      opened: () => {
        if (slot.session !== session) return
        slot.isForeign = false
        const sentMs = clock.monotonicMs()
        const answered = (): void => slot.window.opened(clock.monotonicMs() - sentMs)
        this.probe(slot, PROBE, { ...IGNORE_ANSWER, answered })
      },
      clock: (reading) => {
        if (slot.session !== session) return
        slot.silentMs = 0
        slot.isProbed = false
        slot.progress.frameReceived()
        this.events.clock(reading)
        if (slot.state === 'opening') this.becomeOpen(slot)
        else if (slot.state === 'silent') this.speaksAgain(slot)
      },
      routes: (routes) => {
        if (slot.session === session) this.events.routes(routes)
      },
      leaving: () => {
        if (slot.session === session) this.nodeLeaves(slot)
      },
      cutOff: (isCutOff) => {
        if (slot.session === session) this.nodeCutOff(slot, isCutOff)
      },
      closed: (reason, isForeign) => {
        if (slot.session === session) this.retire(slot, reason, isForeign)
      },
    }
    const session = openSession(slot.address, hello, events)
    slot.session = session
  }

  private limitOpening(slot: Slot, bytesBefore: number): void {
    slot.timer = this.options.scheduler.after(OPEN_TIMEOUT_MS, () => {
      const bytes = slot.session?.receivedBytes ?? 0
      if (bytes - bytesBefore >= OPENING_BYTES_MIN) this.limitOpening(slot, bytes)
      else this.fail(slot, `no answer within ${OPEN_TIMEOUT_MS} ms`)
    })
  }

  private probe(slot: Slot, request: WireRequest, receiver = IGNORE_ANSWER): void {
    try {
      slot.session?.send({ ...request }, receiver)
    } catch {
      // The session takes no more requests. Its silence will show.
      receiver.broken()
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
    slot.window.forget()
    if (slot.cutOff) this.shunned.push(slot)
    else this.open.push(slot)
    for (const left of [...this.shunned]) this.partIfIdle(left)
    this.events.opened()
  }

  private speaksAgain(slot: Slot): void {
    slot.state = 'open'
    slot.lastFailure = ''
    this.silent.delete(slot)
    if (slot.leaving) {
      this.shunned.push(slot)
      this.partIfIdle(slot)
      return
    }
    if (slot.cutOff) this.shunned.push(slot)
    else this.open.push(slot)
    this.events.opened()
  }

  /**
   * The node still answers the requests that it has. New ones go to other nodes, if there are any.
   */
  private nodeLeaves(slot: Slot): void {
    if (slot.leaving) return
    if (slot.state === 'opening') {
      this.fail(slot, LEAVING)
      return
    }
    slot.leaving = true
    // A silent node is being heard right now: see `speaksAgain`.
    if (slot.state === 'silent') return
    this.shun(slot)
    for (const address of this.events.addresses()) this.slotOf(address)
    if (this.open.length === 0) this.pick(undefined, undefined)
    this.partIfIdle(slot)
  }

  /**
   * The node's open requests go to other nodes as well, if there are any. Its session stays open,
   * and gets requests again when the node is back.
   */
  private nodeCutOff(slot: Slot, isCutOff: boolean): void {
    slot.cutOff = isCutOff
    if (slot.state !== 'open' || slot.leaving) return
    if (isCutOff) {
      this.shun(slot)
      this.events.doubtful()
    } else {
      this.shunned = this.shunned.filter((other) => other !== slot)
      this.open.push(slot)
      this.events.opened()
    }
  }

  private shun(slot: Slot): void {
    this.open = this.open.filter((other) => other !== slot)
    if (!this.shunned.includes(slot)) this.shunned.push(slot)
  }

  /** Closes the session of a node that stops if it owes no answers and another session is open. */
  private partIfIdle(slot: Slot): void {
    if (slot.leaving && !isAwaited(slot) && this.open.length > 0) this.fail(slot, LEAVING)
  }

  /** Gives up on a session that did not report its end by itself. */
  private fail(slot: Slot, reason: string): void {
    const { session } = slot
    this.retire(slot, reason)
    session?.close()
  }

  /** The session has ended: dial again after a while. */
  private retire(slot: Slot, reason: string, isForeign = false): void {
    if (this.closed) return
    const wasOpen = slot.state !== 'opening'
    slot.isForeign = isForeign
    this.open = this.open.filter((other) => other !== slot)
    this.silent.delete(slot)
    this.shunned = this.shunned.filter((other) => other !== slot)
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
      else this.slots.delete(slot.address)
    })
    // Those that were dialled first may be gone for ever.
    if (this.open.length === 0) this.dialOthers(wasOpen ? REPLACEMENTS_AT_ONCE : 1)
    if (isForeign) this.events.foreign()
  }

  /** Dials up to `count` addresses that are not being tried: seeds first, then any known node. */
  private dialOthers(count: number): void {
    let dialled = 0
    for (const address of [...this.slots.keys(), ...this.events.addresses()]) {
      if (this.prepare(address) && ++dialled === count) return
    }
  }
}

/** Whether any request waits for a response of this node. */
function isAwaited({ outstanding, longPolls }: SessionSlot): boolean {
  return outstanding + longPolls > 0
}
