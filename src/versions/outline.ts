/**
 * The *outline* of a version: everything but the bytes of its value. A shard keeps outlines in
 * place of large values that it does not need (shard/rows/outlines.ts).
 *
 * Replicas differ in which values they omit, so no result may depend on that. An outline is not a
 * `Version`: code that needs the value must load it, and then say so with `whole` or `loaded`.
 */
import { AssertionError } from '../base/assert.ts'
import { valueBytes } from './value-codec.ts'
import type { Value } from './value.ts'
import type { Version } from './version.ts'

export class OmittedValue {
  readonly type: Value['type']
  /** The size of its encoding. */
  readonly bytes: number
  /** The start of the value, as a conflict's explanation shows it. */
  readonly excerpt: Value | undefined

  constructor(type: Value['type'], bytes: number, excerpt?: Value) {
    this.type = type
    this.bytes = bytes
    this.excerpt = excerpt
  }
}

export interface Outline extends Omit<Version, 'value'> {
  readonly value: OmittedValue
}

export type AnyVersion = Version | Outline
export type AnyPacked = AnyVersion | string
export type AnyValue = Value | OmittedValue

export function isOutline(version: AnyPacked | undefined): version is Outline {
  return typeof version === 'object' && version.value instanceof OmittedValue
}

/** Asserts that a version, which may be packed or absent, is not an outline. */
export function whole<V extends Version | string | undefined>(version: V | Outline): V {
  if (typeof version === 'object' && version.value instanceof OmittedValue)
    throw new AssertionError('the value of a version was not loaded')
  return version as V
}

/** Asserts that a value is not omitted. */
export function loaded<V extends Value | undefined>(value: V | OmittedValue): V {
  if (value instanceof OmittedValue) throw new AssertionError('a value was not loaded')
  return value
}

/** Like `valueBytes`, also for an outline; 0 for a tombstone. */
export function storedBytes({ value }: Pick<AnyVersion, 'value'>): number {
  if (value === undefined) return 0
  return value instanceof OmittedValue ? value.bytes : valueBytes(value)
}
