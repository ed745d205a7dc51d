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

  it("keeps the other parts' rows in the README's table", async () => {
    const pages = new Pages(PROJECT, directory)
    const log = sinon.stub(console, 'log')
    try {
      await pages.writeHeadline('transfers', [['Transfer: new', '1', '2']])
      await pages.writeHeadline('sizes', [['Get of 1 MB', '9', '9']])
      await pages.writeHeadline('comparison', [['Put', '5', '6']])
    } finally {
      log.restore()
    }
    const page = readFileSync(join(directory, 'README.md'), 'utf8').replaceAll(/[ |]+/g, ' ')
    assert.match(
      page,
      /-: \n Put 5 6 \n Get of 1 MB 9 9 \n Transfer: new 1 2 \n\n<!-- headline end/,
    )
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
