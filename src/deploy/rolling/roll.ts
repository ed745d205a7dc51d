/**
 * The rolling restart: restarts one host at a time while the cluster stays available. The first
 * step whose nodes do not recover aborts the restart, leaving the remaining nodes untouched.
 */
import type { Units } from '../cluster/units.ts'
import type { Progress } from './progress.ts'
import { StepRestart, type RollOptions } from './restart.ts'
import { limitText, nodesText, stepsOf } from './steps.ts'
import { awaitView } from './view.ts'
import { hostOfAddress } from '../../base/address.ts'

/** The rolling restart was aborted at a step. */
export class RollError extends Error {
  override readonly name = 'RollError'
}

/**
 * @param progress the remaining work
 * @param units the current units of the remaining nodes
 * @throws RollError; another call resumes from the last saved progress
 */
export async function roll(options: RollOptions, progress: Progress, units: Units): Promise<void> {
  const { save, notify } = options
  const explained = new Set<string>()
  let current = progress
  for (let done = 1; current.left.length > 0; done++) {
    // Replicas and leaders move between the steps, so the remaining ones are planned again.
    const steps = stepsOf(current, units, await awaitView(options))
    const step = steps[0]!
    const name = nodesText(step.nodes)
    const host = hostOfAddress(step.nodes[0]!)
    if (step.limits.length > 0 && !explained.has(host)) {
      explained.add(host)
      notify(limitText(step))
    }
    const left = current.left.filter((address) => !step.nodes.includes(address))
    try {
      await new StepRestart(options, current, step.nodes).run()
    } catch (error) {
      const untouched = left.length === 0 ? '' : ` (${left.length} more not restarted)`
      throw new RollError(`${name}${untouched}: ${(error as Error).message}`, { cause: error })
    }
    current = { ...current, left, step: undefined }
    save(current)
    notify(`${name}: restarted and healthy (${done} of ${done + steps.length - 1})`)
  }
}
