#!/usr/bin/env node
/** kvctl: the command-line client of RingKV. */
import * as module from 'node:module'
import type * as program from './kvctl/main.ts'

// Node.js 22.1 and later can cache compiled code between runs.
const { enableCompileCache } = module as { readonly enableCompileCache?: () => unknown }
enableCompileCache?.()
// The build bundles main.ts and its packages into main.cjs.
const { main } = import.meta.url.endsWith('.js')
  ? (module.createRequire(import.meta.url)('./kvctl/main.cjs') as typeof program)
  : await import('./kvctl/main.ts')
await main()
