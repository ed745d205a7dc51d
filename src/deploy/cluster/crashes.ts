/**
 * Detects nodes that crash while a command waits for them. systemd restarts such a node forever, so
 * the cluster alone would only show that it is not ready.
 */
import { systemClock } from '../../base/clock.ts'
import { settleInParallel } from '../../base/parallel.ts'
import type { Remote } from '../remote/ssh.ts'
import type { Host, Node } from '../topology/topology.ts'
import { hasCrashed, journalOf, lastFailureIn, unitsOn, type Unit, type Units } from './units.ts'
import { until, type Waiter } from './waiting.ts'

/** Minimum time between two checks of a waiter, each of which runs a command on every host. */
const CHECK_INTERVAL_MS = 1000
/** Time for which nodes are watched after their first report to systemd, unless all are ready. */
const START_WATCH_MS = 10_000
/** Time that a node may take for that report, as when a busy host is loading it. */
const SILENT_WATCH_MS = 60_000

interface Connections {
  readonly remote: Remote
  readonly parallel: number
}

export class CrashWatch {
  private readonly connections: Connections
  private readonly hosts: readonly Host[]
  /** Each unit as it was first seen. */
  private readonly first = new Map<string, Unit>()

  /** @param hosts the hosts, each with only the nodes to watch */
  constructor(connections: Connections, hosts: readonly Host[]) {
    this.connections = connections
    this.hosts = hosts
  }

  /**
   * Returns the units of the hosts that respond.
   * @throws Error with the failure of each host's first crashed node
   */
  async check(): Promise<Units> {
    const { remote, parallel } = this.connections
    const results = await settleInParallel(this.hosts, parallel, (host) => unitsOn(remote, host))
    const units = new Map(
      results.flatMap((result) => (result.status === 'fulfilled' ? [...result.value] : [])),
    )
    for (const [address, unit] of units) if (!this.first.has(address)) this.first.set(address, unit)
    const isCrashed = ({ address }: Node): boolean =>
      units.has(address) && hasCrashed(units.get(address)!, this.first.get(address)!)
    const failures: string[] = []
    for (const host of this.hosts) {
      const [node, ...others] = host.nodes.filter(isCrashed)
      if (node === undefined) continue
      const journal = await journalOf(remote, host, node).catch(() => '')
      const addresses = others.map(({ address }) => address)
      failures.push(crashText(node.address, addresses, journal))
    }
    if (failures.length === 0) return units
    const advice = 'see "ringkv-deploy logs", fix the cause and run this command again'
    throw new Error([...failures, advice].join('\n'))
  }
}

/** @param others further nodes of the host that have crashed */
export function crashText(address: string, others: readonly string[], journal: string): string {
  const more = others.length === 0 ? '' : `\nalso failed: ${others.join(', ')}`
  return `${address} failed: ${lastFailureIn(journal)}${more}`
}

/** A waiter that also ends the wait as soon as one of the hosts' nodes crashes. */
export function watchingCrashes(session: Waiter & Connections, hosts: readonly Host[]): Waiter {
  const watch = new CrashWatch(session, hosts)
  let nextAtMs = 0
  return {
    notify: session.notify,
    throwIfAborted: () => session.throwIfAborted(),
    async throwIfFailed() {
      if (systemClock.monotonicMs() < nextAtMs) return
      await watch.check()
      nextAtMs = systemClock.monotonicMs() + CHECK_INTERVAL_MS
    },
  }
}

/** Fails if a node crashes. A node that is only waiting, as for its peers, is reported instead. */
export async function awaitStart(
  session: Waiter & Connections,
  hosts: readonly Host[],
): Promise<void> {
  const watch = new CrashWatch(session, hosts)
  const startedAt = systemClock.monotonicMs()
  let [watchUntil, wereSilent] = [0, Infinity]
  await until(session, async () => {
    const unready = [...(await watch.check())].filter(([, { state }]) => state !== 'ready')
    if (unready.length === 0) return ''
    const silent = unready.filter(([, { state, status }]) => status === '' || state === 'stopping')
    const now = systemClock.monotonicMs()
    if (silent.length < wereSilent) watchUntil = now + START_WATCH_MS
    wereSilent = silent.length
    if (now < watchUntil || (wereSilent > 0 && now < startedAt + SILENT_WATCH_MS)) {
      return 'waiting for the nodes to become ready'
    }
    for (const [address] of unready) session.notify(`${address} is running but not ready yet`)
    session.notify('run "ringkv-deploy status" to follow the start')
    return ''
  })
}
