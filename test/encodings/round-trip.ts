import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { holds } from '../properties.ts'

/** Declares the test that `through`, which encodes and decodes, returns every value unchanged. */
export function roundTrips<T>(
  what: string,
  values: fc.Arbitrary<T>,
  through: (value: T) => unknown,
  count = 100,
): void {
  it(`returns ${what} unchanged`, async () => {
    await holds(
      fc.property(values, (value) => assert.deepEqual(dataOf(through(value)), dataOf(value))),
      count,
    )
  })
}

/** Ignores classes and undefined members, and compares numbers and bigints by exact value. */
function dataOf(value: unknown): unknown {
  if (Number.isInteger(value)) return BigInt(value as number)
  if (typeof value !== 'object' || value === null) return value
  if (value instanceof Uint8Array) return Buffer.from(value)
  if (Symbol.iterator in value) return Array.from(value as Iterable<unknown>, dataOf)
  const members = Object.entries(value).filter(([, member]) => member !== undefined)
  return Object.fromEntries(members.map(([name, member]) => [name, dataOf(member)]))
}
