/** The names of the files in a certificate directory. */
import type { Subject } from './authority.ts'

export const AUTHORITY_FILE = 'ca.crt'

/** The name of a subject's certificate file. */
export function fileOf(subject: Subject): string {
  const name = 'user' in subject ? `client-${subject.user}` : `node-${subject.hosts[0] ?? ''}`
  return `${name.replaceAll(/[^A-Za-z0-9._@-]/g, '_')}.crt`
}

export function keyFileOf(file: string): string {
  return file.replace(/\.crt$/, '.key')
}
