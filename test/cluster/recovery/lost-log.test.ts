/** A node whose Raft log or engine lost data between two boots. */
import assert from 'node:assert/strict'
import { FatalError } from '../../../src/base/errors.ts'
import type { ShardId } from '../../../src/base/ids.ts'
import { metaKey } from '../../../src/shard/rows/keys.ts'
import { decodeMeta, encodeMeta } from '../../../src/shard/state/meta-row.ts'
import { putLogMark } from '../../../src/server/store/multiraft/log-check.ts'
import { joinPath } from '../../../src/storage/file-system.ts'
import { WriteBatch } from '../../../src/storage/write-batch.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'

const DIRECTORY = '/data/raft'
const PAGE = 4096
const NODE = 2
/** Time until a checkpoint has written the applied state to the engine. */
const WRITTEN_MS = 4_000

/** Log files by name. */
type Files = ReadonlyMap<string, Buffer>

function readLog({ media }: RigNode): Files {
  const names = media.list(DIRECTORY).filter((name) => name.endsWith('.wal'))
  return new Map(names.map((name) => [name, media.contentOf(joinPath(DIRECTORY, name))]))
}

/** Replaces all log files with these. */
function replaceLog({ media }: RigNode, files: Files): void {
  for (const name of media.list(DIRECTORY)) media.unlink(joinPath(DIRECTORY, name))
  for (const [name, content] of files) {
    const path = joinPath(DIRECTORY, name)
    media.create(path)
    media.overwrite(path, content, 0)
  }
  media.syncDirectory(DIRECTORY)
}

function zeroed(content: Buffer, from: number, to = content.length): Buffer {
  return Buffer.concat([content.subarray(0, from), Buffer.alloc(to - from), content.subarray(to)])
}

/** A copy of a log with one file changed or removed. */
function withFile(files: Files, name: string, content: Buffer | undefined): Files {
  const changed = new Map(files)
  if (content === undefined) changed.delete(name)
  else changed.set(name, content)
  return changed
}

describe('a node whose log was damaged while it was down', () => {
  let cluster: RigCluster
  let node: RigNode
  let whole: Files
  /** The engine's applied index by shard. */
  const applied = new Map<ShardId, number>()
  /** Number of frames that were durable at the checkpoint. */
  let frames: number

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, settings: { logFileSize: 2 ** 16 } })
    node = cluster.node(NODE)
    const client = cluster.client(1)
    for (let round = 0; round < 8; round++) {
      for (const key of keysOfShards(cluster).values()) {
        await cluster.waitFor(client.put(key, `${round}`))
      }
    }
    await cluster.time.pass(WRITTEN_MS)
    frames = node.directory.raftLog.durableFrames
    await cluster.waitFor(node.directory.engine.flush())
    for (const shard of cluster.shards) {
      const row = await cluster.waitFor(node.directory.engine.get(metaKey(shard)))
      applied.set(shard, decodeMeta(row!).appliedIndex)
    }
    await cluster.waitFor(node.shutDown())
    whole = readLog(node)
    assert.ok(whole.size >= 2, 'there are several files')
  })

  /**
   * Tries to start the node. It must either have every entry behind the checkpoint, or report why
   * it cannot start.
   */
  async function start(damage: string): Promise<'starts' | FatalError> {
    try {
      await cluster.start(NODE)
      assert.ok(node.directory.raftLog.durableFrames >= frames, `frames: ${damage}`)
      for (const [shard, index] of applied) {
        const replica = node.node.store.replica(shard)
        assert.ok(
          replica !== undefined && replica.appliedIndex >= index,
          `shard ${shard}: ${damage}`,
        )
      }
      return 'starts'
    } catch (error) {
      assert.ok(error instanceof FatalError, `${damage}: ${String(error)}`)
      return error
    } finally {
      if (node.isUp) cluster.crash(NODE)
    }
  }

  /** The outcomes of applying this kind of damage at each position. */
  async function trials(kind: (content: Buffer, at: number) => Buffer): Promise<Set<string>> {
    const outcomes = new Set<string>()
    for (const [name, content] of whole) {
      for (let at = 0; at < content.length; at += PAGE) {
        replaceLog(node, withFile(whole, name, kind(content, at)))
        const outcome = await start(`${name} at ${at}`)
        if (outcome === 'starts') outcomes.add('starts')
        else {
          assert.equal(outcome.exitCode, 68, outcome.message)
          assert.match(
            outcome.message,
            /Raft log \/data\/raft\/\S+ is damaged at offset \d+: .*move/,
          )
          outcomes.add('says why')
        }
      }
    }
    return outcomes
  }

  const BOTH = new Set(['starts', 'says why'])

  it('starts, or exits with 68 and advice, if the log is zeroed from some page on', async () => {
    assert.deepEqual(await trials((content, at) => zeroed(content, at)), BOTH)
  })

  it('starts, or exits with 68 and advice, if the log is truncated at some page', async () => {
    assert.deepEqual(await trials((content, at) => content.subarray(0, at)), BOTH)
  })

  it('starts, or exits with 68 and advice, if one page is zeroed', async () => {
    assert.deepEqual(await trials((content, at) => zeroed(content, at, at + PAGE)), BOTH)
  })

  it('starts, or exits with 68 and advice, if a page is torn', async () => {
    const half = (content: Buffer, at: number) => zeroed(content, at + 20, at + PAGE)
    assert.deepEqual(await trials(half), BOTH)
  })

  it('exits with 68 if a file with frames is missing, and with 65 if all are', async () => {
    const outcomes: (string | number)[] = []
    for (const name of whole.keys()) {
      replaceLog(node, withFile(whole, name, undefined))
      const outcome = await start(name)
      outcomes.push(outcome === 'starts' ? outcome : outcome.exitCode)
    }
    // The last file is preallocated and has no frames yet.
    assert.deepEqual(new Set(outcomes.slice(0, -1)), new Set([68]))
    replaceLog(node, new Map())
    const outcome = await start('no files')
    assert.ok(outcome !== 'starts' && outcome.exitCode === 65)
  })

  it('starts again when the log is restored', async () => {
    replaceLog(node, whole)
    assert.equal(await start('none'), 'starts')
  })
})

