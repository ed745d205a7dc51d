/** Handlers that fail in every way, behind a real gRPC server. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2'
import { status, type sendUnaryData, type ServerDuplexStream } from '@grpc/grpc-js'
import { RingKvError } from '../../../src/base/errors.ts'
import { SERVER_OPTIONS } from '../../../src/net/grpc/channel.ts'
import { IsolatingServer } from '../../../src/net/grpc/isolating-server.ts'
import { KV_SERVICE } from '../../../src/net/grpc/services.ts'
import { encodeError, statusOfError } from '../../../src/net/wire/error-codec.ts'
import { listen, RecordingLog } from '../support.ts'

const INTERNAL = '13'
/** What gRPC libraries accept by default; RFC 9113 counts 32 bytes more for each field. */
const TRAILER_BYTES_MAX = 8192
const AWKWARD = ['\ud83d', 'a\ude00b', '語'.repeat(100_000), `a${'😀'.repeat(3000)}`, '%\n\0']

describe('a gRPC server that isolates calls', () => {
  let server: IsolatingServer
  let session: ClientHttp2Session
  let log: RecordingLog
  let unary: (callback: sendUnaryData<unknown>) => void
  let stream: (call: ServerDuplexStream<Buffer, Buffer>) => void

  beforeEach(async () => {
    log = new RecordingLog()
    server = new IsolatingServer(SERVER_OPTIONS, log.log)
    server.addService(KV_SERVICE, {
      Get: (_call: unknown, callback: sendUnaryData<unknown>) => unary(callback),
      Session: (call: ServerDuplexStream<Buffer, Buffer>) => stream(call),
    })
    session = connect(`http://${await listen(server)}`)
  })

  afterEach(() => {
    session.destroy()
    server.forceShutdown()
  })

  /** Sends one empty message, and returns the fields that carry the status. */
  async function statusOf(method: string): Promise<IncomingHttpHeaders> {
    const call = session.request({
      ':method': 'POST',
      ':path': `/ringkv.v1.Kv/${method}`,
      'content-type': 'application/grpc',
    })
    let last: IncomingHttpHeaders = {}
    for (const event of ['response', 'trailers']) {
      call.on(event, (fields: IncomingHttpHeaders) => (last = fields))
    }
    await once(call.end(Buffer.alloc(5)).resume(), 'close')
    return last
  }

  function assertReadable(fields: IncomingHttpHeaders, code: string): void {
    assert.equal(fields['grpc-status'], code)
    assert.notEqual(decodeURIComponent(String(fields['grpc-message'])), '')
    const sizes = Object.entries(fields).map(([name, value]) => `${name}${String(value)}`.length)
    assert(sizes.reduce((sum, size) => sum + size + 32, 0) <= TRAILER_BYTES_MAX)
  }

  it('sends any status text, before and after the response headers', async () => {
    for (const details of AWKWARD) {
      unary = (callback) =>
        setImmediate(() => callback({ code: status.FAILED_PRECONDITION, details }))
      stream = (call) => call.write(Buffer.alloc(1), () => call.emit('error', { code: 9, details }))
      assertReadable(await statusOf('Get'), '9')
      assertReadable(await statusOf('Session'), '9')
    }
  })

  it('keeps the trailers of a large conflict with non-ASCII text within 8 KiB', async () => {
    const error = encodeError(new RingKvError('CONFLICT', '語'.repeat(600)))
    const conflicts = [{ key: Buffer.alloc(2500) }]
    unary = (callback) => callback(statusOfError({ ...error, conflicts }))
    assertReadable(await statusOf('Get'), '10')
  })

  const fail = (): never => {
    throw new TypeError('secret')
  }
  const FAILURES: Readonly<Record<string, () => string>> = {
    'a unary handler': () => ((unary = fail), 'Get'),
    'a stream handler': () => ((stream = fail), 'Session'),
    'a listener of a stream': () => ((stream = (call) => call.on('data', fail)), 'Session'),
    'the serializer of a response': () => {
      unary = (callback) => callback(null, Object.defineProperty({}, 'row', { get: fail }))
      return 'Get'
    },
  }
  for (const [name, prepare] of Object.entries(FAILURES)) {
    it(`responds with INTERNAL and logs the exception when ${name} throws`, async () => {
      const fields = await statusOf(prepare())
      assertReadable(fields, INTERNAL)
      assert.doesNotMatch(String(fields['grpc-message']), /secret/)
      assert.deepEqual(
        log.events.map((event) => event.kind === 'handler-failed' && String(event.error)),
        ['TypeError: secret'],
      )
    })
  }
})
