/**
 * The V8 options of a process that runs simulated clusters or other unit tests. Every core has such
 * a process, so the work of V8's background threads delays the tests as much as their own.
 */

/**
 * Each test file runs other code, so Node.js 20 would spend over a quarter of the time on
 * optimizing it. Later releases have a cheaper compiler for that, and lack some of these options.
 */
const LESS_OPTIMIZATION = [
  '--interrupt-budget=200000',
  '--max-inlined-bytecode-size-cumulative=100',
  '--max-inlined-bytecode-size-absolute=600',
  '--no-flush-bytecode',
  '--single-threaded-gc',
]

/** Simulated clusters and clients allocate many short-lived objects. */
export const LARGE_YOUNG_HEAP = '--max-semi-space-size=64'

export const UNIT_TEST_OPTIONS: readonly string[] = [
  LARGE_YOUNG_HEAP,
  ...(process.version.startsWith('v20.') ? LESS_OPTIMIZATION : []),
]
