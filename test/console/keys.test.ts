/** What the console reads about keys, from a simulated cluster through the SDK. */
import assert from 'node:assert/strict'
import { Hints } from '../../src/base/hints.ts'
import { json } from '../../src/client/index.ts'
import type { KeyList } from '../../src/console/api/data.ts'
import { changedFields } from '../../src/console/server/keys/changed-fields.ts'
import { readKey, readValue } from '../../src/console/server/keys/keys.ts'
import { listKeys, type PageRequest } from '../../src/console/server/keys/listing.ts'
import { shownValue } from '../../src/console/server/keys/values.ts'
import { shortened } from '../../src/console/server/replies.ts'
import { RigCluster } from '../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../cluster/rig/rig-sdk.ts'

const NAMES = ['k:\\x00', 'k:1', 'k:A', 'k:a', 'k:é', 'k:\\xff']
const KEYS = ['k:\x00', 'k:1', 'k:A', 'k:a', 'k:é', Buffer.from('k:\xff', 'latin1')]

const namesOf = ({ rows }: KeyList) => rows.map(({ key }) => key)

async function filled() {
  const cluster = await RigCluster.started({ nodes: 3 })
  const kv = await new RigSdk(cluster).connect('ada')
  await cluster.waitFor(Promise.all([...KEYS, 'j', 'l'].map((key) => kv.put(key, 'value'))))
  const list = (request: Partial<PageRequest>, signal = new AbortController().signal) => {
    const defaults = { keyspace: 'default', prefix: 'k:', limit: 100, after: '', before: '' }
    return cluster.waitFor(listKeys(kv, { ...defaults, ...request }, signal))
  }
  return { cluster, kv, list }
}

describe('console: key listing', () => {
  let rig: Awaited<ReturnType<typeof filled>>

  before(async () => (rig = await filled()))

  for (const limit of [1, 2, 4, 6, 7]) {
    it(`pages forward and back in key order, ${limit} keys at a time`, async () => {
      const pages = [await rig.list({ limit })]
      while (pages.at(-1)!.hasMore) {
        pages.push(await rig.list({ limit, after: namesOf(pages.at(-1)!).at(-1)! }))
      }
      assert.deepEqual(pages.flatMap(namesOf), NAMES)
      assert.equal(pages.length, Math.ceil(NAMES.length / limit))
      for (const [at, page] of pages.entries()) {
        assert.equal(page.hasEarlier, at > 0)
        if (at > 0) {
          assert.deepEqual(await rig.list({ limit, before: namesOf(page)[0]! }), pages[at - 1])
        }
      }
    })
  }

  it('lists the whole keyspace for an empty prefix', async () => {
    assert.deepEqual(namesOf(await rig.list({ prefix: '' })), ['j', ...NAMES, 'l'])
  })

  it('offers a next page if large values end a page early', async () => {
    const { cluster, kv, list } = await filled()
    const keys = [1, 2, 3, 4, 5, 6, 7].map((n) => `large:${n}`)
    for (const key of keys) await cluster.waitFor(kv.put(key, 'x'.repeat(1_000_000)))
    const first = await list({ prefix: 'large:' })
    assert.ok(first.hasMore)
    const second = await list({ prefix: 'large:', after: namesOf(first).at(-1)! })
    assert.deepEqual([first, second].flatMap(namesOf), keys)
  })

  it('reports a search that was stopped, and rejects two positions', async () => {
    assert.equal((await rig.list({}, AbortSignal.abort())).isTimedOut, true)
    await assert.rejects(rig.list({ after: 'a', before: 'b' }), { code: 'INVALID_ARGUMENT' })
    await assert.rejects(rig.list({ keyspace: 'missing' }), { code: 'KEYSPACE_UNKNOWN' })
  })
})

