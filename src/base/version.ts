/** The version of this software, as nodes tell it to each other and to clients. */
export const VERSION = '0.4.0'

/** Raised when nodes of an older version cannot be in one cluster with this one any more. */
export const PROTOCOL = 1

/**
 * What to say to who asks for something that is not known here. Only newer software can know it, so
 * the answer names the present one.
 */
export function unknownRequest(what: string): string {
  return `RingKV ${VERSION} runs here and does not know this (${what}): it needs a newer one`
}

/** What to say to a node whose software speaks another protocol. */
export function protocolProblem(protocol: number): string {
  const advice = protocol < PROTOCOL ? 'newer' : 'older'
  return `it speaks version ${protocol} of the protocol, this cluster ${PROTOCOL}: install ${advice} software there`
}
