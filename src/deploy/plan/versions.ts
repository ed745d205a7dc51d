/**
 * The check of versions that precedes every installation. The version in the topology or on the
 * command line is only a label, which names a directory on the hosts. What a package or such a
 * directory contains is read from its manifest.
 */
import { RELEASE, type ClusterVersion } from '../../base/release.ts'
import { VERSION } from '../../base/version.ts'
import type { Build } from './manifest.ts'
import { PlanError } from './plan-error.ts'

/** The last release that serves every earlier cluster version, and the version that it reaches. */
const LAST_SERVING_ALL = { software: '0.15.0', number: 14 }

export type ReachedVersion = Pick<ClusterVersion, 'number' | 'software'>

/**
 * Whether the label is a number of RingKV's own series. Any other, such as `0.14.0-mine`, may stand
 * for any build.
 */
export function namesRelease(label: string): boolean {
  return /^\d+\.\d+\.\d+$/.test(label) && label.split('.')[0] === VERSION.split('.')[0]
}

/** Whether the label names one release, and the build is another. */
export function isMislabeled(label: string, build: Build | undefined): build is Build {
  return build !== undefined && namesRelease(label) && numberOf(build.release) !== label
}

export function mislabeledText(label: string, { release }: Build): string {
  return (
    `what is installed as ${label} is RingKV ${release}; ` +
    `"ringkv-deploy upgrade ${label}" replaces it, given the right archive`
  )
}

export interface VersionChange {
  readonly label: string
  /** Undefined if its manifest does not tell. */
  readonly build: Build | undefined
  /** The package that contains the build; undefined if the hosts have it. */
  readonly file?: string | undefined
  /** The cluster version, according to the cluster and to each data directory. */
  readonly reached: readonly (ReachedVersion | undefined)[]
  /** Whether the build may migrate a cluster that it does not serve, as no old node will run. */
  readonly mayMigrate?: boolean
  /** If nodes join: the members. Only `upgrade` may bring another release into a cluster. */
  readonly members?: readonly { readonly version: string; readonly isUp: boolean }[]
}

/** Throws `PlanError` unless nodes may start with this build. */
export function checkVersions(change: VersionChange): void {
  const { label, build, file, reached, mayMigrate = false, members = [] } = change
  if (file !== undefined && isMislabeled(label, build)) {
    throw new PlanError(
      `${file} contains RingKV ${build.release}, not ${label}; specify the right archive with ` +
        `--package, or give a build of your own a version such as ${numberOf(build.release)}-mine`,
    )
  }
  const release = build?.release ?? (namesRelease(label) ? label : undefined)
  // During an upgrade, either of its releases will do.
  const isNew = members.every(({ version }) => numberOf(version) !== numberOf(release ?? version))
  const other = members.find(({ isUp }) => isUp)?.version
  if (isNew && other !== undefined) {
    throw new PlanError(
      `the cluster runs version ${other}, but new nodes would run ${release}; ` +
        `set the version in the topology to ${other}`,
    )
  }
  const [newest] = reached.flatMap((each) => each ?? []).sort((a, b) => b.number - a.number)
  if (build === undefined || newest === undefined) return
  if (newest.number > build.newest) {
    throw new PlanError(
      `RingKV ${build.release} supports cluster versions up to ${build.newest}, but the cluster is ` +
        `at version ${newest.number}, which cannot be lowered; use ${newest.software} or newer`,
    )
  }
  if (newest.number < build.oldest && !mayMigrate) {
    throw new PlanError(
      `the cluster is at version ${newest.number}, and RingKV ${build.release} runs beside other ` +
        `releases only from version ${build.oldest} on; nothing was changed. Either\n` +
        `- first upgrade to ${stepsOf(newest.number, build.oldest)} with --finalize, while the cluster serves; or\n` +
        `- run "ringkv-deploy upgrade ${label} --stop-all", which stops the whole cluster and has no rollback`,
    )
  }
}

/** The releases whose rolling upgrades lead from one cluster version to another. */
function stepsOf(from: number, to: number): string {
  const { software, number } = LAST_SERVING_ALL
  const later = RELEASE.versions.slice(Math.max(from, number), to).map((row) => row.software)
  return (from < number ? [software, ...later] : later).join(' and then to ')
}

/** A release without the suffix of a modified build. */
function numberOf(release: string): string {
  return release.replace(/[-+].*/, '')
}
