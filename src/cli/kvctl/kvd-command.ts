/**
 * Locates kvd for `kvctl dev`. This file must stay next to main.ts: in the bundle,
 * `import.meta.url` is that of main.cjs, and the relative path must work in both cases.
 */
import { fileURLToPath } from 'node:url'

/** The variables with which a node may need more than V8's default heap. */
const MEMORY_VARIABLE = /^RINGKV_(MEMORY|CACHE_HEADS|OUTCOMES_MAX|REQUESTS_MAX)$/

/** The command that runs kvd: compiled if this file is, otherwise through the TypeScript loader. */
export function kvdCommand(): string[] {
  const compiled = !import.meta.url.endsWith('.ts')
  if (compiled && Object.keys(process.env).some((name) => MEMORY_VARIABLE.test(name))) {
    // The launcher sizes the heap, at the cost of starting Node.js twice.
    const launcher = fileURLToPath(new URL('../../../deploy/host/run.sh', import.meta.url))
    return ['env', `KVD_NODE=${process.execPath}`, 'sh', launcher, 'kvd']
  }
  const path = fileURLToPath(new URL(compiled ? '../kvd.js' : '../kvd.ts', import.meta.url))
  const loader = compiled ? [] : ['--import', import.meta.resolve('tsx')]
  return [process.execPath, ...loader, path]
}
