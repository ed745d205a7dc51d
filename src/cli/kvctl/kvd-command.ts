/**
 * Locates kvd for `kvctl dev`. This file must stay next to main.ts: in the bundle,
 * `import.meta.url` is that of main.cjs, and the relative path must work in both cases.
 */
import { fileURLToPath } from 'node:url'

/** The command that runs kvd: compiled if this file is, otherwise through the TypeScript loader. */
export function kvdCommand(): string[] {
  const compiled = !import.meta.url.endsWith('.ts')
  const path = fileURLToPath(new URL(compiled ? '../kvd.js' : '../kvd.ts', import.meta.url))
  const loader = compiled ? [] : ['--import', import.meta.resolve('tsx')]
  return [process.execPath, ...loader, path]
}
