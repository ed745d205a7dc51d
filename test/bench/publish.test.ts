import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import sinon from 'sinon'
import { loadPartitions } from '../../bench/comparison/compare/system.ts'
import { Pages } from '../../bench/publish/pages.ts'

const PROJECT = join(import.meta.dirname, '..', '..')

describe('the publish benchmark', () => {
  let directory: string
  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'ringkv-publish-'))))
  afterEach(() => rmSync(directory, { recursive: true }))

  it('replaces one part of the real page at a time, and keeps everything else', async () => {
    const read = (root: string) => readFileSync(join(root, 'docs/performance.md'), 'utf8')
    const prose = (page: string) => page.replaceAll(/<!-- (cost|ycsb) start[^]*?end -->/g, '')
    const before = read(PROJECT)
    const log = sinon.stub(console, 'log')
    try {
      await new Pages(PROJECT, directory).write('ycsb', 'first')
      await new Pages(PROJECT, directory).write('cost', 'second')
      await new Pages(PROJECT, directory).write('cost', 'third')
    } finally {
      log.restore()
    }
    assert.match(read(directory), /ycsb start -->\s+first\s+<[^]*cost start -->\s+third\s+</)
    assert.equal(prose(read(directory)), prose(before))
    assert.equal(read(PROJECT), before)
  })

  it("updates the measured rows of the README's table, keeps the others, and adds none", async () => {
    const rowsIn = (root: string): string[] => {
      const page = readFileSync(join(root, 'README.md'), 'utf8')
      const [block] = /headline start[^]*headline end/.exec(page)!
      return block.replaceAll(/[ |]+/g, ' ').split('\n').slice(4, -2)
    }
    const pages = new Pages(PROJECT, directory)
    const log = sinon.stub(console, 'log')
    try {
      await pages.writeHeadline([['Put, 16 in flight', '1', '2']])
      await pages.writeHeadline([
        ['Put, 3 in flight', '9', '9'],
        ['Get, 256 in flight', '5', '6'],
      ])
    } finally {
      log.restore()
    }
    assert.deepEqual(rowsIn(directory), [
      ' Get, 256 in flight 5 6 ',
      ' Put, 16 in flight 1 2 ',
      ...rowsIn(PROJECT).slice(2),
    ])
  })

  it('refuses a page without its markers before it measures', () => {
    writeFileSync(join(directory, 'README.md'), '<!-- headline start -->')
    assert.throws(() => new Pages(PROJECT, directory), /README.md lacks/)
  })

  it('loads each key once, a partition per request', async () => {
    const requests: string[][] = []
    await loadPartitions(250, (rows) => Promise.resolve(requests.push(rows.map(({ key }) => key))))
    assert.deepEqual(
      requests.map((keys) => [new Set(keys).size, keys[0], keys.at(-1)]),
      [
        [100, '{bench:0}:0', '{bench:0}:99'],
        [100, '{bench:1}:100', '{bench:1}:199'],
        [50, '{bench:2}:200', '{bench:2}:249'],
      ],
    )
  })
})
