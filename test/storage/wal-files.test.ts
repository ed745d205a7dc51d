import assert from 'node:assert/strict'
import { SeededRandom } from '../../src/base/random.ts'
import { MemoryDisk, type DiskOperation } from './memory/memory-files.ts'
import { WalFiles } from '../../src/storage/wal-files.ts'
import { FakeTime } from '../client/fake-time.ts'

const MIB = 1024 * 1024
const FILE_BYTES = 3 * MIB

describe('write-ahead log files', () => {
  let time: FakeTime
  let capacityBytes: number
  let fault: (operation: DiskOperation) => string | undefined
  let disk: MemoryDisk
  let files: WalFiles

  beforeEach(async () => {
    time = new FakeTime()
    capacityBytes = 10 * FILE_BYTES
    fault = () => undefined
    disk = new MemoryDisk({
      capacityBytes: () => capacityBytes,
      fault: (operation) => fault(operation),
    })
    const fileSystem = disk.mount()
    await fileSystem.makeDirectory('/log')
    files = new WalFiles({
      fileSystem,
      scheduler: time,
      random: new SeededRandom(1),
      directory: '/log',
      fileBytes: FILE_BYTES,
    })
  })

  const names = () => disk.mount().list('/log')

  it('are filled in chunks with pauses, until a writer waits for one', async () => {
    files.prepare(1)
    await time.pass(0)
    assert.deepEqual(await names(), ['0000000001.tmp'])
    const next = files.takeNext(1)
    await time.pass(20)
    const { bytes, file } = await next
    assert.deepEqual([bytes, await file.size()], [FILE_BYTES, FILE_BYTES])
  })

  it('leave no partial file on a full disk, and are created again when there is space', async () => {
    capacityBytes = 2 * MIB
    const next = files.takeNext(1)
    await time.pass(500)
    assert.deepEqual(await names(), [], 'the space of the partial file is freed')
    capacityBytes = 10 * FILE_BYTES
    await time.pass(1_000)
    assert.equal(await (await next).file.size(), FILE_BYTES)
  })

  it('are not filled again while the free space is too small for one', async () => {
    capacityBytes = 2 * MIB
    void files.takeNext(1)
    await time.pass(500)
    const operations = new Set<DiskOperation>()
    fault = (operation) => void operations.add(operation)
    await time.pass(5_000)
    assert.deepEqual([...operations], ['metadata'])
  })

  for (const failing of ['write', 'rename', 'sync-directory']) {
    it(`have their normal size after ENOSPC in the step "${failing}"`, async () => {
      fault = (operation) => (operation === failing ? 'ENOSPC' : undefined)
      const next = files.takeNext(1)
      await time.pass(500)
      fault = () => undefined
      await time.pass(1_000)
      assert.equal(await (await next).file.size(), FILE_BYTES)
      assert.deepEqual(await names(), ['0000000001.wal'])
    })
  }

  it('do not block closing the log while they are being filled', async () => {
    files.prepare(1)
    await time.pass(0)
    const closed = files.close()
    await time.pass(20)
    await closed
    assert.deepEqual(await names(), [])
  })
})
