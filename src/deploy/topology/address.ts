/** Converts between hosts and `HOST:PORT` addresses, in which an IPv6 host stands in brackets. */
import { isIPv6 } from 'node:net'

/** For example `10.0.0.1:7400` or `[fd00::1]:7400`. */
export function addressOf(host: string, port: number): string {
  return isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`
}
