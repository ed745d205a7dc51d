/** Compares a node's installed settings with the topology. */
import { isDeepStrictEqual } from 'node:util'
import { parse } from 'yaml'
import type { Node, Topology } from '../topology/topology.ts'
import type { NodeState } from './host-state.ts'
import { configOf, unitOf } from './node-files.ts'

export interface Difference {
  /** A setting of `kvd` or of the node's systemd unit. */
  readonly setting: string
  /** The installed value; undefined if it is unset and the default applies. */
  readonly now: unknown
  readonly wanted: unknown
}

/** Settings that only affect how a node bootstraps or joins. An existing member ignores them. */
const BOOTSTRAP_SETTINGS = ['nodeId', 'members', 'replicas', 'initialShards', 'join']

/** Also returns an empty list for a node that has no configuration yet. */
export function differences(
  topology: Topology,
  node: Node,
  { config, unit }: Pick<NodeState, 'config' | 'unit'>,
): readonly Difference[] {
  if (config === '') return []
  const now = { ...settingsIn(config), ...unitSettings(unit) }
  const wanted = {
    ...settingsIn(configOf(topology, node, { how: 'join' })),
    ...unitSettings(unitOf(topology, node)),
  }
  const names = [...new Set([...Object.keys(now), ...Object.keys(wanted)])]
  return names
    .filter(
      (name) => !BOOTSTRAP_SETTINGS.includes(name) && !isDeepStrictEqual(now[name], wanted[name]),
    )
    .map((setting) => ({ setting, now: now[setting], wanted: wanted[setting] }))
}

function settingsIn(config: string): Readonly<Record<string, unknown>> {
  return (parse(config) ?? {}) as Readonly<Record<string, unknown>>
}

function unitSettings(unit: string): Readonly<Record<string, unknown>> {
  return Object.fromEntries(
    unit.split('\n').flatMap((line) => {
      const cut = line.indexOf('=')
      return cut < 0 ? [] : [[line.slice(0, cut), line.slice(cut + 1)]]
    }),
  )
}
