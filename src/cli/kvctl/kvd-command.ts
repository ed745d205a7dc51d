/**
 * Locates kvd for `kvctl dev`. This file must stay next to main.ts: in the bundle,
 * `import.meta.url` is that of main.cjs, and the relative path must work in both cases.
 */
import { fileURLToPath } from 'node:url'

/**
 * The command that runs kvd. A compiled one starts through the launcher, which alone defines the
 * settings of the allocator and of V8. The sources run through the TypeScript loader.
 */
export function kvdCommand(): string[] {
  const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url))
  if (import.meta.url.endsWith('.ts'))
    return [process.execPath, '--import', import.meta.resolve('tsx'), pathOf('../kvd.ts')]
  return ['env', `KVD_NODE=${process.execPath}`, 'sh', pathOf('../../../deploy/host/run.sh'), 'kvd']
}
