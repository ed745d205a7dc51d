/** The software version, which nodes report to each other and to clients. */
export const VERSION = '0.18.0'

/** The oldest Node.js that runs the programs, as in package.json. It added `statfs.frsize`. */
export const NODE_MIN = { major: 26, minor: 1 }

/**
 * The peer protocol version. Increment it when the previous release can no longer share a cluster
 * with this one.
 */
export const PROTOCOL = 1

/**
 * The error message for an unknown request. Only newer software can support it, so the message
 * names the running version.
 */
export function unknownRequest(what: string): string {
  return `this node runs RingKV ${VERSION}, which does not support the request (${what}): a newer version is required`
}

/** The error message for a node that uses a different protocol version. */
export function protocolProblem(protocol: number): string {
  const advice = protocol < PROTOCOL ? 'newer' : 'older'
  return `the node uses protocol version ${protocol}, but this cluster uses ${PROTOCOL}: install ${advice} software on it`
}
