/**
 * Checks the Python files, installs clients/python outside the checkout, and runs the tests in
 * python/ against its wheel and three secure nodes.
 *
 * RINGKV_PYTHONS lists the interpreters, separated by colons. Default: python3.
 */
import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { VERSION } from '../../src/base/version.ts'
import { json } from '../../src/client/index.ts'
import { SecureCluster } from '../e2e/harness/secure-cluster.ts'
import { pythonOf, samples } from './python/samples.ts'

const ROOT = join(import.meta.dirname, '..', '..')
const TESTS = join(import.meta.dirname, 'python')
const PYTHONS = (process.env['RINGKV_PYTHONS'] ?? 'python3').split(':')
const PASSWORD = 'correct horse battery'
const WHEEL = `ringkv-${VERSION}-py3-none-any.whl`
/** Before its release 70.1, setuptools needs the package `wheel`. */
const HAS_BUILD_TOOLS = `import pip, setuptools.dist
setuptools.dist.Distribution().get_command_class("bdist_wheel")`

const run = promisify(execFile)

describe('the Python files', () => {
  const typed = ['clients/python/ringkv', 'examples/python/cart.py']
  for (const [title, program, ...args] of [
    ['pass ruff check', 'ruff', 'check', '--no-cache'],
    ['pass ruff format', 'ruff', 'format', '--diff', '--no-cache'],
    ['pass mypy', 'mypy', '--strict', '--cache-dir', '/dev/null', ...typed],
  ]) {
    it(title!, function () {
      const check = spawnSync(program!, args, { cwd: ROOT, encoding: 'utf8' })
      if (check.error !== undefined) this.skip()
      assert.equal(check.status, 0, check.stdout + check.stderr)
    })
  }
})

