/**
 * Generates random protobuf messages of any type in proto/. They are built from the definitions, so
 * new messages and fields are fuzzed automatically. Numbers are boundary values, strings may be
 * invalid UTF-8, and enums may have unknown values.
 */
import { resolve } from 'node:path'
import protobuf from 'protobufjs'
import type { Random } from '../../src/base/random.ts'
import { noise } from './damage.ts'
import { oneOf } from './target.ts'

/**
 * Relative to the working directory, the repository root, because `npm run fuzz` runs compiled code
 * from another directory.
 */
const DIRECTORY = resolve('proto')
const FILES = ['kv', 'admin', 'raft', 'internal'].map((name) => `ringkv/v1/${name}.proto`)

const VARINT = 0
const FIXED64 = 1
const LENGTH_DELIMITED = 2
const DEPTH_MAX = 6
const REPEATED_MAX = 3
const NUMBERS = [0n, 1n, 2n, 3n, 7n, 127n, 128n, 1n << 31n, (1n << 32n) - 1n, (1n << 53n) - 1n]
const LARGE_NUMBERS = [1n << 53n, (1n << 63n) - 1n, (1n << 64n) - 1n]
const DOUBLES = [0, 0.5, -1, 1e6, NaN, Infinity]
const TEXTS = ['', 'default', 'users', 'gone', 'ada', 'digest', 'done', '1', 'ü\u0000\u202e']
const NO_TEXT = Buffer.from([0xc3, 0x28])

const root = new protobuf.Root()
root.resolvePath = (_origin, target) => resolve(DIRECTORY, target)
root.loadSync(FILES)
root.resolveAll()

/** @param type its name in proto/, `PutRequest` for example */
export function randomMessage(type: string, random: Random): Buffer {
  return encodedMessage(root.lookupType(`ringkv.v1.${type}`), random, 0)
}

function encodedMessage(type: protobuf.Type, random: Random, depth: number): Buffer {
  const parts: Buffer[] = []
  // Half of the time all lists get the same length, which some messages require.
  const common = random.float() < 0.5 ? random.integer(0, REPEATED_MAX) : undefined
  for (const field of type.fieldsArray) {
    if (!field.repeated && random.float() < 0.3) continue
    const count = field.repeated ? (common ?? random.integer(0, REPEATED_MAX)) : 1
    for (let i = 0; i < count; i++) parts.push(encodedField(field, random, depth))
  }
  return Buffer.concat(parts)
}

function encodedField(field: protobuf.Field, random: Random, depth: number): Buffer {
  const { resolvedType, type, id } = field
  const tagged = (wireType: number, value: Buffer): Buffer =>
    Buffer.concat([varint(BigInt((id << 3) | wireType)), value])
  const sized = (value: Buffer): Buffer =>
    tagged(LENGTH_DELIMITED, Buffer.concat([varint(BigInt(value.length)), value]))
  if (field.map) return sized(Buffer.from('0a0161120162', 'hex'))
  if (resolvedType instanceof protobuf.Type) {
    return depth === DEPTH_MAX ? NOTHING : sized(encodedMessage(resolvedType, random, depth + 1))
  }
  if (resolvedType instanceof protobuf.Enum) {
    return tagged(
      VARINT,
      varint(BigInt(random.integer(0, Object.keys(resolvedType.values).length))),
    )
  }
  switch (type) {
    case 'string':
      return sized(random.float() < 0.03 ? NO_TEXT : Buffer.from(oneOf(random, TEXTS)))
    case 'bytes':
      return sized(random.float() < 0.3 ? Buffer.alloc(16, 0xab) : noise(random))
    case 'double': {
      const value = Buffer.alloc(8)
      value.writeDoubleLE(oneOf(random, DOUBLES))
      return tagged(FIXED64, value)
    }
    default:
      return tagged(VARINT, varint(oneOf(random, random.float() < 0.05 ? LARGE_NUMBERS : NUMBERS)))
  }
}

const NOTHING = Buffer.alloc(0)

function varint(value: bigint): Buffer {
  const bytes: number[] = []
  let rest = value
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80)
  return Buffer.from([...bytes, Number(rest)])
}
