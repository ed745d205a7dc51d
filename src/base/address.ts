/** Validation of node addresses given in settings, flags and SDK options. */
import { isIPv6 } from 'node:net'

const ADDRESS = /^(?:\[([^\]]*)\]|[^\s:/?#@%[\]]+):(\d{1,5})$/

/**
 * Returns why `address` is not a valid `host:port` or `[IPv6]:port`, or undefined if it is valid.
 */
export function addressProblem(address: string): string | undefined {
  const match = ADDRESS.exec(address)
  if (match === null) return 'expected HOST:PORT'
  const [, bracketed, port] = match
  if (bracketed !== undefined && !isIPv6(bracketed)) return 'expected an IPv6 address in [ ]'
  if (Number(port) > 65_535) return 'the port must be at most 65535'
  return Number(port) === 0 ? 'the port must be at least 1' : undefined
}

/** The host of a valid address, without the brackets of an IPv6 address. */
export function hostOfAddress(address: string): string {
  return address.slice(0, address.lastIndexOf(':')).replace(/^\[|\]$/g, '')
}

export function portOf(address: string): number {
  return Number(address.slice(address.lastIndexOf(':') + 1))
}
