/**
 * The Admin RPCs for cluster-wide settings. Changes are proposed to placement, and the listing
 * comes from this node's view.
 */
import { invalid, RingKvError } from '../../../base/errors.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  DEFAULT_SETTINGS,
  lifetimeProblem,
  settingBounds,
  settingsProblem,
  splitSizeProblem,
} from '../../../placement/state/settings.ts'
import type { Node } from '../../node/node.ts'
import { PROPAGATION_TIMEOUT_MS } from './propose.ts'

export function listSettings(node: Node): wire.SettingInfo.$Properties[] {
  const { settings } = node.cluster.view
  return settingBounds().map(([name, [least, greatest]]) => {
    return { name, value: settings[name], initial: DEFAULT_SETTINGS[name], least, greatest }
  })
}

/**
 * Changes the given settings atomically. `plan` makes it a dry run.
 * @throws RingKvError INVALID_ARGUMENT, naming the setting, the value and the bounds
 */
export async function changeSettings(
  node: Node,
  { settings: requested, plan }: wire.ChangeSettingsRequest,
): Promise<wire.ChangeSettingsResponse.$Properties> {
  const values = Object.fromEntries(requested.map(({ name, value }) => [name ?? '', value ?? 0]))
  const { settings: before } = node.cluster.view
  const after = { ...before, ...values }
  const problem =
    problemOf(values) ??
    lifetimeProblem(after, node.cluster.view.keyspaces()) ??
    splitSizeProblem(after)
  if (problem !== undefined) throw invalid(problem)
  const changes = settingBounds().flatMap(([name]) => {
    const [from, to] = [before[name], values[name] ?? before[name]]
    return from === to ? [] : [{ name, from, to }]
  })
  if (plan) return { changes }
  // Propose every requested value, not only those that differ: this node's view may be stale.
  const reply = await node.membership.placement.propose({ kind: 'set-settings', changes: values })
  if (reply.kind === 'error') throw new RingKvError(reply.error, reply.message)
  const isApplied = (): boolean =>
    changes.every(({ name, to }) => node.cluster.view.settings[name] === to)
  await node.membership.placement.waitForMap(isApplied, PROPAGATION_TIMEOUT_MS)
  return { changes }
}

function problemOf(values: Readonly<Record<string, number>>): string | undefined {
  if (Object.keys(values).length === 0) return 'specify at least one setting to change'
  if ('clockShiftMs' in values) {
    return 'clockShiftMs is derived from the timestamps in the logs: see "kvctl clock adopt"'
  }
  return settingsProblem(values)
}
