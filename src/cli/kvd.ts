#!/usr/bin/env node
/**
 * kvd: a node of RingKV. This file does what must come before the other modules are loaded. It sets
 * V8 up, and has Node.js keep compiled code from run to run, where it can (from 22.1 on).
 */
import * as module from 'node:module'
import { setUpCollector } from '../server/process/collector.ts'

// SIGHUP asks for files to be read or opened again. By default it would end the process.
process.on('SIGHUP', () => undefined)
setUpCollector()
const { enableCompileCache } = module as { readonly enableCompileCache?: () => unknown }
enableCompileCache?.()
await import('./kvd/main.ts')
