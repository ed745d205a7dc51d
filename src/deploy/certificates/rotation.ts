/**
 * Rotates the CA of a running cluster in three steps. Users must receive new files between the
 * steps, so an administrator starts each one.
 *
 * 1. A second CA is trusted in addition to the first.
 * 2. The second CA re-signs all certificates.
 * 3. The first CA is no longer trusted.
 *
 * The state of the rotation is derived from the files, so it survives an interruption:
 * `ca/next.key` holds the second CA's key until step 2 starts, and `ca.crt` contains both CAs until
 * step 3 ends. The certificates of a supplied CA are also in `ca/next.crt` until then. Step 1 also
 * renews the host certificates, although the old ones are still valid: a node that presents its new
 * certificate has provably loaded the CAs that came with it.
 *
 * `ca/unfinished` names step 1 or 2 until it has ended. The hosts' files cannot tell that, as after
 * the loss of the last host that lacked them, and users need their files before the next step.
 */
import type { KeyObject, X509Certificate } from 'node:crypto'
import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock } from '../../base/clock.ts'
import { invalid } from '../../base/errors.ts'
import { replaceFile } from '../../base/replace-file.ts'
import type { Pair } from '../../security/authority.ts'
import { isIssuedBy } from '../../security/chain.ts'
import { AUTHORITY_FILE } from '../../security/file-names.ts'
import { certificatesIn, parseKey } from '../../security/pem.ts'
import { PUBLIC_MODE, readPrivate, readPublic } from '../../security/private-file.ts'
import {
  AUTHORITY_VALIDITY_MS,
  authorityNameOf,
  CERTIFICATE_VALIDITY_MS,
  type CertificateFolder,
} from './folder.ts'

/** The paths of an existing CA: its certificate with any CAs above it, and its key. */
export interface AuthorityFiles {
  readonly certificate: string
  readonly key: string
}

/** The most recently started step; 0 if no rotation is in progress. */
export type StartedStep = 0 | 1 | 2

export class Rotation {
  private readonly folder: CertificateFolder

  constructor(folder: CertificateFolder) {
    this.folder = folder
  }

  startedStep(): StartedStep {
    if (existsSync(this.nextKey) && this.authorityOf(this.nextKey) !== undefined) return 1
    const signer = this.signer()
    if (existsSync(this.nextCertificates)) {
      const next = certificatesIn(this.finalAuthorities(), this.nextCertificates)
      if (next.some(({ raw }) => raw.equals(signer.raw))) return 2
    }
    // A supplied CA may come with others, which are no sign of a rotation.
    return this.folder.isGenerated(signer) && this.authorities().length > 1 ? 2 : 0
  }

  /** The step that was interrupted; undefined if none was, or if it was step 3. */
  unfinishedStep(): 1 | 2 | undefined {
    if (!existsSync(this.unfinished)) return undefined
    return readFileSync(this.unfinished, 'utf8').trim() === '1' ? 1 : 2
  }

  setUnfinishedStep(step: 1 | 2 | undefined): void {
    if (step === undefined) rmSync(this.unfinished, { force: true })
    else replaceFile(this.unfinished, `${step}\n`, PUBLIC_MODE)
  }

  /**
   * Step 1. Call before distributing files to the hosts.
   * @param supplied the second CA; by default one is created
   */
  async trustSecond(cluster: string, supplied?: AuthorityFiles): Promise<void> {
    const second = supplied && (await this.readSecond(supplied))
    // An untrusted key is left over from an interruption and has signed nothing.
    for (const file of [this.nextKey, this.nextCertificates]) rmSync(file, { force: true })
    await this.folder.renew('hosts')
    const store = await this.folder.store(this.nextKey)
    if (second === undefined) {
      await store.createAuthority(authorityNameOf(cluster), AUTHORITY_VALIDITY_MS)
    } else {
      replaceFile(this.nextCertificates, second.certificate, PUBLIC_MODE)
      store.addAuthority(second)
    }
  }

  /** Throws `INVALID_ARGUMENT` if the rotation in progress leads to another CA than this one. */
  checkSecond({ key }: AuthorityFiles): void {
    const second = this.startedStep() === 1 ? this.nextKey : this.folder.authorityKey
    if (readKey(key).equals(readKey(second))) return
    throw invalid(`a rotation to another CA than that of ${key} is in progress; finish it first`)
  }

  /** Step 2. Call before distributing files; all hosts must already trust both CAs. */
  async signBySecond(): Promise<void> {
    if (existsSync(this.nextKey)) renameSync(this.nextKey, this.folder.authorityKey)
    const left = this.signedByFirst()
    if (left.length === 0) return
    const store = await this.folder.store()
    await store.renew(left, CERTIFICATE_VALIDITY_MS)
  }

  isSignedBySecond(): boolean {
    return this.signedByFirst().length === 0
  }

  /** The CAs that hosts trust after step 3, as PEM. Call after step 2. */
  finalAuthorities(): string {
    if (!existsSync(this.nextCertificates)) return this.signer().toString()
    return readPublic(this.nextCertificates, 'the new CA')
  }

  /** Step 3. Call after distributing files to the hosts. */
  async retireFirst(): Promise<void> {
    const store = await this.folder.store()
    store.retireOtherAuthorities(this.finalAuthorities())
    rmSync(this.nextCertificates, { force: true })
  }

  private get unfinished(): string {
    return join(this.folder.path, 'ca', 'unfinished')
  }

  private get nextKey(): string {
    return join(this.folder.path, 'ca', 'next.key')
  }

  private get nextCertificates(): string {
    return join(this.folder.path, 'ca', 'next.crt')
  }

  /** Reads a supplied CA, and throws unless it can issue a working certificate. */
  private async readSecond(files: AuthorityFiles): Promise<Pair> {
    // Imported lazily: the module loads slowly, and most commands create no certificates.
    const { issueChain, readSigner } = await import('../../security/signer.ts')
    const nowMs = systemClock.wallMicros() / 1000
    const signer = readSigner(files.certificate, files.key, nowMs)
    if (this.signer().checkPrivateKey(readKey(files.key))) {
      throw invalid(`${files.key} is the key of the current CA`)
    }
    const period = { nowMs, forMs: CERTIFICATE_VALIDITY_MS }
    for (const { kind, name } of await this.folder.due('all')) {
      await issueChain(
        signer,
        kind === 'node' ? { hosts: name.split(', ') } : { user: name },
        period,
      )
    }
    return { certificate: signer.trusted, key: signer.key }
  }

  /** Certificate files that an interrupted step 2 has not re-signed. */
  private signedByFirst(): string[] {
    const signer = this.signer()
    return this.folder
      .files()
      .filter((file) => !isIssuedBy(this.folder.certificatesOf(file)[0]!, signer))
  }

  private signer(): X509Certificate {
    const { authorityKey } = this.folder
    const signer = this.authorityOf(authorityKey)
    if (signer !== undefined) return signer
    throw invalid(`${authorityKey} is not the key of a CA in ${this.folder.fileOf(AUTHORITY_FILE)}`)
  }

  private authorityOf(keyFile: string): X509Certificate | undefined {
    const key = readKey(keyFile)
    return this.authorities().find((each) => each.checkPrivateKey(key))
  }

  private authorities(): readonly X509Certificate[] {
    return this.folder.certificatesOf(AUTHORITY_FILE)
  }
}

function readKey(path: string): KeyObject {
  return parseKey(readPrivate(path, 'the CA key'), path)
}
