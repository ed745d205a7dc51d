/**
 * Recognizes a secret that was given in place of the name of its file, as Node.js's TLS options
 * take it. Messages repeat file names, and programs log messages.
 */
import { existsSync } from 'node:fs'
import { REDACTED } from './redacted.ts'

export const FILE_NAME_WANTED = 'expected the name of a file, not its content'

const SECRET_FORMS: readonly RegExp[] = [
  // Several lines, or binary data such as DER.
  /[\n\0]/,
  // PEM, and PEM in base64, as Kubernetes stores it.
  /-----(BEGIN|END)|LS0tLS1CRUdJTi/,
  // Text that is too long for the name of a file, whatever its form.
  /(^|\/)[^/]{256}|^.{4096}/,
  // PEM without its first and last line: the start of a key in DER, in base64.
  /^[\s"']*M([A-H].CAQ|I[G-L])[A-Za-z\d+/\s\\]{36}/,
  // A JSON Web Key.
  /"kty"/,
  // The key of a backup repository, in hexadecimal or base64.
  /^[\s"']*(0x)?[\da-f]{48,}\W*$|^[a-z\d+/]{40,}==?$/i,
  // A join token.
  /rkvjoin_[\w-]{20}/,
  // S3 credentials.
  /AWS_\w+ *=/i,
]

export function looksLikeSecret(text: string): boolean {
  return SECRET_FORMS.some((form) => form.test(text))
}

/** Like `looksLikeSecret`, but a file that exists may have any name. */
export function isSecretInPlaceOfPath(path: string | Uint8Array): boolean {
  const name = path instanceof Uint8Array ? Buffer.from(path) : path
  return looksLikeSecret(String(name)) && !existsSync(name)
}

/** Redacts in a message each argument, or value of a `--flag=`, that looks like a secret. */
export function withoutSecrets(message: string, args: readonly string[]): string {
  return args
    .map((arg) => arg.replace(/^--\w[\w-]*=/, ''))
    .filter(looksLikeSecret)
    .reduce((text, secret) => text.replaceAll(secret, REDACTED), message)
}
