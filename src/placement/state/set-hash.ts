/** A short identity for a set of texts. Placement stores the results, so they must not change. */
const OFFSET = 0xcbf29ce484222325n
const PRIME = 0x100000001b3n

/** 64-bit FNV-1a hash of the lines, independent of their order, as 16 hexadecimal digits. */
export function setHash(lines: readonly string[]): string {
  let hash = OFFSET
  for (const byte of Buffer.from(lines.toSorted().join('\n'), 'utf8')) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * PRIME)
  }
  return hash.toString(16).padStart(16, '0')
}
