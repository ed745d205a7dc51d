/** Mutates samples at the byte level, and JSON samples also structurally. */
import type { Random } from '../../src/base/random.ts'
import { oneOf, type Target } from './target.ts'

/** Boundary values for varints, lengths and signs. */
const EDGE_BYTES = [0, 1, 0x7f, 0x80, 0xff]
const LONG_VARINT = Buffer.from('ffffffffffffff7f', 'hex')
const SIZES = [0, 1, 2, 4, 8, 64]
const DAMAGES_MAX = 4
const EDGE_VALUES: readonly unknown[] = [
  ...[null, true, '', 'x', '__proto__', [], {}, [null], 0, -1, 0.5, 2 ** 31, 2 ** 53, 1e308],
  ...['\u0000', '9'.repeat(400), 'a'.repeat(70_000)],
]

type Damage = (bytes: Buffer, random: Random, other: () => Buffer) => Buffer

const BYTE_DAMAGES: readonly Damage[] = [
  (bytes, random) => changed(bytes, random, () => random.integer(0, 255)),
  (bytes, random) => changed(bytes, random, () => oneOf(random, EDGE_BYTES)),
  (bytes, random) => changed(bytes, random, (byte) => byte ^ (1 << random.integer(0, 7))),
  (bytes, random) => changed(bytes, random, (byte) => (byte + oneOf(random, [1, 255])) & 0xff),
  (bytes, random) => bytes.subarray(0, placeIn(bytes, random)),
  (bytes, random) => {
    const at = placeIn(bytes, random)
    return Buffer.concat([bytes.subarray(0, at), bytes.subarray(at + oneOf(random, SIZES))])
  },
  (bytes, random) => inserted(bytes, random, LONG_VARINT),
  (bytes, random) => inserted(bytes, random, noise(random)),
  (bytes, random) => {
    const at = placeIn(bytes, random)
    return inserted(bytes, random, bytes.subarray(at, at + oneOf(random, SIZES)))
  },
  (bytes, random, other) => {
    const end = other()
    const head = bytes.subarray(0, placeIn(bytes, random))
    return Buffer.concat([head, end.subarray(placeIn(end, random))])
  },
]

/** A sample for the target, usually mutated. */
export function damagedSample(target: Target, random: Random): Buffer {
  const other = (): Buffer => Buffer.from(target.sample(random))
  let bytes = other()
  const damages = random.integer(0, DAMAGES_MAX)
  const isStructural = target.form === 'json' && random.float() < 0.8
  for (let i = 0; i < damages; i++) {
    bytes = isStructural
      ? damagedJson(bytes, random)
      : oneOf(random, BYTE_DAMAGES)(bytes, random, other)
  }
  // Copy the bytes, because the decoder may retain or modify them.
  const own = Buffer.from(bytes)
  if (target.fixChecksum !== undefined && random.float() < 0.9) target.fixChecksum(own)
  return own
}

function placeIn(bytes: Buffer, random: Random): number {
  return random.integer(0, Math.max(0, bytes.length - 1))
}

function changed(bytes: Buffer, random: Random, change: (byte: number) => number): Buffer {
  const copy = Buffer.from(bytes)
  const at = placeIn(bytes, random)
  if (copy.length > 0) copy[at] = change(copy[at]!)
  return copy
}

function inserted(bytes: Buffer, random: Random, more: Buffer): Buffer {
  const at = placeIn(bytes, random)
  return Buffer.concat([bytes.subarray(0, at), more, bytes.subarray(at)])
}

export function noise(random: Random): Buffer {
  return Buffer.from(Array.from({ length: oneOf(random, SIZES) }, () => random.integer(0, 255)))
}

/** Removes, duplicates or replaces one part of the document. */
function damagedJson(bytes: Buffer, random: Random): Buffer {
  let document: unknown
  try {
    document = JSON.parse(bytes.toString('utf8'))
  } catch {
    return bytes
  }
  const places = placesIn(document)
  if (places.length === 0) return Buffer.from(JSON.stringify(oneOf(random, EDGE_VALUES)))
  const { parent, key } = oneOf(random, places)
  const other = oneOf(random, places)
  switch (random.integer(0, 3)) {
    case 0:
      if (Array.isArray(parent)) parent.splice(Number(key), 1)
      else Reflect.deleteProperty(parent, key)
      break
    case 1:
      parent[key] = structuredClone(other.parent[other.key])
      break
    case 2:
      if (Array.isArray(parent)) parent.push(structuredClone(parent[Number(key)]))
      else parent['unknown'] = 1
      break
    default:
      parent[key] = structuredClone(oneOf(random, EDGE_VALUES))
  }
  return Buffer.from(JSON.stringify(document))
}

interface Place {
  readonly parent: Record<string, unknown>
  readonly key: string
}

function placesIn(value: unknown): readonly Place[] {
  if (typeof value !== 'object' || value === null) return []
  const parent = value as Record<string, unknown>
  return Object.keys(parent).flatMap((key) => [{ parent, key }, ...placesIn(parent[key])])
}
