/** The key of an encrypted repository. */
import { hkdfSync } from 'node:crypto'
import { BackupError } from '../errors.ts'

export class EncryptionKey {
  /** Identifies the key without revealing it. */
  readonly id: string
  readonly #secret: Buffer

  /** @param text the content of a key file: 64 hexadecimal digits */
  constructor(text: string) {
    if (!/^[0-9a-f]{64}$/i.test(text.trim())) {
      throw new BackupError(
        'invalid',
        'a key file must contain 64 hexadecimal digits; create one with "openssl rand -hex 32"',
      )
    }
    this.#secret = Buffer.from(text.trim(), 'hex')
    this.id = this.derive('', 'ringkv backup key id', 8).toString('hex')
  }

  /** The AES-256 key for the files of one repository. */
  forRepository(id: string): Buffer {
    return this.derive(id, 'ringkv backup files', 32)
  }

  private derive(salt: string, purpose: string, bytes: number): Buffer {
    return Buffer.from(hkdfSync('sha256', this.#secret, salt, purpose, bytes))
  }
}
