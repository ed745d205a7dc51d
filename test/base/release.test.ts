import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { featuresAt, RELEASE } from '../../src/base/release.ts'
import { VERSION } from '../../src/base/version.ts'
import { EVALUATION_VERSION } from '../../src/shard/messages/command.ts'

describe('the release', () => {
  it('has a cluster version for its newest evaluation version, and never goes back to an older one', () => {
    const { versions, supported } = RELEASE
    assert.equal(featuresAt(RELEASE, supported.newest).evaluation, EVALUATION_VERSION)
    versions
      .slice(1)
      .forEach(({ evaluation }, at) => assert(evaluation >= versions[at]!.evaluation))
  })

  it('does not attribute its newest cluster version to software newer than itself', () => {
    const numbers = (version: string): number => {
      const [major = 0, minor = 0, patch = 0] = version.split('.').map(Number)
      return (major * 1000 + minor) * 1000 + patch
    }
    assert(numbers(RELEASE.versions.at(-1)!.software) <= numbers(VERSION))
  })

  it('has the same version in the programs, the npm package and the Python package', () => {
    const versionIn = (path: string, pattern: RegExp): string | undefined =>
      pattern.exec(readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8'))?.[1]
    assert.equal(versionIn('package.json', /"version": "(.*)"/), VERSION)
    assert.equal(versionIn('clients/python/ringkv/__init__.py', /^__version__ = "(.*)"/m), VERSION)
  })
})
