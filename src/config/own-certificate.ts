/**
 * Locates the certificate that a node obtained with a join token and stored in its data directory.
 * Later starts use it automatically.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Source } from './load.ts'
import { path, yesOrNo } from './value-schemas.ts'

export const OWN_CERTIFICATE_DIRECTORY = 'tls'

/** Setting any of these explicitly disables the automatic lookup. */
const FILES = ['tlsCa', 'tlsCert', 'tlsKey']

/** The TLS settings for the files in this directory. */
export function ownCertificate(data: string) {
  const folder = join(data, OWN_CERTIFICATE_DIRECTORY)
  return {
    tlsCa: join(folder, 'ca.crt'),
    tlsCert: join(folder, 'node.crt'),
    tlsKey: join(folder, 'node.key'),
  }
}

/** The settings that the data directory adds to the other sources; undefined if there are none. */
export function settingsOfDirectory(sources: readonly Source[]): Source | undefined {
  const given = (key: string) => sources.find(({ settings }) => settings[key] !== undefined)
  const { data } = path.safeParse(given('data')?.settings['data'])
  const isInsecure =
    yesOrNo.safeParse(given('insecure')?.settings['insecure'] ?? false).data !== false
  const isExplicit = isInsecure || FILES.some((key) => given(key) !== undefined)
  if (data === undefined || isExplicit) return undefined
  const settings = ownCertificate(data)
  if (!existsSync(settings.tlsCert)) return undefined
  return { settings, nameOf: (keys) => keys.join('.'), placeOf: () => join(data, 'tls') }
}