describe('console: the history of a key', () => {
  it('tells an expiry from a deletion', async () => {
    const { cluster, kv } = await filled()
    const types = async () => {
      const ref = { keyspace: 'default', key: 'j' }
      const { history } = await cluster.waitFor(readKey(kv, new Hints('kvctl'), ref))
      return history.map(({ value }) => value.type)
    }
    await cluster.waitFor(kv.delete('j'))
    await cluster.waitFor(kv.put('j', 'brief', { ttlMs: 100 }))
    await cluster.time.pass(1000)
    assert.deepEqual(await types(), ['expired', 'deleted', 'string'])
    await cluster.waitFor(kv.put('j', 1n))
    assert.deepEqual(await types(), ['int', 'expired', 'deleted', 'string'])
  })

  it('gives every value whole, also one that expired or was written before the retention', async () => {
    const { cluster, kv } = await filled()
    const ref = { keyspace: 'default', key: 'j' }
    const long = 'x'.repeat(50_000)
    const rules = { policy: undefined, retentionMs: 60_000, quotaBytes: undefined }
    const { placement } = cluster.node(1).node.membership
    await cluster.waitFor(
      placement.propose({ kind: 'alter-keyspace', name: 'default', id: 0, ...rules }),
    )
    await cluster.time.pass(90_000)
    await cluster.waitFor(kv.put('j', 'brief', { ttlMs: 100 }))
    await cluster.time.pass(1000)
    await cluster.waitFor(kv.put('j', long))
    const { history } = await cluster.waitFor(readKey(kv, new Hints('kvctl'), ref))
    await assert.rejects(cluster.waitFor(kv.get('j', { at: history[2]!.timestamp })), {
      code: 'SNAPSHOT_TOO_OLD',
    })
    const values = await cluster.waitFor(Promise.all(history.map((row) => readValue(kv, ref, row))))
    assert.deepEqual(
      values.map(({ text }) => text),
      [long, 'brief', 'value'],
    )
    await cluster.waitFor(kv.put('j', 'newer'))
    await assert.rejects(cluster.waitFor(readValue(kv, ref, history[0]!)), { code: 'NOT_FOUND' })
  })
})

describe('console: documents', () => {
  it('are shown exactly and as safe JSON, indented only on their own', async () => {
    const { cluster, kv, list } = await filled()
    await cluster.waitFor(kv.put('doc', json(19.99)))
    await cluster.waitFor(kv.put('doc', { id: 2n ** 62n + 1n, text: '\u202e\n' }))
    const ref = { keyspace: 'default', key: 'doc' }
    const { current, history } = await cluster.waitFor(readKey(kv, new Hints('kvctl'), ref))
    assert.deepEqual(
      [current!, ...history].map(({ clock }) => clock),
      [current!, ...history].map(({ timestamp }) => [{ actor: 'store', counter: timestamp }]),
    )
    const compact = '{"id":4611686018427387905,"text":"\\u202e\\n"}'
    assert.equal(current!.value.text, '{\n  "id": 4611686018427387905,\n  "text": "\\u202e\\n"\n}')
    assert.deepEqual(
      history.map(({ value, changes }) => [value.type, value.text, changes?.fields]),
      [
        ['json', compact, [{ path: '', before: '19.99', after: compact }]],
        ['json', '19.99', undefined],
      ],
    )
    assert.deepEqual((await list({ prefix: 'doc' })).rows[0]!.value, history[0]!.value)
  })

  const cases: [title: string, before: string, after: string, changes: string[]][] = [
    ['nothing for equal documents', '{"a":[1,{"b":null}]}', '{"a":[1,{"b":null}]}', []],
    ['nothing for equal scalars', 'true', 'true', []],
    ['a nested field', '{"a":[1,{"b/c":1}]}', '{"a":[1,{"b/c":2}]}', ['/a/1/b~1c 1 2']],
    ['null apart from absent', '{"a":null}', '{"b":null}', ['/a null -', '/b - null']],
    ['only an inserted element', '[1,2,3]', '[1,9,2,3]', ['/1 - 9']],
    ['only a removed element', '[{"a":1},{"a":2}]', '[{"a":2}]', ['/0 {"a":1} -']],
    ['a change of type as a whole', '{"a":[1]}', '{"a":{"0":1}}', ['/a [1] {"0":1}']],
    [
      'inherited names',
      '{"__proto__":1}',
      '{"constructor":2}',
      ['/__proto__ 1 -', '/constructor - 2'],
    ],
  ]
  for (const [title, before, after, changes] of cases) {
    it(`have a history that names ${title}`, () => {
      const { fields } = changedFields(json(JSON.parse(before)), json(JSON.parse(after)))!
      assert.deepEqual(
        fields.map((field) => `${field.path} ${field.before ?? '-'} ${field.after ?? '-'}`),
        changes,
      )
    })
  }

  it('have a history that shortens many and long changes, and skips other types', () => {
    const { fields, hasMore } = changedFields(json([]), json(Array(9).fill('x'.repeat(999))))!
    assert.deepEqual([fields.length, hasMore, fields[0]!.after!.length], [5, true, 81])
    assert.equal(changedFields('text', {}), null)
  })
})

describe('console: long text', () => {
  it('is never cut within a surrogate pair', () => {
    assert.equal(shortened('😀😀😀', 3), '😀…')
    assert.equal(shownValue('😀😀😀', 3).text, '😀')
  })
})
