/** The context that kvctl repeats in the commands that it prints for copying. */
import { Hints } from '../../../base/hints.ts'

/** The global options that select a cluster and a user. */
type ContextFlags = Readonly<
  Partial<Record<'endpoints' | 'tlsCa' | 'tlsCert' | 'tlsKey' | 'actor', string>>
>

/**
 * Only options are repeated. Environment variables, which include all secrets, are still set when
 * the hint is pasted. `--tls-key` names a file, not its content.
 */
export function kvctlHints(flags: ContextFlags = {}): Hints {
  const { endpoints, tlsCa, tlsCert, tlsKey, actor } = flags
  const tls = { 'tls-ca': tlsCa, 'tls-cert': tlsCert, 'tls-key': tlsKey }
  return new Hints('kvctl', { endpoints, ...tls, actor })
}

/** The value of `--keyspace` in a hint about keys; undefined for the default keyspace. */
export function keyspaceFlag(keyspace: string | undefined): string | undefined {
  return keyspace === '' || keyspace === 'default' ? undefined : keyspace
}
