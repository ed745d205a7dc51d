/**
 * Tests whether kvd can run on this system by loading its native libraries. Importing them on an
 * unsupported system would end in a stack trace that does not name the cause.
 */
import { createRequire } from 'node:module'
import { printable } from '../../base/printable.ts'

const NATIVE_PACKAGES = ['rocksdb-native', '@node-rs/crc32', '@node-rs/xxhash']
const PLATFORMS = ['linux', 'darwin']
const ARCHITECTURES = ['x64', 'arm64']
const REQUIREMENTS = 'kvd needs Linux on x86-64 or arm64, with glibc 2.34 or later and libatomic'

export interface System {
  readonly platform: string
  readonly arch: string
  /** The version of glibc; undefined with another C library. */
  glibc(): string | undefined
  load(name: string): unknown
}

const THIS_SYSTEM: System = {
  platform: process.platform,
  arch: process.arch,
  glibc: () => {
    const report = process.report.getReport() as { header: { glibcVersionRuntime?: string } }
    return report.header.glibcVersionRuntime
  },
  load: createRequire(import.meta.url),
}

/** One line that says why kvd cannot run; undefined if it can. */
export function unsupportedBecause(system = THIS_SYSTEM): string | undefined {
  const cause = causeOn(system)
  return cause && `unsupported system: ${cause}; ${REQUIREMENTS}`
}

function causeOn(system: System): string | undefined {
  const { platform, arch } = system
  if (!PLATFORMS.includes(platform) || !ARCHITECTURES.includes(arch))
    return `it is ${platform} on ${arch}`
  for (const name of NATIVE_PACKAGES) {
    try {
      system.load(name)
    } catch (error) {
      return loadProblem(system, name, rootMessageOf(error))
    }
  }
  return undefined
}

function loadProblem(system: System, name: string, message: string): string {
  if (system.platform === 'linux') {
    const glibc = system.glibc()
    if (glibc === undefined) return 'its C library is not glibc (Alpine Linux has musl)'
    if (/\bGLIBC_[\d.]+' not found/.test(message)) return `it has glibc ${glibc}`
    if (message.startsWith('libatomic.so'))
      return 'libatomic is missing (install the package libatomic1 or libatomic)'
  }
  return `${name} cannot be loaded (${printable(message.split('\n')[0]!)})`
}

/** The message of the dynamic linker is that of the innermost cause. */
function rootMessageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  return error.cause === undefined ? error.message : rootMessageOf(error.cause)
}

/** A warning for a system on which kvd runs, but must not hold real data. */
export function developmentOnlyBecause(platform: string): string | undefined {
  if (platform !== 'darwin') return undefined
  return 'macOS is for development only: it does not flush the log to stable storage, so a power failure can lose acknowledged writes'
}
