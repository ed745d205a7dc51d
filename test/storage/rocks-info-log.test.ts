import assert from 'node:assert/strict'
import {
  closeSync,
  openSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { join } from 'node:path'
import sinon from 'sinon'
import { openRocksEngine } from '../../src/storage/rocks-engine.ts'
import { INFO_LOG_BYTES_MAX, InfoLog, OLD_INFO_LOGS_MAX } from '../../src/storage/rocks-info-log.ts'
import { TemporaryDirectory } from './temporary-directory.ts'

describe("RocksDB's text log", () => {
  const directories = new TemporaryDirectory()
  after(() => directories.removeAll())
  afterEach(() => sinon.restore())

  const oldLogs = (path: string): string[] =>
    readdirSync(path)
      .filter((name) => name.startsWith('LOG.old.'))
      .sort()
      .map((name) => join(path, name))

  it('keeps a bounded number of bytes while it is written, and its newest lines', async () => {
    const time = sinon.useFakeTimers({ now: 1_700_000_000_000, toFake: ['Date'] })
    const path = directories.make()
    // Like RocksDB, without O_APPEND.
    const writer = openSync(join(path, 'LOG'), 'w')
    const log = new InfoLog(path)
    for (const letter of 'abcdef') {
      writeSync(writer, Buffer.alloc(INFO_LOG_BYTES_MAX + 100, letter))
      await log.trim()
      writeSync(writer, 'a short line\n')
      await log.trim()
      time.tick(60_000)
    }
    closeSync(writer)
    await log.close()
    const lastLetters = oldLogs(path).map((file) => readFileSync(file, 'latin1').at(-1))
    assert.deepEqual(lastLetters, ['c', 'd', 'e', 'f'])
    const { blocks } = statSync(join(path, 'LOG'))
    assert(blocks * 512 < INFO_LOG_BYTES_MAX, `the log occupies ${blocks} blocks`)
  })

  it('of earlier runs is shortened and pruned when the engine opens', async () => {
    const path = directories.make()
    const restart = async () => (await openRocksEngine({ path, createIfMissing: true })).close()
    for (let run = 0; run <= OLD_INFO_LOGS_MAX; run++) await restart()
    writeFileSync(join(path, 'LOG'), `${'\0'.repeat(2 * INFO_LOG_BYTES_MAX)}the last line\n`)
    await restart()
    assert.equal(oldLogs(path).length, OLD_INFO_LOGS_MAX)
    assert.equal(readFileSync(oldLogs(path).at(-1)!, 'utf8'), 'the last line\n')
  })
})
