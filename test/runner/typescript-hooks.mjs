/**
 * Module hooks that compile TypeScript files and cache the result by content. Unlike tsx, they do
 * not set the name of every function object, which costs simulated clusters a third of their speed.
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { threadId } from 'node:worker_threads'
import { transformSync, version } from 'esbuild'

const CACHE = join(import.meta.dirname, '../../node_modules/.cache/ringkv-tests')
const OPTIONS = {
  loader: 'ts',
  target: 'node20',
  sourcemap: 'inline',
  sourcesContent: false,
  tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
}

export function load(url, context, nextLoad) {
  if (!url.endsWith('.ts')) return nextLoad(url, context)
  return { format: 'module', source: compiled(url), shortCircuit: true }
}

function compiled(url) {
  const source = readFileSync(fileURLToPath(url), 'utf8')
  const options = { ...OPTIONS, sourcefile: url.slice(url.lastIndexOf('/') + 1) }
  const hash = createHash('sha256').update(version + JSON.stringify(options))
  const path = join(CACHE, hash.update(source).digest('hex'))
  if (existsSync(path)) return readFileSync(path, 'utf8')
  const { code } = transformSync(source, options)
  try {
    mkdirSync(CACHE, { recursive: true })
    // Another process may be reading or writing the same entry.
    const temporary = `${path}.${process.pid}.${threadId}`
    writeFileSync(temporary, code)
    renameSync(temporary, path)
  } catch {
    // A read-only checkout works without the cache.
  }
  return code
}
