/**
 * Obtains a new machine's TLS certificate with a join token. The machine requests its invitation
 * from the nodes in `join`, decrypts it with the token, and stores the files in its data directory.
 * After that the token is no longer needed. The machine has no CA certificate to verify those nodes
 * with yet; successful decryption is what authenticates the response.
 */
import { isIP } from 'node:net'
import { X509Certificate } from 'node:crypto'
import { messageOf } from '../../base/message-of.ts'
import { hostOfAddress } from '../../base/address.ts'
import type { Clock, Scheduler } from '../../base/clock.ts'
import { FatalError, RingKvError } from '../../base/errors.ts'
import { sleep } from '../../base/sleep.ts'
import type { Config } from '../../config/config.ts'
import { ownCertificate, OWN_CERTIFICATE_DIRECTORY } from '../../config/own-certificate.ts'
import type { InvitationClaim } from '../../net/peer/invitation-client.ts'
import { decodePacket, decodeToken, hashOfSecret, type Packet } from '../../security/invitation.ts'
import { readPrivate } from '../../security/private-file.ts'
import {
  errorCodeOf,
  joinPath,
  replaceSmallFile,
  type FileSystem,
} from '../../storage/file-system.ts'
import { StartCancelled } from '../control/membership/join.ts'
import type { NodeLog } from '../../base/node-log.ts'

export interface InvitationOptions {
  readonly config: Config
  readonly fileSystem: FileSystem
  /**
   * Random id of the data directory. The same directory may claim the invitation again after a
   * crash.
   */
  readonly directoryId: string
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** Requests the encrypted packet from the node at an address, as `takeInvitation` does. */
  readonly requestInvitation: (address: string, claim: InvitationClaim) => Promise<Uint8Array>
  /** Aborts the startup: `acceptInvitation` then rejects with `StartCancelled`. */
  readonly cancelled: AbortSignal
  readonly log: NodeLog
}

const RETRY_MS = 500
/** A waiting node logs the reason once in this many rounds. */
const ROUNDS_PER_LOG = 20
/**
 * How long NOT_FOUND is retried. A node whose map does not have the invitation yet responds like a
 * node of another cluster.
 */
const NOT_FOUND_RETRY_MS = 10_000

/** Whether the node has a join token, and no certificate yet. */
export function needsInvitation({ insecure, tlsCert }: Config): boolean {
  return !insecure && tlsCert === undefined
}

/**
 * Fetches and persists the certificate. Returns the configuration with the paths of its files.
 * @throws FatalError `bad-configuration` if the token is invalid
 */
export async function acceptInvitation(options: InvitationOptions): Promise<Config> {
  const { config, log } = options
  const packet = await fetchPacket(options)
  checkHost(config, packet)
  await storeFiles(options, packet)
  log('info', 'this node obtained its certificate with a join token', {
    tls: ownCertificate(config.data),
  })
  return Object.freeze({ ...config, ...ownCertificate(config.data), joinToken: undefined })
}

async function fetchPacket(options: InvitationOptions): Promise<Packet> {
  const { config, directoryId, clock, scheduler, cancelled, log } = options
  const secret = secretOf(config)
  const claim = { secretHash: hashOfSecret(secret), directory: directoryId }
  const startedMs = clock.monotonicMs()
  for (let round = 1; ; round++) {
    let reason = 'no node responds over TLS; an insecure cluster is joined without a token'
    for (const address of config.join) {
      const response = await options
        .requestInvitation(address, claim)
        .catch((error: unknown) => error)
      if (cancelled.aborted) throw new StartCancelled()
      if (response instanceof Uint8Array) {
        try {
          return decodePacket(response, secret)
        } catch (error) {
          reason = `${address}: ${(error as Error).message}`
        }
      } else if (response instanceof RingKvError) {
        const waitedMs = clock.monotonicMs() - startedMs
        if (isPermanent(response, waitedMs)) throw invalidTokenError(response.message)
        reason = response.message
      }
    }
    if (round % ROUNDS_PER_LOG === 1) {
      log('warn', `no certificate for the join token yet: ${reason}`, { addresses: config.join })
    }
    await sleep(scheduler, RETRY_MS)
    if (cancelled.aborted) throw new StartCancelled()
  }
}

function isPermanent({ code }: RingKvError, waitedMs: number): boolean {
  if (code === 'NOT_FOUND') return waitedMs >= NOT_FOUND_RETRY_MS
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

/** Peers would reject the node if its certificate does not name its advertised host. */
function checkHost({ advertise }: Config, { certificate }: Packet): void {
  const host = hostOfAddress(advertise)
  const parsed = new X509Certificate(certificate)
  const isNamed = isIP(host) === 0 ? parsed.checkHost(host) : parsed.checkIP(host)
  if (isNamed !== undefined) return
  const names = (parsed.subjectAltName ?? '').replaceAll(/DNS:|IP Address:/g, '')
  throw new FatalError(
    'bad-configuration',
    `the join token is for ${names}, but this node advertises ${host}: correct --listen or --advertise, or invite ${host}; the token remains valid for this data directory`,
  )
}

/** Atomic across a crash: the files are written to a temporary directory, which is then renamed. */
async function storeFiles(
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
    const message = `cannot store the certificate in ${folder}: ${messageOf(error)}`
    throw new FatalError('data-directory-unusable', `${message}; start the node again`)
  }
}

function invalidTokenError(message: string): FatalError {
  return new FatalError(
    'bad-configuration',
    `${message}: create a new token with kvctl node invite`,
  )
}
