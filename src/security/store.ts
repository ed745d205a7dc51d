/**
 * A directory of certificates for distribution to hosts and users: `ca.crt`, and a `.crt` and a
 * `.key` for each node and user. The CA key is stored elsewhere, so that it is not copied by
 * accident.
 */
import type { X509Certificate } from 'node:crypto'
import { existsSync, readdirSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { invalid, RingKvError } from '../base/errors.ts'
import { replaceFile } from '../base/replace-file.ts'
import { FILE_NAME_WANTED, isSecretInPlaceOfPath, withoutSecrets } from '../base/secret-text.ts'
import { createAuthority, subjectOf, type Pair, type Subject } from './authority.ts'
import { isIssuedBy } from './chain.ts'
import { AUTHORITY_FILE, fileOf, keyFileOf } from './file-names.ts'
import { lifetimeOf, type Lifetime } from './lifetime.ts'
import { certificatesIn, commonNameOf } from './pem.ts'
import { PRIVATE_MODE, PUBLIC_MODE, readPublic } from './private-file.ts'
import { issueChain, readSigner, type Signer } from './signer.ts'

export interface StoreOptions {
  readonly directory: string
  /** The path of the CA key, outside the directory. */
  readonly authorityKey: string
  readonly nowMs: number
}

/** A certificate in the directory. */
export interface StoredCertificate extends Lifetime {
  readonly file: string
  readonly kind: 'CA' | 'node' | 'client'
  /** The user, the hosts of a node, or the name of the CA. */
  readonly name: string
}

/** Holds certificates that were replaced by newer ones, since revoking one requires its file. */
const REPLACED_DIRECTORY = 'replaced'

export class CertificateStore {
  private readonly options: StoreOptions

  /**
   * Throws `INVALID_ARGUMENT` if the CA key is given in place of its path, or would be stored in
   * the certificate directory.
   */
  constructor(options: StoreOptions) {
    if (isSecretInPlaceOfPath(options.authorityKey)) throw invalid(`--ca-key: ${FILE_NAME_WANTED}`)
    if (resolve(dirname(options.authorityKey)) === resolve(options.directory)) {
      throw invalid(
        `the CA key must not be stored in ${options.directory}, which is copied to hosts; ` +
          'use a separate directory',
      )
    }
    this.options = options
  }

  /**
   * Creates a CA. If the directory already has one, both are trusted, so that existing certificates
   * work until they are renewed. Throws `ALREADY_EXISTS` if the key file exists.
   */
  async createAuthority(name: string, forMs: number): Promise<StoredCertificate> {
    const { authorityKey, nowMs } = this.options
    if (existsSync(authorityKey)) {
      throw new RingKvError(
        'ALREADY_EXISTS',
        `a CA already exists: ${authorityKey}. To add a second CA, choose another key file`,
      )
    }
    const { certificate, key } = await createAuthority(name, { nowMs, forMs })
    return this.addAuthority({ certificate, key })
  }

  /** Stores a CA key, and trusts the given CA certificates in addition to any existing ones. */
  addAuthority({ certificate, key }: Pair): StoredCertificate {
    const { authorityKey } = this.options
    const before = existsSync(this.authorityFile) ? readPublic(this.authorityFile, 'the CA') : ''
    // Write the key first: a trusted certificate without its key would be useless.
    replaceFile(authorityKey, key, PRIVATE_MODE)
    replaceFile(this.authorityFile, certificate + before, PUBLIC_MODE)
    return this.described(AUTHORITY_FILE)[0]!
  }

  /**
   * Creates a certificate and its key, in files named after the user or the first host. Throws
   * `ALREADY_EXISTS`, `INVALID_ARGUMENT`, or `NOT_FOUND` if there is no CA.
   */
  async create(subject: Subject, forMs: number): Promise<StoredCertificate> {
    const file = fileOf(subject)
    if (existsSync(join(this.options.directory, file))) {
      throw new RingKvError(
        'ALREADY_EXISTS',
        `a certificate already exists: ${join(this.options.directory, file)}. Renew it, or delete it first`,
      )
    }
    return this.write(file, subject, forMs)
  }

  /** Like `create`, but replaces an existing certificate. */
  reissue(subject: Subject, forMs: number): Promise<StoredCertificate> {
    return this.write(fileOf(subject), subject, forMs)
  }

  /**
   * Issues a node certificate and key without writing them. Throws `INVALID_ARGUMENT`, or
   * `NOT_FOUND` if there is no CA.
   */
  async issueFor(hosts: readonly string[], forMs: number): Promise<Pair & { readonly ca: string }> {
    const { nowMs } = this.options
    const pair = await issueChain(this.signer(), { hosts }, { nowMs, forMs })
    return { ...pair, ca: readPublic(this.authorityFile, 'the CA') }
  }

  /**
   * Stores the certificate of a node whose key is kept elsewhere, so that it can be renewed and
   * revoked. Never replaces a certificate whose key is stored here, since a node may be using those
   * files.
   */
  keepWithoutKey(hosts: readonly string[], certificate: string): void {
    const first = fileOf({ hosts })
    let file = first
    for (let number = 2; existsSync(join(this.options.directory, keyFileOf(file))); number++) {
      file = first.replace(/\.crt$/, `-${number}.crt`)
    }
    this.replace(file, certificate)
  }

  /** Lists all certificates, CAs first. */
  list(): StoredCertificate[] {
    const { directory } = this.options
    if (!existsSync(directory)) return []
    const files = readdirSync(directory).filter((file) => file.endsWith('.crt'))
    const order = (file: string): string => (file === AUTHORITY_FILE ? '' : file)
    files.sort((left, right) => (order(left) < order(right) ? -1 : 1))
    return files.flatMap((file) => this.described(file))
  }

  /**
   * Issues new keys and certificates under the same file names; an empty `files` renews all. Throws
   * `NOT_FOUND`.
   */
  async renew(files: readonly string[], forMs: number): Promise<StoredCertificate[]> {
    const known = this.list().filter(({ kind }) => kind !== 'CA')
    const unknown = files.find((file) => !known.some((each) => each.file === file))
    if (unknown !== undefined) {
      const message = `certificate ${unknown} not found in ${this.options.directory}; see kvctl cert list`
      throw new RingKvError('NOT_FOUND', withoutSecrets(message, [unknown]))
    }
    const renewed: StoredCertificate[] = []
    for (const { file } of known) {
      if (files.length > 0 && !files.includes(file)) continue
      renewed.push(await this.write(file, subjectOf(this.certificates(file)[0]!), forMs))
    }
    return renewed
  }

  /**
   * Stops trusting all CAs except the signing one and those above it. Throws `CONFLICT` while any
   * certificate in the directory is signed by another CA.
   * @param kept the CAs to trust instead, as PEM
   */
  retireOtherAuthorities(kept?: string): void {
    const { chain } = this.signer()
    const left = this.list().find(
      ({ file, kind }) => kind !== 'CA' && !isIssuedBy(this.certificates(file)[0]!, chain[0]!),
    )
    if (left !== undefined) {
      throw new RingKvError('CONFLICT', `${left.file} is signed by another CA: renew it first`)
    }
    replaceFile(this.authorityFile, kept ?? chain.join(''), PUBLIC_MODE)
  }

  private get authorityFile(): string {
    return join(this.options.directory, AUTHORITY_FILE)
  }

  private async write(file: string, subject: Subject, forMs: number): Promise<StoredCertificate> {
    const { directory, nowMs } = this.options
    const { certificate, key } = await issueChain(this.signer(), subject, { nowMs, forMs })
    replaceFile(join(directory, keyFileOf(file)), key, PRIVATE_MODE)
    this.replace(file, certificate)
    return this.described(file)[0]!
  }

  /** Archives the previous certificate if it is still valid. */
  private replace(file: string, certificate: string): void {
    const { directory, nowMs } = this.options
    const path = join(directory, file)
    if (existsSync(path)) {
      const [before] = this.certificates(file)
      const name = file.replace(/\.crt$/, `-${before!.serialNumber}.crt`)
      const isValid = Date.parse(before!.validTo) > nowMs
      const kept = join(directory, REPLACED_DIRECTORY, name)
      if (isValid) replaceFile(kept, readPublic(path, 'the certificate'), PUBLIC_MODE)
    }
    replaceFile(path, certificate, PUBLIC_MODE)
  }

  /** The signing CA: the one that matches the configured key. */
  private signer(): Signer {
    const { authorityKey } = this.options
    if (!existsSync(authorityKey)) {
      throw new RingKvError(
        'NOT_FOUND',
        `the CA key is missing: ${authorityKey} does not exist. Specify it with --ca-key, ` +
          'or create one: kvctl cert create-ca',
      )
    }
    return readSigner(this.authorityFile, authorityKey, this.options.nowMs)
  }

  private certificates(file: string): X509Certificate[] {
    const path = join(this.options.directory, file)
    return certificatesIn(readPublic(path, 'the certificate'), path)
  }

  /** Omits the chain that follows a node or client certificate. */
  private described(file: string): StoredCertificate[] {
    const all = this.certificates(file)
    return (all[0]!.ca ? all : all.slice(0, 1)).map((certificate) => ({
      file,
      ...kindAndName(certificate),
      ...lifetimeOf(certificate),
    }))
  }
}

/**
 * Describes the certificate's subject. Throws `INVALID_ARGUMENT` if it is not a CA, node or user.
 */
export function kindAndName(
  certificate: X509Certificate,
): Pick<StoredCertificate, 'kind' | 'name'> {
  if (certificate.ca) return { kind: 'CA', name: commonNameOf(certificate) }
  const subject = subjectOf(certificate)
  if ('user' in subject) return { kind: 'client', name: subject.user }
  return { kind: 'node', name: subject.hosts.join(', ') }
}
