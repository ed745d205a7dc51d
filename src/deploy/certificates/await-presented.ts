/**
 * Checks by TLS handshake which certificate a node presents, since a copied file is not yet in use.
 */
import { createHash, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { connect } from 'node:tls'
import { systemClock, systemScheduler } from '../../base/clock.ts'
import { sleep } from '../../base/sleep.ts'
import type { CredentialFiles } from '../../security/credentials.ts'
import type { Node } from '../topology/topology.ts'

const POLL_INTERVAL_MS = 300
const HANDSHAKE_TIMEOUT_MS = 5000

/**
 * Resolves when the node presents exactly this certificate. It then also trusts the CAs that came
 * with it, because a node reloads all its TLS files together. Throws after `timeoutMs`.
 * @param files the client credentials for the handshake
 */
export async function awaitPresented(
  node: Pick<Node, 'host' | 'port' | 'address'>,
  certificate: string,
  files: CredentialFiles,
  timeoutMs: number,
): Promise<void> {
  const wanted = fingerprintOf(new X509Certificate(certificate).raw)
  const giveUpAt = systemClock.monotonicMs() + timeoutMs
  let found = ''
  while (systemClock.monotonicMs() < giveUpAt) {
    try {
      const presented = fingerprintOf(await presentedBy(node, files))
      if (presented === wanted) return
      found = 'it still presents the previous one'
    } catch (error) {
      found = (error as Error).message
    }
    await sleep(systemScheduler, POLL_INTERVAL_MS)
  }
  throw new Error(`${node.address} has not loaded its new certificate: ${found}; see its log`)
}

function presentedBy(
  { host, port }: Pick<Node, 'host' | 'port'>,
  files: CredentialFiles,
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const socket = connect({
      host,
      port,
      timeout: HANDSHAKE_TIMEOUT_MS,
      ALPNProtocols: ['h2'],
      cert: readFileSync(files.certificate),
      key: readFileSync(files.key),
      // The certificate is compared with the expected one, which is stricter than chain
      // verification.
      rejectUnauthorized: false,
    })
    const end = (error: Error): void => {
      socket.destroy()
      reject(error)
    }
    socket.once('secureConnect', () => {
      resolve(socket.getPeerCertificate().raw)
      socket.destroy()
    })
    socket.once('timeout', () => end(new Error('the connection timed out')))
    socket.once('error', end)
  })
}

function fingerprintOf(raw: Buffer): string {
  return createHash('sha256').update(raw).digest('hex')
}
