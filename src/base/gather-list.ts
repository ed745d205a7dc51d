/**
 * A byte string in several parts, as for a gather write. Encoders refer to a large value instead of
 * copying it, so it is copied only into the buffer that needs it, or not at all.
 */

/** Bytes that never change, or a string with one character for each byte. */
export type Part = Uint8Array | string

/** An encoding, which is in parts only if it has a large value. */
export type Encoded = Uint8Array | GatherList

/** A view is copied before it is kept if it retains more than this multiple of its own size. */
export const RETAINED_RATIO_MAX = 2

export class GatherList<Kind extends Part = Part> {
  readonly parts: readonly Kind[]
  /** Bytes of all parts. */
  readonly length: number

  constructor(parts: readonly Kind[], length: number) {
    this.parts = parts
    this.length = length
  }

  /** Copies the bytes to `target` at `offset`, and returns a view of them. */
  copyTo(target: Buffer, offset: number): Buffer {
    let at = offset
    for (const part of this.parts) {
      copyPart(part, target, at)
      at += part.length
    }
    return target.subarray(offset, at)
  }
}

export function copyPart(part: Part, target: Buffer, offset: number): void {
  if (typeof part === 'string') target.write(part, offset, 'latin1')
  else target.set(part, offset)
}

/** The bytes in one buffer. Only a gather list is copied. */
export function contiguous<Bytes extends Uint8Array>(bytes: Bytes | GatherList): Bytes | Buffer {
  return bytes instanceof GatherList ? bytes.copyTo(Buffer.allocUnsafeSlow(bytes.length), 0) : bytes
}

/** Whether keeping `view` retains little other memory. */
export function retainsLittle(view: Uint8Array): boolean {
  return view.buffer.byteLength <= RETAINED_RATIO_MAX * view.length
}

/** A part that its writer has not copied. It belongs before the writer's byte at offset `at`. */
export interface Borrowed<Kind extends Part = Part> {
  at: number
  readonly part: Kind
}

/** Inserts the borrowed parts, which are in ascending order, into the writer's own bytes. */
export function gather<Kind extends Part>(
  own: Buffer,
  borrowed: readonly Borrowed<Kind>[],
): GatherList<Kind | Buffer> {
  const parts: (Kind | Buffer)[] = []
  let length = own.length
  let from = 0
  for (const { at, part } of borrowed) {
    if (at > from) parts.push(own.subarray(from, at))
    parts.push(part)
    length += part.length
    from = at
  }
  if (from < own.length) parts.push(own.subarray(from))
  return new GatherList(parts, length)
}
