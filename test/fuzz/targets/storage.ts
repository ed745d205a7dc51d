/** Fuzz targets for the files of the data directory. */
import { RELEASE } from '../../../src/base/release.ts'
import { crc32c } from '@node-rs/crc32'
import { ByteReader, ByteWriter } from '../../../src/base/bytes.ts'
import { FatalError } from '../../../src/base/errors.ts'
import { nodeId, replicaId, segment, shardId } from '../../../src/base/ids.ts'
import { readContacts } from '../../../src/storage/contacts-file.ts'
import { upgradedNodeFile } from '../../../src/migrations/directory.ts'
import { openDataDirectory } from '../../../src/storage/data-directory.ts'
import { MemoryDisk } from '../../storage/memory/memory-files.ts'
import {
  beginFrame,
  decodeFileHeader,
  encodeFileHeader,
  findFrame,
  FIRST_FRAME_OFFSET,
  frameAt,
  frameSeed,
  finishFrame,
} from '../../../src/storage/wal-format.ts'
import {
  readRecords,
  writeEntries,
  writeFilesFreed,
  writeHardState,
  writeLogStart,
  writeReplicaRemoved,
  writeSnapshotMark,
  writeTruncate,
  type RecordVisitor,
} from '../../../src/storage/wal-records.ts'
import type { Target } from '../target.ts'

const GENERATION = 3
const SALT = 0xbeef
const SEED = frameSeed(GENERATION, SALT)
const [SHARD, REPLICA] = [shardId(7), replicaId(2)]

const ignore = (): void => undefined
const IGNORED: RecordVisitor = {
  entry: ignore,
  hardState: ignore,
  logStart: ignore,
  truncate: ignore,
  snapshotMark: ignore,
  replicaRemoved: ignore,
  filesFreed: ignore,
}

function writeRecords(writer: ByteWriter): void {
  const data = Buffer.from('an entry')
  const entries = [5, 6].map((index) => ({ term: 2, index, type: 'normal' as const, data }))
  writeLogStart(writer, SHARD, REPLICA, { index: 4, term: 1 })
  writeEntries(writer, SHARD, REPLICA, entries, [])
  writeHardState(writer, SHARD, REPLICA, { term: 2, vote: REPLICA, commit: 5 })
  writeTruncate(writer, SHARD, REPLICA, 5)
  writeSnapshotMark(writer, SHARD, REPLICA, { segment: segment(9), index: 8, term: 2 })
  writeReplicaRemoved(writer, SHARD, replicaId(3))
  writeFilesFreed(writer, 2)
}

function logFile(): Buffer {
  const writer = new ByteWriter()
  beginFrame(writer)
  writeRecords(writer)
  return Buffer.concat([encodeFileHeader(GENERATION, SALT), finishFrame(writer, 1, SEED)])
}

const DIRECTORY = '/data'

/** Opens a data directory that contains this file, far enough to read it. */
async function opened(name: string, content: Buffer): Promise<void> {
  const fileSystem = new MemoryDisk().mount()
  await fileSystem.makeDirectory(DIRECTORY)
  const file = await fileSystem.open(`${DIRECTORY}/${name}`, { create: true })
  await file.write(content, 0)
  await file.close()
  for (const part of ['raft', 'kv']) await fileSystem.makeDirectory(`${DIRECTORY}/${part}`)
  await readContacts(fileSystem, DIRECTORY)
  const reached = (): never => {
    throw new FatalError('engine-failed', 'the file was read')
  }
  await openDataDirectory({
    fileSystem,
    path: DIRECTORY,
    processId: 1,
    newDirectoryId: () => 'd',
    expected: { clusterId: undefined, nodeId: undefined },
    release: RELEASE,
    upgrade: (name, fields) => upgradedNodeFile(name, fields, undefined),
    openEngine: reached,
    openLog: reached,
  })
}

export const STORAGE_TARGETS: readonly Target[] = [
  {
    name: 'records of the log',
    covers: [readRecords],
    form: 'bytes',
    sample: () => {
      const writer = new ByteWriter()
      writeRecords(writer)
      return writer.finish()
    },
    decode: (bytes) => readRecords(new ByteReader(bytes), IGNORED),
  },
  {
    name: 'a file of the log',
    covers: [decodeFileHeader],
    form: 'bytes',
    sample: logFile,
    fixChecksum: (bytes) => {
      if (bytes.length < FIRST_FRAME_OFFSET + 16) return
      const length = bytes.readUInt32BE(FIRST_FRAME_OFFSET)
      const frame = bytes.subarray(FIRST_FRAME_OFFSET, FIRST_FRAME_OFFSET + length)
      if (frame.length >= 8)
        bytes.writeUInt32BE(crc32c(frame.subarray(8), SEED), FIRST_FRAME_OFFSET + 4)
    },
    decode: (bytes) => {
      decodeFileHeader(bytes)
      const at = findFrame(bytes, FIRST_FRAME_OFFSET, SEED, 0)
      const span = at === undefined ? undefined : frameAt(bytes, at, SEED)
      if (span !== undefined) readRecords(new ByteReader(bytes, span.start, span.end), IGNORED)
    },
  },
  {
    name: 'node.json',
    covers: [],
    form: 'json',
    sample: () => {
      const named = { formatVersion: 2, clusterId: 'c', nodeId: 1, directoryId: 'd' }
      const bootstrap = { members: [{ node: 1, address: 'a:1' }], replicas: 1, initialShards: 1 }
      return Buffer.from(JSON.stringify({ ...named, bootCounter: 3, founding: bootstrap }))
    },
    decode: (bytes) => opened('node.json', bytes),
  },
  {
    name: 'contacts.json',
    covers: [readContacts],
    form: 'json',
    sample: () => {
      const nodes = [{ node: nodeId(2), address: 'a:1', bootCounter: 4 }]
      const contacts = { formatVersion: 1, placement: [1, 2], nodes, currentAtMs: 5 }
      return Buffer.from(JSON.stringify(contacts))
    },
    decode: (bytes) => opened('contacts.json', bytes),
  },
]
