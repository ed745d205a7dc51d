/**
 * Keeps the SDK from aborting its process, whose flags it must not change (fast-api-calls.ts).
 *
 * V8 keeps a small typed array on its heap. A native function moves it off, which allocates, and so
 * can start the collection that aborts the process. The fast API calls that take bytes are `copy`,
 * `compare`, `equals`, `indexOf` and `write` of `Buffer`, and `isUtf8` and `isAscii`. The SDK gives
 * them only larger arrays, or views: those of `subarray`, `Buffer.from` and `Buffer.allocUnsafe`.
 * The methods of `TypedArray`, such as `set`, are safe.
 */

/** The size in bytes of the largest typed array that V8 keeps on its heap. */
export const ON_HEAP_BYTES_MAX = 64

/** Like `Buffer.compare`, for arrays of any size and origin. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const shared = Math.min(a.length, b.length)
  // oxlint-disable-next-line no-restricted-properties -- neither is on the heap
  if (shared > ON_HEAP_BYTES_MAX) return Buffer.compare(a, b)
  for (let at = 0; at < shared; at++) if (a[at] !== b[at]) return a[at]! < b[at]! ? -1 : 1
  return Math.sign(a.length - b.length)
}
