import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { timestamp } from '../../../src/base/ids.ts'
import { readRevoked, RevokedFile } from '../../../src/server/process/revoked-file.ts'
import type { FileSystem } from '../../../src/storage/file-system.ts'
import { nodeFileSystem } from '../../../src/storage/node-files.ts'
import { FakeTime } from '../../client/fake-time.ts'
import { until } from '../../net/support.ts'

describe('the list of revoked certificates', () => {
  const time = new FakeTime()
  let data: string
  beforeEach(() => (data = mkdtempSync(join(tmpdir(), 'ringkv-revoked-'))))
  afterEach(() => rmSync(data, { recursive: true }))

  const revoked = (...serials: readonly string[]) => {
    return serials.map((serial, at) => ({ serial, until: timestamp(100 + at) }))
  }
  const read = (nowMicros = 0) => readRevoked(nodeFileSystem, data, nowMicros)

  it('is read at the next start in its latest state, without expired certificates', async () => {
    assert.deepEqual(await read(), [])
    const file = new RevokedFile(nodeFileSystem, time, data, (error) => assert.ifError(error))
    for (const each of [revoked('AB01'), revoked('AB01', 'AB02')]) file.save(each)
    await file.close()
    assert.deepEqual(await read(), revoked('AB01', 'AB02'))
    assert.deepEqual(await read(100), revoked('AB01', 'AB02').slice(1))
    writeFileSync(join(data, 'revoked.json'), '{"formatVersion":1,"cert')
    assert.deepEqual(await read(), [])
  })

  it('preserves the fingerprint of a revocation', async () => {
    const exact = [{ serial: 'AB01', fingerprint: 'f'.repeat(64), until: timestamp(100) }]
    const file = new RevokedFile(nodeFileSystem, time, data, (error) => assert.ifError(error))
    file.save(exact)
    await file.close()
    assert.deepEqual(await read(), exact)
  })

  for (const trigger of ['a timer', 'the stop']) {
    it(`is written by ${trigger} after a failure, without a further revocation`, async () => {
      let failures = 0
      const full = Object.create(nodeFileSystem) as FileSystem
      // Failing attempts must not touch the disk: fake time does not wait for it.
      full.exists = () => Promise.resolve(false)
      full.open = () => Promise.reject(new Error('no space left'))
      const file = new RevokedFile(full, time, data, () => failures++)
      file.save(revoked('AB01'))
      await time.pass(60_000)
      assert.equal(failures, 1)
      full.open = (...all) => nodeFileSystem.open(...all)
      if (trigger === 'the stop') await file.close()
      else await time.pass(5_000)
      await until(() => existsSync(join(data, 'revoked.json')))
      await file.close()
      assert.deepEqual(await read(), revoked('AB01'))
      assert.equal(time.planned, 0)
    })
  }

  it('is unchanged while the disk is full, and is written once there is free space', async () => {
    const failures: unknown[] = []
    const full = Object.create(nodeFileSystem) as FileSystem
    const file = new RevokedFile(full, time, data, (error) => failures.push(error))
    file.save(revoked('AB01'))
    await file.close()
    full.open = () => Promise.reject(new Error('no space left'))
    file.save(revoked('AB02'))
    await file.close()
    assert.equal(failures.length, 1)
    assert.deepEqual(await read(), revoked('AB01'))
    full.open = (...all) => nodeFileSystem.open(...all)
    file.save(revoked('AB03'))
    await file.close()
    assert.deepEqual(await read(), revoked('AB03'))
  })
})
