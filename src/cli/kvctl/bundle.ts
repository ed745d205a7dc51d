/**
 * Loads the kvctl bundle with a V8 code cache, because compilation would take a third of the time
 * of a `kvctl get`. scripts/build.mjs bundles main.ts and its dependencies into one file.
 *
 * Node.js 22.1 and later has its own compile cache. For older versions, the build runs one command
 * and stores V8's compiled code next to the bundle. V8 ignores a cache from another V8 version, but
 * would run a corrupt one or one from another bundle of the same length, hence the checksum.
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

/** @param keepsCode whether to write the code cache when the process exits; used by the build */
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
