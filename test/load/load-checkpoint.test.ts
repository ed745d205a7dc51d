import assert from 'node:assert/strict'
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { timestamp } from '../../src/base/ids.ts'
import { LoadCheckpoint } from '../../src/load/load-checkpoint.ts'
import { targetOf } from '../../src/load/checkpointer.ts'

describe('the checkpoint of a load', () => {
  let folder: string
  let file: string
  const operation = {
    id: { client: 'ab'.repeat(16), sequence: 5, expiry: timestamp(99) },
    keys: [{ keyspace: '', key: Buffer.from([0xff, 0]) }],
  }
  const state = { line: 7, unresolved: [operation], untilMs: 1234 }

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'load-'))
    file = join(folder, 'rows.jsonl')
    writeFileSync(file, 'rows')
  })

  afterEach(() => rmSync(folder, { recursive: true }))

  it('is not used by a load that adds --format consul', () => {
    const kv = { core: { defaults: { keyspace: '' } } } as unknown as Parameters<typeof targetOf>[1]
    new LoadCheckpoint(file, targetOf([], kv, {})).save(state)
    assert.equal(new LoadCheckpoint(file, targetOf([], kv, { format: 'consul' })).read().line, 0)
  })

  it('is read back as saved until it is dropped', () => {
    assert.deepEqual(new LoadCheckpoint(file, 'here').read().line, 0)
    new LoadCheckpoint(file, 'here').save(state)
    assert.deepEqual(new LoadCheckpoint(file, 'here').read(), state)
    new LoadCheckpoint(file, 'here').drop()
    assert.deepEqual(new LoadCheckpoint(file, 'here').read().line, 0)
  })

  it('starts over if a keyspace that any earlier run wrote to was replaced', () => {
    const open = (ids: Record<string, number>) =>
      new LoadCheckpoint(file, 'here', (name) => ids[name])
    const first = open({ shop: 2, other: 3 })
    first.writesTo('shop')
    first.save(state)
    const second = open({ shop: 2, other: 4 })
    assert.deepEqual(second.read(), state)
    second.save(state)
    assert.deepEqual(open({ shop: 5, other: 4 }).read(), { ...state, line: 0 })
  })

  it('resumes only the same file and target, but always returns unresolved puts', () => {
    new LoadCheckpoint(file, 'here').save(state)
    const elsewhere = { ...state, line: 0 }
    assert.deepEqual(new LoadCheckpoint(file, 'another keyspace').read(), elsewhere)
    appendFileSync(file, 'more')
    assert.deepEqual(new LoadCheckpoint(file, 'here').read(), elsewhere)
  })

  it('starts at the first line if it is corrupt or from an older version', () => {
    for (const text of ['{', '{"size":4,"modifiedMs":1,"line":3}']) {
      writeFileSync(`${file}.load-progress`, text)
      assert.equal(new LoadCheckpoint(file, 'here').read().line, 0)
    }
  })
})
