/** Locates and verifies the release package that is installed on the hosts. */
import { createHash } from 'node:crypto'
import { createReadStream, existsSync, readFileSync } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import type { CliCommand } from '../common/command.ts'
import type { Package } from '../../deploy/plan/deploy-plan.ts'
import { buildOfPackage } from '../../deploy/plan/package-build.ts'
import { namesRelease } from '../../deploy/plan/versions.ts'
import { usageError } from '../../base/exit.ts'
import type { DeploySession } from './session.ts'

export interface PackageFlags {
  readonly package?: string
}

export function withPackage(command: CliCommand): CliCommand {
  return command.option(
    '--package <file>',
    'release package to install (default: ringkv-VERSION-linux-x64.tar.gz)',
  )
}

/** The file name that `npm run package` produces. */
export function packageName(version: string): string {
  return `ringkv-${version}-linux-x64.tar.gz`
}

/** Returns the package for the topology's version. Throws like `packageIn`. */
export function packageOf(session: DeploySession, flags: PackageFlags): Promise<Package> {
  const { version } = session.topology.cluster
  return packageIn(session, flags.package ?? packageName(version), version)
}

/**
 * Throws if the file is missing or does not match the `.sha256` file next to it.
 * @param label the version under which it is to be installed
 */
export async function packageIn(
  session: DeploySession,
  file: string,
  label: string,
): Promise<Package> {
  if (!existsSync(file)) {
    throw usageError(`package ${file} not found; specify the package with --package`)
  }
  const hash = createHash('sha256')
  await pipeline(createReadStream(file), hash)
  const sha256 = hash.digest('hex')
  const checksumFile = `${file}.sha256`
  if (existsSync(checksumFile) && !readFileSync(checksumFile, 'utf8').startsWith(sha256)) {
    throw usageError(
      `${file} is corrupt: its checksum does not match ${checksumFile}; download it again`,
    )
  }
  const build = await buildOfPackage(file)
  if (build === undefined) session.warn(`the release in ${file} cannot be read, and is not checked`)
  else if (!namesRelease(label) && build.release !== label)
    session.notify(`version ${label} stands for RingKV ${build.release}, from ${file}`)
  return { file, sha256, build }
}
