/**
 * Transfers a shard's snapshot between nodes as a server stream of chunks. Each message carries the
 * running CRC-32C of all rows so far, so a corrupt, lost or duplicated chunk is detected
 * immediately and not after gigabytes. The sender reads the next chunk from disk only after the
 * previous one has been sent, so the receiver sets the pace.
 */
import type { ClientReadableStream, ServerWritableStream, ServiceError } from '@grpc/grpc-js'
import { crc32c } from '@node-rs/crc32'
import { withCleanup } from '../../base/iterators.ts'
import type { Scheduler, Timer } from '../../base/clock.ts'
import { replicaId, shardId } from '../../base/ids.ts'
import type { wire } from '../wire/protobuf.ts'
import { errorOfStatus } from '../wire/error-codec.ts'
import { decodeConfState, encodeConfState } from './raft-codec.ts'
import type { SnapshotHeader, SnapshotRequest, SnapshotSource } from './transport.ts'

/** Maximum bytes of rows per message; a larger chunk is sent in pieces. */
const PIECE_BYTES = 1 << 18
/** Maximum bytes per chunk; beyond it the transfer counts as corrupt. */
const CHUNK_BYTES_MAX = 1 << 28
/** A transfer that makes no progress for this many milliseconds is aborted. */
const STALL_MS = 30_000

type Chunk = wire.SnapshotChunk.$Properties
export type SnapshotServerCall = ServerWritableStream<wire.SnapshotRequest, Chunk>

/** An incoming snapshot is corrupt or incomplete; the transfer must be restarted. */
export class SnapshotDamaged extends Error {
  override readonly name = 'SnapshotDamaged'
}

export function encodeSnapshotRequest(
  clusterId: string,
  node: number,
  to: number,
  request: SnapshotRequest,
): wire.SnapshotRequest.$Properties {
  const { shard, replica, resume } = request
  const roomBytes = request.roomBytes === undefined ? 0 : Math.max(1, request.roomBytes)
  const resumeIndex = resume?.index ?? 0
  const resumeChunks = resume?.chunks ?? 0
  return { clusterId, node, to, shard, replica, resumeIndex, resumeChunks, roomBytes }
}

export function decodeSnapshotRequest(request: wire.SnapshotRequest): SnapshotRequest {
  const { shard, replica, resumeIndex, resumeChunks, roomBytes } = request
  return {
    shard: shardId(shard),
    replica: replicaId(replica),
    resume: resumeIndex === 0 ? undefined : { index: resumeIndex, chunks: resumeChunks },
    ...(roomBytes > 0 && { roomBytes }),
  }
}

/**
 * Sends `source` until it ends or the receiver disconnects. Rejects with any error of the source.
 */
export async function sendSnapshot(
  call: SnapshotServerCall,
  source: SnapshotSource,
): Promise<void> {
  if (!(await write(call, { header: encodeHeader(source.header) }))) {
    await source.chunks[Symbol.asyncIterator]().return?.()
    return
  }
  let checksum = 0
  for await (const chunk of source.chunks) {
    // A keepalive is an empty piece of the next chunk.
    if (chunk.length === 0 && !(await write(call, { checksum, more: true }))) return
    for (let start = 0; start < chunk.length; start += PIECE_BYTES) {
      const rows = chunk.subarray(start, start + PIECE_BYTES)
      checksum = crc32c(rows, checksum)
      const more = start + PIECE_BYTES < chunk.length
      if (!(await write(call, { rows, checksum, more }))) return
    }
  }
  await write(call, { checksum, last: true })
  call.end()
}

/** Resolves to true when the chunk has been sent, or to false if the receiver has disconnected. */
function write(call: SnapshotServerCall, chunk: Chunk): Promise<boolean> {
  return new Promise((resolve) => {
    const gone = () => resolve(false)
    if (call.cancelled || call.destroyed) {
      gone()
      return
    }
    call.once('cancelled', gone)
    call.write(chunk, () => {
      call.removeListener('cancelled', gone)
      resolve(!call.cancelled)
    })
  })
}

/**
 * Receives a snapshot on `call`. Rejects if no header arrives, with the sender's error if it sent
 * one. Iterating `chunks` throws `SnapshotDamaged` on a checksum mismatch or a missing end, and
 * leaving the loop early cancels the transfer. Chunks may be views into their messages.
 */
export async function receiveSnapshot(
  call: ClientReadableStream<wire.SnapshotChunk>,
  scheduler: Scheduler,
): Promise<SnapshotSource> {
  const messages = call[Symbol.asyncIterator]() as AsyncIterator<wire.SnapshotChunk>
  const watchdog = new Watchdog(call, scheduler)
  const cancel = (): void => {
    watchdog.disarm()
    call.cancel()
  }
  try {
    const first = await messages.next()
    const header = first.done === true ? undefined : first.value.header
    if (header === null || header === undefined) throw new SnapshotDamaged('no header was received')
    const chunks = withCleanup(verified(messages, watchdog), cancel)
    return { header: decodeHeader(header), chunks }
  } catch (error) {
    cancel()
    throw errorOfStatus(error as Partial<ServiceError>) ?? error
  }
}

async function* verified(
  messages: AsyncIterator<wire.SnapshotChunk>,
  watchdog: Watchdog,
): AsyncGenerator<Uint8Array> {
  let checksum = 0
  let pieces: Uint8Array[] = []
  let bytes = 0
  for (;;) {
    watchdog.arm()
    const next = await messages.next()
    watchdog.disarm()
    if (next.done === true) throw new SnapshotDamaged('the snapshot ended before its last chunk')
    const { rows, last, more, checksum: expected } = next.value
    if (rows.length > 0) checksum = crc32c(rows, checksum)
    if (checksum !== expected) {
      throw new SnapshotDamaged(`checksum ${checksum} where the sender had ${expected}`)
    }
    if (last) return
    bytes += rows.length
    if (bytes > CHUNK_BYTES_MAX) throw new SnapshotDamaged('a chunk without an end')
    if (rows.length > 0) pieces.push(rows)
    if (more) continue
    yield pieces.length === 1 ? rows : Buffer.concat(pieces)
    pieces = []
    bytes = 0
  }
}

/** Aborts a transfer that stalls while its reader is waiting for data. */
class Watchdog {
  private readonly call: ClientReadableStream<wire.SnapshotChunk>
  private readonly scheduler: Scheduler
  private timer: Timer | undefined

  constructor(call: ClientReadableStream<wire.SnapshotChunk>, scheduler: Scheduler) {
    this.call = call
    this.scheduler = scheduler
    this.arm()
  }

  arm(): void {
    this.timer?.cancel()
    this.timer = this.scheduler.after(STALL_MS, () => {
      this.call.destroy(new SnapshotDamaged(`nothing was received for ${STALL_MS} ms`))
    })
  }

  disarm(): void {
    this.timer?.cancel()
    this.timer = undefined
  }
}

function encodeHeader(header: SnapshotHeader): wire.SnapshotHeader.$Properties {
  const { index, term, confState, meta, firstChunk } = header
  return { index, term, confState: encodeConfState(confState), meta, firstChunk }
}

function decodeHeader(header: wire.SnapshotHeader.$Properties): SnapshotHeader {
  return {
    index: header.index ?? 0,
    term: header.term ?? 0,
    confState: decodeConfState(header.confState),
    meta: header.meta ?? new Uint8Array(0),
    firstChunk: header.firstChunk ?? 0,
  }
}
