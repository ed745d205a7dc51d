/**
 * What a node does when it hears of the cluster's version. It keeps it in its data directory, so
 * that older software does not start on that; and it ends if it does not speak it. Until then
 * nothing is lost: entries that it cannot evaluate stop it before it applies them.
 */
import type { Scheduler } from '../../base/clock.ts'
import { FatalError } from '../../base/errors.ts'
import { rangeProblem, type ClusterVersion, type Release } from '../../base/release.ts'
import { FULL_DISK_RETRY_MS, isDiskFull } from '../../storage/file-system.ts'

export interface SpokenVersionOptions {
  readonly release: Release
  readonly scheduler: Scheduler
  /** As of the newest map; undefined = no map is known here yet. */
  readonly present: () => ClusterVersion | undefined
  /** Keeps it durably, unless a newer one is kept. */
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
    const problem = rangeProblem(release.speaks, version)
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
