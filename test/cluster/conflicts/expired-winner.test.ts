/** An offline edit that loses under `lww` to an expired value leaves that value expired. */
import assert from 'node:assert/strict'
import { RELEASE } from '../../../src/base/release.ts'
import { KvctlCommand } from '../../../src/cli/kvctl/common/command.ts'
import { explainerOf } from '../../../src/cli/kvctl/keys/conflict-text.ts'
import { addHistoryCommand } from '../../../src/cli/kvctl/keys/history-command.ts'
import { addWhyCommand } from '../../../src/cli/kvctl/keys/why-command.ts'
import { Output } from '../../../src/cli/kvctl/output/output.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { readConflict } from '../../../src/console/server/keys/conflicts.ts'
import { readKey } from '../../../src/console/server/keys/keys.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

describe('a value that an offline edit has lost to', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let office: Client
  let van: Client
  let count = 0

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 13 })
    sdk = new RigSdk(cluster)
    office = await sdk.connect('office')
    van = await sdk.connect('van')
  })
  afterEach(() => cluster.assertHealthy())

  /** The van edits a key, and the office then writes a value that expires. `lose` commits. */
  async function expired(edit: 'put' | 'delete' = 'put', spansShards = false) {
    const [key, other] = [...keysOfShards(cluster, `offer${++count}:`).values()] as [string, string]
    await run(office.put(key, 'first'))
    const sessions = [0, 1].map(() =>
      van.offlineSession({ wallMicros: () => cluster.time.nowMs * 1000 }),
    )
    for (const session of sessions) {
      await run(session.fetch(van, [key, other]))
      if (edit === 'put') session.put(key, 'earlier', { onConflict: 'lww' })
      else session.delete(key, { onConflict: 'lww' })
      if (spansShards) session.increment(other, 1n)
    }
    await cluster.time.pass(2_000)
    await run(office.put(key, 'later', { ttlMs: 1_000 }))
    const entry = (await run(office.get(key)))!
    await cluster.time.pass(2_000)
    const lose = async () => {
      await run(sessions.pop()!.commit(van))
      assert.equal((await run(office.conflicts(key))).conflicts[0]!.outcome, 'LOST')
    }
    return { key, entry, lose }
  }

  async function kvctl(...args: string[]): Promise<string> {
    let printed = ''
    const output = new Output('table', false, (text) => (printed += String(text)))
    const session = { output, kv: () => Promise.resolve(office) }
    const program = new KvctlCommand('kvctl', (_, work) => work(session as never)).exitOverride()
    for (const add of [addWhyCommand, addHistoryCommand]) add(program)
    await run(program.parseAsync(args, { from: 'user' }))
    return printed
  }

  for (const edit of ['put', 'delete'] as const) {
    for (const spansShards of [false, true]) {
      it(`is expired in every interface, after a ${edit}${spansShards ? ' across shards' : ''}`, async () => {
        const { key, entry, lose } = await expired(edit, spansShards)
        for (const losses of [1, 2]) {
          await lose()
          const { versions } = await run(office.history(key))
          assert.equal(versions.length, 2 + losses)
          const { value, author, expiry } = versions[0]!
          assert.deepEqual([value, author, expiry], [undefined, 'office', entry.expiry])
          assert.equal(await run(office.get(key)), undefined)

          assert.doesNotMatch(await kvctl('history', key), /deleted/)
          const why = await kvctl('why', key, '--limit', '1')
          assert.match(why, /theirs .*\(expired\)\n/)
          // A record of a two-phase commit does not name the version that it has left.
          if (!spansShards) assert.match(why, /result .*\(expired\)\n/)

          const { hints } = new Output('table', false, () => undefined)
          const target = { keyspace: 'default', key }
          const { history } = await run(readKey(office, hints, target))
          assert.equal(history[0]!.value.type, 'expired')
          const source = { kv: () => Promise.resolve(office), explain: explainerOf(hints) }
          const { at } = (await run(office.conflicts(key))).conflicts[0]!
          const { result } = await run(readConflict(source, target, at))
          assert.equal(result?.value.type, spansShards ? undefined : 'expired')
        }
      })
    }
  }

  it('stays expired after a restart, and is deleted by a delete', async () => {
    const { key, entry, lose } = await expired()
    await lose()
    for (const id of [1, 2, 3]) await cluster.install(id, RELEASE)
    const newest = async () => (await run(office.history(key))).versions[0]!
    assert.equal((await newest()).expiry, entry.expiry)
    await run(office.delete(key))
    assert.equal((await newest()).expiry, 0)
  })

  it('is created again by a writer that saw it missing, before or after the loss', async () => {
    for (const readsFirst of [true, false]) {
      const { key, entry, lose } = await expired()
      const early = await run(office.read(key))
      await lose()
      const { context } = readsFirst ? early : await run(office.read(key))
      const [conflict] = await sdk.conflictsOf(office.put(key, 'edit', { context: entry.context }))
      assert.equal(conflict!.theirs!.expiredAt, entry.expiry)
      assert.equal((await run(office.put(key, 'new', { context }))).outcome, 'APPLIED')
      assert.equal((await run(office.get(key)))!.expiry, 0)
    }
  })

  it('is missing for a transaction, and passes no expiry to an increment', async () => {
    const { key, lose } = await expired()
    await lose()
    await run(office.transact(async (tx) => tx.increment(key, (await tx.get(key)) ? 2 : 1)))
    const { value, expiry } = (await run(office.get(key)))!
    assert.deepEqual([value, expiry], [1n, 0])
  })
})
