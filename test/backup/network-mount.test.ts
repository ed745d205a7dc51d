/** The directory store, with the errors of NFS and SMB injected into its system calls. */
import assert from 'node:assert/strict'
import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'
import { mock } from 'node:test'
import { getSystemErrorName } from 'node:util'
import { DirectoryStore } from '../../src/backup/store/directory-store.ts'
import { listed } from './store-contract.ts'
import { failsWith } from './support.ts'

const ONE = Buffer.from('one')
const real = { ...fs }

function fail(name: keyof typeof constants.errno): Promise<never> {
  const errno = -constants.errno[name]
  const code = getSystemErrorName(errno)
  return Promise.reject(Object.assign(new Error(code), { code, errno }))
}

function restore(): void {
  mock.reset()
  syncBuiltinESMExports()
}

function inject(
  call: 'link' | 'open' | 'readdir' | 'lstat',
  fake: (path: string, second: string) => Promise<unknown>,
): void {
  restore()
  mock.method(fs, call, fake)
  syncBuiltinESMExports()
}

describe('a directory store on a network mount', () => {
  let store: DirectoryStore
  beforeEach(async () => {
    store = new DirectoryStore(await fs.mkdtemp(join(tmpdir(), 'ringkv-mount-')))
    await store.create('a', ONE)
  })
  afterEach(async () => {
    restore()
    await fs.rm(store.location, { recursive: true })
  })

  it('tolerates a directory sync that is not supported, but not one that fails', async () => {
    let error: 'EINVAL' | 'EIO' = 'EINVAL'
    inject('open', async (path, flags) => {
      const file = await real.open(path, flags)
      if ((await file.stat()).isDirectory()) file.sync = () => fail(error)
      return file
    })
    assert.equal(await store.create('b/c', ONE), true)
    error = 'EIO'
    await failsWith(store.create('d', ONE), 'unavailable', /EIO/)
  })

  it('tells a retransmitted link from an existing file', async () => {
    inject('link', (from, to) => real.link(from, to).then(() => fail('EEXIST')))
    assert.equal(await store.create('b', ONE), true)
    assert.equal(await store.create('b', ONE), false)
  })

  it('explains a lack of hard links and an exceeded quota', async () => {
    inject('link', () => fail('ENOTSUP'))
    await failsWith(store.create('b', ONE), 'rejected', /hard links/)
    inject('open', () => fail('EDQUOT'))
    await failsWith(store.create('b', ONE), 'full', /disk is full/)
  })

  it('takes a stale file for absent if another host has deleted it', async () => {
    const deleteFirst = (path: string) => real.unlink(path).then(() => fail('ESTALE'))
    await store.create('b', ONE)
    inject('open', deleteFirst)
    assert.equal(await store.read('a'), undefined)
    inject('lstat', deleteFirst)
    assert.deepEqual(await listed(store, ''), [])
  })

  it('does not take a stale mount for an empty one', async () => {
    inject('readdir', () => fail('ESTALE'))
    await failsWith(listed(store, ''), 'unavailable', /stale file handle/)
  })

  it("does not list the file system's own files", async () => {
    await store.create('.nfs00000000000a1b2c00000001', ONE)
    await store.create('.snapshot/hourly/a', ONE)
    assert.deepEqual(await listed(store, ''), ['a 3'])
  })
})
