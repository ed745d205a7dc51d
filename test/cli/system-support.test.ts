import assert from 'node:assert/strict'
import {
  developmentOnlyBecause,
  unsupportedBecause,
  type System,
} from '../../src/cli/kvd/system-support.ts'

/**
 * A system on which the dynamic linker fails with `message`, wrapped as the engine's loader does.
 */
function failing(message: string, changes: Partial<System> = {}): System {
  const load = (): never => {
    throw new Error('Cannot load addon', { cause: new Error(message) })
  }
  return { platform: 'linux', arch: 'x64', glibc: () => '2.31', load, ...changes }
}

describe("kvd's check of the system", () => {
  it('accepts this one', () => assert.equal(unsupportedBecause(), undefined))

  for (const [what, system, expected] of [
    [
      'an old glibc',
      failing("/lib/libc.so.6: version `GLIBC_2.34' not found (required by x)"),
      /has glibc 2\.31; .*glibc 2\.34/,
    ],
    ['musl', failing('Cannot find addon\nCandidates:', { glibc: () => undefined }), /musl/],
    [
      'a missing libatomic',
      failing('libatomic.so.1: cannot open shared object file'),
      /install the package libatomic1/,
    ],
    ['another architecture', failing('', { arch: 's390x' }), /linux on s390x/],
    ['another platform', failing('', { platform: 'freebsd' }), /freebsd on x64/],
    [
      'any other failure',
      failing('invalid ELF header\nmore'),
      /rocksdb-native .*\(invalid ELF header\)/,
    ],
  ] as const) {
    it(`names ${what} in one line`, () => {
      const line = unsupportedBecause(system) ?? ''
      assert.match(line, /^unsupported system: [^\n]+$/)
      assert.match(line, expected)
    })
  }

  it('warns that macOS is for development only', () => {
    assert.match(developmentOnlyBecause('darwin') ?? '', /development only/)
    assert.equal(developmentOnlyBecause('linux'), undefined)
  })
})
