/**
 * A fast path for the messages of long-lived streams. grpc-js passes every message through
 * several promises, `nextTick` callbacks and an object stream, and pauses the HTTP/2 stream
 * meanwhile. A lone write takes six messages.
 *
 * A message skips these layers only if they hold no earlier message and would pass it on at once.
 * An outgoing message may first wait in the call's own queue. All other messages take the library's
 * path, so order, backpressure, size limits and compression remain the library's. The bytes on the
 * wire are the same on both paths.
 *
 * The call's messages must be encoded frames, and a server's interceptors may miss any of them.
 * The response of a unary call has no earlier message, and so always skips the layers.
 */
import type { Duplex, Readable, Writable } from 'node:stream'
import { Metadata, status, type ServerUnaryCall } from '@grpc/grpc-js'
import { GatherList } from '../../base/gather-list.ts'
import { REQUEST_BYTES_MAX } from './channel.ts'
import type { Frame } from './frame-builder.ts'
import {
  clientLayersOf,
  endBehindMessages,
  serverLayersOf,
  streamOf,
  type CallLayers,
} from './grpc-internals.ts'

/** A gRPC message starts with a compression flag of one byte and a length of four. */
const PREFIX_BYTES = 5
/** Up to this size, copying a message behind its prefix is cheaper than a second write. */
const COPIED_BYTES_MAX = 64 << 10

const OK = { code: status.OK, details: 'OK' }

type Accepted = (error?: Error | null) => void

/**
 * @param call as passed to the handler of a method with a response stream
 * @param bytesMax larger messages are written one at a time, to report the progress of each
 */
export function useDirectServerFrames(call: Writable | Duplex, bytesMax?: number): void {
  const layers = serverLayersOf(call)
  if (layers === undefined) return
  sendDirectly(call, layers, (accepted) => accepted(), bytesMax)
  if ('read' in call) receiveDirectly(call, layers)
}

/**
 * Sends the response of a unary call together with its status. grpc-js would copy the message, and
 * send the status only after the message has left.
 */
export function respondDirectly(
  call: Pick<ServerUnaryCall<unknown, unknown>, 'sendMetadata'>,
  message: Frame,
): void {
  const stream = streamOf(call)!
  call.sendMetadata(new Metadata())
  // The client has reset the stream, or the call has ended at its deadline.
  if (!stream.writable || stream.closed) return
  writePrefixed(stream, message)
  endBehindMessages(call, OK)
}

/** @param call a new call with a response stream */
export function useDirectClientFrames(call: Readable | Duplex): void {
  call.once('metadata', () => {
    const layers = clientLayersOf(call)
    if (layers === undefined) return
    receiveDirectly(call, layers)
    // Like grpc-js, leave the write callback first: https://github.com/nodejs/node/issues/49147
    if ('write' in call) sendDirectly(call, layers, (accepted) => process.nextTick(accepted))
  })
}

function sendDirectly(
  call: Writable,
  layers: CallLayers,
  report: (accepted: Accepted) => void,
  bytesMax = COPIED_BYTES_MAX,
): void {
  const { stream } = layers
  const isReady = (): boolean => stream.writable && !stream.closed && layers.isDrained()
  const send = (message: Frame, accepted: Accepted | undefined): boolean =>
    writePrefixed(stream, message, (error) => {
      // A failed write closes the stream, and the library then ends the call.
      if (!error && accepted !== undefined) report(accepted)
    })
  const enqueue = call.write.bind(call)
  call.write = ((message: Frame, accepted?: Accepted): boolean => {
    const isNext = call.writable && call.writableLength === 0 && isReady()
    return isNext && message.length <= bytesMax
      ? send(message, accepted)
      : enqueue(message, accepted)
  }) as Writable['write']
  // The call's queue passes on one message at a time. The library would copy it behind its prefix.
  const library = call._write.bind(call)
  call._write = (message: Frame, encoding, accepted) => {
    if (isReady() && message.length <= REQUEST_BYTES_MAX) send(message, accepted)
    else library(message, encoding, accepted)
  }
}

function receiveDirectly(call: Readable, layers: CallLayers): void {
  const { stream, bytesMax } = layers
  const [library] = stream.listeners('data') as ((chunk: Buffer) => void)[]
  if (library === undefined) return
  // Add before removing: a stream that loses its last listener stops emitting data.
  stream.prependListener('data', (chunk: Buffer) => {
    const isReading = call.readableFlowing === true && call.readableLength === 0
    const isOpen = !call.destroyed && !stream.closed
    if (isOpen && isReading && layers.isWaiting() && isOneMessage(chunk, bytesMax))
      call.emit('data', withoutPrefix(chunk))
    else library(chunk)
  })
  stream.removeListener('data', library)
}

/** Whether the chunk is exactly one uncompressed message within the size limit. */
function isOneMessage(chunk: Buffer, bytesMax: number): boolean {
  const size = chunk.length - PREFIX_BYTES
  return size >= 0 && size <= bytesMax && chunk[0] === 0 && chunk.readUInt32BE(1) === size
}

function writePrefixed(stream: Writable, message: Frame, written?: Accepted): boolean {
  const isCopied = message.length <= COPIED_BYTES_MAX && !(message instanceof GatherList)
  const bytes = Buffer.allocUnsafe(PREFIX_BYTES + (isCopied ? message.length : 0))
  bytes[0] = 0
  bytes.writeUInt32BE(message.length, 1)
  if (isCopied) {
    bytes.set(message, PREFIX_BYTES)
    return stream.write(bytes, written)
  }
  // The stream completes one write per event-loop turn at best, so these must form one.
  stream.cork()
  process.nextTick(() => stream.uncork())
  const parts = message instanceof GatherList ? message.parts : [message]
  for (const part of [bytes, ...parts.slice(0, -1)]) stream.write(part)
  return stream.write(parts.at(-1), written)
}

/** Copies, because a view would retain everything that was read from the socket with the chunk. */
function withoutPrefix(chunk: Buffer): Buffer {
  const message = Buffer.allocUnsafe(chunk.length - PREFIX_BYTES)
  chunk.copy(message, 0, PREFIX_BYTES)
  return message
}
