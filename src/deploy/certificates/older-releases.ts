/** Keeps certificates away from releases whose nodes would load them but could not use them. */
import { invalid } from '../../base/errors.ts'
import { isSelfSigned, issuersOf } from '../../security/chain.ts'
import { certificatesIn, commonNameOf } from '../../security/pem.ts'
import { readPublic } from '../../security/private-file.ts'

/** The releases before 0.5.0, which trust an intermediate CA only together with its root. */
const NEEDS_ROOT = /^0\.[0-4]\./

/** Throws `INVALID_ARGUMENT` if nodes of this release would not trust every CA in the file. */
export function checkTrustedBy(release: string, caFile: string): void {
  if (!NEEDS_ROOT.test(release)) return
  const all = certificatesIn(readPublic(caFile, 'the CA certificate'), caFile)
  const rootless = all.find((each) => ![each, ...issuersOf(each, all, 0)].some(isSelfSigned))
  if (rootless === undefined) return
  throw invalid(
    `${caFile} has the CA "${commonNameOf(rootless)}" without its root, which nodes of release ` +
      `${release} cannot use; add the root, or use release 0.5.0 or newer`,
  )
}
