/**
 * A fast path for the small messages of long-lived streams. grpc-js passes every message through
 * several promises, `nextTick` callbacks and an object stream, and pauses the HTTP/2 stream
 * meanwhile. A lone write takes six messages.
 *
 * A message skips these layers only if they hold no earlier message and would pass it on at once.
 * All other messages take the library's path, so order, backpressure, size limits and compression
 * remain the library's. The bytes on the wire are the same on both paths.
 *
 * The call's messages must be plain buffers. A server's interceptors always see the first request,
 * but may miss any other message. This file reads private fields of grpc-js. Without them, every
 * message takes the library's path, and test/net/grpc/direct-frames.test.ts fails.
 */
import type { Http2Stream } from 'node:http2'
import type { Duplex, Readable, Writable } from 'node:stream'

/** A gRPC message starts with a compression flag of one byte and a length of four. */
const PREFIX_BYTES = 5
/** Larger messages would gain little. Every send limit in channel.ts is far above this size. */
const DIRECT_BYTES_MAX = 64 << 10

interface Decoder {
  /** 0 = between two messages. */
  readonly readState: number
  readonly maxReadMessageLength: number
}

/** `BaseServerInterceptingCall` of grpc-js. */
interface ServerCall {
  readonly stream?: Http2Stream
  readonly decoder?: Decoder
  readonly metadataSent?: boolean
  readonly isReadPending?: boolean
  readonly readQueue?: readonly unknown[]
}

/** `Http2SubchannelCall` of grpc-js. */
interface SubchannelCall {
  readonly http2Stream?: Http2Stream
  readonly decoder?: Decoder
  /** The reader has received all earlier messages and asked for the next. */
  readonly canPush?: boolean
  readonly finalStatus?: unknown
}

/** `RetryingCall` of grpc-js. It queues outgoing messages even though retries are disabled. */
interface RetryingCall {
  readonly underlyingCalls?: readonly {
    readonly call?: { readonly child?: SubchannelCall | null }
    readonly nextMessageToSend?: number
  }[]
  readonly getNextBufferIndex?: () => number
}

interface ClientCall {
  readonly call?: { readonly call?: { readonly child?: RetryingCall } }
}

type Accepted = (error?: Error | null) => void

/** @param call as passed to the handler of a method with a response stream */
export function useDirectServerFrames(call: Writable | Duplex): void {
  const inner = (call as { readonly call?: ServerCall }).call
  const stream = inner?.stream
  if (inner === undefined || stream === undefined) return
  sendDirectly(call, stream, () => inner.metadataSent === true, invoke)
  if (!('read' in call)) return
  const isWaiting = (): boolean => inner.isReadPending === true && inner.readQueue?.length === 0
  // The connection limiter admits a session at its first message.
  receiveDirectly(call, stream, inner.decoder, () => call.readableDidRead && isWaiting())
}

/** @param call a new call with a response stream */
export function useDirectClientFrames(call: Readable | Duplex): void {
  // The HTTP/2 stream is certain to exist, and to be the call's last, once the server responds.
  call.once('metadata', () => {
    const retrying = (call as ClientCall).call?.call?.child
    const attempt = retrying?.underlyingCalls?.at(-1)
    const inner = attempt?.call?.child
    const stream = inner?.http2Stream
    if (!inner || stream === undefined) return
    const isWaiting = (): boolean => inner.canPush === true && inner.finalStatus === null
    receiveDirectly(call, stream, inner.decoder, isWaiting)
    if (!('write' in call) || retrying?.getNextBufferIndex === undefined) return
    const isDrained = (): boolean => attempt.nextMessageToSend === retrying.getNextBufferIndex?.()
    // Like grpc-js, leave the write callback first: https://github.com/nodejs/node/issues/49147
    sendDirectly(call, stream, isDrained, (accepted) => process.nextTick(accepted))
  })
}

function invoke(accepted: Accepted): void {
  accepted()
}

/** @param isDrained whether the library would write a message to `stream` at once */
function sendDirectly(
  call: Writable,
  stream: Http2Stream,
  isDrained: () => boolean,
  report: (accepted: Accepted) => void,
): void {
  const write = call.write.bind(call)
  call.write = ((message: Buffer, accepted?: Accepted): boolean => {
    const isOpen = call.writable && stream.writable && !stream.closed
    const isNext = call.writableLength === 0 && isDrained()
    if (!isOpen || !isNext || message.length > DIRECT_BYTES_MAX) return write(message, accepted)
    return stream.write(withPrefix(message), (error) => {
      // A failed write closes the stream, and the library then ends the call.
      if (!error && accepted !== undefined) report(accepted)
    })
  }) as Writable['write']
}

/** @param isWaiting whether the library holds no whole message, and may deliver the next */
function receiveDirectly(
  call: Readable,
  stream: Http2Stream,
  decoder: Decoder | undefined,
  isWaiting: () => boolean,
): void {
  const [library] = stream.listeners('data') as ((chunk: Buffer) => void)[]
  if (library === undefined || decoder === undefined) return
  // Add before removing: a stream that loses its last listener stops emitting data.
  stream.prependListener('data', (chunk: Buffer) => {
    const isReading = call.readableFlowing === true && call.readableLength === 0
    const isOpen = !call.destroyed && !stream.closed
    if (isOpen && isReading && isWaiting() && isOneMessage(chunk, decoder))
      call.emit('data', withoutPrefix(chunk))
    else library(chunk)
  })
  stream.removeListener('data', library)
}

/** Whether the chunk is exactly one uncompressed message within the size limit. */
function isOneMessage(chunk: Buffer, decoder: Decoder): boolean {
  if (decoder.readState !== 0) return false
  const size = chunk.length - PREFIX_BYTES
  return (
    size >= 0 &&
    size <= decoder.maxReadMessageLength &&
    chunk[0] === 0 &&
    chunk.readUInt32BE(1) === size
  )
}

function withPrefix(message: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(PREFIX_BYTES + message.length)
  bytes[0] = 0
  bytes.writeUInt32BE(message.length, 1)
  bytes.set(message, PREFIX_BYTES)
  return bytes
}

/** Copies, because a view would retain everything that was read from the socket with the chunk. */
function withoutPrefix(chunk: Buffer): Buffer {
  const message = Buffer.allocUnsafe(chunk.length - PREFIX_BYTES)
  chunk.copy(message, 0, PREFIX_BYTES)
  return message
}
