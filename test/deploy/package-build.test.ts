import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { buildOfPackage } from '../../src/deploy/plan/package-build.ts'

describe('the build in an archive that tar has written', () => {
  const FILES = {
    'top/empty': '',
    'top/large': 'x'.repeat(100_000),
    [`top/${'long/'.repeat(25)}dist/base/version.js`]: 'VERSION = "8.0.0"',
    'top/node_modules/other/dist/base/version.js': 'VERSION = "9.0.0"',
    'top/dist/base/version.js': `${' '.repeat(40_000)}export const VERSION = "0.2.0";`,
    'top/dist/base/empty': '',
    'top/dist/base/release.js': '{ software: "0.1.0" }, { software: "0.2.0" }',
  }
  let folder: string
  let archive: string

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'ringkv-archive-'))
    archive = join(folder, 'p.tar.gz')
    for (const [path, text] of Object.entries(FILES)) {
      mkdirSync(dirname(join(folder, path)), { recursive: true })
      writeFileSync(join(folder, path), text)
    }
  })
  after(() => rmSync(folder, { recursive: true }))

  function pack(format: string, top: string): void {
    const paths = Object.keys(FILES).map((path) => path.replace('top', top))
    const directory = top === '.' ? join(folder, 'top') : folder
    execFileSync('tar', [`--format=${format}`, '-czf', archive, '-C', directory, ...paths])
  }

  it('is found in every format, with and without a top-level directory', async () => {
    for (const format of ['gnu', 'ustar', 'pax']) {
      for (const top of ['top', './top', '.']) {
        pack(format, top)
        const build = await buildOfPackage(archive)
        assert.deepEqual(build, { release: '0.2.0', newest: 2 }, `${format} ${top}`)
      }
    }
  })

  it('is unknown if the archive is cut short, or is none', async () => {
    pack('gnu', 'top')
    for (const content of [readFileSync(archive).subarray(0, 200), 'text', '']) {
      writeFileSync(archive, content)
      assert.equal(await buildOfPackage(archive), undefined)
    }
  })
})
