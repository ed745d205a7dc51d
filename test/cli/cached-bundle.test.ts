import assert from 'node:assert/strict'
import {
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { CachedBundle } from '../../src/cli/startup/cached-bundle.ts'
import { TemporaryDirectory } from '../storage/temporary-directory.ts'

describe('a bundle that runs from its compiled code', () => {
  const directories = new TemporaryDirectory()
  let path: string
  let directory: string
  after(() => directories.removeAll())

  const install = (expression: string): void => {
    writeFileSync(`${path}.new`, `exports.answer = () => ${expression}`)
    renameSync(`${path}.new`, path)
  }
  const answerOf = (bundle: CachedBundle): unknown =>
    (bundle.run() as { answer: () => unknown }).answer()
  const runWarm = (): unknown => {
    const bundle = new CachedBundle(path, directory)
    const answer = answerOf(bundle)
    bundle.markWarm()
    return answer
  }
  const cacheFile = (): string => {
    const names = readdirSync(directory)
    assert.equal(names.length, 1)
    return join(directory, names[0]!)
  }

  beforeEach(() => {
    directory = directories.make()
    path = join(directories.make(), 'main.cjs')
    install('"old"')
  })

  it('adds the functions that have run to its cache, once', () => {
    new CachedBundle(path, directory).run()
    const cold = statSync(cacheFile())
    assert.equal(runWarm(), 'old')
    const warm = statSync(cacheFile())
    assert(warm.size > cold.size)
    assert.equal(runWarm(), 'old')
    assert.equal(statSync(cacheFile()).ino, warm.ino)
  })

  it('runs a new build of the same length, and not the cached one', () => {
    runWarm()
    install('"new"')
    assert.equal(runWarm(), 'new')
  })

  it('runs with a truncated cache', () => {
    runWarm()
    truncateSync(cacheFile(), statSync(cacheFile()).size - 100)
    assert.equal(runWarm(), 'old')
  })

  it('replaces a cache with damaged code', () => {
    runWarm()
    const stored = readFileSync(cacheFile())
    stored.write('bad', stored.lastIndexOf('old'))
    writeFileSync(cacheFile(), stored)
    assert.equal(runWarm(), 'old')
    assert(!readFileSync(cacheFile()).includes('bad'))
  })

  it('runs without a directory, and with one that it cannot write to', () => {
    assert.equal(answerOf(new CachedBundle(path, undefined)), 'old')
    directory = join(directory, 'missing')
    assert.equal(runWarm(), 'old')
  })
})
