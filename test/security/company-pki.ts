/** Certificates as another PKI issues them, created with the openssl program. */
import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CredentialFiles } from '../../src/security/credentials.ts'

export const HAS_OPENSSL = spawnSync('openssl', ['version']).status === 0
export const CA = ['basicConstraints=critical,CA:TRUE', 'keyUsage=critical,keyCertSign']
export const NODE_NAMES = 'subjectAltName=IP:127.0.0.1,DNS:localhost'
export const NODE = ['extendedKeyUsage=serverAuth,clientAuth', NODE_NAMES]
export const USER = ['extendedKeyUsage=clientAuth']

export interface Issued {
  readonly file: string
  readonly keyFile: string
  readonly pem: string
}

interface IssueOptions {
  /** Self-signed by default. */
  readonly by?: Issued
  /** The openssl command that creates the key. */
  readonly key?: string
  readonly days?: number
  readonly digest?: string
}

export class CompanyPki {
  readonly directory = mkdtempSync(join(tmpdir(), 'ringkv-pki-'))
  private files = 0

  issue(name: string, extensions: readonly string[], options: IssueOptions = {}): Issued {
    const { by, key = 'ecparam -name prime256v1 -genkey -noout', days = 365, digest } = options
    const [command, ...keyOptions] = key.split(' ')
    const [file, keyFile, request] = [this.write(''), this.write(''), this.write('')]
    openssl(command!, '-out', keyFile, ...keyOptions)
    chmodSync(keyFile, 0o440)
    openssl('req', '-new', '-key', keyFile, '-subj', `/O=Example/CN=${name}`, '-out', request)
    openssl(
      ...['x509', '-req', '-in', request, '-out', file, '-days', `${days}`],
      ...(by === undefined ? ['-signkey', keyFile] : ['-CA', by.file, '-CAkey', by.keyFile]),
      ...['-set_serial', `${this.files}`, '-extfile', this.write(extensions.join('\n'))],
      ...(digest === undefined ? [] : [`-${digest}`]),
    )
    return { file, keyFile, pem: readFileSync(file, 'utf8') }
  }

  /** The three files for the first certificate of `chain`. */
  credentials(trusted: readonly Issued[], chain: readonly Issued[]): CredentialFiles {
    return { ca: this.bundle(trusted), certificate: this.bundle(chain), key: chain[0]!.keyFile }
  }

  bundle(certificates: readonly Issued[]): string {
    return this.write(certificates.map(({ pem }) => pem).join(''))
  }

  /** Whether openssl accepts the chain in `file` with only `root` trusted. */
  verifies(file: string, root: Issued): boolean {
    const args = ['verify', '-CAfile', root.file, '-untrusted', file, file]
    return spawnSync('openssl', args).status === 0
  }

  write(text: string): string {
    const path = join(this.directory, `${++this.files}.pem`)
    writeFileSync(path, text, { mode: 0o600 })
    return path
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true })
  }
}

function openssl(...args: string[]): void {
  execFileSync('openssl', args, { stdio: 'pipe' })
}
