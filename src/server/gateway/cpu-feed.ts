/** Tells sessions how busy this node is, so that clients can relieve a leader of gateway work. */
import type { SessionRequester } from '../../net/session/request-handler.ts'
import { wire } from '../../net/wire/protobuf.ts'
import {
  hasCpuRoom,
  isBusy,
  isShortOfCpu,
  type CpuLoad,
} from '../../placement/scheduler/cpu-load.ts'

const { CPU_STATE_UNAVAILABLE, CPU_STATE_SPARE, CPU_STATE_BUSY, CPU_STATE_SATURATED } =
  wire.CpuState

/** Longer than one measurement, so that those of the followers cover the same load. */
const SATURATED_SECONDS = 5
/** The longest round trip to another replica at which a hop is short, in milliseconds. */
const HOP_MS_MAX = 5

type Subscriber = Pick<SessionRequester, 'notifyCpuState'>

export class CpuFeed {
  private readonly sessions = new Set<Subscriber>()
  private state: wire.CpuState = CPU_STATE_UNAVAILABLE
  private saturatedSeconds = 0

  add(session: Subscriber): void {
    this.sessions.add(session)
    session.notifyCpuState(this.state)
  }

  remove(session: Subscriber): void {
    this.sessions.delete(session)
  }

  /**
   * @param load undefined if it is unknown, or the node is unhealthy
   * @param hopMs the round trip to the farthest node with which it shares a shard
   */
  everySecond(load: CpuLoad | undefined, hopMs: number): void {
    // A leader that uses up its quota is throttled, even if its event loop still waits for events.
    this.saturatedSeconds = isShortOfCpu(load) ? this.saturatedSeconds + 1 : 0
    const state = this.stateOf(load, hopMs)
    if (state === this.state) return
    this.state = state
    for (const session of this.sessions) session.notifyCpuState(state)
  }

  private stateOf(load: CpuLoad | undefined, hopMs: number): wire.CpuState {
    if (this.saturatedSeconds >= SATURATED_SECONDS) return CPU_STATE_SATURATED
    if (isBusy(load)) return CPU_STATE_BUSY
    return hasCpuRoom(load) && hopMs <= HOP_MS_MAX ? CPU_STATE_SPARE : CPU_STATE_UNAVAILABLE
  }
}
