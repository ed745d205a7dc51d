/** `kvctl revert`, and the options of `kvctl watch`, as an administrator uses them. */
import assert from 'node:assert/strict'
import { EXIT_CONFLICT, EXIT_OK, EXIT_USAGE } from '../../src/base/exit.ts'
import { useCluster } from './harness/cluster.ts'

describe('kvctl revert', () => {
  const cluster = useCluster({ nodes: 1 })

  async function kvctl(args: readonly string[], code = EXIT_OK, input = '') {
    const { exit, stdout, stderr } = await cluster.current.kvctl(args, input)
    assert.equal(exit.code, code, stdout + stderr)
    return { stdout, stderr }
  }

  const linesOf = (stdout: string): Record<string, unknown>[] =>
    stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, unknown>)

  async function put(key: string, value: string): Promise<string> {
    const { stdout } = await kvctl(['put', key, value, '-o', 'json'])
    return String((JSON.parse(stdout) as { timestamp: number }).timestamp)
  }

  async function contents(): Promise<string[]> {
    const { stdout } = await kvctl(['scan', 'revert:', '-o', 'json'])
    return linesOf(stdout)
      .map(({ key, value }) => `${key as string}=${value as string}`)
      .sort()
  }

  it('applies a printed plan, reports skipped keys, and prints a command that undoes it', async () => {
    await put('revert:a', 'good')
    const to = await put('revert:b', 'good')
    const bad = ['a', 'b', 'c'].map((key) => `{"key":"revert:${key}","value":"bad"}\n`)
    await kvctl(['load'], EXIT_OK, bad.join(''))
    const revert = ['revert', '--prefix', 'revert:', '--to', to]
    const { stderr } = await kvctl(revert, EXIT_USAGE)
    assert.match(stderr, /0 keys to restore, 2 to overwrite, 1 to delete[^]*pass --yes/)

    const { stdout: plan } = await kvctl([...revert, '--plan'])
    assert.match(plan, /^delete +revert:c$/m)
    assert.match(plan, /not atomic across keys/)
    await put('revert:b', 'newer')
    const apply = /To apply this plan: kvctl (.*)/.exec(plan)![1]!.split(' ')
    const lines = linesOf((await kvctl([...apply, '--yes', '-o', 'json'], EXIT_CONFLICT)).stdout)
    const summary = lines.pop()!
    assert.deepEqual(lines.map(({ key, status }) => [key, status]).sort(), [
      ['revert:a', 'applied'],
      ['revert:b', 'skipped'],
      ['revert:c', 'applied'],
    ])
    assert.deepEqual(await contents(), ['revert:a=good', 'revert:b=newer'])

    await kvctl([...(summary['undo'] as string).split(' ').slice(1), '--yes'])
    assert.deepEqual(await contents(), ['revert:a=bad', 'revert:b=newer', 'revert:c=bad'])
    assert.deepEqual(await cluster.current.node(1).admin.list('holds'), [])
  })

  it('refuses a time outside the retention or in the future, and an empty prefix', async () => {
    const old = await cluster.current.kvctl(['revert', '--prefix', 'a', '--to=-30d', '--yes'])
    assert.match(old.stderr, /retains .* of history, back to .*SNAPSHOT_TOO_OLD/)
    await kvctl(['revert', '--prefix', 'a', '--to', '2200-01-01T00:00Z', '--yes'], EXIT_USAGE)
    await kvctl(['revert', '--prefix', '', '--to=-1s', '--yes'], EXIT_USAGE)
  })

  it('is seen by a watch of one partition', async () => {
    const from = await put('{undone}a', 'good')
    await put('{other}a', 'unwatched')
    await put('{undone}a', 'bad')
    await kvctl(['revert', '--prefix', '{undone}', '--to', from, '--yes'])
    const options = ['--partition-of', '{undone}', '--progress-interval', '1s', '--limit', '2']
    const { stdout } = await kvctl(['watch', ...options, '--from', from, '-o', 'json'])
    const values = linesOf(stdout).flatMap(({ type, value }) => (type === 'put' ? [value] : []))
    assert.deepEqual(values, ['bad', 'good'])
  })
})
