#!/usr/bin/env node
/**
 * kvd: the RingKV server. This file does the setup that must precede loading other modules: it
 * enables the compile cache where Node.js has one (22.1 and later).
 */
import * as module from 'node:module'

// SIGHUP reloads or reopens files. Without a handler it would terminate the process.
process.on('SIGHUP', () => undefined)
const { enableCompileCache } = module as { readonly enableCompileCache?: () => unknown }
enableCompileCache?.()
await import('./kvd/main.ts')
