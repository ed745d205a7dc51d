/**
 * Tests a certificate with a TLS handshake in memory, in which it plays both sides. OpenSSL thereby
 * applies all its rules, such as name constraints, path lengths, key sizes and critical extensions.
 */
import { Duplex, PassThrough } from 'node:stream'
import { connect, createServer, type TLSSocket } from 'node:tls'
import { invalid } from '../base/errors.ts'
import { contextOptionsOf, type TlsMaterial } from './tls-options.ts'

/** Validity periods are checked by the callers, whose clock is injected. OpenSSL's is not. */
const TIME_ERRORS = ['CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID']

/** A node is verified as a server and as a client, a user only as a client. */
type Role = 'node' | 'user'

/**
 * Throws `INVALID_ARGUMENT` with OpenSSL's reason if the certificate is rejected.
 * @param what names the certificate in the message
 */
export async function checkHandshake(
  material: TlsMaterial,
  role: Role,
  what: string,
): Promise<void> {
  const problem = await handshakeProblem(material, role)
  if (problem !== undefined) throw invalid(`${what} fails a TLS handshake: ${problem}`)
}

async function handshakeProblem(material: TlsMaterial, role: Role): Promise<string | undefined> {
  const [toServer, toClient] = [new PassThrough(), new PassThrough()]
  let client: TLSSocket | undefined
  let accepted: TLSSocket | undefined
  try {
    return await new Promise<string | undefined>((resolve, reject) => {
      const options = contextOptionsOf(material)
      const server = createServer({ ...options, requestCert: true, rejectUnauthorized: false })
      server.on('tlsClientError', reject)
      server.on('secureConnection', (socket) => {
        accepted = socket.on('error', reject)
        const code = String(socket.authorizationError)
        resolve(socket.authorized || TIME_ERRORS.includes(code) ? undefined : code)
      })
      server.emit('connection', duplexOf(toServer, toClient))
      client = connect({
        ...options,
        socket: duplexOf(toClient, toServer),
        rejectUnauthorized: role === 'node',
        checkServerIdentity: () => undefined,
      }).on('error', reject)
    })
  } catch (error) {
    const { code = '', reason, message } = error as NodeJS.ErrnoException & { reason?: string }
    return TIME_ERRORS.includes(code) ? undefined : (reason ?? message)
  } finally {
    client?.destroy()
    accepted?.destroy()
  }
}

function duplexOf(input: PassThrough, output: PassThrough): Duplex {
  const duplex = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _encoding, done) => output.write(chunk, done),
  })
  input.on('data', (chunk: Buffer) => duplex.push(chunk))
  return duplex
}
