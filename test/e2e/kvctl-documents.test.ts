/** The commands of kvctl with JSON documents, against real nodes. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { exitCodeOf } from '../../src/base/exit.ts'
import { splitWords } from '../../src/cli/kvctl/keys/shell-words.ts'
import { describeError } from '../../src/cli/kvctl/output/describe-error.ts'
import { buildProgram } from '../../src/cli/kvctl/program.ts'
import { json } from '../../src/client/index.ts'
import { Child } from './harness/child.ts'
import { kvctlProgram } from './harness/program.ts'
import { useCluster } from './harness/cluster.ts'

const LARGE = '{"__proto__":{"a":1},"double":1e+300,"id":9007199254740993}'

describe('kvctl with documents', () => {
  const cluster = useCluster({ nodes: 1 })

  /** Runs in this process, which is much faster than starting kvctl. */
  async function kvctl(line: string, exit = 0): Promise<string> {
    let printed = ''
    const write = (content: string | Uint8Array) => (printed += String(content)) !== ''
    const ask = () => Promise.resolve(undefined)
    const variables = { RINGKV_ENDPOINTS: cluster.current.endpoints.join(',') }
    const terminal = { variables, isTerminal: false, isColored: false, write, ask }
    const words = splitWords(line).map(({ text }) => text)
    const program = await buildProgram(terminal, '')
    const code = await program.parseAsync(words, { from: 'user' }).then(
      () => 0,
      (error: unknown) => {
        printed += describeError(error)
        return exitCodeOf(error)
      },
    )
    assert.equal(code, exit, `${line}: ${printed}`)
    return printed.trimEnd()
  }

  async function data(line: string): Promise<Record<string, unknown> & { context: string }> {
    return JSON.parse(await kvctl(`${line} -o json`)) as { context: string }
  }

  function fileOf(name: string, content: string): string {
    const path = join(cluster.current.directory, name)
    writeFileSync(path, content)
    return path
  }

  it('prints a document exactly in get, history, watch and txn', async () => {
    const { timestamp } = await data(`put doc:exact --json --from-file ${fileOf('a.json', LARGE)}`)
    assert.equal(await kvctl('get doc:exact'), LARGE)
    assert.equal(await kvctl('get doc:exact --raw'), LARGE)
    assert.match(await kvctl('get doc:exact -o yaml'), /__proto__:[^]*id: 9007199254740993\n/)
    const watch = `watch doc:exact --limit 1 --from ${Number(timestamp) - 1}`
    for (const line of [
      'get doc:exact --meta',
      'history doc:exact',
      watch,
      `txn 'get doc:exact'`,
    ]) {
      assert.ok((await kvctl(line)).includes(LARGE), line)
      const printed = (await kvctl(`${line} -o json`)).replaceAll(/\s/g, '')
      assert.ok(printed.includes(`"value":{"json":${LARGE}}`), printed)
    }
  })

  it('patches only an existing document with --if-exists', async () => {
    const lines = [`patch doc:if '{"a":1}' --if-exists`, `txn "patch doc:if '{}' --if-exists"`]
    for (const line of lines) assert.match(await kvctl(line, 3), /no document to patch/)
    await kvctl('put doc:if {} --document')
    for (const line of lines) await kvctl(line)
    assert.equal(await kvctl('get doc:if'), '{"a":1}')
  })

  it('refuses to compare a stored integer with a number that has no type flag', async () => {
    await kvctl(`txn 'put if:int 0 --int' 'put if:text 0'`)
    const txn = (condition: string, exit = 0) =>
      kvctl(`txn 'incr if:runs' --if '${condition}'`, exit)
    for (const rest of ['= 0', '!= 0', '< 1', '> -1', '<= 0.5', '>= 1e3', '!= "0"'])
      assert.match(await txn(`if:int ${rest}`, 2), /"if:int" holds an integer.*--int.*--text/)
    await kvctl(`txn -f ${fileOf('if.txt', 'if if:int != 0\nincr if:runs\n')}`, 2)
    for (const condition of ['if:int != 0 --int', 'if:int = 0 --text', 'if:text != 0', 'if:no = 0'])
      await txn(condition, 4)
    await kvctl('get if:runs', 3)
    const holding = ['if:int >= 0 --int', 'if:int != 0 --text', 'if:int != none', 'if:text = 0']
    for (const condition of [...holding, 'if:text != 00', 'if:no != 0']) await txn(condition)
  })

  it('watches from the current rows with --initial, and resumes among them', async () => {
    for (const key of ['row:2', 'row:1']) await kvctl(`put ${key} {} --document`)
    const watch = 'watch --prefix row: --initial'
    const first = await data(`${watch} --limit 1`)
    assert.equal(first['key'], 'row:1')
    await kvctl('del row:1')
    const rest = await kvctl(`${watch} --limit 2 --from=${first['token'] as string}`)
    assert.match(rest, /^\S+ +put +row:2 +\{\}.*\n\S+ +synced\n\S+ +delete +row:1.*$/)
    await kvctl(`${watch} --from=-1m`, 2)
  })

  it('merges by field and by rule, and names a conflicting field in put and why', async () => {
    const put = (value: object, context: string) =>
      `put doc:cart '${JSON.stringify(value)}' --json --context=${context}`
    const { context } = await data(`put doc:cart '{"note":"a","qty":1}' --json`)
    const saved = await data(put({ note: 'b', qty: 2 }, context))
    await kvctl(put({ note: 'b', qty: 3 }, saved.context))
    const refused = await kvctl(put({ note: 'a', qty: 5 }, context), 4)
    assert.match(refused, /\/qty[^]*--merge \/qty=counter/)
    assert.match(refused, /kvctl put doc:cart VALUE --document/)
    assert.match(await kvctl('why doc:cart'), /\/qty/)
    const [conflict] = (await data('why doc:cart'))['conflicts'] as Record<string, unknown>[]
    assert.deepEqual(conflict!['fields'], [
      { path: '/qty', base: 1, theirs: 3, mine: 5, truncated: false },
    ])
    assert.equal(
      await kvctl(`${put({ note: 'a', qty: 5 }, context)} --merge /qty=counter --merge /x=key:a=b`),
      'MERGED with another write: {"note":"b","qty":7}',
    )
    assert.match(await kvctl('why doc:cart --limit 1'), /result +\{"note":"b","qty":7\}/)
  })

  it('merges two creations that use the context of a missing key', async () => {
    await kvctl('get doc:new', 3)
    const { context } = await data('get doc:new --allow-missing')
    await kvctl(`put doc:new '{"a":1}' --json --context=${context}`)
    await kvctl(`put doc:new '{"b":2}' --json --context=${context}`)
    assert.equal(await kvctl('get doc:new --allow-missing'), '{"a":1,"b":2}')
  })

  it('patches a document, alone and in a transaction', async () => {
    assert.equal(await kvctl(`patch doc:p '{"a":{"b":1},"c":2}'`), '{"a":{"b":1},"c":2}')
    const file = fileOf('patch.json', '\ufeff[{"op":"increment","path":"/a/b","value":4}]')
    assert.equal(await kvctl(`patch doc:p --from-file ${file} --omit-value`), 'OK')
    assert.deepEqual((await data(`patch doc:p '{"c":null}'`))['value'], { json: { a: { b: 5 } } })
    const script = fileOf(
      'script.txt',
      `if doc:p = '{"a": {"b": 5.0}}' --json
      patch doc:p '[{"op":"move","from":"/a/b","path":"/a"}]'
      patch doc:q '{"n":1}'
      put doc:r 5 --document`,
    )
    const [moved] = (await data(`txn -f ${script}`))['results'] as { stored: { context: string } }[]
    await kvctl(`txn -f ${script}`, 4)
    assert.equal(await kvctl('get doc:p'), '{"a":5}')
    assert.equal(await kvctl('get doc:q'), '{"n":1}')
    assert.deepEqual((await data('get doc:r'))['value'], { json: 5 })
    await kvctl(`put doc:p 1 --context=${moved!.stored.context} --on-conflict abort`)
  })

  it('rejects bad input with its cause, and changes nothing', async () => {
    await kvctl(`put doc:bad '{"a":1}' --json`)
    const rejected: [string, number, RegExp][] = [
      [`put doc:bad '{"a":{"b":1,"b":2}}' --json`, 2, /"\/a\/b"/],
      [`put doc:bad '{}' --json --merge /a`, 2, /PATH=RULE/],
      [`put doc:bad '{}' --json --merge /a=max --merge /a=lww`, 2, /two rules/],
      [`put doc:bad '{}' --json --merge /a=sum`, 2, /must be one of/],
      [`put doc:bad '{}' --json --merge a=max`, 2, /not a JSON Pointer/],
      [`put doc:bad '{}' --merge /a=max`, 2, /only a document/],
      [`patch doc:bad`, 2, /either a patch or --from-file/],
      [`patch doc:bad 5`, 2, /an object of changes/],
      [`patch doc:bad '{"op":"remove","path":"/a"}'`, 2, /put it in \[ \]/],
      [`patch doc:bad '[{"op":"remove","path":"a"}]'`, 2, /not a JSON Pointer/],
      [`patch doc:bad '[{"op":"remove","path":"/a"},{"op":"remove","path":"/b"}]'`, 4, /"\/b"/],
      [`list append doc:bad '{"a":1}' --json`, 2, /cannot be a document/],
      ['list show doc:bad', 1, /TYPE_MISMATCH/],
      ['incr doc:bad', 1, /TYPE_MISMATCH/],
    ]
    for (const [line, exit, message] of rejected) assert.match(await kvctl(line, exit), message)
    assert.equal((JSON.parse(await kvctl('history doc:bad -o json')) as unknown[]).length, 1)
  })

  it('sets the TTL of a counter only when an increment creates it', async () => {
    await kvctl('incr doc:n --ttl 1h')
    await kvctl(`txn 'incr doc:m --ttl 1h'`)
    for (const key of ['doc:n', 'doc:m']) {
      const { expiry } = await data(`get ${key}`)
      assert.ok(Number(expiry) > 0)
      assert.equal(await kvctl(`incr ${key} --ttl 2h`), '2')
      assert.equal((await data(`get ${key}`))['expiry'], expiry)
    }
  })

  it('loads what it exported, with the same type for every value', async () => {
    await kvctl('keyspace create doc-from')
    await kvctl('keyspace create doc-to')
    const kv = await cluster.current.connect()
    const roots = [
      '5',
      5,
      2n ** 63n - 1n,
      2 ** 63,
      19.99,
      null,
      [],
      ['a'],
      { int: '5' },
      { json: 1 },
    ]
    const values = ['5', 5n, Uint8Array.of(255), [], ['a', 2n ** 60n], ...roots.map(json)]
    for (const [index, value] of values.entries()) {
      const options = { keyspace: 'doc-from', ...(index % 2 === 0 && { ttlMs: 3_600_000 }) }
      await kv.put(Uint8Array.of(120 + index), value, options)
    }
    const file = fileOf('export.jsonl', await kvctl('scan -o json --keyspace doc-from'))
    assert.equal((await data(`load ${file} --keyspace doc-to`))['stored'], values.length)
    for (const index of values.keys()) {
      const get = (keyspace: string) => kv.get(Uint8Array.of(120 + index), { keyspace })
      const [from, to] = [await get('doc-from'), await get('doc-to')]
      assert.deepEqual([to!.value, to!.expiry], [from!.value, from!.expiry])
    }
  })

  it('advises a read that works after a conflict with a deletion', async () => {
    const { context } = await data(`put doc:gone '{"a":1}' --json`)
    await kvctl('del doc:gone')
    await kvctl(`put doc:gone '{"a":2}' --json --context=${context}`, 4)
    const [, read] = /Read it again with kvctl (.*), reapply/.exec(await kvctl('why doc:gone'))!
    assert.equal(read, 'get doc:gone --context --allow-missing')
    await kvctl(read)
  })

  it('names the element and the key column of an invalid row in an array', async () => {
    const load = ['load', '--key-column', 'id', '--whole-row', '--dry-run']
    const { stderr } = await cluster.current.kvctl(load, '[{"id":1},{"id":null}]')
    assert.match(stderr, /^line 1: element 2: "id" must be a string/m)
  })

  it('loads whole rows with a repeated key only with an option', async () => {
    const csv = 'id,name\ndoc:1,Ada\ndoc:2,Bob\ndoc:1,Cy\n'
    const load = (flags: string) =>
      cluster.current.kvctl(`load --whole-row -o json ${flags}`.split(' '), csv)
    const stopped = await load('--key-column id')
    assert.equal(stopped.exit.code, 2)
    assert.match(stopped.stderr + stopped.stdout, /line 4: the key .* in line 2/)
    assert.equal(await kvctl('get doc:1'), '{"id":"doc:1","name":"Ada"}')
    const { stdout, stderr } = await load('--key-column id --accept repeated-keys')
    const { stored, replaced } = JSON.parse(stdout) as Record<string, number>
    assert.deepEqual([stored, replaced], [3, 1])
    assert.equal(stderr, 'warning: 1 row replaced an earlier row with the same key\n')
    assert.equal(await kvctl('get doc:1'), '{"id":"doc:1","name":"Cy"}')
    await load('--key-column name --key-column id')
    assert.equal(await kvctl('get Ada#doc:1#'), '{"id":"doc:1","name":"Ada"}')
    await load('--number-rows')
    assert.equal(await kvctl('get 3'), '{"id":"doc:1","name":"Cy"}')
  })

  it('defines, queries, counts and drops a collection', async () => {
    await kvctl('keyspace create tracker')
    const tracker = (line: string, exit = 0) => kvctl(`${line} --keyspace tracker`, exit)
    for (const [id, owner] of ['"ada"', '"ada"', '"7"', '7', 'null'].entries()) {
      await tracker(`put issue:${id} '{"owner":${owner},"n":${id}}' --json`)
    }
    const define = 'collection define issues'
    await tracker(`${define} --prefix issue: --merge /n=counter`)
    assert.match(
      await tracker(`${define} --index mine=/owner,/n --wait`),
      /mine .* \/owner, \/n .* ready/,
    )
    assert.deepEqual(await data('collection list'), [
      {
        name: 'issues',
        keyspace: 'tracker',
        prefix: 'issue:',
        merge: { '/n': 'counter' },
        indexes: [{ name: 'mine', fields: ['/owner', '/n'], progress: 1, building: [] }],
      },
    ])
    for (const [filter, keys] of [
      ['--equals ada --reverse', 'issue:1\nissue:0'],
      ['--equals ada --gt 0', 'issue:1'],
      ['--equals 7', 'issue:3'],
      [`--equals '"7"'`, 'issue:2'],
      ['--equals null', 'issue:4'],
      ['--starts-with a --limit 1', 'issue:0'],
    ] as const) {
      assert.equal(await tracker(`query issues mine ${filter} -o name`), keys)
    }
    assert.equal(await tracker('count issues mine --equals ada'), '2')
    await tracker(`put 'issue:{p}' '{"owner":"ada"}' --json`)
    for (const line of ['query issues mine', 'scan --collection issues'])
      assert.equal(await tracker(`${line} --partition p -o name`), 'issue:{p}')
    assert.equal(await tracker('count issues --partition p'), '1')
    await tracker(`del 'issue:{p}'`)
    await tracker(`put 'issue:{a7}' '{"owner":"ada"}' --json`)
    assert.equal(await tracker('scan --collection issues --partition 7 -o name'), '')
    await tracker(`del 'issue:{a7}'`)
    assert.deepEqual(await data('count --prefix issue: --limit 4 --keyspace tracker'), { count: 4 })
    for (const [line, exit] of [
      [`${define} --index mine=/owner`, 4],
      [`${define} --index other=/owner,n`, 2],
      [`${define} --index other`, 2],
      [`${define} --merge /n=max --clear-merge`, 2],
      [`query issues mine --equals '[1'`, 2],
      ['query issues mien', 3],
      ['count issues --equals ada', 2],
      ['scan --collection issues --after 5', 2],
      ['scan issue: --collection issues', 2],
      ['count --equals ada', 2],
      ['count issues mine --prefix issue:', 2],
      ['collection drop issue', 3],
    ] as const) {
      await tracker(line, exit)
    }
    assert.doesNotMatch(await tracker(`${define} --clear-merge`), /counter/)
    await tracker('collection drop-index issues mine')
    assert.match(await tracker('collection show issues'), /no indexes/)
    await tracker('collection drop issues')
    assert.equal(await tracker('collection list'), 'no collections')
    assert.equal(await tracker('count'), '5')
  })

  it('stores the text of an object in a collection only if a flag states its type', async () => {
    await kvctl('collection define memos --prefix memo:')
    const text = '{"a":1}'
    for (const line of [`put memo:1 '${text}'`, `txn "put memo:1 '{}'"`]) await kvctl(line, 2)
    const file = fileOf('memos.csv', 'key;value\nmemo:1;{}\n')
    assert.match(await kvctl(`load ${file}`, 2), /line 2: .*--json/)
    await kvctl('get memo:1', 3)
    await kvctl(`load ${file} --text`)
    await kvctl(`put memo:1 '${text}' --text`)
    await kvctl(`txn "put memo:2 '{}' --text"`)
    await kvctl(`put memo:3 '${JSON.stringify(text)}' --json`)
    await kvctl(`put outside '${text}'`)
    assert.equal(JSON.parse(await kvctl('get memo:1 -o json')).value, text)
  })

  it('stops a load at the same ambiguous cell when it is repeated', async () => {
    const file = fileOf('zips.csv', 'key,zip\nzip:a,90210\nzip:b,02134\n')
    const load = `load ${file} --whole-row --json`
    for (let run = 0; run < 2; run++) assert.match(await kvctl(load, 2), /line 3: .*--text-column/)
    await kvctl(`${load} --text-column zip`)
    assert.equal(await kvctl('get zip:a'), '{"key":"zip:a","zip":"90210"}')
  })

  it('suggests --file for a path in place of a name, but accepts a collection of that name', async () => {
    for (const path of ['o.yaml', 'o.JSON', './o', '-'])
      assert.match(await kvctl(`collection define ${path}`, 2), /put --file before its path/)
    assert.doesNotMatch(await kvctl('collection define o', 2), /--file/)
    await kvctl('collection define o.yaml --prefix o:')
    await kvctl('collection define o.yaml')
    await kvctl('collection drop o.yaml')
  })

  it('shows how to name the collection of a count or a query', async () => {
    for (const command of ['count', 'query']) {
      const child = new Child(kvctlProgram(), [command, '--collection', 'o'])
      assert.equal((await child.exit()).code, 2)
      assert.ok(child.stderr.includes(`as in "kvctl ${command} issues`), child.stderr)
    }
  })

  it('defines a collection from a file, and from what it shows', async () => {
    await kvctl('keyspace create files')
    const define = (text: string, exit = 0) =>
      kvctl(`collection define --wait --file ${fileOf('definition', text)}`, exit)
    const show = (format: string) => kvctl(`collection show c --keyspace files -o ${format}`)
    await define(
      '\ufeffname: c\nkeyspace: files\nprefix: {bytes: /w==}\nindexes:\n  at: [/a, {path: /at, type: time}]',
    )
    await kvctl(
      `collection define c --keyspace files --index 'at=/a, time:/at' --merge '/a=key:id,/b,c=max, /d=set'`,
    )
    assert.match(await show('table'), /\/a, time:\/at/)
    assert.deepEqual((await data('collection show c --keyspace files'))['merge'], {
      '/a': 'key:id',
      '/b,c': 'max',
      '/d': 'set',
    })
    for (const format of ['json', 'yaml']) {
      const shown = await show(format)
      await kvctl('collection drop c --keyspace files')
      await define(shown)
      assert.equal(await show(format), shown)
    }
    for (const bad of [
      '',
      'prefix: a',
      'name: c\nindex: {}',
      'name: c\nindexes: {a: /a}',
      await show('table'),
    ])
      await define(bad, 2)
  })

  it('loads a file into a collection, and reads that by its name', async () => {
    const file = join(cluster.current.directory, 'cities.csv')
    writeFileSync(file, 'id,lon\n1,-122.4\n2,13.4\n3,-74\n')
    assert.match(await kvctl(`load ${file} --collection cities`, 3), /cities/)
    await kvctl('collection define cities --prefix city: --index lon=number:/lon --wait')
    await kvctl(`load ${file} --collection cities`)
    await kvctl('put aside 1')
    assert.equal(await kvctl('query cities lon --lt 0 -o name'), 'city:1\ncity:3')
    assert.equal(await kvctl('count cities'), '3')
    assert.equal(await kvctl('scan --collection cities --order key --limit 1 -o name'), 'city:1')
    assert.match(await kvctl('watch --collection cities --initial --limit 1'), /put +city:1 /)
  })

  it('reads bounds by type, shows the indexed fields, and refuses likely mistakes', async () => {
    await kvctl(
      'collection define shops --prefix shop: --index zip=string:/zip,time:/at --index at=/at --wait',
    )
    await kvctl(`put shop:1 '{"zip":"10115","at":"2020-03-01T00:30+01:00"}' --json`)
    assert.match(
      await kvctl('query shops zip --equals 10115 --lt -1h'),
      /\/zip +│ \/at .*shop:1 +│ "10115" +│ 2020-03-01T00:30\+01:00 /s,
    )
    assert.equal(await kvctl('count shops zip --equals 10115 --gte 2020-03-01'), '0')
    await kvctl('count shops zip --equals 10115 --gte soon', 2)
    assert.match(await kvctl('count shops at --gte -1h', 2), /as text/)
    assert.match(await kvctl('count shops zip --gte -1h', 2), /with equals/)
    const define = "collection define shops --index 'late=/at desc'"
    assert.match(await kvctl(define, 2), /"reverse".*--exact-names/)
    await kvctl(`${define} --exact-names`)
  })
})
