/**
 * Sends interactive transactions through the followers of a leader that is short of CPU. Decoding,
 * authorizing and coordinating them is a large part of its work, which any node can do. One
 * follower takes the commits with several leaders, and another the rest, so that the leaders get
 * few, large frames.
 *
 * It costs a hop, so it starts only while the leader is saturated and the follower has room. It
 * lasts while the leader is busy: the added work uses up that room.
 */
import { keyOfBytes } from '../../base/ids.ts'
import { wire } from '../../net/wire/protobuf.ts'
import type { Call } from './call.ts'
import type { Routes } from './routes.ts'
import type { SessionPool, SessionSlot } from './session-pool.ts'

const { CPU_STATE_SPARE, CPU_STATE_BUSY, CPU_STATE_SATURATED } = wire.CpuState

/**
 * A follower's request window does not see the leader's backlog. Calls therefore go to the leader
 * while the follower has this many, or while a sampled one has used this share of its timeout.
 */
const OUTSTANDING_MAX = 256
const WAIT_SHARE_MAX = 0.1
/** The shares below are moving averages over about this many requests. */
const AVERAGED_REQUESTS = 128
/** With more reservations among the requests, a hop would only delay hot keys. */
const RESERVATION_SHARE_MAX = 0.1
/** If fewer commits have several leaders, the followers' CPU is left for spreading and splits. */
const CROSSING_SHARE_MIN = 0.2
/** Milliseconds for which a leader may have room, as it has during a pause of another node. */
const LULL_MS_MAX = 10_000

interface Relief {
  /** The followers that have had room while the leader was saturated. */
  readonly gateways: Map<SessionSlot, Gateway>
  untilMs: number
}

interface Gateway {
  readonly slot: SessionSlot
  sample?: { readonly call: Call; readonly lateAtMs: number }
}

export class FollowerGateways {
  private readonly routes: Routes
  private readonly pool: SessionPool
  private readonly byLeader = new WeakMap<SessionSlot, Relief>()
  private reservationShare = 0
  private crossingShare = 0

  constructor(routes: Routes, pool: SessionPool) {
    this.routes = routes
    this.pool = pool
  }

  /** The session for the first send of a call whose key `leader` leads. */
  pick(call: Call, leader: SessionSlot, nowMs: number): SessionSlot {
    const { commit, batchGet, reserve } = call.request
    if (!commit && !reserve && batchGet?.inTransaction !== true) return leader
    const relief = this.reliefOf(leader, nowMs)
    if (relief === undefined) return leader
    const crosses = this.hasOtherLeader(call, leader)
    if (!this.suitsWorkload(call, crosses) || reserve) return leader
    // A single follower takes all commits, and the leader keeps the reads.
    const [first, second = commit ? first : undefined] = this.gatewaysOf(call, leader, relief)
    const gateway = crosses ? first : second
    if (gateway === undefined || gateway.slot.outstanding >= OUTSTANDING_MAX) return leader
    if (gateway.sample === undefined || gateway.sample.call.finished) {
      gateway.sample = { call, lateAtMs: nowMs + (call.deadlineMs - nowMs) * WAIT_SHARE_MAX }
    }
    return nowMs < gateway.sample.lateAtMs ? gateway.slot : leader
  }

  private reliefOf(leader: SessionSlot, nowMs: number): Relief | undefined {
    let relief = this.byLeader.get(leader)
    if (relief === undefined || nowMs > relief.untilMs) {
      this.byLeader.delete(leader)
      if (!isSaturated(leader)) return undefined
      relief = { gateways: new Map(), untilMs: 0 }
      this.byLeader.set(leader, relief)
    }
    if (isSaturated(leader) || leader.cpuState === CPU_STATE_BUSY)
      relief.untilMs = nowMs + LULL_MS_MAX
    return relief
  }

  /** Undefined unless the call is a commit that writes. */
  private hasOtherLeader({ keys }: Call, { address }: SessionSlot): boolean | undefined {
    return keys?.some(
      ({ keyspace, key }) => this.routes.addressOf(keyspace, keyOfBytes(key)) !== address,
    )
  }

  /** Adds the call to the averages. */
  private suitsWorkload({ request }: Call, crosses: boolean | undefined): boolean {
    this.reservationShare = averaged(this.reservationShare, request.reserve != null)
    if (crosses !== undefined) this.crossingShare = averaged(this.crossingShare, crosses)
    return (
      this.reservationShare <= RESERVATION_SHARE_MAX && this.crossingShare >= CROSSING_SHARE_MIN
    )
  }

  private gatewaysOf(
    { keyspace, key }: Call,
    leader: SessionSlot,
    { gateways }: Relief,
  ): Gateway[] {
    const { pool, routes } = this
    const followers = routes.replicasOf(keyspace, key).filter((address) => !routes.leads(address))
    return followers.flatMap((address) => {
      pool.prepare(address)
      const slot = pool.connected(address)
      if (slot === undefined || !pool.isInUse(slot)) return []
      const hasRoom = slot.cpuState === CPU_STATE_SPARE
      if (hasRoom && isSaturated(leader) && !gateways.has(slot)) gateways.set(slot, { slot })
      const keepsUp = slot.cpuState === CPU_STATE_BUSY || (isSaturated(slot) && isSaturated(leader))
      return hasRoom || keepsUp ? (gateways.get(slot) ?? []) : []
    })
  }
}

function isSaturated({ cpuState }: SessionSlot): boolean {
  return cpuState === CPU_STATE_SATURATED
}

function averaged(share: number, isCounted: boolean): number {
  return share + (Number(isCounted) - share) / AVERAGED_REQUESTS
}
