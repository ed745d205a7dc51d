/** curl and Python against the HTTP API of `kvctl dev`. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Child } from '../e2e/harness/child.ts'
import { freeBasePort } from '../e2e/harness/ports.ts'
import { kvctlProgram } from '../e2e/harness/program.ts'

const ROOT = join(import.meta.dirname, '..', '..')
const env = { PATH: process.env['PATH'] }
const run = promisify(execFile)
const shell = async (script: string) => (await run('sh', ['-ec', script], { env })).stdout

/** Without the parts that differ from run to run. */
const masked = (text: string) =>
  text.replaceAll(/\b\d{16}\b/g, 'TIME').replaceAll(/"context":"[^"]+"/g, 'CONTEXT')

describe('the HTTP API of kvctl dev', () => {
  const directory = mkdtempSync(join(tmpdir(), 'ringkv-http-'))
  const squatter = createServer()
  let basePort = 0
  let dev: Child
  let urls: string[]

  before(async () => {
    basePort = await freeBasePort()
    await once(squatter.listen(basePort + 203, '127.0.0.1'), 'listening')
    dev = new Child(kvctlProgram(), ['dev', '--no-console', '--base-port', String(basePort)], {
      cwd: directory,
      ownGroup: true,
    })
    await dev.waitForOutput('ctrl-C', 60_000)
    urls = /HTTP API at (.*)/.exec(dev.stdout)![1]!.split(', ')
  })

  after(async () => {
    squatter.close()
    dev.signal('SIGINT')
    await dev.exit()
    rmSync(directory, { recursive: true, force: true })
  })

  it('serves the printed curl commands, on a free port if the usual one is taken', async () => {
    assert.deepEqual(
      urls.map((url, i) => url.endsWith(`:${basePort + 201 + i}`)),
      [true, true, false],
    )
    const commands = dev.stdout.match(/^ {2}curl .*$/gm)!.join('\n')
    assert.match(await shell(commands), /^\{"outcome":"APPLIED".*\}hello$/)
    assert.match(await shell(commands.replaceAll(urls[0]!, urls[2]!)), /\}hello$/)
  })

  it('prints what its reference page shows', async () => {
    const page = readFileSync(join(ROOT, 'docs/reference/http.md'), 'utf8')
    const lines = [...page.matchAll(/^```console\n([^]*?)\n```$/gm)].flatMap(([, block]) =>
      block!.split('\n'),
    )
    const script = lines.map((line) => (line.startsWith('$ ') ? line.slice(2) : 'echo')).join('\n')
    const printed = await shell(
      script.replaceAll(/http:\/\/127\.0\.0\.1:760(\d)/g, (_, node) => urls[node - 1]!),
    )
    const shown = lines.filter((line) => !line.startsWith('$ '))
    assert.ok(shown.length > 10)
    assert.deepEqual(masked(printed).trimEnd().split('\n'), shown.map(masked))
  })

  it('runs the Python example while its first node is down', async () => {
    process.kill(Number(/node 1 .* pid (\d+)/.exec(dev.stdout)![1]), 'SIGKILL')
    await dev.waitForOutput('node 1 died')
    const { stdout } = await run('python3', ['-S', 'examples/python/cart.py', ...urls], {
      cwd: ROOT,
      env: { ...env, PYTHONPATH: 'clients/python', PYTHONDONTWRITEBYTECODE: '1' },
    })
    assert.deepEqual(
      [...new Set(stdout.trim().split('\n'))],
      [
        "merge: MERGED {'jam': 2, 'tea': 1}",
        'after a repeated deposit: 5',
        "change: py:cart {'tea': 1}",
        "change: py:cart {'jam': 2, 'tea': 1}",
      ],
    )
  })
})
