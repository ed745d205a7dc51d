/** Promises that a test resolves or rejects explicitly. */
export interface Deferred {
  readonly promise: Promise<void>
  resolve(): void
  reject(error: Error): void
}

export function deferred(): Deferred {
  let resolve!: () => void
  let reject!: (error: Error) => void
  const promise = new Promise<void>((yes, no) => {
    resolve = yes
    reject = no
  })
  return { promise, resolve, reject }
}

/** Resolves after all pending promise callbacks have run. */
export function promisesSettle(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}
