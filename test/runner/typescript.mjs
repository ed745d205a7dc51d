/** `node --import ./test/runner/typescript.mjs FILE` runs TypeScript without checking it. */
import module from 'node:module'

process.setSourceMapsEnabled(true)
// Node.js 20 lacks `registerHooks`, and newer releases deprecate `register`.
if (module.registerHooks === undefined) module.register('./typescript-hooks.mjs', import.meta.url)
else module.registerHooks(await import('./typescript-hooks.mjs'))
