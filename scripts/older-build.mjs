/**
 * `node scripts/older-build.mjs DIRECTORY [COMMIT]`: builds an earlier RingKV from git's history, as
 * `dist/older/cli/kvd.js`, `cli/kvctl.js` and `client/index.js`. The default is the last commit that
 * speaks an older cluster version than this one. Exits with 3 where the history lacks the commit.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { build } from 'esbuild'

const NO_HISTORY = 3
const ROOT = resolve(import.meta.dirname, '..')
const VERSIONS = 'src/base/release.ts'
const [, , directory, commit] = process.argv

/** What git says; exits if it has no answer. */
function git(...args) {
  try {
    const options = { cwd: ROOT, stdio: ['ignore', 'pipe', 'ignore'], maxBuffer: 2 ** 28 }
    const output = execFileSync('git', args, options)
    if (output.length > 0) return output
  } catch {
    // No git, no repository, or a shallow one.
  }
  process.stderr.write('git has no older version here\n')
  process.exit(NO_HISTORY)
}

function beforeNewestVersion() {
  // Each cluster version is a line that names its software.
  const raised = git('log', '-1', '--format=%H', "-Gsoftware: '", '--', VERSIONS).toString().trim()
  return `${raised}^`
}

const revision = commit ?? beforeNewestVersion()
const older = git('rev-parse', '--verify', revision).toString().trim()
const sources = join(directory, 'sources')
mkdirSync(sources, { recursive: true })
const archive = git('archive', older, 'src', 'proto', 'package.json')
execFileSync('tar', ['-x', '-C', sources], { input: archive })
symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'))
// Programs find these two or three folders above them, depending on the release.
mkdirSync(join(directory, 'dist'))
for (const name of ['proto', 'package.json']) {
  for (const folder of ['.', 'dist'])
    symlinkSync(join(sources, name), join(directory, folder, name))
}
// From 0.3.0 on, the entry of kvctl loads a bundle that only the full build makes.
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
