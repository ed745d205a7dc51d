/** The vector clocks in `kvctl why` and `kvctl history`, on a simulated cluster. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { parse } from 'yaml'
import { RingKvError } from '../../src/base/errors.ts'
import { KvctlCommand } from '../../src/cli/kvctl/common/command.ts'
import { clockTable } from '../../src/cli/kvctl/keys/clock-text.ts'
import { addHistoryCommand } from '../../src/cli/kvctl/keys/history-command.ts'
import { baseFromHistory } from '../../src/cli/kvctl/keys/seen-writes.ts'
import { addWhyCommand } from '../../src/cli/kvctl/keys/why-command.ts'
import { Output, type Format } from '../../src/cli/kvctl/output/output.ts'
import type { Client } from '../../src/client/api/client.ts'
import type { Policy, ValueInput } from '../../src/client/index.ts'
import { RigCluster } from '../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../cluster/rig/rig-sdk.ts'

const TIME = /\d\d:\d\d:\d\d\.\d{6}/g

describe('the clocks that kvctl shows', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client
  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)
  const lastConflict = async (key: string) => (await run(kv.conflicts(key))).conflicts[0]!

  before(async () => {
    cluster = await RigCluster.started({ nodes: 1, seed: 9 })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('online')
  })
  afterEach(() => cluster.assertHealthy())

  async function kvctl(line: string, format: Format = 'table'): Promise<string> {
    let printed = ''
    const output = new Output(format, false, (text) => (printed += String(text)))
    const session = { output, kv: () => Promise.resolve(kv) }
    const program = new KvctlCommand('kvctl', (_, work) => work(session as never)).exitOverride()
    for (const add of [addWhyCommand, addHistoryCommand]) add(program)
    await run(program.parseAsync(line.split(' '), { from: 'user' }))
    return printed
  }

  /** Edits a key offline, and returns the function that commits the edit. */
  async function edit(actor: string, key: string, value: ValueInput, onConflict: Policy = 'auto') {
    const device = await sdk.connect(actor)
    const session = device.offlineSession({ wallMicros: () => cluster.time.nowMs * 1000 })
    await run(session.fetch(device, [key]))
    await cluster.time.pass(20)
    session.put(key, value)
    return () => run(session.commit(device, { onConflict }))
  }

  it('stand side by side, with a mark on the entries that made them concurrent', async () => {
    await run(kv.put('cart', ['tea']))
    const ada = await edit('ada', 'cart', ['tea', 'jam'])
    const bob = await edit('bob', 'cart', ['milk', 'tea'])
    await ada()
    await bob()
    const table = [
      '          store            "ada"             "bob"             value',
      '  base    hh:mm:ss.ffffff                                      ["tea"]',
      '  theirs  hh:mm:ss.ffffff  hh:mm:ss.ffffff*                    ["tea", "jam"]',
      '  mine    hh:mm:ss.ffffff                    hh:mm:ss.ffffff*  ["milk", "tea"]',
      '  merged  hh:mm:ss.ffffff  hh:mm:ss.ffffff   hh:mm:ss.ffffff   ["milk", "tea", "jam"]',
      '',
      '  Concurrent: each clock has an entry (*) that the other lacks.',
    ].join('\n')
    const printed = (await kvctl('why cart')).replaceAll(TIME, 'hh:mm:ss.ffffff')
    assert.ok(printed.includes(table), printed)
    const history = (await kvctl('history cart')).replaceAll(TIME, 'T')
    assert.match(history, /│ store T, "bob" T, "ada" T +│\n.*│ "ada" T, store T +│\n.*│ store T +│/)
    const [newest] = JSON.parse(await kvctl('history cart', 'json'))
    assert.deepEqual(newest.clock, (await lastConflict('cart')).merged!.clock)
  })

  it('have dates if they span days, and decide a tie by name', async () => {
    await run(kv.put('tie', 'a'))
    const commit = await edit('bob', 'tie', 'b', 'lww')
    await run(kv.put('tie', 'c'))
    await commit()
    const conflict = await lastConflict('tie')
    const side = (actor: string) => ({ ...conflict.mine, clock: { '@': 1, [actor]: 864e8 } })
    const lines = clockTable({
      ...conflict,
      outcome: 'LOST',
      base: undefined,
      theirs: side('store'),
      mine: side('bob'),
    })
    assert.match(lines[0]!, /^ +store +"bob" +"store" +value$/)
    assert.match(lines[1]!, / 1970-01-01T00:00:00.000001Z +1970-01-02T00:00:00.000000Z\* /)
    assert.match(lines.at(-1)!, /^Theirs won: .* same time, and "store" sorts after "bob"/)
  })

  for (const [winner, order] of [
    ['Mine', [0, 1]],
    ['Theirs', [1, 0]],
  ] as const) {
    it(`explain why ${winner.toLowerCase()} won under lww, with the base`, async () => {
      for (const value of ['older', 'base']) await run(kv.put(winner, value))
      const commits = [await edit('ada', winner, 'a', 'lww'), await edit('bob', winner, 'b', 'lww')]
      for (const at of order) await commits[at]!()
      const printed = await kvctl(`why ${winner}`)
      assert.match(printed, /^ {2}base {4}"base"$[^]*^ {2}base +[\d:.]+ +"base"$/m)
      const [, later, earlier] = new RegExp(
        `${winner} won: it was made later, at (\\S+) against (\\S+)\\.`,
      ).exec(printed)!
      assert.ok(later! > earlier!)
      const [data] = JSON.parse(await kvctl(`why ${winner}`, 'json')).conflicts
      assert.equal(data.base.value, 'base')
    })
  }

  it('find the base of a stale write among many versions, unless it is gone', async () => {
    const contexts = []
    for (let at = 0; at < 200; at++) contexts.push((await run(kv.put('hot', `v${at}`))).context!)
    for (const at of [0, 77, 199, 198]) {
      await run(kv.put('hot', 'unseen'))
      await run(kv.put('hot', 'late', { context: contexts[at]!, onConflict: 'lww' }))
      const history = sinon.spy(kv.history.bind(kv))
      const base = await run(baseFromHistory({ history }, await lastConflict('hot'), false))
      assert.equal(base!.value, `v${at}`)
      assert.ok(history.callCount <= 110)
    }
    assert.match(
      await kvctl('why hot --limit 1'),
      /Stale: theirs has an entry \(\*\) that mine lacks.\n {2}Mine won: an online write/,
    )
    const conflict = await lastConflict('hot')
    const history = (key: string, options: { at: number }) =>
      options.at < conflict.theirs!.timestamp
        ? Promise.reject(new RingKvError('SNAPSHOT_TOO_OLD', 'collected'))
        : kv.history(key, options)
    assert.equal(await run(baseFromHistory({ history } as never, conflict, false)), undefined)
  })

  it('are explained without the base if the history cannot be read', async () => {
    const { context } = await run(kv.put('unread', 'a'))
    await run(kv.put('unread', 'c'))
    await run(kv.put('unread', 'b', { context: context!, onConflict: 'lww' }))
    const history = sinon.stub(kv, 'history')
    try {
      for (const code of ['ANSWER_TOO_LARGE', 'OVERLOADED'] as const) {
        history.rejects(new RingKvError(code, 'refused'))
        assert.match(await kvctl('why unread'), /\(unknown\)[^]*Mine won/)
      }
    } finally {
      history.restore()
    }
  })

  it('keep any name of an actor in every format', async () => {
    const names = ['__proto__', 'constructor', '\x1b[2J\u009b\u202e\n']
    await run(kv.put('names', ['tea']))
    const commits = []
    for (const name of names) commits.push(await edit(name, 'names', ['tea', `${commits.length}`]))
    for (const commit of commits) await commit()
    for (const format of ['table', 'json', 'yaml'] as const) {
      const [history, why] = [
        await kvctl('history names', format),
        await kvctl('why names', format),
      ]
      assert.doesNotMatch(history + why, /[\x1b\u009b\u202e]/, format)
      if (format === 'table') continue
      for (const { clock } of [parse(history)[0], parse(why).conflicts[0].merged])
        for (const name of names) assert.ok(Object.hasOwn(clock, name), `${format}: ${name}`)
    }
  })

  it('name no base for a writer that had read no version', async () => {
    const commit = await edit('ada', 'new', 'a', 'lww')
    for (const value of ['b', 'c']) await run(kv.put('new', value))
    await commit()
    assert.equal(await run(baseFromHistory(kv, await lastConflict('new'), false)), undefined)
  })

  it('say when an expiry or a precondition decided instead', async () => {
    const { context } = await run(kv.put('brief', 'a', { ttlMs: 50 }))
    await assert.rejects(run(kv.put('brief', 'b', { ifAbsent: true })), { code: 'CONFLICT' })
    await cluster.time.pass(1_000)
    await assert.rejects(run(kv.put('brief', 'b', { context: context! })), { code: 'CONFLICT' })
    assert.match(await kvctl('why brief'), /but not the expiry[^]*The clocks were not compared/)
  })

  it('say when two sessions of one actor were concurrent', async () => {
    await run(kv.put('twice', ['tea']))
    const commits = [
      await edit('ada', 'twice', ['tea', 'jam']),
      await edit('ada', 'twice', ['milk', 'tea']),
    ]
    for (const commit of commits) await commit()
    assert.match(await kvctl('why twice'), /theirs is from another session of "ada"/)
  })

  it('stay short and printable with a full, pruned clock and long names', async () => {
    const nameOf = (at: number) => `\x1b[2J\u202e\n${'端末'.repeat(8)}-${at}`
    await run(kv.put('crowd', 'first'))
    const oldest = await edit('oldest', 'crowd', 'x', 'lww')
    for (let at = 0; at < 66; at++) await (await edit(nameOf(at), 'crowd', `v${at}`))()
    const commits = [await edit(nameOf(66), 'crowd', 'a'), await edit('bob', 'crowd', 'b', 'lww')]
    for (const commit of [...commits, oldest]) await commit()
    const [pruned, full] = (await run(kv.conflicts('crowd'))).conflicts
    for (const { base, ...rest } of [pruned!, full!]) {
      assert.ok(base)
      const found = await run(baseFromHistory(kv, { ...rest, base: undefined }, false))
      assert.deepEqual(found, base)
    }
    const table = clockTable(full!).join('\n')
    assert.match(
      table,
      /"bob" +pruned up to +value\n[^]*\n\[\d\] ".*-66"\n[^]*\d\d more actors, 0 with/,
    )
    assert.match(clockTable(pruned!).join('\n'), /^mine .*\d\? [^]*^\?: the other clock is pruned/m)
    for (const line of table.split('\n')) assert.ok(line.length <= 100, line)
    const history = await kvctl('history crowd --limit 1')
    assert.match(history, /…[^,]*-66" [\d:.]+, .* \d\d more, pruned │/)
    assert.doesNotMatch(history + (await kvctl('why crowd')), /[\x1b\u202e]/)
  })
})
