/**
 * Detects addresses at which other machines cannot reach this node. The usual case is Debian, whose
 * /etc/hosts maps the host's own name to 127.0.1.1.
 */
import { lookup } from 'node:dns/promises'
import { BlockList, isIP, isIPv6 } from 'node:net'
import { networkInterfaces } from 'node:os'
import { hostOfAddress } from '../../base/address.ts'
import { FatalError } from '../../base/errors.ts'
import type { Config } from '../../config/config.ts'
import type { NodeLog } from '../../base/node-log.ts'

export interface Network {
  /** The IP addresses of a name or literal; empty if it does not resolve. */
  resolve(host: string): Promise<readonly string[]>
  /** The IP addresses of this machine's interfaces. */
  ownAddresses(): readonly string[]
}

const SYSTEM_NETWORK: Network = {
  resolve: async (host) => {
    const found = await lookup(host, { all: true }).catch(() => [])
    return found.map(({ address }) => address)
  },
  ownAddresses: () => {
    try {
      return Object.values(networkInterfaces()).flatMap((all = []) => all.map((it) => it.address))
    } catch {
      // This needs a netlink socket, which a sandbox may forbid.
      return []
    }
  },
}

const LOOPBACK = listOf(['::1'])
LOOPBACK.addSubnet('127.0.0.0', 8)
const WILDCARD = listOf(['0.0.0.0', '::'])

type Addresses = Pick<Config, 'listen' | 'advertise' | 'members' | 'join' | 'nodeId'>

/**
 * Without a configured peer on another machine the node may still work, and only warns.
 * @throws FatalError `bad-configuration`
 */
export async function checkOwnAddress(
  config: Addresses,
  log: NodeLog,
  network = SYSTEM_NETWORK,
): Promise<void> {
  const { listen, advertise } = config
  const host = hostOfAddress(advertise)
  if (contains(WILDCARD, host)) {
    const problem = `the node advertises ${advertise}, which other machines cannot dial: set advertise to this host's name or address`
    await rejectIfPeersAreRemote(problem, config, network)
    log('warn', problem)
  } else if (contains(LOOPBACK, host) || isLocalhost(host)) {
    const problem = `the node advertises the loopback address ${advertise}: set listen or advertise to this host's name or address`
    await rejectIfPeersAreRemote(problem, config, network)
  }
  const name = hostOfAddress(listen)
  if (isIP(name) !== 0 || isLocalhost(name)) return
  const found = await network.resolve(name)
  if (found.length === 0 || !found.every((address) => contains(LOOPBACK, address))) return
  const problem = `${name} resolves only to the loopback address ${found[0]} here, so other machines cannot reach this node: listen on an IP address or 0.0.0.0 and advertise the name, or correct /etc/hosts`
  // With another advertised address, a proxy may forward to the node.
  if (listen === advertise) await rejectIfPeersAreRemote(problem, config, network)
  log('warn', problem)
}

async function rejectIfPeersAreRemote(
  problem: string,
  { members, join, nodeId }: Addresses,
  network: Network,
): Promise<void> {
  const others = members.filter(({ node }) => node !== nodeId).map(({ address }) => address)
  for (const peer of [...others, ...join]) {
    const found = await network.resolve(hostOfAddress(peer))
    if (found.length === 0) continue
    if (found.some((address) => contains(LOOPBACK, address) || contains(WILDCARD, address)))
      continue
    const own = listOf(network.ownAddresses())
    if (found.some((address) => contains(own, address))) continue
    throw new FatalError('bad-configuration', `${peer} is on another machine, but ${problem}`)
  }
}

function isLocalhost(host: string): boolean {
  return /(^|\.)localhost\.?$/i.test(host)
}

function listOf(addresses: readonly string[]): BlockList {
  const list = new BlockList()
  for (const address of addresses) list.addAddress(address, isIPv6(address) ? 'ipv6' : 'ipv4')
  return list
}

function contains(list: BlockList, host: string): boolean {
  return isIP(host) !== 0 && list.check(host, isIPv6(host) ? 'ipv6' : 'ipv4')
}
