/**
 * Sets V8's optimizing compilers up for a server. With the defaults, a new node needs over a
 * minute of load to reach its full speed. See docs/internals/decisions/compiler.md.
 */
import { setFlagsFromString } from 'node:v8'
import { disableFastApiCalls } from '../../base/fast-api-calls.ts'

/** The calls of a function after which Turbofan compiles it. V8's default is 16,000. */
const TURBOFAN_CALLS = 3_000
/** The full collections that a hidden class survives without an instance. V8's default is 2. */
const RETAINED_COLLECTIONS = 1_000

/** Call before any code is hot. */
export function tuneCompilers(): void {
  disableFastApiCalls()
  setFlagsFromString(`--invocation-count-for-turbofan=${TURBOFAN_CALLS}`)
  // The objects of a request die young. If their hidden class dies too, so does all optimized code
  // that handles them.
  setFlagsFromString(`--retain-maps-for-n-gc=${RETAINED_COLLECTIONS}`)
}
