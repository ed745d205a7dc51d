// Compiles src/ to dist/. The generated protobuf code is JavaScript already, so it is copied. kvctl, kvd
// and the client library are then put together in a few files each: Node.js would spend a good part of
// their start on finding some hundred small ones. kvctl starts anew for every command, so it is one
// file, with its packages. What it rarely needs, or what is no JavaScript, stays where it is.
import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, copyFileSync, existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { build } from 'esbuild'
import { CLIENT_BUNDLE } from './client-bundle.mjs'

// The first `npx kvctl` in a checkout prepares the package again. A cluster may be running from dist/.
if (process.env.npm_command === 'exec' && existsSync('dist/cli/kvctl.js')) process.exit(0)

const tsc = createRequire(import.meta.url).resolve('typescript/bin/tsc')
rmSync('dist', { recursive: true, force: true })
execFileSync(process.execPath, [tsc, '-p', 'tsconfig.build.json'], { stdio: 'inherit' })
mkdirSync('dist/gen', { recursive: true })
for (const file of readdirSync('src/gen')) copyFileSync(`src/gen/${file}`, `dist/gen/${file}`)
const BUNDLED = {
  bundle: true,
  platform: 'node',
  target: 'node20',
  minifySyntax: true,
  minifyWhitespace: true,
  // Node.js prints the line of an error that nobody catches.
  lineLimit: 200,
  sourcemap: true,
  logLevel: 'warning',
}
const SPLIT = { ...BUNDLED, splitting: true, format: 'esm' }
await build({
  ...SPLIT,
  entryPoints: ['src/cli/kvd.ts'],
  outdir: 'dist/cli',
  chunkNames: 'kvd/[name]-[hash]',
  packages: 'external',
})
await build({
  ...SPLIT,
  ...CLIENT_BUNDLE,
  outdir: 'dist/client',
  chunkNames: 'index/[name]-[hash]',
})
// CommonJS, because Node.js 20 takes compiled code only for scripts. A script cannot import.
await build({
  ...BUNDLED,
  entryPoints: ['src/cli/kvctl/main.ts'],
  outfile: 'dist/cli/kvctl/main.cjs',
  external: ['@grpc/proto-loader', '@node-rs/*', 'rocksdb-native'],
  format: 'cjs',
  supported: { 'dynamic-import': false },
  define: { 'import.meta': 'importMeta' },
  banner: {
    js: "'use strict';const importMeta={url:require('node:url').pathToFileURL(__filename).href};",
  },
})
// No node listens there, so the command fails. It has compiled most of what any command needs.
const SAMPLE = ['get', 'key', '--endpoints', '127.0.0.1:1', '--timeout', '200ms']
spawnSync(process.execPath, ['scripts/keep-kvctl-code.mjs', ...SAMPLE], { env: {} })
for (const name of ['kvd', 'kvctl', 'kvbench', 'ringkv-deploy'])
  chmodSync(`dist/cli/${name}.js`, 0o755)
