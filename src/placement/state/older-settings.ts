/** The cluster-wide settings that each cluster version has, and their defaults there. */
import { DEFAULT_SETTINGS, type Settings } from './settings.ts'

/** The cluster version that introduced each setting that the first release lacks. */
const GATES: ReadonlyMap<string, number> = new Map<keyof Settings, number>([
  ['allowSharedDomains', 5],
  ['reservationMaxMs', 7],
  ['splitMinBytes', 9],
  ['splitMaxBytes', 9],
  ['loadSplitReplicas', 9],
  ['scatterWidth', 9],
  ['spreadLeaders', 12],
  ['rebalancePaused', 13],
  ['snapshotRate', 13],
])

/** The cluster version below which a change of the setting is rejected. */
export function versionOfSetting(name: string): number {
  return GATES.get(name) ?? 1
}

/** The defaults of cluster version 11. A setting that a snapshot omits has this value. */
export const IMPLIED_SETTINGS: Settings = Object.freeze({
  ...DEFAULT_SETTINGS,
  splitMinBytes: 256 * 2 ** 20,
})

const FIRST_DEFAULTS: Settings = Object.freeze({
  ...IMPLIED_SETTINGS,
  transactionParticipants: 64,
})

/** The defaults at a cluster version. They are replicated state, so older ones never change. */
export function defaultSettingsAt(version: number): Settings {
  if (version < 11) return FIRST_DEFAULTS
  return version < 12 ? IMPLIED_SETTINGS : DEFAULT_SETTINGS
}

/**
 * The settings after the cluster version has risen; undefined if they stay. A setting that has its
 * former default gets the new one, as far as `splitMaxBytes` allows.
 */
export function upgradedSettings(
  settings: Settings,
  from: number,
  to: number,
): Settings | undefined {
  const [before, after] = [defaultSettingsAt(from), defaultSettingsAt(to)]
  const names = (Object.keys(after) as (keyof Settings)[]).filter((name) => {
    return before[name] !== after[name] && settings[name] === before[name]
  })
  if (names.length === 0) return undefined
  const raised = { ...settings, ...Object.fromEntries(names.map((name) => [name, after[name]])) }
  return { ...raised, splitMinBytes: Math.min(raised.splitMinBytes, raised.splitMaxBytes) }
}

/**
 * The settings as a snapshot stores them. One that an earlier release lacks is omitted while it has
 * its implied value, so that the members of a mixed placement group write the same bytes.
 */
export function storedSettings(settings: Settings): Partial<Settings> {
  const isStored = ([name, value]: [string, unknown]): boolean =>
    !GATES.has(name) || value !== IMPLIED_SETTINGS[name as keyof Settings]
  return Object.fromEntries(Object.entries(settings).filter(isStored))
}
