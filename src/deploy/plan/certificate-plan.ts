/** Plans the installation of certificates on hosts whose files are missing or outdated. */
import type { TlsMaterial } from '../../security/tls-options.ts'
import type { Host, Topology } from '../topology/topology.ts'
import type { States } from './host-state.ts'
import type { Step } from './step.ts'

/** Returns a host's desired certificate; undefined if it does not exist yet, as in a dry run. */
export type CertificateOf = (host: Host) => TlsMaterial | undefined

/** Returns one step for each host on which a node's certificate or CAs differ. */
export function planCertificates(
  { hosts, cluster }: Topology,
  states: States,
  certificateOf: CertificateOf,
): readonly Step[] {
  if (cluster.security === 'insecure') return []
  return hosts.flatMap((host) => {
    const wanted = certificateOf(host)
    const { nodes } = states.get(host.address)!
    const without = host.nodes.filter(({ port }) => {
      const { ca, certificate } = nodes.get(port)!
      return wanted === undefined || ca !== wanted.ca || certificate !== wanted.certificate
    })
    if (without.length === 0) return []
    const variables = {
      PORTS: without.map(({ port }) => port).join(' '),
      USER_NAME: cluster.user,
      CA: wanted?.ca ?? '',
      CERTIFICATE: wanted?.certificate ?? '',
      KEY: wanted?.key ?? '',
    }
    const title = `install the certificate for ${without.map(({ address }) => address).join(', ')}`
    return [{ host, title, script: { name: 'certify', variables } }]
  })
}
