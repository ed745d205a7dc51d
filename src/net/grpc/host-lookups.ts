/**
 * Host name lookups, shared by all connections of a process. A lookup can outlast a dial: it takes
 * 5 s when the first name server is down. It also cannot be canceled, and Node.js runs only two at
 * a time by default, so one lookup per redial would starve those of the application.
 *
 * A name therefore has at most one lookup in flight, whose result serves later dials while DNS is
 * slow or failing. Names whose last lookup was slow take turns, which leaves one thread free. While
 * DNS is fast, every dial gets a fresh result.
 */
import type { Clock, Scheduler } from '../../base/clock.ts'
import { realClock, realScheduler } from '../../base/real-time.ts'
import { inTime } from '../../base/sleep.ts'

/** A lookup is slow after this time, milliseconds. It is well below the timeout of a dial. */
const SLOW_MS = 1000
/** A slow name loses its turn if it is not dialed for this time, milliseconds. */
const TURN_MS = 5000
/** Number of names that are remembered. */
const NAMES_MAX = 4096

type Addresses = readonly string[]

interface Name {
  /** The result of the last successful lookup; undefined if the name does not exist. */
  addresses?: Addresses | undefined
  pending?: Promise<Addresses> | undefined
  /** Whether the last completed lookup was slow. */
  isSlow: boolean
  /** Monotonic time at which the last lookup began. */
  beganMs: number
  /** Monotonic time of the last dial. */
  dialedMs: number
}

export class HostLookups {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly scheduler: Pick<Scheduler, 'after'>
  private readonly names = new Map<string, Name>()

  constructor(clock: Pick<Clock, 'monotonicMs'>, scheduler: Pick<Scheduler, 'after'>) {
    this.clock = clock
    this.scheduler = scheduler
  }

  /** The IP addresses to dial. Calls `lookup` only if a new lookup is due. */
  async resolve(host: string, lookup: () => Promise<Addresses>): Promise<Addresses> {
    const name = this.nameOf(host)
    name.dialedMs = this.clock.monotonicMs()
    if (name.pending === undefined && (!name.isSlow || this.hasTurn(name))) this.begin(name, lookup)
    const { addresses, pending } = name
    if (addresses === undefined) {
      if (pending === undefined) throw new Error(`the last lookup of ${host} failed`)
      return pending
    }
    if (pending === undefined) return addresses
    const waitMs = Math.max(0, name.beganMs + SLOW_MS - name.dialedMs)
    return (await inTime(this.scheduler, waitMs, pending)) ?? addresses
  }

  private begin(name: Name, lookup: () => Promise<Addresses>): void {
    name.beganMs = name.dialedMs
    name.pending = lookup()
      .then(
        (addresses) => (name.addresses = addresses),
        (error: unknown) => {
          if ((error as NodeJS.ErrnoException).code === 'ENOTFOUND') name.addresses = undefined
          if (name.addresses === undefined) throw error
          return name.addresses
        },
      )
      .finally(() => {
        name.pending = undefined
        name.isSlow = this.clock.monotonicMs() - name.beganMs >= SLOW_MS
      })
  }

  /** Whether no slow lookup is in flight, and no other slow name has waited longer for one. */
  private hasTurn({ beganMs, dialedMs: nowMs }: Name): boolean {
    return ![...this.names.values()].some((other) =>
      other.pending === undefined
        ? other.isSlow && other.beganMs < beganMs && nowMs - other.dialedMs < TURN_MS
        : other.isSlow || nowMs - other.beganMs >= SLOW_MS,
    )
  }

  /** Evicts the least recently dialed name if there are too many. */
  private nameOf(host: string): Name {
    const name = this.names.get(host) ?? { isSlow: false, beganMs: 0, dialedMs: 0 }
    this.names.delete(host)
    this.names.set(host, name)
    if (this.names.size > NAMES_MAX) this.names.delete(this.names.keys().next().value!)
    return name
  }
}

export const hostLookups = new HostLookups(realClock, realScheduler)
