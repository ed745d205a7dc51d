/**
 * Creates `ringkv-VERSION-linux-x64.tar.gz` from the local build and the installed dependencies. It
 * contains everything that a host needs to run nodes. The archive is reproducible.
 *
 *     npm run package -- [--no-node] [--out DIRECTORY]
 */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  copyFileSync,
  cpSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { VERSION } from '../src/base/version.ts'
import { MANIFEST_FILE, OWN_MANIFEST } from '../src/deploy/plan/manifest.ts'
import { addModules } from './package/modules.ts'
import { addNode } from './package/node-runtime.ts'

const PLATFORM = 'linux-x64'
/** Paths that are copied unchanged from the checkout. */
const CONTENTS = ['dist', 'deploy', 'proto', 'LICENSE', 'NOTICE']
const PROGRAMS = ['kvd', 'kvctl', 'kvbench', 'ringkv-deploy']
const SHELL = 'scripts/package/bin'

const { values } = parseArgs({
  options: {
    'no-node': { type: 'boolean', default: false },
    out: { type: 'string', default: '.' },
  },
})
if (`${process.platform}-${process.arch}` !== PLATFORM) {
  throw new Error(`native modules are copied from this machine, so it must be ${PLATFORM}`)
}
const name = `ringkv-${VERSION}`
const staging = mkdtempSync(join(tmpdir(), 'ringkv-package-'))
try {
  const root = join(staging, name)
  fill(root, !values['no-node'])
  writeFileSync(join(root, 'MANIFEST'), checksumsOf(root))
  const archive = `${name}-${PLATFORM}.tar.gz`
  mkdirSync(values.out, { recursive: true })
  pack(join(values.out, archive))
  const digest = sha256Of(join(values.out, archive))
  writeFileSync(join(values.out, `${archive}.sha256`), `${digest}  ${archive}\n`)
  console.log(join(values.out, archive))
} finally {
  rmSync(staging, { recursive: true })
}

function fill(root: string, withNode: boolean): void {
  mkdirSync(join(root, 'bin'), { recursive: true })
  for (const path of CONTENTS) cpSync(path, join(root, path), { recursive: true })
  const manifest = {
    ...(JSON.parse(readFileSync(MANIFEST_FILE, 'utf8')) as object),
    ...OWN_MANIFEST,
  }
  writeFileSync(join(root, MANIFEST_FILE), `${JSON.stringify(manifest, undefined, 2)}\n`)
  for (const program of PROGRAMS) copyFileSync(join(SHELL, 'run'), join(root, 'bin', program))
  copyFileSync(join(SHELL, 'verify'), join(root, 'bin', 'verify'))
  addModules(root)
  if (withNode) addNode(join(root, 'node'))
}

/** The SHA-256 of every file, in the format of `sha256sum --check`. */
function checksumsOf(root: string): string {
  const entries = readdirSync(root, { recursive: true, encoding: 'utf8' })
  const paths = entries.filter((path) => !lstatSync(join(root, path)).isDirectory())
  const specialFile = paths.find((path) => !lstatSync(join(root, path)).isFile())
  if (specialFile !== undefined) throw new Error(`${specialFile} is neither file nor directory`)
  return paths
    .sort()
    .map((path) => `${sha256Of(join(root, path))}  ./${path}\n`)
    .join('')
}

function sha256Of(path: string): string {
  return createHash('sha256').update(readFileSync(path)).digest('hex')
}

/** Creates the archive with normalized file order, times, owners and permissions. */
function pack(archive: string): void {
  const same = ['--sort=name', '--mtime=2000-01-01T00:00Z', '--mode=u=rwX,go=rX', '--format=gnu']
  const owner = ['--owner=0', '--group=0', '--numeric-owner']
  const compress = ['--use-compress-program', 'gzip --no-name']
  execFileSync('tar', [...same, ...owner, ...compress, '-cf', archive, '-C', staging, name])
}
