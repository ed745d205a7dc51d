/** `kvctl scan` in key order and `kvctl del --all-partitions`, as an administrator uses them. */
import assert from 'node:assert/strict'
import { EXIT_OK, EXIT_USAGE } from '../../src/base/exit.ts'
import { useCluster } from './harness/cluster.ts'

describe('kvctl with a prefix', () => {
  const cluster = useCluster({ nodes: 1 })
  const keys = Array.from({ length: 30 }, (_, i) => `listed:${10 + i}`)

  async function kvctl(line: string, code = EXIT_OK, input = '') {
    const { exit, stdout, stderr } = await cluster.current.kvctl(line.split(' '), input)
    assert.equal(exit.code, code, stdout + stderr)
    return { stdout, stderr }
  }

  const scan = async (flags: string) =>
    (await kvctl(`scan listed ${flags} -o name`)).stdout.trim().split('\n')

  before(async () => {
    const rows = [...keys, 'listed'].map((key) => `${JSON.stringify({ key, value: 'v' })}\n`)
    await kvctl('load', EXIT_OK, rows.join(''))
  })

  it('pages in key order by default', async () => {
    assert.deepEqual(await scan('--keys-only'), ['listed', ...keys])
    assert.deepEqual(await scan('--after listed:19 --limit 3'), keys.slice(10, 13))
    assert.deepEqual(await scan('--reverse --after listed:19 --limit 2'), [keys[8], keys[7]])
    assert.deepEqual(await scan('--start listed:19 --limit 3'), keys.slice(9, 12))
    await kvctl('scan --order ring --reverse', EXIT_USAGE)
  })

  it('deletes in all partitions only when asked to, and shows the count first', async () => {
    const del = 'del --prefix listed: --all-partitions'
    await kvctl('del --prefix listed:', EXIT_USAGE)
    await kvctl('del --prefix= --all-partitions --yes', EXIT_USAGE)
    await kvctl(`${del} --yes --end listed:20`, EXIT_USAGE)
    await kvctl('del listed:10 --dry-run', EXIT_USAGE)
    assert.match((await kvctl(del, EXIT_USAGE)).stderr, /30 keys have the prefix[^]*pass --yes/)
    assert.equal((await kvctl(`${del} --dry-run`)).stdout, '30 keys have the prefix "listed:"\n')
    const { stdout } = await kvctl(`${del} --yes -o json`)
    assert.deepEqual(JSON.parse(stdout), { found: 30, deleted: 30 })
    assert.deepEqual(await scan('--keys-only'), ['listed'])
  })
})