describe('a node whose engine does not match its log', () => {
  let cluster: RigCluster
  let node: RigNode

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3 })
    node = cluster.node(NODE)
    const client = cluster.client(1)
    for (const key of keysOfShards(cluster).values()) await cluster.waitFor(client.put(key, '1'))
    await cluster.time.pass(WRITTEN_MS)
  })

  async function exit(batch: WriteBatch): Promise<FatalError> {
    await cluster.waitFor(node.directory.engine.write(batch))
    await cluster.waitFor(node.directory.engine.flush())
    // A graceful shutdown would write another checkpoint.
    cluster.crash(NODE)
    try {
      await cluster.start(NODE)
      await cluster.time.until(() => node.failures.length > 0, 'its end')
    } catch (error) {
      assert.ok(error instanceof FatalError, String(error))
      return error
    }
    const [failure] = node.failures
    assert.ok(failure instanceof FatalError, String(failure))
    return failure
  }

  it('exits with 65 and names the shard whose state is missing', async () => {
    const [shard] = cluster.shards
    const { exitCode, message } = await exit(new WriteBatch().delete(metaKey(shard!)))
    assert.equal(exitCode, 65, message)
    assert.match(message, new RegExp(`shard ${shard} has a log, but no state`))
  })

  it('exits with 68 if frames are missing that were durable at the checkpoint', async () => {
    const durableFrames = node.directory.raftLog.durableFrames + 1
    const batch = new WriteBatch()
    putLogMark(batch, { durableFrames })
    const { exitCode, message } = await exit(batch)
    assert.equal(exitCode, 68, message)
    assert.match(message, new RegExp(`it ends at frame \\d+, but frame ${durableFrames} had been`))
  })

  it('exits with 68 and names the shard whose log ends before its applied index', async () => {
    const [shard] = cluster.shards
    const row = (await cluster.waitFor(node.directory.engine.get(metaKey(shard!))))!
    const meta = decodeMeta(row)
    const later = encodeMeta({ ...meta, appliedIndex: meta.appliedIndex + 100 })
    const { exitCode, message } = await exit(new WriteBatch().put(metaKey(shard!), later))
    assert.equal(exitCode, 68, message)
    assert.match(
      message,
      new RegExp(`log of shard ${shard} ends at entry \\d+, and entry \\d+ was`),
    )
  })
})
