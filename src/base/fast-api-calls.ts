/**
 * V8 14.6, which all releases of Node.js 26 have, aborts the process if a garbage collection
 * deoptimizes a function during one of its "fast API calls", such as `Buffer#copy` or
 * `Buffer.byteLength` (nodejs/node#66870). RingKV's programs therefore run without such calls.
 * The SDK avoids those that can start a collection (small-buffers.ts). That of `byteLength` no
 * longer can since Node.js 26.14.
 */
import { setFlagsFromString } from 'node:v8'

export const NO_FAST_API_CALLS = '--no-turbo-fast-api-calls'

/**
 * Call before any code is hot, but after the modules are loaded: V8 rejects cached code once a flag
 * has changed.
 */
export function disableFastApiCalls(): void {
  setFlagsFromString(NO_FAST_API_CALLS)
}
