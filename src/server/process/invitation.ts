/**
 * How a new machine gets its certificate for a join token. It asks the nodes that it shall join,
 * opens what they answer with the token, and keeps the files in its data directory. From then on
 * the token is not needed (docs/decisions/0037-invitations-carry-sealed-keys.md).
 */
import { isIP } from 'node:net'
import { X509Certificate } from 'node:crypto'
import type { Clock, Scheduler } from '../../base/clock.ts'
import { FatalError, RingKvError } from '../../base/errors.ts'
import type { Config } from '../../config/config.ts'
import { ownCertificate, OWN_CERTIFICATE_DIRECTORY } from '../../config/own-certificate.ts'
import type { InvitationClaim } from '../../net/peer/invitation-client.ts'
import { decodePacket, decodeToken, hashOfSecret, type Packet } from '../../security/invitation.ts'
import { readPrivate } from '../../security/private-file.ts'
import {
  errorCodeOf,
  fileErrorText,
  joinPath,
  replaceSmallFile,
  type FileSystem,
} from '../../storage/file-system.ts'
import { StartCancelled } from '../membership/admission.ts'
import type { NodeLog } from '../context/environment.ts'

export interface InvitationOptions {
  readonly config: Config
  readonly fileSystem: FileSystem
  /** Random id of the data directory: the same one may ask again after a crash. */
  readonly directoryId: string
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** Asks the node at an address for the sealed packet, as `takeInvitation` does. */
  readonly ask: (address: string, claim: InvitationClaim) => Promise<Uint8Array>
  /** The start is given up: `acceptInvitation` rejects with `StartCancelled`. */
  readonly cancelled: AbortSignal
  readonly log: NodeLog
}

const ASK_AGAIN_MS = 500
/** Every so many rounds the log says why the node still waits. */
const ROUNDS_UNSAID = 20
/** A node that has not heard of the invitation yet answers like one of another cluster. */
const UNKNOWN_FOR_MS = 10_000

/** Whether the node has a join token, and no certificate yet. */
export function needsInvitation({ insecure, tlsCert }: Config): boolean {
  return !insecure && tlsCert === undefined
}

/**
 * The configuration with the files of the certificate, which are durable.
 * @throws FatalError `bad-configuration` if the token is not good, and says what to do
 */
export async function acceptInvitation(options: InvitationOptions): Promise<Config> {
  const { config, log } = options
  const packet = await packetOf(options)
  checkHost(config, packet)
  await keep(options, packet)
  log('info', 'this node has its certificate by a join token', { tls: ownCertificate(config.data) })
  return Object.freeze({ ...config, ...ownCertificate(config.data), joinToken: undefined })
}

async function packetOf(options: InvitationOptions): Promise<Packet> {
  const { config, directoryId, clock, scheduler, cancelled, log } = options
  const secret = secretOf(config)
  const claim = { secretHash: hashOfSecret(secret), directory: directoryId }
  const startedMs = clock.monotonicMs()
  for (let round = 1; ; round++) {
    let reason = 'nobody answers by TLS; an insecure cluster takes nodes without a token'
    for (const address of config.join) {
      const answer = await options.ask(address, claim).catch((error: unknown) => error)
      if (cancelled.aborted) throw new StartCancelled()
      if (answer instanceof Uint8Array) {
        try {
          return decodePacket(answer, secret)
        } catch (error) {
          reason = `${address}: ${(error as Error).message}`
        }
      } else if (answer instanceof RingKvError) {
        const waitedMs = clock.monotonicMs() - startedMs
        if (isFinal(answer, waitedMs)) throw refusedFor(answer.message)
        reason = answer.message
      }
    }
    if (round % ROUNDS_UNSAID === 1) {
      log('warn', `no certificate for the join token yet: ${reason}`, { addresses: config.join })
    }
    await new Promise<void>((resolve) => scheduler.after(ASK_AGAIN_MS, resolve))
    if (cancelled.aborted) throw new StartCancelled()
  }
}

function isFinal({ code }: RingKvError, waitedMs: number): boolean {
  if (code === 'NOT_FOUND') return waitedMs >= UNKNOWN_FOR_MS
  return code === 'CONFLICT' || code === 'INVALID_ARGUMENT'
}

function secretOf({ joinToken, joinTokenFile }: Config) {
  try {
    return decodeToken(joinToken ?? readPrivate(joinTokenFile!, 'the join token'))
  } catch (error) {
    if (!(error instanceof RingKvError)) throw error
    throw new FatalError('bad-configuration', error.message)
  }
}

/** Others would refuse the node under a name that its certificate does not have. */
function checkHost({ advertise }: Config, { certificate }: Packet): void {
  const host = advertise.slice(0, advertise.lastIndexOf(':')).replace(/^\[|\]$/g, '')
  const parsed = new X509Certificate(certificate)
  const isNamed = isIP(host) === 0 ? parsed.checkHost(host) : parsed.checkIP(host)
  if (isNamed !== undefined) return
  const names = (parsed.subjectAltName ?? '').replaceAll(/DNS:|IP Address:/g, '')
  throw new FatalError(
    'bad-configuration',
    `the join token is for ${names}, and others reach this node at ${host}: correct --listen or --advertise, or invite ${host}; the token is still good for this data directory`,
  )
}

/** After a crash there is either nothing or everything: the folder gets its name last. */
async function keep(
  { config, fileSystem }: InvitationOptions,
  { ca, certificate, key }: Packet,
): Promise<void> {
  const folder = joinPath(config.data, OWN_CERTIFICATE_DIRECTORY)
  const draft = `${folder}.new`
  try {
    await fileSystem.makeDirectory(draft)
    const files = { 'ca.crt': ca, 'node.crt': certificate, 'node.key': key }
    for (const [name, content] of Object.entries(files)) {
      await replaceSmallFile(fileSystem, joinPath(draft, name), Buffer.from(content))
    }
    await fileSystem.rename(draft, folder)
    await fileSystem.syncDirectory(config.data)
  } catch (error) {
    if (errorCodeOf(error) === '') throw error
    const message = `cannot keep the certificate in ${folder}: ${fileErrorText(error)}`
    throw new FatalError('data-directory-unusable', `${message}; start the node again`)
  }
}

function refusedFor(message: string): FatalError {
  return new FatalError('bad-configuration', `${message}: kvctl node invite makes a new one`)
}
