/** kvctl: the command-line client of RingKV. */
import { createRequire } from 'node:module'
import type * as program from './kvctl/main.ts'
import { enablePrivateCompileCache } from './startup/compile-cache.ts'

enablePrivateCompileCache()
// The build bundles main.ts and its packages into main.cjs.
const { main } = import.meta.url.endsWith('.mjs')
  ? (createRequire(import.meta.url)('./kvctl/main.cjs') as typeof program)
  : await import('./kvctl/main.ts')
await main()
