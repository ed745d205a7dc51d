/**
 * Loads the built kvctl without compiling it again, which would take a third of a `kvctl get`.
 * scripts/build.mjs puts main.ts and its packages into one file.
 *
 * From 22.1 on Node.js keeps compiled code by itself. For older ones the build runs a command, and
 * keeps what V8 has compiled beside the bundle. V8 ignores code of another version of itself.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import * as module from 'node:module'
import { fileURLToPath } from 'node:url'
import { Script } from 'node:vm'
import type * as program from './main.ts'

const BUNDLE = fileURLToPath(new URL('main.cjs', import.meta.url))
const CODE = `${BUNDLE}.v8`

/** @param keepsCode whether to write the compiled code when the process ends; for the build */
export function loadBundle(keepsCode = false): typeof program {
  const load = module.createRequire(BUNDLE)
  const { enableCompileCache } = module as { readonly enableCompileCache?: () => unknown }
  if (enableCompileCache !== undefined) {
    enableCompileCache()
    return load(BUNDLE) as typeof program
  }
  const source = `(function (module, require, __filename) {${readFileSync(BUNDLE, 'utf8')}\n})`
  const cachedData = existsSync(CODE) ? readFileSync(CODE) : undefined
  const script = new Script(source, { filename: BUNDLE, cachedData })
  if (keepsCode) process.on('exit', () => writeFileSync(CODE, script.createCachedData()))
  const loaded = { exports: {} as typeof program }
  const run = script.runInThisContext() as (...scope: unknown[]) => void
  run(loaded, load, BUNDLE)
  return loaded.exports
}
