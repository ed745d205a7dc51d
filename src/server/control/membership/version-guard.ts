/**
 * Reacts to changes of the cluster version. A supported version is persisted in the data directory,
 * so that older software refuses to start on it. An unsupported version ends the process. Learning
 * of the version late is safe: a node stops at a log entry that it cannot evaluate, before it
 * applies it.
 */
import { FatalError } from '../../../base/errors.ts'
import { rangeProblem, type ClusterVersion } from '../../../base/release.ts'
import { FULL_DISK_RETRY_MS, isDiskFull } from '../../../storage/file-system.ts'
import type { NodeContext } from '../../common/context/node-context.ts'

export interface VersionGuardOptions extends Pick<NodeContext, 'release' | 'scheduler' | 'fatal'> {
  /** The cluster version in the latest map; undefined while this node has no map. */
  readonly currentVersion: () => ClusterVersion | undefined
  /** Persists the version, unless a newer one is stored. */
  readonly save: (version: ClusterVersion) => Promise<void>
}

export class VersionGuard {
  private readonly options: VersionGuardOptions
  private lastSeen = 0

  constructor(options: VersionGuardOptions) {
    this.options = options
  }

  mapChanged(): void {
    const { release, currentVersion, fatal } = this.options
    const version = currentVersion()
    if (version === undefined || version.number === this.lastSeen) return
    this.lastSeen = version.number
    const problem = rangeProblem(release.supported, version)
    if (problem === undefined) this.save(version)
    else fatal(new FatalError('version-refused', problem))
  }

  private save(version: ClusterVersion): void {
    const { save, scheduler, fatal } = this.options
    save(version).catch((error: unknown) => {
      if (isDiskFull(error)) scheduler.after(FULL_DISK_RETRY_MS, () => this.save(version))
      else fatal(error)
    })
  }
}
