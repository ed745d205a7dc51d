import assert from 'node:assert/strict'
import { chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { FatalError, type FatalKind } from '../../src/base/errors.ts'
import { RELEASE, releaseOf } from '../../src/base/release.ts'
import { upgradedNodeFile } from '../../src/migrations/directory.ts'
import { VERSION } from '../../src/base/version.ts'
import { nodeId } from '../../src/base/ids.ts'
import { SeededRandom } from '../../src/base/random.ts'
import {
  type DataDirectory,
  type DataDirectoryOptions,
  openDataDirectory,
} from '../../src/storage/data-directory.ts'
import { MemoryStore } from './memory/memory-engine.ts'
import { MemoryDisk } from './memory/memory-files.ts'
import { nodeFileSystem } from '../../src/storage/node-files.ts'
import { openRocksEngine } from '../../src/storage/rocks-engine.ts'
import { entries, openLogIn, PAGE, S1, start } from './log-fixture.ts'
import { TemporaryDirectory } from './temporary-directory.ts'

const directories = new TemporaryDirectory()
after(() => directories.removeAll())

const IDENTITY = { clusterId: 'test-cluster', nodeId: nodeId(3) }

async function open(
  path: string,
  changes: Partial<DataDirectoryOptions> = {},
): Promise<DataDirectory> {
  const directory = await openDataDirectory({
    fileSystem: nodeFileSystem,
    path,
    expected: IDENTITY,
    release: RELEASE,
    upgrade: (file, fields) => upgradedNodeFile(file, fields, undefined),
    newDirectoryId: () => 'd1',
    processId: 4711,
    openEngine: (engine, create) => openRocksEngine({ path: engine, createIfMissing: create }),
    openLog: (directory, create) =>
      openLogIn(nodeFileSystem, directory, { createIfMissing: create, fileBytes: 64 * PAGE }),
    ...changes,
  })
  if (directory.membership === undefined) {
    await directory.assign({ ...IDENTITY, founding: undefined })
  }
  return directory
}

function fatal(kind: FatalKind, ...texts: (string | RegExp)[]): (error: unknown) => boolean {
  return (error) => {
    assert.ok(error instanceof FatalError, String(error))
    assert.equal(error.kind, kind, error.message)
    assert.ok(!error.message.includes('\n'), 'one line')
    for (const text of texts) assert.match(error.message, new RegExp(text))
    return true
  }
}

async function made(): Promise<string> {
  const path = join(directories.make(), 'data')
  const directory = await open(path)
  await directory.raftLog.append([start(S1), { shard: S1, entries: entries(1, 2) }])
  await directory.close()
  return path
}

describe('data directory', () => {
  it('is created at the first start, and counts boots', async () => {
    const path = join(directories.make(), 'not', 'there', 'yet')
    for (const bootCounter of [1, 2, 3]) {
      const directory = await open(path)
      assert.equal(directory.bootCounter, bootCounter)
      assert.deepEqual(directory.membership, { ...IDENTITY, founding: undefined })
      await directory.close()
    }
    assert.deepEqual(JSON.parse(readFileSync(join(path, 'node.json'), 'utf8')), {
      formatVersion: 3,
      clusterVersion: { number: 1, software: '0.1.0' },
      software: VERSION,
      ...IDENTITY,
      directoryId: 'd1',
      bootCounter: 3,
    })
  })

  it('is created at the root of a fresh file system, beside lost+found', async () => {
    const path = directories.make()
    mkdirSync(join(path, 'lost+found'), { mode: 0 })
    for (const bootCounter of [1, 2]) {
      const directory = await open(path)
      assert.equal(directory.bootCounter, bootCounter)
      await directory.close()
    }
  })

  it('keeps the log and rows across restarts', async () => {
    const directory = await open(await made())
    assert.equal(directory.raftLog.shard(S1).lastIndex(), 2)
    await directory.close()
  })

  it('rejects a second process and names the lock holder', async () => {
    const path = await made()
    const directory = await open(path)
    await assert.rejects(
      open(path),
      fatal('data-directory-locked', path, 'process 4711', 'stop it'),
    )
    await directory.close()
    await (await open(path)).close()
  })

  it('rejects a different node or cluster', async () => {
    const path = await made()
    const asks = [
      { ...IDENTITY, nodeId: nodeId(4) },
      { ...IDENTITY, clusterId: 'other' },
    ]
    for (const identity of asks) {
      await assert.rejects(
        open(path, { expected: identity }),
        fatal('data-directory-foreign', 'node 3 of cluster test-cluster', 'configuration'),
      )
    }
  })

  it('is rejected unmodified if its format is unknown', async () => {
    const path = await made()
    const file = join(path, 'node.json')
    writeFileSync(file, JSON.stringify({ formatVersion: 4, ...IDENTITY, bootCounter: 1 }))
    await assert.rejects(
      open(path, { openEngine: () => assert.fail('touched') }),
      fatal('format-unsupported', 'format 4', 'newer'),
    )
  })

  it('is rejected unmodified if its cluster version is unsupported', async () => {
    const path = await made()
    const directory = await open(path)
    const number = RELEASE.supported.newest + 1
    await directory.saveVersion({ number, software: '9.1.0' })
    await directory.close()
    const file = join(path, 'node.json')
    const before = readFileSync(file, 'utf8')
    assert.equal((JSON.parse(before) as Record<string, unknown>)['formatVersion'], 3)
    await assert.rejects(
      open(path, { openEngine: () => assert.fail('touched') }),
      fatal('version-refused', `version ${number}`, 'install RingKV 9.1.0 or newer'),
    )
    assert.equal(readFileSync(file, 'utf8'), before)
    const steps = Array.from({ length: number }, () => ({ software: '9.1.0', evaluation: 1 }))
    await (await open(path, { release: releaseOf(steps) })).close()
  })

  it('is not touched if the check of its cluster fails', async () => {
    const checkCluster = () => Promise.reject(new Error('refused'))
    const openEngine = () => assert.fail('touched')
    await assert.rejects(open(await made(), { checkCluster, openEngine }), /refused/)
  })

  it('is rejected if its identity is invalid', async () => {
    const path = await made()
    for (const text of [
      '',
      '{',
      'null',
      '{"formatVersion":2}',
      '{"formatVersion":2,"clusterId":"c","nodeId":0,"directoryId":"d","bootCounter":1}',
    ]) {
      writeFileSync(join(path, 'node.json'), text)
      await assert.rejects(open(path), fatal('data-directory-unusable', 'node.json', '--join'))
    }
  })

  it('is rejected if a part is missing', async () => {
    for (const part of ['raft', 'kv', 'node.json']) {
      const path = await made()
      rmSync(join(path, part), { recursive: true })
      await assert.rejects(open(path), fatal('data-directory-unusable', part, 'restore'))
    }
    const path = await made()
    rmSync(join(path, 'raft'), { recursive: true })
    mkdirSync(join(path, 'raft'))
    await assert.rejects(open(path), fatal('data-directory-unusable', 'raft', 'votes'))
  })

  it('is rejected if the path is not a directory', async () => {
    const file = join(directories.make(), 'file')
    writeFileSync(file, '')
    await assert.rejects(open(file), fatal('data-directory-unusable', file, 'check the path'))
  })

  it('is rejected if it is not writable', async function () {
    // Root can write anywhere, so permissions cannot provoke the error.
    if (process.getuid?.() === 0) this.skip()
    const path = directories.make()
    chmodSync(path, 0o500)
    await assert.rejects(open(path), fatal('data-directory-unusable', path, 'writable'))
  })

  it('survives a power failure at any operation of any start', async () => {
    for (let crashAt = 1; crashAt < 80; crashAt++) {
      const random = new SeededRandom(crashAt)
      const store = new MemoryStore()
      let operations = 0
      let crash: (() => void) | undefined
      const disk = new MemoryDisk({
        fault: () => {
          if (++operations === crashAt) crash?.()
          return undefined
        },
      })
      const boot = (): Promise<DataDirectory> => {
        const fileSystem = disk.mount()
        return open('/data', {
          fileSystem,
          openEngine: () => Promise.resolve(store.open()),
          openLog: (directory, create) =>
            openLogIn(fileSystem, directory, { createIfMissing: create }),
        })
      }
      const powerFailure = (): void => {
        disk.crash(random)
        store.crash(random)
        crash = undefined
      }
      crash = powerFailure
      const run = async (): Promise<void> => {
        for (let i = 0; i < 2; i++) await (await boot()).close()
      }
      await Promise.race([run(), new Promise((resolve) => setTimeout(resolve, 5))])
      if (operations < crashAt) powerFailure()
      const directory = await boot()
      assert.ok(directory.bootCounter >= 1 && directory.bootCounter <= 3)
      await directory.close()
    }
  })
})
