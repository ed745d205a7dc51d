/** Sets V8's compilers up for a server. See docs/internals/decisions/compiler.md. */
import { setFlagsFromString } from 'node:v8'
import { disableFastApiCalls } from '../../base/fast-api-calls.ts'

/** The full collections that a hidden class survives without an instance. V8's default is 2. */
const RETAINED_COLLECTIONS = 1_000

/** Call before any code is hot. */
export function tuneCompilers(): void {
  disableFastApiCalls()
  // The objects of a request die young. If their hidden class dies too, so does all optimized code
  // that handles them.
  setFlagsFromString(`--retain-maps-for-n-gc=${RETAINED_COLLECTIONS}`)
}
