/**
 * `node scripts/older-build.mjs DIRECTORY [COMMIT]`: builds an earlier RingKV from the git history,
 * as `cli/kvd.js`, `cli/kvctl.js` and `client/index.js` under `dist/older/`. The default commit is
 * that of the previous release. Exits with 3 if the history does not contain the commit.
 *
 * With `--package`, it creates that commit's host package in DIRECTORY instead, without Node.js.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { build } from 'esbuild'

/** The commit of release 0.15.0. */
const PREVIOUS_RELEASE = 'b6a426b5'
const NO_HISTORY = 3
const ROOT = resolve(import.meta.dirname, '..')
const { values, positionals } = parseArgs({
  options: { package: { type: 'boolean' } },
  allowPositionals: true,
})
const [directory, commit] = positionals

/** Runs git and returns its output. Exits if git fails or prints nothing. */
function git(...args) {
  try {
    const options = { cwd: ROOT, stdio: ['ignore', 'pipe', 'ignore'], maxBuffer: 2 ** 28 }
    const output = execFileSync('git', args, options)
    if (output.length > 0) return output
  } catch {
    // git is missing, or this is not a repository, or it is a shallow clone.
  }
  process.stderr.write('the git history contains no older version\n')
  process.exit(NO_HISTORY)
}

/** Runs the commit's own build and package scripts, with the dependencies of this checkout. */
function createPackage() {
  symlinkSync(join(ROOT, 'node_modules'), join(sources, 'node_modules'))
  // No program needs the type declarations, which take most of the time of a build.
  writeFileSync(join(sources, 'scripts', 'declarations.mjs'), '')
  const lockOf = (root) => JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8'))
  const wanted = lockOf(sources).packages
  const packages = Object.entries(lockOf(ROOT).packages).map(([path, entry]) => {
    return [path, { ...entry, dev: entry.dev && (wanted[path] === undefined || wanted[path].dev) }]
  })
  const lock = JSON.stringify({ packages: Object.fromEntries(packages) })
  writeFileSync(join(sources, 'package-lock.json'), lock)
  const run = (...args) => execFileSync(process.execPath, args, { cwd: sources })
  run('scripts/build.mjs')
  return run('--import', 'tsx', 'scripts/package.ts', '--no-node', '--out', resolve(directory))
}

const revision = commit ?? PREVIOUS_RELEASE
const older = git('rev-parse', '--verify', `${revision}^{commit}`).toString().trim()
const sources = join(directory, 'sources')
mkdirSync(sources, { recursive: true })
if (values.package) {
  execFileSync('tar', ['-x', '-C', sources], { input: git('archive', older, '--', '.', ':!test') })
  process.stdout.write(createPackage())
  process.exit()
}
const archive = git('archive', older, 'src', 'proto', 'scripts', 'package.json')
execFileSync('tar', ['-x', '-C', sources], { input: archive })
// A package that only older releases import, such as ini, stays a development dependency.
symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'))
// Since 0.8.0, generated code is not committed.
if (!existsSync(join(sources, 'src', 'gen'))) {
  execFileSync(process.execPath, ['scripts/generate.mjs'], { cwd: sources })
}
// The programs look for these files two or three directories up, depending on the release.
mkdirSync(join(directory, 'dist'))
for (const name of ['proto', 'package.json']) {
  for (const folder of ['.', 'dist'])
    symlinkSync(join(sources, name), join(directory, folder, name))
}
// Since 0.3.0, kvctl's entry point loads a bundle that only the full build creates.
if (existsSync(join(sources, 'src', 'cli', 'kvctl', 'main.ts'))) {
  const entry = "import { main } from './kvctl/main.ts'\nawait main()\n"
  writeFileSync(join(sources, 'src', 'cli', 'kvctl.ts'), entry)
}
await build({
  entryPoints: ['cli/kvd', 'cli/kvctl', 'client/index'].map((name) =>
    join(sources, 'src', `${name}.ts`),
  ),
  outdir: join(directory, 'dist', 'older'),
  chunkNames: 'cli/[name]-[hash]',
  bundle: true,
  splitting: true,
  packages: 'external',
  format: 'esm',
  platform: 'node',
  target: 'node20',
  logLevel: 'warning',
})
process.stdout.write(`${older}\n`)
