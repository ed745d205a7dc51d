#!/usr/bin/env node
/** kvctl: the command-line client of RingKV. */
import { loadBundle } from './kvctl/bundle.ts'

const { main } = import.meta.url.endsWith('.js') ? loadBundle() : await import('./kvctl/main.ts')
await main()
