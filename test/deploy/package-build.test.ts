import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { buildIn } from '../../src/deploy/plan/manifest.ts'
import { buildOfPackage } from '../../src/deploy/plan/package-build.ts'

function manifestOf(version: string, more = {}): string {
  return JSON.stringify({ name: 'ringkv', version, ...more })
}

describe('the manifest of a package', () => {
  it('states the cluster versions', () => {
    const clusterVersions = { oldest: 20, newest: 21 }
    const build = buildIn(manifestOf('1.2.3', { clusterVersions }))
    assert.deepEqual(build, { release: '1.2.3', ...clusterVersions })
  })

  it('implies them up to release 0.15', () => {
    const known = { '0.1.0': 1, '0.9.1': 9, '0.13.0-mine': 13, '0.14.0': 14, '0.15.0': 14 }
    for (const [release, newest] of Object.entries(known))
      assert.deepEqual(buildIn(manifestOf(release)), { release, oldest: 1, newest })
  })

  it('tells nothing if a later one omits them, or if it is of other software', () => {
    const other = manifestOf('0.2.0', { name: 'other' })
    for (const text of [manifestOf('0.16.0'), manifestOf('1.2.0'), other, 'null', ''])
      assert.equal(buildIn(text), undefined, text)
  })
})

describe('the build in an archive that tar has written', () => {
  const FILES = {
    'top/empty': '',
    'top/large': 'x'.repeat(100_000),
    [`top/${'long/'.repeat(25)}package.json`]: manifestOf('0.8.0'),
    'top/node_modules/ringkv/package.json': manifestOf('0.9.0'),
    'top/dist/package.json': '{ "type": "module" }',
    'top/package.json': `${' '.repeat(40_000)}${manifestOf('0.2.0')}`,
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
        assert.deepEqual(build, { release: '0.2.0', oldest: 1, newest: 2 }, `${format} ${top}`)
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
