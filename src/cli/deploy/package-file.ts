/** Locates and verifies the release package that is installed on the hosts. */
import { createHash } from 'node:crypto'
import { createReadStream, existsSync, readFileSync } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import type { CliCommand } from '../common/command.ts'
import type { Package } from '../../deploy/plan/deploy-plan.ts'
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
export function packageOf({ topology }: DeploySession, flags: PackageFlags): Promise<Package> {
  return packageIn(flags.package ?? packageName(topology.cluster.version))
}

/** Throws if the file is missing or does not match the `.sha256` file next to it. */
export async function packageIn(file: string): Promise<Package> {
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
  return { file, sha256 }
}
