/** Determines the oldest glibc on which a node runs, from the storage engine's binary. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'

/** The build that hosts load. The npm package contains it on every platform. */
const ENGINE_BINARY = 'prebuilds/linux-x64/rocksdb-native.node'

let needed: string | undefined

/** For example `2.34`. No other binary of the release package needs a newer one. */
export function engineGlibc(): string {
  const folder = dirname(createRequire(import.meta.url).resolve('rocksdb-native'))
  return (needed ??= glibcNeededBy(readFileSync(join(folder, ENGINE_BINARY))))
}

/** The newest glibc symbol version that an ELF file names in its string table. */
export function glibcNeededBy(binary: Buffer): string {
  const versions = binary.toString('latin1').matchAll(/\0GLIBC_2\.(\d+)(?=[.\0])/g)
  return `2.${Math.max(0, ...[...versions].map(([, minor]) => Number(minor)))}`
}
