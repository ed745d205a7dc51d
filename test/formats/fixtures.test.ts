import assert from 'node:assert/strict'
import { existsSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RELEASE } from '../../src/base/release.ts'
import { FORMATS } from '../../src/server/process/formats.ts'
import { fixtureFile, unpackFixture } from './fixture.ts'

describe('format fixtures', () => {
  const { newest } = RELEASE.supported

  it('exist for every cluster version', () => {
    for (let format = 1; format <= newest; format++) {
      assert.ok(existsSync(fixtureFile(format)), `run: npm run fixture -- ${format} COMMIT`)
    }
  })

  it('include one that was written with every format of this build', () => {
    using temporary = mkdtempDisposableSync(join(tmpdir(), 'ringkv-fixture-'))
    const directory = temporary.path
    const lines = unpackFixture(newest, 'stopped', directory).version.split('\n')
    for (const [name, version] of Object.entries(FORMATS)) {
      assert.ok(
        lines.includes(`${name} ${version}`),
        `the format "${name}" has changed: it needs a new cluster version and a fixture`,
      )
    }
  })
})
