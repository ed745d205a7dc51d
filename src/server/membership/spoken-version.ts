/**
 * Reacts to changes of the cluster version. A supported version is persisted in the data directory,
 * so that older software refuses to start on it. An unsupported version ends the process. Learning
 * of the version late is safe: a node stops at a log entry that it cannot evaluate, before it
 * applies it.
 */
import type { Scheduler } from '../../base/clock.ts'
import { FatalError } from '../../base/errors.ts'
import { rangeProblem, type ClusterVersion, type Release } from '../../base/release.ts'
import { FULL_DISK_RETRY_MS, isDiskFull } from '../../storage/file-system.ts'

export interface SpokenVersionOptions {
  readonly release: Release
  readonly scheduler: Scheduler
  /** The cluster version in the latest map; undefined while this node has no map. */
  readonly present: () => ClusterVersion | undefined
  /** Persists the version, unless a newer one is stored. */
  readonly keep: (version: ClusterVersion) => Promise<void>
  readonly fatal: (error: unknown) => void
}

export class SpokenVersion {
  private readonly options: SpokenVersionOptions
  private heard = 0

  constructor(options: SpokenVersionOptions) {
    this.options = options
  }

  mapChanged(): void {
    const { release, present, fatal } = this.options
    const version = present()
    if (version === undefined || version.number === this.heard) return
    this.heard = version.number
    const problem = rangeProblem(release.supported, version)
    if (problem === undefined) this.keep(version)
    else fatal(new FatalError('version-refused', problem))
  }

  private keep(version: ClusterVersion): void {
    const { keep, scheduler, fatal } = this.options
    keep(version).catch((error: unknown) => {
      if (isDiskFull(error)) scheduler.after(FULL_DISK_RETRY_MS, () => this.keep(version))
      else fatal(error)
    })
  }
}
