/**
 * Finds the peers that exchange heartbeats with this node, but accept no new connection from it, as
 * behind a new firewall rule. The failure detector misses that, because heartbeats use permanent
 * streams, while requests and calls are dialed on demand.
 *
 * A failed dial marks the peer. Requests then avoid it and dial no more, so a probe on a new
 * connection finds out when the fault has ended.
 *
 * A dead peer still counts as reachable until the failure detector times out. A failed probe thus
 * counts toward a report only if a heartbeat has shown the peer to run since the previous one.
 */
import type { NodeId } from '../../../base/ids.ts'
import { messageOf } from '../../../base/message-of.ts'
import type { NodeEnvironment } from '../context/environment.ts'

/** Consecutive failed probes after which the fault is reported. A peer may just be restarting. */
const REPORTED_FAILURES = 3

export interface DialMonitorOptions extends Pick<NodeEnvironment, 'log'> {
  /** Whether heartbeats pass in both directions. */
  readonly isReachable: (peer: NodeId) => boolean
  /** Changes with each heartbeat of the peer that confirms one of this node. */
  readonly echoOf: (peer: NodeId) => number
  /** A peer that is stopping accepts no new connections, which is no fault. */
  readonly isStopping: (peer: NodeId) => boolean
  readonly addressOf: (peer: NodeId) => string | undefined
  /** Rejects unless the peer accepts a new connection at the address. */
  readonly probe: (peer: NodeId, address: string) => Promise<unknown>
}

export interface DialFault {
  readonly peer: NodeId
  readonly address: string
  readonly reason: string
}

interface Marked {
  failures: number
  /** The peer's echo at the last failure. */
  echo: number
  isProbing: boolean
  /** Undefined until the fault is reported. */
  fault: DialFault | undefined
}

export class DialMonitor {
  private readonly options: DialMonitorOptions
  private readonly marked = new Map<NodeId, Marked>()

  constructor(options: DialMonitorOptions) {
    this.options = options
  }

  /** The faults that have lasted long enough to report them. */
  get faults(): DialFault[] {
    return [...this.marked.values()].flatMap(({ fault }) => fault ?? [])
  }

  dialFailed(peer: NodeId): void {
    if (this.marked.has(peer) || !this.options.isReachable(peer)) return
    const echo = this.options.echoOf(peer)
    this.marked.set(peer, { failures: 0, echo, isProbing: false, fault: undefined })
  }

  /** Whether a dial has failed, and no probe has succeeded since. */
  isFailing(peer: NodeId): boolean {
    return this.marked.has(peer)
  }

  everySecond(): void {
    const { isReachable, isStopping, addressOf } = this.options
    for (const [peer, marked] of this.marked) {
      const address = addressOf(peer)
      // The failure detector reports an unreachable peer.
      if (address === undefined || !isReachable(peer)) this.marked.delete(peer)
      else if (!marked.isProbing && !isStopping(peer)) void this.probe(peer, address, marked)
    }
  }

  private async probe(peer: NodeId, address: string, marked: Marked): Promise<void> {
    const { probe, echoOf, log } = this.options
    marked.isProbing = true
    const reason = await probe(peer, address).then(() => undefined, messageOf)
    marked.isProbing = false
    if (this.marked.get(peer) !== marked) return
    if (reason === undefined) {
      this.marked.delete(peer)
      if (marked.fault !== undefined)
        log('info', 'a peer accepts new connections again', { peerNode: peer, address })
    } else if (echoOf(peer) !== marked.echo) {
      marked.echo = echoOf(peer)
      if (++marked.failures < REPORTED_FAILURES) return
      if (marked.fault === undefined)
        log('warn', 'a running peer accepts no new connection', { peerNode: peer, address, reason })
      marked.fault = { peer, address, reason }
    }
  }
}
