/** Collects kvd's configuration from its flags, its environment and its file. */
import type { Config } from '../../config/config.ts'
import {
  resolveConfig,
  settingsOfEnvironment,
  settingsOfFile,
  settingsOfFlags,
  type Source,
} from '../../config/load.ts'
import { SETTINGS } from '../../config/names.ts'

/** The configuration sources, highest precedence first. */
export function givenSources(flags: { readonly config?: string }): readonly Source[] {
  const all = flags as Readonly<Record<string, unknown>>
  const settings: Record<string, unknown> = {}
  for (const { key } of SETTINGS) if (all[key] !== undefined) settings[key] = all[key]
  return [
    settingsOfFlags(settings),
    settingsOfEnvironment(process.env),
    ...(flags.config === undefined ? [] : [settingsOfFile(flags.config)]),
  ]
}

/**
 * Resolves only these settings. The addresses and TLS settings are neither required nor checked.
 */
export function partialConfig(
  sources: readonly Source[],
  keys: ReadonlySet<string>,
  ...defaults: readonly Source[]
): Config {
  const kept = sources.map((source) => {
    const entries = Object.entries(source.settings).filter(([key]) => keys.has(key))
    return { ...source, settings: Object.fromEntries(entries) }
  })
  return resolveConfig(...kept, settingsOfFlags({ insecure: true }), ...defaults)
}
