/** The environment variables with which `kvctl` and applications connect to the cluster. */
import { quotedWord } from '../../base/hints.ts'
import type { DeploySession } from './session.ts'

/**
 * Prints only shell commands to standard output, so that `eval "$(ringkv-deploy deploy)"` works.
 */
export function printEnvironment({ endpoints, tls, output, notify }: DeploySession): void {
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
  notify('the cluster is available; set these variables for "kvctl status" and other clients:')
  for (const [name, value] of Object.entries(variables)) {
    output.line(`export ${name}=${quotedWord(value)}`)
  }
}
