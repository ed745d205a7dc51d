/** Reads the parts of a certificate's DER encoding that not every runtime exposes. */

const EXTENSIONS_TAG = 0xa3
const EXTENDED_KEY_USAGE = '2.5.29.37'

interface Element {
  /** Tag, length and content. */
  readonly whole: Buffer
  readonly content: Buffer
}

/** The TBSCertificate of a certificate that the runtime has parsed. */
export function signedPartOf(raw: Buffer): Element {
  return firstElement(firstElement(raw).content)
}

/**
 * The OIDs of the extended key usage; undefined = unrestricted. `X509Certificate.keyUsage` has them
 * in Node.js, but has the basic key usage in Deno.
 */
export function purposesOf({ raw }: { readonly raw: Buffer }): readonly string[] | undefined {
  const extensions = childrenOf(signedPartOf(raw)).find(({ whole }) => whole[0] === EXTENSIONS_TAG)
  if (extensions === undefined) return undefined
  const value = childrenOf(firstElement(extensions.content))
    .map(childrenOf)
    .find(([id]) => id !== undefined && oidOf(id) === EXTENDED_KEY_USAGE)
    ?.at(-1)
  return value && childrenOf(firstElement(value.content)).map(oidOf)
}

/** The element must have a one-byte tag. */
function firstElement(der: Buffer): Element {
  const first = der[1] ?? 0
  const start = first < 0x80 ? 2 : 2 + first - 0x80
  const length =
    first < 0x80 ? first : der.subarray(2, start).reduce((sum, byte) => sum * 256 + byte, 0)
  return { whole: der.subarray(0, start + length), content: der.subarray(start, start + length) }
}

function childrenOf({ content }: Element): Element[] {
  const children: Element[] = []
  for (let at = 0; at < content.length; at += children.at(-1)!.whole.length) {
    children.push(firstElement(content.subarray(at)))
  }
  return children
}

/** Each number has seven bits per byte, and the first one combines two arcs. */
function oidOf({ content }: Element): string {
  const numbers: number[] = []
  let number = 0
  for (const byte of content) {
    number = number * 128 + (byte & 0x7f)
    if (byte >= 0x80) continue
    numbers.push(number)
    number = 0
  }
  const [first = 0, ...rest] = numbers
  const root = Math.min(2, Math.floor(first / 40))
  return [root, first - 40 * root, ...rest].join('.')
}
