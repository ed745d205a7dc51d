/** `kvctl load --number-rows` with several files, against a real node. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { useCluster } from './harness/cluster.ts'

interface Sale {
  item: string
  cents: string | number
}

describe('kvctl load --number-rows with several files', () => {
  const cluster = useCluster({ nodes: 1 })

  async function collection(name: string) {
    const { current } = cluster
    const documents = await (
      await current.connect()
    ).defineCollection<Sale>(name, { prefix: `${name}:` })
    const command = ['load', '--collection', name, '--number-rows']
    return {
      documents,
      load(rows: string, ...flags: string[]) {
        const file = join(current.directory, `${name}.csv`)
        writeFileSync(file, `item,cents\n${rows}`)
        return current.kvctl([...command, file, ...flags])
      },
      pipe: (rows: string, ...flags: string[]) =>
        current.kvctl([...command, ...flags], `item,cents\n${rows}`),
      async stored() {
        const { rows } = await documents.list()
        return Object.fromEntries(rows.map(({ id, value }) => [id, `${value.cents},${value.item}`]))
      },
    }
  }

  it('stores nothing of a second file, until --append or --accept overwrite decides', async () => {
    const sales = await collection('sales')
    // The invalid row leaves the number 1 free, and both files have the same second row.
    assert.equal((await sales.load('oil,1,x\ntea,2\njam,3\n')).exit.code, 1)
    const first = { 2: '2,tea', 3: '3,jam' }
    const second = 'oats,7\ntea,2\nmilk,8\nrye,9\n'
    const { exit, stderr } = await sales.load(second)
    assert.equal(exit.code, 2)
    assert.match(stderr, /line 4: the key "sales:3" holds another value.*--append NAME/s)
    assert.deepEqual(await sales.stored(), first)

    const both = { ...first, 'b-1': '7,oats', 'b-2': '2,tea', 'b-3': '8,milk', 'b-4': '9,rye' }
    for (const _ of ['load', 'repeat'])
      assert.equal((await sales.load(second, '--append', 'b')).exit.code, 0)
    assert.equal((await sales.load('salt,5\n', '--append', 'b')).exit.code, 2)
    assert.deepEqual(await sales.stored(), both)

    assert.equal((await sales.load('oil,1\nsalt,5\n', '--accept', 'overwrite')).exit.code, 0)
    assert.deepEqual(await sales.stored(), { ...both, 1: '1,oil', 2: '5,salt' })
  })

  it('stops a dry run where the load would stop, and stores nothing', async () => {
    const trial = await collection('trial')
    assert.match((await trial.load('oil,1\n')).stdout, /loaded 1 row in/)
    for (const input of ['load', 'pipe'] as const) {
      const { exit, stderr } = await trial[input]('tea,2\n', '--dry-run')
      assert.equal(exit.code, 2)
      assert.match(stderr, /"trial:1" holds another value/)
      assert.match((await trial[input]('oil,1\ntea,2\n', '--dry-run')).stdout, /2 rows are valid/)
    }
    for (const flags of [
      ['--append', 'b'],
      ['--accept', 'overwrite'],
    ])
      assert.match((await trial.load('tea,2\n', '--dry-run', ...flags)).stdout, /1 row is valid/)
    assert.deepEqual(await trial.stored(), { 1: '1,oil' })
  })

  it('repeats a file that was corrected, or with other options, but keeps a later edit', async () => {
    const stock = await collection('stock')
    await stock.load('oil,1,x\ntea,2\n', '--max-errors', '0')
    assert.equal((await stock.pipe('oil,1\ntea,2\n')).exit.code, 0)
    assert.deepEqual(await stock.stored(), { 1: '1,oil', 2: '2,tea' })

    const codes = await collection('codes')
    const rows = 'oil,10\ntea,20\njam,03\n'
    assert.match((await codes.load(rows, '--json')).stderr, /--text-column/)
    assert.equal((await codes.documents.get('1'))!.value.cents, 10)
    assert.equal((await codes.load(rows, '--json', '--text-column', 'cents')).exit.code, 0)
    assert.equal((await codes.documents.get('1'))!.value.cents, '10')

    await codes.documents.patch('2', { cents: '21' })
    assert.equal((await codes.load(rows)).exit.code, 2)
    assert.deepEqual(await codes.stored(), { 1: '10,oil', 2: '21,tea', 3: '03,jam' })
  })
})
