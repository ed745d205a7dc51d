/** The console's explanation of a conflict, compared with the text that `kvctl why` prints. */
import assert from 'node:assert/strict'
import { Hints } from '../../src/base/hints.ts'
import { KvctlCommand } from '../../src/cli/kvctl/common/command.ts'
import { explainerOf } from '../../src/cli/kvctl/keys/conflict-text.ts'
import { addWhyCommand } from '../../src/cli/kvctl/keys/why-command.ts'
import { Output } from '../../src/cli/kvctl/output/output.ts'
import type { Client } from '../../src/client/api/client.ts'
import { isConflict, type Policy, type ValueInput } from '../../src/client/index.ts'
import type { ConflictDetail } from '../../src/console/api/data.ts'
import { readConflict } from '../../src/console/server/keys/conflicts.ts'
import { POLICIES } from '../../src/versions/version.ts'
import { RigCluster } from '../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../cluster/rig/rig-sdk.ts'

const SIDES = ['base', 'theirs', 'mine'] as const
/** Base, theirs and mine; undefined = no value. */
const EDITS: Record<string, readonly (ValueInput | undefined)[]> = {
  string: ['Monday', 'Tuesday', 'Friday'],
  list: [['tea'], ['tea', 'jam'], ['milk', 'tea']],
  overlap: [
    ['a', 'b'],
    ['a', 'c'],
    ['a', 'd'],
  ],
  document: [{ n: 1 }, { n: 2 }, { n: 3 }],
  deletion: ['kept', undefined, 'changed'],
  creation: [undefined, 'one', 'two'],
}

describe('console: a conflict', () => {
  let cluster: RigCluster
  let ada: Client
  let bob: Client
  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)
  const rejected = (error: unknown) => assert.ok(isConflict(error), String(error))

  before(async () => {
    cluster = await RigCluster.started({ nodes: 1 })
    const sdk = new RigSdk(cluster)
    ada = await sdk.connect('ada')
    bob = await sdk.connect('bob')
  })

  /** Returns the function that makes Bob's write, from what he has read now. */
  async function read(key: string, isOffline: boolean) {
    if (!isOffline) {
      const { context } = await run(bob.read(key))
      return (value: ValueInput, onConflict: Policy) =>
        run(bob.put(key, value, { context, onConflict })).catch(rejected)
    }
    const session = bob.offlineSession({ wallMicros: () => cluster.time.nowMs * 1000 })
    await run(session.fetch(bob, [key]))
    return (value: ValueInput, onConflict: Policy) => {
      session.put(key, value, { onConflict })
      return run(session.commit(bob)).catch(rejected)
    }
  }

  /** Asserts that `kvctl why` prints all that the console shows, and the same clocks. */
  async function agreed(key: string): Promise<ConflictDetail> {
    const { at } = (await run(ada.conflicts(key))).conflicts[0]!
    let printed = ''
    const output = new Output('table', false, (text) => (printed += String(text)))
    const session = { output, kv: () => Promise.resolve(ada) }
    const program = new KvctlCommand('kvctl', (_, work) => work(session as never)).exitOverride()
    addWhyCommand(program)
    await run(program.parseAsync(['why', key, '--at', String(at)], { from: 'user' }))
    // The console reads all keyspaces through one client, so its default must not matter.
    const reader = {
      conflicts: ada.conflicts.bind(ada),
      history: (name: string, options: object) =>
        ada.history(name, { keyspace: 'other', ...options }),
    } as never
    const source = { kv: () => Promise.resolve(reader), explain: explainerOf(output.hints) }
    const shown = await run(readConflict(source, { keyspace: 'default', key }, at))

    const { headline, reason, overlap, advice, verdict, policy } = shown
    const origins = SIDES.map((name) => shown[name].origin)
    for (const text of [headline, reason, `policy ${policy}`, ...overlap, ...advice, ...origins]) {
      assert.ok(printed.includes(text), `${text} is not in:\n${printed}`)
    }
    const [table, conclusion] = printed
      .slice(printed.search(/^ +.*value$(?=\n {2}(base|theirs|mine) )/m))
      .split('\n\n')
    assert.deepEqual(
      verdict,
      conclusion!.split('\n').map((line) => line.trim()),
    )
    for (const name of [...SIDES, 'result'] as const) {
      const label = name === 'result' && shown.outcome === 'merged' ? 'merged' : name
      const row = table!.split('\n').find((line) => line.startsWith(`  ${label} `))
      const entries = shown[name]?.clock?.map(({ counter, mark }) => {
        const time = new Date(Math.floor(counter / 1000)).toISOString().slice(11, 19)
        return `${time}.${String(counter % 1e6).padStart(6, '0')}${mark === 'unseen' ? '*' : ''}`
      })
      const cells = row && [...(row.match(/\d\d:\d\d:\d\d\.\d{6}\*?/g) ?? [])]
      assert.deepEqual(entries?.sort(), cells === '' ? [] : cells?.sort(), `${name}:\n${printed}`)
    }
    return shown
  }

  const textOf = ({ diff }: ConflictDetail, name: (typeof SIDES)[number]) =>
    diff
      .flatMap((block) => block[name].map(({ text }) => text))
      .join('')
      .trim()

  for (const policy of POLICIES) {
    for (const isOffline of [false, true]) {
      it(`of an ${isOffline ? 'offline' : 'online'} write under ${policy} agrees with kvctl why`, async () => {
        for (const [name, [base, theirs, mine]] of Object.entries(EDITS)) {
          const key = `${name}-${policy}-${isOffline}`
          if (base !== undefined) await run(ada.put(key, base))
          const write = await read(key, isOffline)
          await run<unknown>(theirs === undefined ? ada.delete(key) : ada.put(key, theirs))
          await cluster.time.pass(20)
          await write(mine!, policy)
          const shown = await agreed(key)
          if (name !== 'string') continue
          assert.deepEqual(
            SIDES.map((side) => textOf(shown, side)),
            EDITS['string'],
          )
          assert.match(shown.base.origin, /^written .*Z by "ada"$/)
          assert.equal(shown.verdict.at(-1)!.startsWith('Mine won'), policy === 'lww')
          assert.equal(shown.result?.value.text, policy === 'lww' ? 'Friday' : undefined)
        }
      })
    }
  }

  it('tells an expiry from a deletion', async () => {
    await run(ada.put('brief', 'a', { ttlMs: 500 }))
    const write = await read('brief', false)
    await cluster.time.pass(1000)
    await write('b', 'auto')
    const { theirs } = await agreed('brief')
    assert.match(theirs.origin, /^\(expired\) at \S+, written \S+ by "ada"$/)
    assert.equal(theirs.type, null)
  })

  it('marks no changes against a side of which the log has only a preview', async () => {
    const long = 'word '.repeat(20_000)
    await run(ada.put('long', long))
    const write = await read('long', true)
    await run(ada.put('long', `${long}theirs`))
    await write('mine', 'abort')
    // Without `at` the log returns previews, as it does once the history is gone.
    const { conflicts } = await run(ada.conflicts('long'))
    const kv = { conflicts: () => Promise.resolve({ conflicts }), history: ada.history.bind(ada) }
    const source = {
      kv: () => Promise.resolve(kv as never),
      explain: explainerOf(new Hints('kvctl')),
    }
    const shown = await run(
      readConflict(source, { keyspace: 'default', key: 'long' }, conflicts[0]!.at),
    )
    assert.deepEqual(
      SIDES.map((side) => shown[side].isPreview),
      [true, true, false],
    )
    assert.deepEqual(
      shown.diff.map(({ changedBy }) => changedBy),
      ['none'],
    )
  })
})
