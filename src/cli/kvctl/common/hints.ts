/** The context that kvctl repeats in the commands that it prints for copying. */
import { Hints } from '../../../base/hints.ts'
import { isSecretInPlaceOfPath } from '../../../base/secret-text.ts'

/** The global options that select a cluster and a user. */
type ContextFlags = Readonly<
  Partial<Record<'endpoints' | 'tlsCa' | 'tlsCert' | 'tlsKey' | 'actor', string>>
>

/**
 * Only options are repeated. Environment variables, which include all secrets, are still set when
 * the hint is pasted. A secret in place of a file name is left out.
 */
export function kvctlHints(flags: ContextFlags = {}): Hints {
  const { endpoints, tlsCa, tlsCert, tlsKey, actor } = flags
  const shown = (path?: string): string | undefined =>
    path !== undefined && isSecretInPlaceOfPath(path) ? undefined : path
  const tls = { 'tls-ca': shown(tlsCa), 'tls-cert': shown(tlsCert), 'tls-key': shown(tlsKey) }
  return new Hints('kvctl', { endpoints, ...tls, actor })
}

/** The value of `--keyspace` in a hint about keys; undefined for the default keyspace. */
export function keyspaceFlag(keyspace: string | undefined): string | undefined {
  return keyspace === '' || keyspace === 'default' ? undefined : keyspace
}
