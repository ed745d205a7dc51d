/**
 * Chooses where the nodes of a host with a name listen. Debian and Ubuntu resolve a machine's own
 * name to 127.0.1.1, where no other host could reach them.
 */
import { isIP } from 'node:net'
import { isLoopback } from '../../config/config.ts'
import { addressOf } from '../topology/address.ts'
import type { Host } from '../topology/topology.ts'
import type { HostFacts } from './facts.ts'

/** Whether the listen address depends on how the host resolves its own name. */
export function needsResolving({ address, listen }: Host): boolean {
  return listen === undefined && isIP(address) === 0 && !/(^|\.)localhost$/i.test(address)
}

/** All interfaces, if the host's name does not lead to one that other hosts can reach. */
export function listenAddressOf(host: Host, facts: HostFacts | undefined): string | undefined {
  if (facts === undefined || !needsResolving(host)) return host.listen
  const { resolved, hasIpv6 } = facts
  if (resolved.length > 0 && !resolved.some((ip) => isLoopback(addressOf(ip, 0)))) return undefined
  // A socket on :: also accepts IPv4 connections.
  return hasIpv6 ? '::' : '0.0.0.0'
}
