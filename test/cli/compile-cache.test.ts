import assert from 'node:assert/strict'
import { chmodSync, chownSync, rmSync, statSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { privateDirectoryIn } from '../../src/cli/startup/compile-cache.ts'
import { TemporaryDirectory } from '../storage/temporary-directory.ts'

describe('the directory of the compile cache', () => {
  const directories = new TemporaryDirectory()
  let parent: string
  let directory: string
  after(() => directories.removeAll())

  beforeEach(() => {
    parent = directories.make()
    chmodSync(parent, 0o1777)
    directory = privateDirectoryIn(parent)!
  })

  it('is accessible only to its user, and is reused', () => {
    assert.equal(statSync(directory).mode & 0o777, 0o700)
    assert.equal(privateDirectoryIn(parent), directory)
  })

  it('is not used if others can write to it', () => {
    chmodSync(directory, 0o770)
    assert.equal(privateDirectoryIn(parent), undefined)
  })

  it('is not used if others can replace it', () => {
    chmodSync(parent, 0o777)
    assert.equal(privateDirectoryIn(parent), undefined)
  })

  it('is not used if it is a symbolic link', () => {
    rmSync(directory, { recursive: true })
    symlinkSync(directories.make(), directory)
    assert.equal(privateDirectoryIn(parent), undefined)
  })

  it('is not used if another user created it', function () {
    if (process.geteuid?.() !== 0) this.skip()
    chownSync(directory, 65_534, 65_534)
    assert.equal(privateDirectoryIn(parent), undefined)
  })

  it('is not used if its parent is missing', () => {
    assert.equal(privateDirectoryIn(join(parent, 'missing')), undefined)
  })
})
