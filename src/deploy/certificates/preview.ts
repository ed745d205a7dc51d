/** Tests the certificate directory without changing it, so that a plan fails where a run would. */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock } from '../../base/clock.ts'
import { invalid } from '../../base/errors.ts'
import { quoted } from '../../base/printable.ts'
import { AUTHORITY_FILE } from '../../security/file-names.ts'
import { commonNameOf } from '../../security/pem.ts'
import type { Topology } from '../topology/topology.ts'
import { authorityNameOf, CERTIFICATE_VALIDITY_MS, type CertificateFolder } from './folder.ts'

/** Returns a sentence that says where the certificates come from. Throws if they cannot work. */
export async function previewCertificates(
  folder: CertificateFolder,
  { cluster, hosts }: Topology,
): Promise<string> {
  if (!folder.exists) {
    refuseMisplacedFiles(folder)
    return `a new CA, ${quoted(authorityNameOf(cluster.name))}, is created in ${folder.path}`
  }
  const authorities = folder.fileOf(AUTHORITY_FILE)
  if (!folder.canSign) {
    await folder.verify(hosts)
    return `the certificates in ${folder.path} are used as they are, since there is no CA key`
  }
  // Imported lazily: the module loads slowly, and most commands create no certificates.
  const { issueChain, readSigner } = await import('../../security/signer.ts')
  const nowMs = systemClock.wallMicros() / 1000
  const signer = readSigner(authorities, folder.authorityKey, nowMs)
  const [{ address, names }] = hosts as [Topology['hosts'][number]]
  await issueChain(
    signer,
    { hosts: [address, ...names] },
    { nowMs, forMs: CERTIFICATE_VALIDITY_MS },
  )
  return `certificates are issued by the CA ${quoted(commonNameOf(signer.chain[0]!))}`
}

/** Creating a CA beside files that were meant to be used would go unnoticed. */
function refuseMisplacedFiles(folder: CertificateFolder): void {
  if (!existsSync(folder.path)) return
  const files = readdirSync(folder.path, { recursive: true, encoding: 'utf8' })
  const found = files.find((file) => /\.(crt|cer|key|pem)$/.test(file))
  if (found === undefined) return
  throw invalid(
    `${join(folder.path, found)} would be ignored: the CA certificate belongs in ` +
      `${folder.fileOf(AUTHORITY_FILE)}, and its key in ${folder.authorityKey}`,
  )
}
