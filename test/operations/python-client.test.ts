/** Checks examples/python, and runs python/http_client_test.py against three secure nodes. */
import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { SecureCluster } from '../e2e/harness/secure-cluster.ts'

const EXAMPLES = join(import.meta.dirname, '..', '..', 'examples', 'python')
const TESTS = join(import.meta.dirname, 'python')
const PASSWORD = 'correct horse battery'

describe('the Python files', () => {
  const ruffFlags = ['--no-cache', '--config', 'pyproject.toml', '.', TESTS]
  for (const [title, program, ...args] of [
    ['pass ruff check', 'ruff', 'check', ...ruffFlags],
    ['pass ruff format', 'ruff', 'format', '--diff', ...ruffFlags],
    ['pass mypy', 'mypy', '--cache-dir', '/dev/null'],
  ]) {
    it(title!, function () {
      const run = spawnSync(program!, args, { cwd: EXAMPLES, encoding: 'utf8' })
      if (run.error !== undefined) this.skip()
      assert.equal(run.status, 0, run.stdout + run.stderr)
    })
  }
})

describe('the Python HTTP client', () => {
  let secure: SecureCluster

  before(async () => {
    secure = await SecureCluster.start({ shards: 4, api: true })
    await secure.kvctl(['role', 'add', 'notes'])
    await secure.kvctl(['role', 'grant', 'notes', 'read', 'write', '--prefix', 'note:'])
    await secure.kvctl(['user', 'add', 'bob', '--role', 'notes', '--password'], `${PASSWORD}\n`)
  })

  after(() => secure.destroy())

  /** The client's first node is the one that leads the most shards. */
  async function unittest(name: string) {
    const { cluster, certificates } = secure
    const shards = await cluster.listShards()
    const led = (id: number) => shards.filter(({ leader }) => leader === id).length
    const nodes = [...cluster.nodes].sort((a, b) => led(b.id) - led(a.id))
    const facts = {
      ...certificates.files('client-admin'),
      urls: nodes.map(({ id }) => `https://127.0.0.1:${cluster.apiPorts[id - 1]}`),
      leaderPid: nodes[0]!.process!.pid,
      password: PASSWORD,
    }
    const env = { PATH: process.env['PATH'], PYTHONPATH: EXAMPLES, CLUSTER: JSON.stringify(facts) }
    const args = ['-S', '-B', '-W', 'ignore::ResourceWarning', 'http_client_test.py', name]
    const options = { cwd: TESTS, env, timeout: 170_000 }
    const { stderr } = await promisify(execFile)('python3', args, options)
    assert.match(stderr, /^Ran [1-9]/m)
    return nodes[0]!
  }

  it('returns each value as it was written', () => unittest('Values'))

  it('uses TLS with a certificate or a login', () => unittest('Security'))

  it('applies a write once through lost, delayed and failed attempts', () => unittest('Faults'))

  it("loses no transfer or merge of forked workers through a leader's kill", async () => {
    const leader = await unittest('Workers')
    assert.equal((await leader.process!.exit()).signal, 'SIGKILL')
  })
})
