/**
 * The manifest of a release package is its `package.json`. It names the release, and the cluster
 * versions that its nodes can run at:
 *
 *     { "name": "ringkv", "version": "0.16.0", "clusterVersions": { "oldest": 14, "newest": 15 } }
 */
import { z } from 'zod'
import { OLDEST_SERVED, RELEASE } from '../../base/release.ts'
import { VERSION } from '../../base/version.ts'

/** deploy/host/inspect.sh reads this file too. */
export const MANIFEST_FILE = 'package.json'

/** What a package or an installation contains. */
export interface Build {
  /** The version that its nodes report. */
  readonly release: string
  /** The oldest cluster version that it serves. It migrates an older cluster. */
  readonly oldest: number
  /** The newest cluster version that it supports. */
  readonly newest: number
}

/** @internal What `npm run package` adds to the `package.json` of the checkout. */
export const OWN_MANIFEST = {
  version: VERSION,
  clusterVersions: { oldest: OLDEST_SERVED, newest: RELEASE.supported.newest },
}

const manifestSchema = z.object({
  name: z.literal('ringkv'),
  version: z.string(),
  clusterVersions: z.object({ oldest: z.number(), newest: z.number() }).optional(),
})

/** Undefined unless the text is the manifest of a release package. */
export function buildIn(text: string): Build | undefined {
  let manifest: z.output<typeof manifestSchema>
  try {
    manifest = manifestSchema.parse(JSON.parse(text))
  } catch {
    return undefined
  }
  const { version: release, clusterVersions = unstatedVersionsOf(release) } = manifest
  return clusterVersions && { release, ...clusterVersions }
}

/**
 * The packages up to 0.15 state no cluster versions. Release 0.N serves versions 1 to N, except
 * that 0.15 added none.
 */
function unstatedVersionsOf(release: string): Omit<Build, 'release'> | undefined {
  const minor = Number(/^0\.(\d+)\./.exec(release)?.[1])
  return minor <= 15 ? { oldest: 1, newest: Math.min(minor, 14) } : undefined
}
