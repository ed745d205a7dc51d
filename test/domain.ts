/**
 * Generators that cover the whole domain of a type. Uniform samples hardly ever tie or share a
 * prefix, and an encoding fails exactly there, so each also yields boundaries and near neighbors.
 */
import * as fc from 'fast-check'
import type { Key } from '../src/base/ids.ts'
import type { JsonData } from '../src/client/index.ts'

/** Like `fc.record`, but with the usual prototype, which `deepEqual` compares. */
export function plain<T>(model: { [Name in keyof T]: fc.Arbitrary<T[Name]> }): fc.Arbitrary<T> {
  return fc.record(model, { noNullPrototype: true })
}

/** Members that share a generator. */
export function all<T, Name extends string>(values: T, ...names: Name[]): Record<Name, T> {
  return Object.fromEntries(names.map((name) => [name, values])) as Record<Name, T>
}

export const few = <T>(each: fc.Arbitrary<T>): fc.Arbitrary<T[]> => fc.array(each, { maxLength: 3 })
export const maybe = <T>(each: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> =>
  fc.option(each, { nil: undefined })

/** An integer from 0 to 2^bits - 1, of any magnitude. */
export function unsigned(bits: number): fc.Arbitrary<number> {
  const max = 2 ** bits - 1
  const nearPower = fc.tuple(fc.nat(bits), fc.integer({ min: -1, max: 1 }))
  return fc.oneof(
    fc.nat(1),
    nearPower.map(([power, step]) => Math.min(2 ** power + step, max)),
    fc.nat({ max }),
  )
}

/** These fit every branded id and timestamp. */
export const anyId = unsigned(31).map((id) => Math.max(id, 1) as never)
export const anyUint32 = unsigned(32) as fc.Arbitrary<never>
export const anyUint53 = unsigned(53) as fc.Arbitrary<never>

const aSign = fc.constantFrom(1, -1)

export const anyInt64: fc.Arbitrary<bigint> = fc.oneof(
  fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
  fc
    .tuple(aSign, fc.oneof(fc.nat(63), fc.constantFrom(53, 63)), fc.bigInt({ min: -2n, max: 2n }))
    .map(([sign, power, step]) => BigInt.asIntN(64, BigInt(sign * 2 ** power) + step)),
)

export const anyDouble: fc.Arbitrary<number> = fc.oneof(
  fc.double({ noNaN: true, noDefaultInfinity: true }),
  fc.constantFrom(0, -0, Number.MIN_VALUE, -Number.MIN_VALUE, Number.MAX_VALUE, -Number.MAX_VALUE),
  fc.integer({ min: -1100, max: 1100 }),
  fc.integer({ min: -180e4, max: 180e4 }).map((scaled) => scaled / 1e4),
  fc
    .tuple(aSign, fc.integer({ min: -12, max: 12 }), fc.constantFrom(1, 1.5, 1 + 2 ** -52))
    .map(([sign, power, mantissa]) => sign * mantissa * 2 ** power),
  anyInt64.map(Number),
)

/** Escapes, the ends of each UTF-8 length, and code points that UTF-16 orders differently. */
const CHARACTERS = Array.from('\0\x01\n "/\\ab~\x7f\x80ÿ\u07ff\u0800\ufeff\ufffd\uffff😀\u{10ffff}')

export const anyText: fc.Arbitrary<string> = fc.oneof(
  fc.string({ unit: fc.constantFrom(...CHARACTERS), maxLength: 3 }),
  fc.string({ unit: 'binary', maxLength: 6 }),
)

/** Texts that differ only around or beyond their 256th byte. */
export const aLongText: fc.Arbitrary<string> = fc
  .tuple(fc.constantFrom('a', 'a', 'é', '\0'), fc.constantFrom(254, 256, 300, 5000), anyText)
  .map(([unit, bytes, rest]) => unit.repeat(bytes / Buffer.byteLength(unit)) + rest)

export const anyBytes: fc.Arbitrary<Buffer> = fc
  .oneof(few(fc.constantFrom(0, 1, 0xfe, 0xff)), fc.uint8Array({ maxLength: 200, size: 'max' }))
  .map((bytes) => Buffer.from(bytes))

/** May be empty. */
export const anyBound = anyBytes.map((bytes) => bytes.toString('latin1') as Key)
export const anyKey = anyBound.filter((key) => key !== '')

export const anyScalar: fc.Arbitrary<JsonData> = fc.oneof(
  fc.constantFrom(null, false, true),
  { arbitrary: anyDouble, weight: 3 },
  anyInt64,
  { arbitrary: anyText, weight: 2 },
  aLongText,
)

export const { anyJson } = fc.letrec<{ anyJson: JsonData }>((tie) => ({
  anyJson: fc.oneof(
    { maxDepth: 3 },
    anyScalar,
    few(tie('anyJson')),
    few(fc.tuple(anyText, tie('anyJson'))).map((members) => Object.fromEntries(members)),
  ),
}))

/** A value of an indexed field. Objects sort by their text, so these have only one spelling. */
export const anyFieldValue: fc.Arbitrary<JsonData> = fc.oneof(
  { arbitrary: anyScalar, weight: 12 },
  { arbitrary: few(fc.oneof(fc.constantFrom(9, 10), anyScalar, few(anyScalar))), weight: 3 },
  fc.constantFrom<JsonData>({}, { a: true }, { a: true, b: null }, { b: 'x' }),
)
