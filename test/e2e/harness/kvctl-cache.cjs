/**
 * A preload that caches the compiled code of kvctl's bundle on Node.js 20, where compiling takes
 * more than a third of a command's CPU time. On later releases, kvctl enables Node's own cache.
 */
const { mkdirSync, readFileSync, renameSync, statSync, writeFileSync } = require('node:fs')
const Module = require('node:module')
const { dirname, resolve } = require('node:path')
const { Script } = require('node:vm')

const ROOT = resolve(module.path, '../../..')
const BUNDLE = resolve(ROOT, 'dist/cli/kvctl/main.cjs')
const CACHE = resolve(ROOT, 'node_modules/.cache/ringkv-kvctl')

if (Module.enableCompileCache === undefined) {
  const compile = Module.prototype._compile
  Module.prototype._compile = function (source, filename, ...rest) {
    if (filename !== BUNDLE) return compile.call(this, source, filename, ...rest)
    const run = scriptOf(Module.wrap(source)).runInThisContext()
    const { exports } = this
    return run.call(exports, exports, Module.createRequire(BUNDLE), this, BUNDLE, dirname(BUNDLE))
  }
}

function scriptOf(source) {
  // V8 compares only the length of the source, so the cache starts with the build that it is for.
  const build = Buffer.from(`${process.version} ${BUNDLE} ${statSync(BUNDLE).mtimeMs}\n`)
  const stored = statSync(CACHE, { throwIfNoEntry: false }) && readFileSync(CACHE)
  if (stored?.subarray(0, build.length).equals(build))
    return new Script(source, { filename: BUNDLE, cachedData: stored.subarray(build.length) })

  // The cache must serve every command, so it includes the functions that this one does not call.
  const { setFlagsFromString } = require('node:v8')
  setFlagsFromString('--no-lazy')
  const script = new Script(source, { filename: BUNDLE })
  setFlagsFromString('--lazy')
  try {
    mkdirSync(dirname(CACHE), { recursive: true })
    // Another process may be reading or writing the cache.
    const temporary = `${CACHE}.${process.pid}`
    writeFileSync(temporary, Buffer.concat([build, script.createCachedData()]))
    renameSync(temporary, CACHE)
  } catch {
    // A read-only checkout works without the cache.
  }
  return script
}
