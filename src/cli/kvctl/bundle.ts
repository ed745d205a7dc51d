/**
 * Loads the built kvctl without compiling it again, which would take a third of a `kvctl get`.
 * scripts/build.mjs puts main.ts and its packages into one file.
 *
 * From 22.1 on Node.js keeps compiled code by itself. For older ones the build runs a command, and
 * keeps what V8 has compiled beside the bundle. V8 ignores code of another version of itself. But
 * it would run damaged code, or that of another bundle of the same length: hence the checksum.
 */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import * as module from 'node:module'
import { fileURLToPath } from 'node:url'
import { Script } from 'node:vm'
import type * as program from './main.ts'

const BUNDLE = fileURLToPath(new URL('main.cjs', import.meta.url))
const CODE = `${BUNDLE}.v8`
const CHECKSUM_BYTES = 20

/** @param keepsCode whether to write the compiled code when the process ends; for the build */
export function loadBundle(keepsCode = false): typeof program {
  const load = module.createRequire(BUNDLE)
  const { enableCompileCache } = module as { readonly enableCompileCache?: () => unknown }
  if (enableCompileCache !== undefined) {
    enableCompileCache()
    return load(BUNDLE) as typeof program
  }
  const bundle = readFileSync(BUNDLE)
  const source = `(function (module, require, __filename) {${bundle.toString()}\n})`
  const script = new Script(source, { filename: BUNDLE, cachedData: keptCode(bundle) })
  if (keepsCode) process.on('exit', () => keepCode(bundle, script.createCachedData()))
  const loaded = { exports: {} as typeof program }
  const run = script.runInThisContext() as (...scope: unknown[]) => void
  run(loaded, load, BUNDLE)
  return loaded.exports
}

function keepCode(bundle: Buffer, code: Buffer): void {
  writeFileSync(CODE, Buffer.concat([code, checksumOf(bundle, code)]))
}

function keptCode(bundle: Buffer): Buffer | undefined {
  if (!existsSync(CODE)) return undefined
  const kept = readFileSync(CODE)
  const code = kept.subarray(0, -CHECKSUM_BYTES)
  return checksumOf(bundle, code).equals(kept.subarray(code.length)) ? code : undefined
}

function checksumOf(bundle: Buffer, code: Buffer): Buffer {
  return createHash('sha1').update(bundle).update(code).digest()
}
