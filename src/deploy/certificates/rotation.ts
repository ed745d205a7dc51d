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
 * step 3 ends. Step 1 also renews the host certificates, although the old ones are still valid: a
 * node that presents its new certificate has provably loaded the CAs that came with it.
 */
import type { X509Certificate } from 'node:crypto'
import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { certificatesIn, parseKey } from '../../security/credentials.ts'
import { AUTHORITY_VALIDITY_MS, CERTIFICATE_VALIDITY_MS, type CertificateFolder } from './folder.ts'

/** The most recently started step; 0 if no rotation is in progress. */
export type StartedStep = 0 | 1 | 2

export class Rotation {
  private readonly folder: CertificateFolder

  constructor(folder: CertificateFolder) {
    this.folder = folder
  }

  startedStep(): StartedStep {
    if (existsSync(this.nextKey) && this.isTrusted(this.nextKey)) return 1
    return this.authorities().length > 1 ? 2 : 0
  }

  /** Step 1. Call before distributing files to the hosts. */
  async trustSecond(name: string): Promise<void> {
    // An untrusted key is left over from an interruption and has signed nothing.
    rmSync(this.nextKey, { force: true })
    await this.folder.renew('hosts')
    const store = await this.folder.store(this.nextKey)
    await store.createAuthority(`RingKV ${name}`, AUTHORITY_VALIDITY_MS)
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

  /** Only the currently signing CA, which is what hosts trust after step 3. */
  signerOnly(): string {
    return this.signer().toString()
  }

  /** Step 3. Call after distributing files to the hosts. */
  async retireFirst(): Promise<void> {
    const store = await this.folder.store()
    store.retireOtherAuthorities()
  }

  private get nextKey(): string {
    return join(this.folder.path, 'ca', 'next.key')
  }

  /** Certificate files that an interrupted step 2 has not re-signed. */
  private signedByFirst(): string[] {
    const { publicKey } = this.signer()
    return this.folder.files().filter((file) => {
      const [certificate] = this.certificatesOf(file)
      return !certificate!.verify(publicKey)
    })
  }

  private signer(): X509Certificate {
    const key = parseKey(readFileSync(this.folder.authorityKey, 'utf8'), this.folder.authorityKey)
    return this.authorities().find((each) => each.checkPrivateKey(key))!
  }

  private isTrusted(keyFile: string): boolean {
    const key = parseKey(readFileSync(keyFile, 'utf8'), keyFile)
    return this.authorities().some((each) => each.checkPrivateKey(key))
  }

  private authorities(): readonly X509Certificate[] {
    return this.certificatesOf('ca.crt')
  }

  private certificatesOf(file: string): readonly X509Certificate[] {
    return certificatesIn(readFileSync(this.folder.fileOf(file), 'utf8'), file)
  }
}
