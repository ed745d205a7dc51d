/** Type guard for untrusted input: whether `value` is a safe integer from `min` to `max`. */
export function isInteger(value: unknown, min: number, max = Infinity): value is number {
  return Number.isSafeInteger(value) && Number(value) >= min && Number(value) <= max
}
