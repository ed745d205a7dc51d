/** Resolves after all pending promise callbacks have run. */
export function promisesSettle(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}
