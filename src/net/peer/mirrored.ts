/**
 * Type conversions for messages that have the same fields in memory as on the wire, and so need no
 * codec. They copy nothing, and the compiler checks the fields.
 */
import type { UncheckedId } from '../../base/ids.ts'

type Scalar = Uint8Array | string | boolean

/** The decoder sets every scalar and repeated field. A nested message may still be null. */
type Decoded<Message> = { readonly [Name in keyof Message]-?: DecodedField<Message[Name]> }

type DecodedField<Field, Present = NonNullable<Field>> = Present extends number
  ? UncheckedId
  : Present extends Scalar
    ? Present
    : Present extends (infer Item)[]
      ? readonly NonNullable<DecodedField<Item>>[]
      : Decoded<Present> | null

type Mutable<Value> = Value extends Scalar | number
  ? Value
  : { -readonly [Name in keyof Value]: Mutable<Value[Name]> }

/** @param message the result of a generated decoder */
export function fromWire<Message extends object>(message: Message): Decoded<Message> {
  return message as unknown as Decoded<Message>
}

/** The generated encoders only read their argument, although their types do not say so. */
export function toWire<Value>(value: Value): Mutable<Value> {
  return value as Mutable<Value>
}
