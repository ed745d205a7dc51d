/**
 * The npm packages as users get them: installed into empty projects that run the manual's examples.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { build } from 'esbuild'
import { VERSION } from '../../src/base/version.ts'
import { useCluster } from '../e2e/harness/cluster.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const CLIENT_BYTES_MAX = 20e6
/** npm installs hundreds of packages, while other tests use the machine. */
const INSTALL_TIMEOUT_MS = 1_200_000

async function run(cwd: string, program: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(program, args, { cwd })).stdout
}

function install(project: string, ...sources: string[]): Promise<string> {
  return run(project, 'npm', 'install', '--no-audit', '--no-fund', '--prefer-offline', ...sources)
}

describe('installing the npm packages', () => {
  const cluster = useCluster({ nodes: 1 })
  let directory: string
  let clientTarball: string

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ringkv-install-'))
    clientTarball = join(directory, `ringkv-client-${VERSION}.tgz`)
    await run(ROOT, process.execPath, 'scripts/client-package.mjs', directory)
  })
  after(() => rmSync(directory, { recursive: true }))

  async function projectWith(name: string, ...sources: string[]): Promise<string> {
    const project = join(directory, name)
    mkdirSync(project)
    writeFileSync(join(project, 'package.json'), '{"private":true}')
    await install(project, ...sources)
    return project
  }

  /** A page's first program that contains `text`, adapted to this cluster and package `name`. */
  function exampleOf(page: string, name: string, text: string): string {
    const programs = readFileSync(join(ROOT, page), 'utf8').matchAll(
      /^```[jt]s\n(import \{ (?:\w+, )*RingKv \}[^]*?)^```$/gm,
    )
    const [, code] = [...programs].find(([block]) => block.includes(text))!
    return code!
      .replace(/\['127\.0\.0\.1:[^\]]*\]/, JSON.stringify(cluster.current.endpoints))
      .replace(/from 'ringkv[\w-]*'/, `from '${name}'`)
  }

  async function assertReadmeRuns(project: string, name: string): Promise<void> {
    writeFileSync(join(project, 'readme.mjs'), exampleOf('README.md', name, 'transact'))
    assert.equal(await run(project, process.execPath, 'readme.mjs'), '90n 10n\n')
  }

  function assertReadmeLinksWork(project: string, name: string): void {
    const root = join(project, 'node_modules', name)
    const links = [
      ...readFileSync(join(root, 'README.md'), 'utf8').matchAll(/\]\((?!https:)([^)#]+)/g),
    ]
    assert.ok(links.length > 0)
    for (const [, link] of links) assert.ok(existsSync(join(root, link!)), link)
  }

  describe('ringkv-client', () => {
    let project: string

    before(async () => {
      project = await projectWith('client', clientTarball)
    })

    it('is small, has no native code, and installs on any OS', () => {
      const modules = join(project, 'node_modules')
      const files = readdirSync(modules, { recursive: true, encoding: 'utf8' })
      const bytes = files.reduce((sum, file) => sum + statSync(join(modules, file)).size, 0)
      assert.ok(bytes < CLIENT_BYTES_MAX, `${bytes} bytes`)
      assert.deepEqual(
        files.filter((file) => file.endsWith('.node')),
        [],
      )
      assert.doesNotMatch(readFileSync(join(project, 'package-lock.json'), 'utf8'), /"(os|cpu)":/)
    })

    it('runs the examples of the README, a protected timestamp and a checked limit', async () => {
      await assertReadmeRuns(project, 'ringkv-client')
      writeFileSync(
        join(project, 'own.mjs'),
        exampleOf('docs/guide/data-model.md', 'ringkv-client', 'takeHold'),
      )
      assert.equal(await run(project, process.execPath, 'own.mjs'), 'ada signed in\n')
      const joining = exampleOf('docs/guide/modeling.md', 'ringkv-client', 'inTeam')
      writeFileSync(join(project, 'teams.mjs'), joining.replace(/: (string|Promise<string>)/g, ''))
      assert.equal(
        await run(project, process.execPath, 'teams.mjs'),
        '5\njoined\nname is taken\naddress is taken\n',
      )
    })

    it('contains every page that its README links to', () => {
      assertReadmeLinksWork(project, 'ringkv-client')
    })

    it('works as two copies in one bundle, without node_modules', async () => {
      const contents = `async function use({ RingKv, OfflineSession }) {
          const kv = await RingKv.connect(${JSON.stringify(cluster.current.endpoints)})
          OfflineSession.import(new OfflineSession({ actor: 'a' }).export())
          console.log(String((await kv.increment('copies', 2n ** 60n)).value))
          await kv.close()
        }
        use(require('ringkv-client')).then(() => import('ringkv-client')).then(use)`
      const outfile = join(directory, 'bundle.cjs')
      await build({
        stdin: { contents, resolveDir: project },
        bundle: true,
        platform: 'node',
        outfile,
      })
      assert.equal(await run(directory, process.execPath, outfile), `${2n ** 60n}\n${2n ** 61n}\n`)
    })

    it('has declarations for ESM and for CommonJS', async () => {
      const source = `import { RingKv, type Hold } from 'ringkv-client'
        export const holds: Promise<Hold[]> = RingKv.connectAdmin([]).then((it) => it.listHolds())
        // @ts-expect-error a key is text or bytes
        void RingKv.connect([]).then((kv) => kv.get(1))`
      const files = ['typed.mts', 'typed.cts']
      for (const file of files) writeFileSync(join(project, file), source)
      const options = ['--noEmit', '--strict', '--module', 'node16', '--types', 'node']
      await run(project, join(ROOT, 'node_modules/.bin/tsc'), ...options, ...files)
    })
  })

  describe('ringkv and ringkv-client from their tarballs', () => {
    let project: string

    before(async function () {
      this.timeout(INSTALL_TIMEOUT_MS)
      // dist/ is current, and the cluster runs from it: npm must not build it again.
      const copy = join(directory, 'sources')
      mkdirSync(copy)
      await run(
        ROOT,
        'cp',
        '-r',
        '.gitignore',
        'clients',
        'deploy',
        'dist',
        'docs',
        'examples',
        'proto',
        'src',
        'LICENSE',
        'NOTICE',
        'README.md',
        'package.json',
        copy,
      )
      await run(copy, 'npm', 'pkg', 'delete', 'scripts.prepare')
      await run(copy, 'npm', 'pack', '--pack-destination', directory)
      project = await projectWith(
        'tarball',
        join(directory, `ringkv-${VERSION}.tgz`),
        clientTarball,
      )
    })

    it('contain every page that the README links to', () => {
      assertReadmeLinksWork(project, 'ringkv')
    })

    it('contain the Python package with its license', async () => {
      const sources = join(project, 'node_modules/ringkv/clients/python')
      const script = 'import ringkv; print(ringkv.__version__)'
      assert.equal(await run(sources, 'python3', '-S', '-B', '-c', script), `${VERSION}\n`)
      assert.equal(
        await run(sources, 'env', 'LC_ALL=C', 'ls'),
        'LICENSE\nNOTICE\nREADME.md\npyproject.toml\nringkv\nsetup.cfg\n',
      )
    })

    it('run the example of the README and kvd', async () => {
      await assertReadmeRuns(project, 'ringkv')
      assert.match(await run(project, 'node_modules/.bin/kvd', '--version'), /^ringkv /)
    })

    it("recognize each other's errors, and print readable source for an uncaught one", async () => {
      const program = `const assert = require('node:assert')
        const copies = ['ringkv', 'ringkv-client', './node_modules/ringkv/dist/client/index.cjs'].map(require)
        for (const one of copies) for (const other of copies) {
          const error = new one.RingKvError('OUTCOME_UNKNOWN', 'lost', { id: {}, keys: [] })
          assert(error instanceof other.RingKvError && other.isOutcomeUnknown(error))
          assert(!other.isLeaseLost(error) && !(error instanceof class extends other.RingKvError {}))
          assert(one.json([]) instanceof other.Json)
        }
        new copies[1].WorkQueue()`
      writeFileSync(join(project, 'copies.cjs'), program)
      await assert.rejects(
        run(project, process.execPath, 'copies.cjs'),
        /^ +throw invalid\(message\);$/m,
      )
    })

    it('run the example shop on a test cluster, and have its types', async () => {
      const source = readFileSync(join(ROOT, 'examples/shop.ts'), 'utf8')
      assert.ok(source.split('\n').length < 300)
      writeFileSync(join(project, 'shop.mts'), source)
      const main = `import { startTestCluster } from 'ringkv/testing'
      const cluster = await startTestCluster()
      process.argv.push(...cluster.endpoints)
      await import('./shop.mts').finally(cluster.stop)`
      writeFileSync(join(project, 'main.mjs'), main)
      assert.deepEqual((await run(project, process.execPath, 'main.mjs')).trim().split('\n'), [
        'refused: Ada@example.com is taken',
        'cart: { ink: 3, lamp: 1 }',
        'paid: 4250',
        'refused: no lamp left',
        'paid: 450',
        'paid: 900',
        ...Array.from({ length: 3 }, () => 'mail to ada@example.com'),
        'page: 900 confirmed, 450 confirmed',
        'page: 4250 confirmed',
      ])

      writeFileSync(
        join(project, 'setup.cts'),
        "export * from 'ringkv/testing'; export * from 'ringkv'",
      )
      const options = ['--noEmit', '--strict', '--module', 'node16', '--skipLibCheck']
      await run(
        project,
        join(ROOT, 'node_modules/.bin/tsc'),
        ...options,
        '--types',
        'node',
        'shop.mts',
        'setup.cts',
      )
    })

    describe('run the testing guide', () => {
      const guide = readFileSync(join(ROOT, 'docs/guide/testing.md'), 'utf8')
      const example = /^```js\n([^]*?)^```$/m.exec(guide)![1]!
      // Under Jest, Node.js creates these objects in another realm than the test's.
      const otherRealm = `test('accepts objects that Node.js has created', async () => {
        expect(orderedKey(structuredClone(new Date(0)))).toBe(orderedKey(new Date(0)))
        await kv.put(new TextEncoder().encode('key'), structuredClone([Uint8Array.of(1)]))
        expect(await kv.getList('key')).toEqual([Uint8Array.of(1)])
        const signal = AbortSignal.abort()
        await expect(kv.get('key', { signal })).rejects.toBe(signal.reason)
      })
      test('connects and transfers large values under fake timers', async () => {
        jest.useFakeTimers()
        const other = await RingKv.connect(cluster.endpoints)
        jest.advanceTimersByTime(3_600_000)
        await other.put('large', 'x'.repeat(500_000))
        expect(await other.getString('large')).toHaveLength(500_000)
        expect(await other.listCollections()).toEqual([])
        await other.close()
      })`

      // They have hundreds of dependencies, so they are not among those of the project.
      before(async function () {
        this.timeout(INSTALL_TIMEOUT_MS)
        await install(project, 'jest@30.5.2', 'vitest@3.2.7')
      })

      async function passedBy(runner: string, ...args: string[]): Promise<number> {
        const output = await run(project, `node_modules/.bin/${runner}`, ...args)
        return JSON.parse(output).numPassedTests
      }

      it('under Jest, with either package', async () => {
        for (const name of ['ringkv-client', 'ringkv']) {
          const source = example.replace(`'ringkv'`, `'${name}'`) + otherRealm
          writeFileSync(join(project, `${name}.jest.test.js`), source)
        }
        const options = ['--json', '--runInBand', '--no-cache', '--testTimeout=60000']
        assert.equal(await passedBy('jest', 'jest.test', ...options), 6)
      })

      it('under Vitest', async () => {
        const source = (example + otherRealm)
          .replace(/const (\{.*\}) = require\((.*)\)/g, 'import $1 from $2')
          .replaceAll('jest.', 'vi.')
        const imports =
          "import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest'\n"
        writeFileSync(join(project, 'vitest.test.mjs'), imports + source)
        const options = ['--reporter=json', '--testTimeout=60000']
        assert.equal(await passedBy('vitest', 'run', 'vitest.test', ...options), 3)
      })
    })

    it('export everything that the guides import', async () => {
      const guides = readdirSync(join(ROOT, 'docs/guide')).map((name) => `docs/guide/${name}`)
      const imports = ['README.md', ...guides].flatMap((page) => {
        const markdown = readFileSync(join(ROOT, page), 'utf8')
        return [...markdown.matchAll(/^import \{([^}]+)\} from '(ringkv[\w/-]*)'/gm)]
      })
      const lines = imports.flatMap(([, list, from]) => {
        const names = list!.split(',').filter((name) => /^\s*\w+\s*$/.test(name))
        const packages = from === 'ringkv/testing' ? [from] : ['ringkv', 'ringkv-client']
        return packages.flatMap((each) =>
          names.map((name) => `export { ${name} as N } from '${each}'`),
        )
      })
      assert.ok(lines.some((line) => line.includes('ringkv/testing')))
      const program = lines
        .map((line, index) => line.replace(' as N ', ` as n${index} `))
        .join('\n')
      writeFileSync(join(project, 'imports.mjs'), program)
      await run(project, process.execPath, 'imports.mjs')
    })
  })
})
