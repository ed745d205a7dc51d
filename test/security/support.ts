import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CredentialFiles } from '../../src/security/credentials.ts'
import { CertificateStore } from '../../src/security/store.ts'

export const DAY_MS = 24 * 3600 * 1000

/** A directory for one test, with a store of certificates in it. */
export class CertificateSandbox {
  readonly directory = mkdtempSync(join(tmpdir(), 'ringkv-certs-'))

  /** @param authority names the CA that signs; each has a key of its own */
  store(authority = 'ca', nowMs = Date.now(), directory = 'certs'): CertificateStore {
    return new CertificateStore({
      directory: join(this.directory, directory),
      authorityKey: join(this.directory, authority, 'ca.key'),
      nowMs,
    })
  }

  /** The files of a certificate, `node-127.0.0.1` for example. */
  files(name: string, directory = 'certs'): CredentialFiles {
    const place = join(this.directory, directory)
    return {
      ca: join(place, 'ca.crt'),
      certificate: join(place, `${name}.crt`),
      key: join(place, `${name}.key`),
    }
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true })
  }
}
