/** Adds a Node.js runtime and its shared libraries to a release package. */
import { execFileSync, spawnSync } from 'node:child_process'
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'

/** The version of Node.js that a package ships. */
export const NODE_VERSION = '26.10.0'

/**
 * conda-forge's build of the newest LTS release, and the libraries that it links to. Builds are
 * pinned exactly, so that the package is reproducible.
 */
const BUILDS = [
  `nodejs=${NODE_VERSION}=ha5cdc1e_0`,
  'c-ares=1.34.8=hebe6cf0_2',
  'icu=78.3=py310h44b86e0_2',
  'libabseil=20260526.0=cxx17_h0dc7533_3',
  'libbrotlicommon=1.2.1=h39a168f_0',
  'libbrotlidec=1.2.1=ha411449_0',
  'libbrotlienc=1.2.1=h018ffa1_0',
  'libgcc=16.2.0=ha9f2e26_7',
  'libnghttp2=1.68.1=h74cf4be_1',
  'libsqlite=3.54.1=h13e7031_0',
  'libstdcxx=16.2.0=h934c35e_7',
  'libuv=1.52.1=h280c20c_1',
  'libzlib=1.3.2=h25fd6f3_3',
  'openssl=3.6.5=h781a0a9_0',
  'zstd=1.5.7=hb78ec9c_7',
]

/** The installation prefix that conda-forge compiles in, and that its installer would replace. */
const BUILD_PREFIX = /\/home\/conda\/[\w./-]+?_placehold\w*/g
/** Only root can create this directory, and any user can look it up. It does not need to exist. */
const OPENSSL_PREFIX = '/usr/lib/ringkv'

/** Whether this machine can download the runtime. */
export function canAddNode(): boolean {
  const isLinux = `${process.platform}-${process.arch}` === 'linux-x64'
  return isLinux && spawnSync('micromamba', ['--version']).status === 0
}

/**
 * Creates `target/bin/node`, its libraries in `target/lib`, and `target/licenses`.
 * @throws Error if micromamba is missing or does not download all builds
 */
export function addNode(target: string): void {
  if (!canAddNode())
    throw new Error(
      'the Node.js of a package is fetched with micromamba: install that, or leave Node.js out with --no-node',
    )
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'ringkv-node-'))
  const directory = temporary.path
  const packages = fetchPackages(directory)
  const whole = join(directory, 'whole')
  for (const path of packages) {
    copyLibraries(join(path, 'lib'), join(whole, 'lib'))
    const licences = join(path, 'info', 'licenses')
    const name = basename(path).replace(/-[^-]+-[^-]+$/, '')
    if (existsSync(licences)) cpSync(licences, join(target, 'licenses', name), { recursive: true })
  }
  const node = packages.map((path) => join(path, 'bin', 'node')).find(existsSync)!
  for (const root of [whole, target]) {
    mkdirSync(join(root, 'bin'), { recursive: true })
    copyFileSync(node, join(root, 'bin', 'node'))
  }
  mkdirSync(join(target, 'lib'))
  for (const library of librariesOf(join(whole, 'bin', 'node')))
    copyFileSync(join(whole, 'lib', library), join(target, 'lib', library))
  relocateOpenSsl(join(target, 'lib', 'libcrypto.so.3'))
}

/**
 * OpenSSL searches for its configuration and modules under the build prefix. Node.js fails to start
 * if that path is unreadable, as under `ProtectHome=yes`, and the owner of `/home/conda` could make
 * it load any library. The replacement prefix is padded with slashes, so that no offset in the
 * binary changes.
 */
function relocateOpenSsl(library: string): void {
  const built = readFileSync(library, 'latin1')
  const relocated = built.replace(BUILD_PREFIX, ({ length }) => OPENSSL_PREFIX.padEnd(length, '/'))
  if (relocated === built) throw new Error(`${library} does not contain the expected build prefix`)
  writeFileSync(library, relocated, 'latin1')
}

/** Downloads and extracts all builds under `directory`. Installing them would embed that path. */
function fetchPackages(directory: string): string[] {
  const only = ['--download-only', '--no-deps', '--prefix', join(directory, 'none')]
  execFileSync(
    'micromamba',
    ['create', '--yes', '--quiet', ...only, '--channel', 'conda-forge', ...BUILDS],
    { env: { ...process.env, CONDA_PKGS_DIRS: join(directory, 'packages') }, stdio: 'pipe' },
  )
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' })
  const packages = files.filter((path) => path.endsWith(join('info', 'index.json')))
  if (packages.length !== BUILDS.length)
    throw new Error(`micromamba has fetched ${packages.length} of ${BUILDS.length} builds`)
  return packages.map((path) => join(directory, dirname(dirname(path))))
}

function copyLibraries(from: string, to: string): void {
  mkdirSync(to, { recursive: true })
  if (!existsSync(from)) return
  for (const name of readdirSync(from))
    if (name.includes('.so'))
      cpSync(join(from, name), join(to, name), { recursive: true, verbatimSymlinks: true })
}

/** The names of the bundled libraries that the program loads, excluding system libraries. */
function librariesOf(program: string): string[] {
  const beside = join(dirname(program), '..', 'lib')
  const lines = execFileSync('ldd', [program], { encoding: 'utf8' }).split('\n')
  const paths = lines
    .map((line) => / => (\S+)/.exec(line)?.[1])
    .filter((path) => path !== undefined)
  return paths.filter((path) => join(dirname(path), '.') === beside).map((path) => basename(path))
}
