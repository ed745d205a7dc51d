/** Preflight checks that keep new nodes from starting on unsuitable hosts. */
import type { CliCommand } from '../common/command.ts'
import { checkHosts } from '../../deploy/check/run.ts'
import { PlanError } from '../../deploy/plan/plan-error.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import { isRunning } from '../../deploy/plan/host-state.ts'
import { hostsWith } from '../../deploy/plan/replacement.ts'
import { addressOf } from '../../deploy/topology/address.ts'
import type { Host } from '../../deploy/topology/topology.ts'
import type { DeploySession } from './session.ts'

export interface PreflightFlags {
  readonly check: boolean
}

/** One probe write shows that the disk is writable; `ringkv-deploy check` also measures latency. */
const WRITES = 1

export function withPreflight(command: CliCommand): CliCommand {
  return command.option(
    '--no-check',
    'continue even if the checks of "ringkv-deploy check" fail for a new node',
  )
}

/**
 * Checks the hosts of new nodes. Call before changing anything. Warnings are ignored.
 * @param hosts the hosts, each with only the nodes that are to be started
 * @throws PlanError with one line per failure: host, problem and remedy
 */
export async function runPreflight(
  { remote, topology, parallel }: DeploySession,
  hosts: readonly Host[],
  flags: PreflightFlags,
): Promise<void> {
  if (!flags.check || hosts.length === 0) return
  const states = [...(await inspectHosts(remote, hosts, parallel))].flatMap(([host, { nodes }]) =>
    [...nodes].map(([port, state]) => [addressOf(host, port), state] as const),
  )
  const running = new Set<string>(states.flatMap(([node, state]) => (isRunning(state) ? node : [])))
  const fresh = hostsWith(hosts, (address) => !running.has(address))
  if (fresh.length === 0) return
  // The other hosts are included so that clocks can be compared.
  const others = topology.hosts.filter(({ address }) => fresh.every((it) => it.address !== address))
  const findings = await checkHosts(remote, topology, [...fresh, ...others], parallel, WRITES)
  const isFresh = (host: string): boolean => fresh.some(({ address }) => address === host)
  // Also count failures on existing hosts whose firewall blocks a new host.
  const failures = findings.filter(({ host, verdict, callers = [] }) => {
    return verdict === 'fail' && [host, ...callers].some(isFresh)
  })
  if (failures.length === 0) return
  const lines = failures.map(({ host, check, text }) => `${host}: ${check}: ${text}`)
  const advice = 'nothing was changed; fix these problems and run the command again'
  throw new PlanError(['preflight checks failed on these hosts', ...lines, advice].join('\n'))
}