describe('the Python package', () => {
  let directory: string
  /** A copy of the sources, since a build leaves files in them. */
  let checkout: string
  let installed: string

  /** Uses build tools that are present, so that it needs PyPI only if there are none. */
  async function pip(command: string, ...args: string[]): Promise<void> {
    const builder = [...PYTHONS, '/usr/bin/python3'].find(
      (python) => spawnSync(python, ['-c', HAS_BUILD_TOOLS]).status === 0,
    )
    const flags = builder === undefined ? [] : ['--no-build-isolation', '--no-index']
    const all = ['-m', 'pip', command, '--disable-pip-version-check', ...flags, ...args]
    await run(builder ?? PYTHONS[0]!, all, { cwd: checkout })
  }

  async function install(name: string, source: string): Promise<string> {
    await pip('install', '--no-compile', '--target', join(directory, name), source)
    return join(directory, name)
  }

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ringkv-python-'))
    checkout = join(directory, 'checkout')
    const filter = (path: string): boolean => !/\/(build|__pycache__|.*\.egg-info)$/.test(path)
    cpSync(join(ROOT, 'clients'), join(checkout, 'clients'), { recursive: true, filter })
    const commit = 'git init -q && git add . && git -c user.name=test -c user.email= commit -qm a'
    await run('sh', ['-c', commit], { cwd: checkout })
    await pip('wheel', './clients/python')
    installed = await install('wheel', WHEEL)
  })

  after(() => rmSync(directory, { recursive: true }))

  it('installs whole and without dependencies from a wheel, a directory and a git URL', async () => {
    const sources = readdirSync(join(checkout, 'clients/python/ringkv'))
    assert.ok(sources.includes('py.typed'))
    const licenseIn = (path: string): string => readFileSync(join(path, 'LICENSE'), 'utf8')
    assert.equal(licenseIn(join(checkout, 'clients/python')), licenseIn(ROOT))
    for (const target of [
      installed,
      await install('directory', './clients/python'),
      await install('git', `git+file://${checkout}#subdirectory=clients/python`),
    ]) {
      assert.deepEqual(readdirSync(join(target, 'ringkv')), sources)
      const metadata = readFileSync(join(target, `ringkv-${VERSION}.dist-info/METADATA`), 'utf8')
      assert.doesNotMatch(metadata, /^Requires-Dist/m)
      assert.match(metadata, /^License-File: LICENSE/m)
      assert.match(metadata, /^License: Apache-2.0/m)
    }
  })

  for (const python of PYTHONS) {
    describe(`on ${python}`, () => {
      let secure: SecureCluster

      before(async () => {
        secure = await SecureCluster.start({ shards: 4, api: true })
        await secure.kvctl(['role', 'add', 'notes'])
        await secure.kvctl(['role', 'grant', 'notes', 'read', 'write', '--prefix', 'note:'])
        await secure.kvctl(['user', 'add', 'ada', '--role', 'notes', '--password'], `${PASSWORD}\n`)
        const kv = await secure.cluster.connect()
        await kv.defineCollection('pages', { prefix: 'page:', indexes: { n: ['/n'] } })
        await kv.defineCollection('events', {
          prefix: 'event:',
          indexes: { at: [{ path: '/at', type: 'time' }] },
        })
        await kv.defineCollection('products', {
          prefix: 'product:',
          indexes: { byPrice: ['/shelf', '/price'] },
        })
      })

      after(() => secure.destroy())

      /** The client's first node is the one that leads the most shards. */
      async function unittest(...names: string[]) {
        const { cluster, certificates } = secure
        const shards = await cluster.listShards()
        const led = (id: number) => shards.filter(({ leader }) => leader === id).length
        const nodes = [...cluster.nodes].sort((a, b) => led(b.id) - led(a.id))
        const facts = {
          ...certificates.files('client-admin'),
          node: certificates.files('node-127.0.0.1'),
          urls: nodes.map(({ id }) => `https://127.0.0.1:${cluster.apiPorts[id - 1]}`),
          leaderPid: nodes[0]!.process!.pid,
          password: PASSWORD,
        }
        const env = {
          PATH: process.env['PATH'],
          PYTHONPATH: `${installed}:${TESTS}`,
          CLUSTER: JSON.stringify(facts),
        }
        const args = ['-S', '-B', '-W', 'ignore::ResourceWarning', '-m', 'unittest', ...names]
        const { stderr } = await run(python, args, { cwd: directory, env, timeout: 170_000 })
        assert.match(stderr, /^Ran [1-9]/m)
        return nodes[0]!
      }

      it('returns each value as it was written', () => unittest('values_test.Values'))

      it('reads what the SDK wrote, and writes what the SDK reads as equal', async () => {
        const kv = await secure.cluster.connect()
        const all = await samples()
        await Promise.all(
          all.map(({ key, type, value }) =>
            kv.put(key, type === 'json' ? json(value) : (value as string)),
          ),
        )
        writeFileSync(join(directory, 'samples.txt'), pythonOf(all))
        await unittest('values_test.Exchange')
        for (const { key, type, value } of all) {
          const copy = Buffer.concat([Buffer.from('py:'), key])
          const [original, written] = [await kv.get(key), await kv.get(copy)]
          assert.deepEqual(written!.value, original!.value)
          assert.deepEqual(type === 'json' ? await kv.getJson(copy) : written!.value, value)
        }
      })

      it('offers each data route with its options', () => unittest('routes_test', 'openapi_test'))

      it('runs the examples of the guide', () => unittest('guide_test'))

      it('ends, paces and resumes watches', () => unittest('watch_test'))

      it('uses TLS with a certificate or a login', () => unittest('security_test'))

      it('keeps deadlines, waits for slow links and shares logins', () =>
        unittest('transport_test'))

      // These test the client's own logic, and no part of Python that differs between versions.
      if (python === PYTHONS[0]) {
        it('reads all results of a query that changes', () => unittest('query_test'))

        it('applies a write once through lost, delayed and failed attempts', () =>
          unittest('faults_test'))
      }

      it("loses no transfer or merge of forked workers through a leader's kill", async () => {
        const leader = await unittest('workers_test')
        assert.equal((await leader.process!.exit()).signal, 'SIGKILL')
      })
    })
  }
})
