#!/usr/bin/env node
/** kvctl: the command-line client of RingKV. The build bundles main.ts into main.cjs. */
import { fileURLToPath } from 'node:url'
import type * as program from './kvctl/main.ts'
import { CachedBundle } from './startup/cached-bundle.ts'
import { cacheDirectory } from './startup/compile-cache.ts'

/** The exit code of Node.js for a program that awaits a promise that can never settle. */
const EXIT_UNSETTLED = 13

const path = fileURLToPath(new URL('kvctl/main.cjs', import.meta.url))
const bundle = new CachedBundle(path, cacheDirectory())
const { main } = bundle.run() as typeof program
// `main` ends the process itself.
process.once('beforeExit', () => (process.exitCode ??= EXIT_UNSETTLED))
void main(() => bundle.markWarm())
