/**
 * Redacts secrets from values before they are logged. A field is redacted if its name indicates a
 * secret, or if its value is a private key.
 */
import { textPrefix } from './text.ts'

const SECRET_NAME = /password|passphrase|secret|credential|private|sealed|joinToken/i
const SECRET_TEXT = /-----BEGIN [A-Z ]*PRIVATE KEY-----/
export const REDACTED = '(redacted)'
const TEXT_MAX = 1024

/**
 * Returns a JSON-compatible copy with secrets redacted, empty fields omitted, bytes converted to
 * text, and long strings truncated.
 */
export function redacted(value: unknown): unknown {
  if (typeof value === 'bigint') return value.toString()
  if (typeof value === 'string') {
    return SECRET_TEXT.test(value) ? REDACTED : textPrefix(value, TEXT_MAX)
  }
  if (value instanceof Uint8Array) return redacted(Buffer.from(value).toString('utf8'))
  if (Array.isArray(value)) return value.map(redacted)
  if (typeof value !== 'object' || value === null) return value
  const fields = Object.entries(value).flatMap(([name, field]) => {
    if (isEmpty(field)) return []
    return [[name, SECRET_NAME.test(name) ? REDACTED : redacted(field)]]
  })
  return Object.fromEntries(fields) as unknown
}

function isEmpty(value: unknown): boolean {
  if (typeof value === 'string' || value instanceof Uint8Array || Array.isArray(value)) {
    return value.length === 0
  }
  return value === null || value === undefined || value === false || value === 0
}

/** Whether a field with this name and value must not be logged. */
export function isSecret(name: string, value: unknown): boolean {
  return SECRET_NAME.test(name) || (typeof value === 'string' && SECRET_TEXT.test(value))
}
