/**
 * The check of versions that precedes every installation. The version in the topology or on the
 * command line is only a label, which names a directory on the hosts. What a package or such a
 * directory contains is read from its files.
 */
import type { ClusterVersion } from '../../base/release.ts'
import { VERSION } from '../../base/version.ts'
import { PlanError } from './plan-error.ts'

/** What a package or an installation contains. */
export interface Build {
  /** The version that its nodes report. */
  readonly release: string
  /** The newest cluster version that it supports. */
  readonly newest: number
}

export type ReachedVersion = Pick<ClusterVersion, 'number' | 'software'>

/** The files that define a build, in every release. deploy/host/inspect.sh reads them too. */
export const BUILD_FILES = ['dist/base/release.js', 'dist/base/version.js']

/** @param text the contents of `BUILD_FILES`; undefined if they name no release */
export function buildIn(text: string): Build | undefined {
  const release = /\bVERSION = ["']([^"']+)["']/.exec(text)?.[1]
  // The first release has no table of cluster versions.
  const newest = text.match(/\bsoftware: ["']/g)?.length ?? 1
  return release === undefined ? undefined : { release, newest }
}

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
  /** Undefined if its files do not tell. */
  readonly build: Build | undefined
  /** The package that contains the build; undefined if the hosts have it. */
  readonly file?: string | undefined
  /** The cluster version, according to the cluster and to each data directory. */
  readonly reached: readonly (ReachedVersion | undefined)[]
  /** If nodes join: the members. Only `upgrade` may bring another release into a cluster. */
  readonly members?: readonly { readonly version: string; readonly isUp: boolean }[]
}

/** Throws `PlanError` unless nodes may start with this build. */
export function checkVersions({ label, build, file, reached, members = [] }: VersionChange): void {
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
  if (build !== undefined && newest !== undefined && newest.number > build.newest) {
    throw new PlanError(
      `RingKV ${build.release} supports cluster versions up to ${build.newest}, but the cluster is ` +
        `at version ${newest.number}, which cannot be lowered; use ${newest.software} or newer`,
    )
  }
}

/** A release without the suffix of a modified build. */
function numberOf(release: string): string {
  return release.replace(/[-+].*/, '')
}
