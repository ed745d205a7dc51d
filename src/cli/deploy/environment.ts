/** What a shell needs so that `kvctl` and programs find the cluster. */
import { quotedWord } from '../../base/hints.ts'
import type { DeploySession } from './session.ts'

/**
 * Prints it as commands for a shell, and nothing else: `eval "$(ringkv-deploy deploy)"` works.
 */
export function printEnvironment({ endpoints, tls, output, tell }: DeploySession): void {
  const variables = {
    RINGKV_ENDPOINTS: endpoints.join(','),
    ...(tls === undefined
      ? {}
      : {
          RINGKV_TLS_CA: tls.ca,
          RINGKV_TLS_CERT: tls.certificate,
          RINGKV_TLS_KEY: tls.key,
        }),
  }
  if (output.structured) {
    output.data({ endpoints, environment: variables })
    return
  }
  tell('the cluster serves; these variables are for "kvctl status" and all programs:')
  for (const [name, value] of Object.entries(variables)) {
    output.line(`export ${name}=${quotedWord(value)}`)
  }
}
