/** Executes plans and inspects the state of hosts. */
import { messageOf } from '../../base/message-of.ts'
import { settleInParallel } from '../../base/parallel.ts'
import type { Remote } from '../remote/ssh.ts'
import type { Host } from '../topology/topology.ts'
import { inspectScript, readHostState, type HostState } from './host-state.ts'
import type { Plan, Step } from './step.ts'

/** Steps failed on some hosts. The message has one line per host. */
export class ExecutionError extends Error {
  override readonly name = 'ExecutionError'
}

/** Throws `ExecutionError` if any host does not respond. */
export async function inspectHosts(
  remote: Remote,
  hosts: readonly Host[],
  parallel: number,
): Promise<ReadonlyMap<string, HostState>> {
  const results = await settleInParallel(hosts, parallel, async (host) => {
    return readHostState(await remote.run(host, inspectScript(host)), host)
  })
  return new Map(succeeded(hosts, results).map((state, index) => [hosts[index]!.address, state]))
}

/**
 * Executes a plan stage by stage. After a step fails, its host runs no further steps and no later
 * stage starts; the other hosts finish the current stage.
 * @param onStepDone called for every step that succeeds
 * @throws ExecutionError
 */
export async function execute(
  remote: Remote,
  plan: Plan,
  parallel: number,
  onStepDone: (step: Step) => void,
): Promise<void> {
  for (const stage of plan) {
    const hosts = [...new Set(stage.map(({ host }) => host))]
    const results = await settleInParallel(hosts, parallel, async (host) => {
      for (const step of stage.filter((each) => each.host === host)) {
        await executeStep(remote, step)
        onStepDone(step)
      }
    })
    succeeded(hosts, results)
  }
}

async function executeStep(remote: Remote, { host, title, script, file }: Step): Promise<void> {
  try {
    const sent = file === undefined ? {} : { PACKAGE: await remote.send(host, file) }
    await remote.run(host, { ...script, variables: { ...script.variables, ...sent } })
  } catch (error) {
    throw new Error(`${title}: ${messageOf(error)}`, { cause: error })
  }
}

function succeeded<Result>(
  hosts: readonly Host[],
  results: readonly PromiseSettledResult<Result>[],
): readonly Result[] {
  const failures = results.flatMap((result, index) =>
    result.status === 'fulfilled' ? [] : [`${hosts[index]!.address}: ${messageOf(result.reason)}`],
  )
  if (failures.length > 0) throw new ExecutionError(failures.join('\n'))
  return results.map((result) => (result as PromiseFulfilledResult<Result>).value)
}
