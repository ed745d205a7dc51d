/**
 * Locates the built browser part of the web console. This file must stay next to main.ts: in the
 * bundle, `import.meta.url` is that of main.cjs, and the relative path must work in both cases.
 */
import { fileURLToPath } from 'node:url'

export function consoleAssets(): string {
  return fileURLToPath(new URL('../../../dist/console/assets', import.meta.url))
}
