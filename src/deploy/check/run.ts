/** Runs the preflight checks: collects facts from all hosts and evaluates them. Changes nothing. */
import { lowerMedian } from '../../base/median.ts'
import { systemClock } from '../../base/clock.ts'
import { messageOf } from '../../base/message-of.ts'
import { settleInParallel } from '../../base/parallel.ts'
import type { Remote } from '../remote/ssh.ts'
import { nodesOf, portsOf, type Host, type Topology } from '../topology/topology.ts'
import { Facts } from './facts.ts'
import { evaluateHost, evaluateReachability, type Finding } from './evaluate.ts'

const CLOCK_PROBES = 5

/** A host's facts and its clock offset from this machine. */
interface HostReport {
  readonly facts: Facts
  /** Undefined where `date` has no nanoseconds. */
  readonly aheadMs: number | undefined
}

/**
 * @param hosts the hosts of the topology to check
 * @param writes the number of small synchronous writes to time on each disk
 */
export async function checkHosts(
  remote: Remote,
  topology: Topology,
  hosts: readonly Host[],
  parallel: number,
  writes = 100,
): Promise<readonly Finding[]> {
  const reports = new Map<string, HostReport>()
  const results = await settleInParallel(hosts, parallel, async (host) => {
    const facts = await factsOf(remote, { hosts }, host, writes)
    reports.set(host.address, { facts, aheadMs: await clockAhead(remote, host) })
  })
  const failures = results.flatMap((result, index): Finding[] => {
    if (result.status === 'fulfilled') return []
    const text = messageOf(result.reason)
    // A table cell must be a single line.
    const onOneLine = text.replaceAll('\n', '; ')
    return [{ host: hosts[index]!.address, check: 'ssh', verdict: 'fail', text: onOneLine }]
  })
  const medianAheadMs =
    lowerMedian([...reports.values()].flatMap(({ aheadMs }) => aheadMs ?? [])) ?? 0
  const findings = hosts.flatMap((host) => {
    const report = reports.get(host.address)
    if (report === undefined) return []
    const offset = report.aheadMs === undefined ? undefined : report.aheadMs - medianAheadMs
    return evaluateHost(topology, host, report.facts, offset)
  })
  const facts = new Map([...reports].map(([host, report]) => [host, report.facts]))
  const reachable = hosts.filter(({ address }) => reports.has(address))
  return [...failures, ...findings, ...evaluateReachability({ hosts: reachable }, facts)]
}

async function factsOf(
  remote: Remote,
  { hosts }: Pick<Topology, 'hosts'>,
  host: Host,
  writes: number,
): Promise<Facts> {
  const peers = nodesOf({ hosts: hosts.filter((other) => other !== host) })
  const variables = {
    NODES: host.nodes.map((node) => portsOf(node).join(':')).join(' '),
    DATA: host.nodes.map(({ data }) => data).join(' '),
    PEERS: peers.map(({ address }) => address).join(' '),
    WRITES: `${writes}`,
  }
  return new Facts(await remote.run(host, { name: 'check', variables }))
}

/**
 * Estimates the clock offset with Cristian's algorithm over the open SSH connection. The probe with
 * the shortest round trip is used; the error is at most half of that round trip.
 */
async function clockAhead(remote: Remote, host: Host): Promise<number | undefined> {
  let best: { readonly tookMs: number; readonly aheadMs: number } | undefined
  for (let probe = 0; probe < CLOCK_PROBES; probe++) {
    const sentAt = systemClock.wallMicros()
    const text = await remote.run(host, { name: { command: 'date +%s%N' }, variables: {} })
    const receivedAt = systemClock.wallMicros()
    const nanos = Number(text)
    if (Number.isNaN(nanos)) return undefined
    const tookMs = (receivedAt - sentAt) / 1000
    const aheadMs = nanos / 1e6 - (sentAt + receivedAt) / 2000
    if (best === undefined || tookMs < best.tookMs) best = { tookMs, aheadMs }
  }
  return best?.aheadMs
}
