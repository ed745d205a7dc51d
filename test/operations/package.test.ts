/** Tests the release package, which must run on a host where nothing else is installed. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { canAddNode } from '../../scripts/package/node-runtime.ts'
import { FATAL_EXIT_CODES } from '../../src/base/errors.ts'
import { VERSION } from '../../src/base/version.ts'
import { engineGlibc, glibcNeededBy } from '../../src/deploy/check/glibc.ts'
import { Child } from '../e2e/harness/child.ts'
import { buildPackage, packageName, releasePackage, unpack } from '../e2e/harness/host-package.ts'
import { freeBasePort } from '../e2e/harness/ports.ts'

const READY_TIMEOUT_MS = 60_000
/** A wrapper that drops the Node.js executable, which `Child` puts before each program. */
const WITHOUT_NODE = ['sh', '-c', 'shift; exec "$@"', 'sh']

describe('package', () => {
  let directory = ''
  let installed = ''
  let withoutNode = ''

  before(function () {
    if (!canAddNode()) this.skip()
    directory = mkdtempSync(join(tmpdir(), 'ringkv-package-test-'))
    installed = unpack(releasePackage(true))
    withoutNode = unpack(releasePackage(false))
  })

  after(() => rmSync(directory, { recursive: true, force: true }))

  function start(program: string, args: readonly string[], root = installed, path = ''): Child {
    return new Child(join(root, 'bin', program), args, {
      cwd: directory,
      environment: { PATH: `${path}/usr/bin:/bin` },
      wrapper: WITHOUT_NODE,
    })
  }

  async function run(program: string, ...args: string[]): Promise<Child & { code: number | null }> {
    const child = start(program, args)
    const { code } = await child.exit()
    return Object.assign(child, { code })
  }

  it('reports its version, its bundled Node.js and its format versions', async () => {
    const { stdout } = await run('kvd', '--version')
    assert.match(stdout, new RegExp(`^ringkv ${VERSION}\nnode 26\\.[^]*^log \\d+$`, 'm'))
  })

  it('comes with its checksum', () => {
    for (const withNode of [true, false]) {
      const cwd = dirname(releasePackage(withNode))
      const output = execFileSync('sha256sum', ['--check', `${packageName()}.sha256`], { cwd })
      assert.equal(String(output), `${packageName()}: OK\n`)
    }
  })

  it('has no binary that needs a newer glibc than "ringkv-deploy check" requires', () => {
    const minorOf = (version: string): number => Number(version.split('.')[1])
    const needed = readdirSync(installed, { recursive: true, encoding: 'utf8' })
      .filter((path) => /\.node$|^node\/(bin|lib)\//.test(path))
      .map((path) => minorOf(glibcNeededBy(readFileSync(join(installed, path)))))
    assert.equal(Math.max(...needed), minorOf(engineGlibc()))
  })

  it('has no library that refers to its build directory', () => {
    const libraries = join(installed, 'node', 'lib')
    const withPrefix = readdirSync(libraries).filter((name) =>
      readFileSync(join(libraries, name)).includes('_placehold_placehold'),
    )
    // In libnode, the prefix is only text in `process.config`, used to compile add-ons.
    assert.match(withPrefix.join(), /^libnode\.so\.\d+$/)
  })

  it('starts every program, by any launcher, as a user who cannot read /home', function () {
    if (spawnSync('unshare', ['--mount', 'true']).status !== 0) this.skip()
    const hideHome = 'mount -t tmpfs -o mode=000 tmpfs /home && exec "$@"'
    const nobody = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups']
    for (const program of ['kvd', 'kvctl', 'kvbench', 'ringkv-deploy']) {
      for (const launch of [
        [`bin/${program}`],
        ['deploy/host/run.sh', program],
        ['node/bin/node', `dist/cli/${program}.js`],
      ]) {
        const command = ['--mount', 'sh', '-c', hideHome, 'sh', ...nobody, ...launch, '--help']
        const { status, stdout, stderr } = spawnSync('unshare', command, {
          cwd: installed,
          env: { PATH: '/usr/bin:/bin' },
          encoding: 'utf8',
        })
        assert.equal(status, 0, `${launch.join(' ')}: ${stderr}`)
        assert.match(stdout, new RegExp(program))
      }
    }
  })

  it('starts a cluster and its web console', async () => {
    const basePort = await freeBasePort()
    const dev = start('kvctl', ['dev', '--shards', '2', '--base-port', String(basePort)])
    try {
      await dev.waitForOutput('ctrl-C', READY_TIMEOUT_MS)
      const page = /web console: (\S+)/.exec(dev.stdout)![1]!
      assert.match(await (await fetch(page)).text(), /<title>RingKV/)
      const put = await run('kvctl', 'put', 'greeting', 'hello')
      assert.equal(put.code, 0, put.stderr)
      assert.equal((await run('kvctl', 'get', 'greeting')).stdout, 'hello\n')
    } finally {
      dev.signal('SIGINT')
      await dev.exit()
    }
  })

  it('checks a configuration without starting a node', async () => {
    const file = join(directory, 'ringkv.yaml')
    writeFileSync(file, 'data: ./nowhere\ninsecure: true\n')
    assert.equal((await run('kvd', '--config', file, '--check')).code, 0)
    writeFileSync(file, 'data: ./nowhere\ninsecure: true\nlogmx: 1GiB\n')
    const { code, stderr } = await run('kvd', '--config', file, '--check')
    assert.equal(code, FATAL_EXIT_CODES['bad-configuration'])
    assert.match(stderr, /ringkv\.yaml:3:1: logmx: unknown setting; did you mean logMax\?/)
    assert(!readdirSync(directory).includes('nowhere'))
  })

  it('detects a flipped bit, a missing file and an extra file', async () => {
    const verify = async () => {
      const child = start('verify', [], withoutNode)
      return { ...(await child.exit()), stdout: child.stdout }
    }
    const file = join(withoutNode, 'dist', 'cli', 'kvd.js')
    const packed = readFileSync(file)
    assert.equal((await run('verify')).code, 0)

    const flipped = Buffer.from(packed)
    flipped[100]! ^= 1
    writeFileSync(file, flipped)
    const damaged = await verify()
    assert.deepEqual([damaged.code, damaged.stdout], [1, './dist/cli/kvd.js: FAILED\n'])

    rmSync(file)
    assert.equal((await verify()).code, 1)
    writeFileSync(file, packed)

    const extraFile = join(withoutNode, 'node_modules', 'stranger.js')
    writeFileSync(extraFile, '')
    const more = await verify()
    assert.deepEqual([more.code, more.stdout], [1, './node_modules/stranger.js: was not packed\n'])
    rmSync(extraFile)
    assert.equal((await verify()).code, 0)
  })

  it("uses the host's Node.js when built with --no-node, and is reproducible under any umask", async () => {
    const [first, second] = [releasePackage(false), buildPackage(false, '077')]
    assert(readFileSync(first).equals(readFileSync(second)), 'the two archives differ')
    const child = start('kvd', ['--version'], withoutNode, `${dirname(process.execPath)}:`)
    await child.exit()
    assert.match(child.stdout, new RegExp(`^node ${process.versions.node}$`, 'm'))
  })
})
