// Compiles src/ to dist/. The generated protobuf code is JavaScript already, so it is copied. kvctl, kvd
// and the client library are then put together in a few files each: Node.js would spend a good part of
// their start on finding some hundred small ones. kvctl starts anew for every command, so it has its
// packages in these files, too. What it rarely needs, or what is no JavaScript, stays where it is.
import { execFileSync } from 'node:child_process'
import { chmodSync, copyFileSync, existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { build } from 'esbuild'

// The first `npx kvctl` in a checkout prepares the package again. A cluster may be running from dist/.
if (process.env.npm_command === 'exec' && existsSync('dist/cli/kvctl.js')) process.exit(0)

const tsc = createRequire(import.meta.url).resolve('typescript/bin/tsc')
rmSync('dist', { recursive: true, force: true })
execFileSync(process.execPath, [tsc, '-p', 'tsconfig.build.json'], { stdio: 'inherit' })
mkdirSync('dist/gen', { recursive: true })
for (const file of readdirSync('src/gen')) copyFileSync(`src/gen/${file}`, `dist/gen/${file}`)
const LEFT_OUT = ['@grpc/proto-loader', '@node-rs/*', 'rocksdb-native']
const REQUIRE =
  "import{createRequire as requireFrom}from'node:module';const require=requireFrom(import.meta.url);"
for (const [folder, name, packages] of [
  ['cli', 'kvctl', { external: LEFT_OUT, banner: { js: REQUIRE } }],
  ['cli', 'kvd', { packages: 'external' }],
  ['client', 'index', { packages: 'external' }],
])
  await build({
    entryPoints: [`src/${folder}/${name}.ts`],
    outdir: `dist/${folder}`,
    chunkNames: `${name}/[name]-[hash]`,
    bundle: true,
    splitting: true,
    ...packages,
    format: 'esm',
    platform: 'node',
    target: 'node20',
    minifySyntax: true,
    minifyWhitespace: true,
    sourcemap: true,
    logLevel: 'warning',
  })
for (const name of ['kvd', 'kvctl', 'kvbench', 'ringkv-deploy'])
  chmodSync(`dist/cli/${name}.js`, 0o755)
