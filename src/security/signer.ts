/** Issues certificates with a CA from files, which may be an intermediate CA of another PKI. */
import type { X509Certificate } from 'node:crypto'
import { invalid } from '../base/errors.ts'
import { issue, type Pair, type Subject, type ValidityPeriod } from './authority.ts'
import { isSelfSigned, issuersOf } from './chain.ts'
import { checkHandshake } from './handshake.ts'
import { lifetimeOf } from './lifetime.ts'
import { certificatesIn, commonNameOf, parseKey } from './pem.ts'
import { readPrivate, readPublic } from './private-file.ts'

export interface Signer {
  /** The signing CA, followed by the CAs above it that its file contains. */
  readonly chain: readonly X509Certificate[]
  /** All certificates of the file, as PEM. */
  readonly trusted: string
  readonly key: string
}

/** Finds the CA that belongs to the key. Throws `INVALID_ARGUMENT` if none can sign. */
export function readSigner(certificateFile: string, keyFile: string, nowMs: number): Signer {
  const key = readPrivate(keyFile, 'the CA key')
  const parsed = parseKey(key, keyFile)
  const all = certificatesIn(readPublic(certificateFile, 'the CA certificate'), certificateFile)
  const matching = all.filter((each) => each.checkPrivateKey(parsed))
  const found = matching.find((each) => lifetimeOf(each).expiresMs > nowMs) ?? matching[0]
  if (found === undefined) throw invalid(`${keyFile} is not the key of a CA in ${certificateFile}`)
  const what = `"${commonNameOf(found)}" in ${certificateFile}`
  if (!found.ca) {
    throw invalid(`${what} may not sign certificates: it needs CA:TRUE and keyCertSign`)
  }
  const chain = [found, ...issuersOf(found, all, nowMs)]
  const expired = chain.find((each) => lifetimeOf(each).expiresMs <= nowMs)
  if (expired !== undefined) {
    throw invalid(
      `the CA "${commonNameOf(expired)}" in ${certificateFile} expired on ${expired.validTo}`,
    )
  }
  return { chain, trusted: all.join(''), key }
}

/**
 * Issues a certificate, followed by the intermediate CAs so that trusting the root suffices to
 * verify it. Throws `INVALID_ARGUMENT` if the constraints of the CAs rule it out.
 */
export async function issueChain(
  { chain, trusted, key }: Signer,
  subject: Subject,
  period: ValidityPeriod,
): Promise<Pair> {
  const issued = await issue({ certificate: chain[0]!.toString(), key }, subject, period)
  const intermediates = chain.filter((each) => !isSelfSigned(each))
  const pair = { ...issued, certificate: issued.certificate + intermediates.join('') }
  const name = 'user' in subject ? subject.user : subject.hosts.join(', ')
  const what = `a certificate for ${name} from the CA "${commonNameOf(chain[0]!)}"`
  await checkHandshake({ ...pair, ca: trusted }, 'user' in subject ? 'user' : 'node', what)
  return pair
}
