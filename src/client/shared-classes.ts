/**
 * A process can have several copies of the SDK: both packages, two releases, or the ESM and the
 * CommonJS build. Errors and values pass between them, so `instanceof` accepts those of any copy.
 */
import { RingKvError } from '../base/errors.ts'
import { LeaseLost } from './recipes/lease-lost.ts'
import { Json } from './wire/documents.ts'

for (const [name, shared] of Object.entries({ RingKvError, LeaseLost, Json })) {
  const brand = Symbol.for(`ringkv.class.${name}`)
  Object.defineProperty(shared.prototype, brand, { value: true })
  Object.defineProperty(shared, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // Subclasses inherit this method.
      if (this !== shared) return Function.prototype[Symbol.hasInstance].call(this, value)
      return typeof value === 'object' && value !== null && brand in value
    },
  })
}
