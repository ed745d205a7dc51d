/** Runs the preflight checks: collects facts from all hosts and evaluates them. Changes nothing. */
import { systemClock } from '../../base/clock.ts'
import { inParallel } from '../remote/parallel.ts'
import type { Remote } from '../remote/ssh.ts'
import { nodesOf, type Host, type Topology } from '../topology/topology.ts'
import { Facts } from './facts.ts'
import { judgeHost, judgeReach, type Finding } from './judge.ts'

const CLOCK_QUESTIONS = 5

/** A host's facts and its clock offset from this machine. */
interface Answer {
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
  const answers = new Map<string, Answer>()
  const results = await inParallel(hosts, parallel, async (host) => {
    const facts = await factsOf(remote, { hosts }, host, writes)
    answers.set(host.address, { facts, aheadMs: await clockAhead(remote, host) })
  })
  const failures = results.flatMap((result, index): Finding[] => {
    if (result.status === 'fulfilled') return []
    const text = result.reason instanceof Error ? result.reason.message : String(result.reason)
    // A table cell must be a single line.
    const onOneLine = text.replaceAll('\n', '; ')
    return [{ host: hosts[index]!.address, check: 'ssh', verdict: 'fail', text: onOneLine }]
  })
  const usual = median([...answers.values()].flatMap(({ aheadMs }) => aheadMs ?? []))
  const findings = hosts.flatMap((host) => {
    const answer = answers.get(host.address)
    if (answer === undefined) return []
    const offset = answer.aheadMs === undefined ? undefined : answer.aheadMs - usual
    return judgeHost(topology, host, answer.facts, offset)
  })
  const facts = new Map([...answers].map(([host, answer]) => [host, answer.facts]))
  const answering = hosts.filter(({ address }) => answers.has(address))
  return [...failures, ...findings, ...judgeReach({ hosts: answering }, facts)]
}

async function factsOf(
  remote: Remote,
  { hosts }: Pick<Topology, 'hosts'>,
  host: Host,
  writes: number,
): Promise<Facts> {
  const peers = nodesOf({ hosts: hosts.filter((other) => other !== host) })
  const variables = {
    NODES: host.nodes.map(({ port, http }) => `${port}:${http}`).join(' '),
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
  for (let question = 0; question < CLOCK_QUESTIONS; question++) {
    const asked = systemClock.wallMicros()
    const text = await remote.run(host, { name: { command: 'date +%s%N' }, variables: {} })
    const answered = systemClock.wallMicros()
    const nanos = Number(text)
    if (Number.isNaN(nanos)) return undefined
    const tookMs = (answered - asked) / 1000
    const aheadMs = nanos / 1e6 - (asked + answered) / 2000
    if (best === undefined || tookMs < best.tookMs) best = { tookMs, aheadMs }
  }
  return best?.aheadMs
}

function median(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[Math.floor((numbers.length - 1) / 2)] ?? 0
}
