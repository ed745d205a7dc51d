/**
 * A leader proposes a split only when no transaction is prepared or in flight, and waits at most
 * one second for that.
 */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { timestamp, TOKEN_END } from '../../../../src/base/ids.ts'
import { encodeCommand } from '../../../../src/shard/entries/command-codec.ts'
import { TABLE } from '../../../../src/shard/rows/keys.ts'
import {
  KEYSPACE,
  operationId,
  prepare,
  put,
  SECOND,
  split,
  write,
} from '../../../shard/replica.ts'
import { promisesSettle } from '../../promises.ts'
import { outcomeOf, TestLeader, type TestCall } from './test-leader.ts'

const TOKEN = 0.75 * TOKEN_END
const MILLIONTHS_ABOVE = 250_000

describe('a leader that receives a split request', () => {
  async function ask(led: TestLeader): Promise<TestCall> {
    const call = led.submit(split(led.machine, TOKEN))
    await promisesSettle()
    led.turn()
    return call
  }

  const kinds = ({ raft }: TestLeader) =>
    raft.entries.map(({ batch }) => batch.commands.map(({ kind }) => kind))

  it('proposes it with shares from the engine’s size estimates, or else from the token range', async () => {
    for (const bytes of [1_000, 0]) {
      const led = new TestLeader()
      // The data above the token is a third the size of the data below it.
      sinon
        .stub(led.engine, 'approximateSize')
        .callsFake((gte) => Promise.resolve(gte.readUInt32BE(9) === TOKEN ? bytes : 3 * bytes))
      await ask(led)
      const [command] = led.raft.batches.at(-1)!.commands
      assert(command?.kind === 'split')
      assert.deepEqual(
        command.shares.map(({ millionths }) => millionths),
        [...led.machine.keyspaces()].map(() => MILLIONTHS_ABOVE),
      )
      assert(command.shares.length > 0 && encodeCommand(command).length > 0)
    }
  })

  it('proposes the share of the history first, by where its rows lie', async () => {
    const led = new TestLeader()
    const use = { keyspace: KEYSPACE, keys: 100, bytes: 1_000, historyBytes: 2 ** 34 }
    sinon.stub(led.machine, 'usage').callsFake(function* () {
      yield use
    })
    // One key below the token has all the history.
    sinon.stub(led.engine, 'approximateSize').callsFake((gte) => {
      const isAbove = gte.readUInt32BE(9) === TOKEN
      return Promise.resolve(gte[0] === TABLE.history && isAbove ? 0 : 1_000)
    })
    await ask(led)
    const [command] = led.raft.batches.at(-1)!.commands
    assert(command?.kind === 'split')
    assert.deepEqual(
      command.shares.map(({ millionths }) => millionths),
      [0, 500_000],
    )
  })

  it('waits until no locks are held or in flight, and defers new prepares meanwhile', async () => {
    const led = new TestLeader()
    const release = led.lock()
    const call = await ask(led)
    const held = led.submit(prepare(operationId(2), [put('free', 'x')]))
    led.turn()
    assert.deepEqual(kinds(led), [])
    release()
    led.turn()
    assert.deepEqual(kinds(led), [['split']])
    // The prepare was queued behind the split and will be rerouted.
    assert.equal(outcomeOf(held), 'open')
    led.commit()
    assert.deepEqual([call, held].map(outcomeOf), ['done', 'STALE_EPOCH'])
  })

  it('gives up after one second and resumes the deferred prepares', async () => {
    const led = new TestLeader()
    led.lock()
    const call = await ask(led)
    const held = led.submit(prepare(operationId(2), [put('free', 'x')]))
    await led.time.pass(999)
    led.leader.tick(led.time.monotonicMs())
    assert.equal(outcomeOf(call), 'open')
    await led.time.pass(1)
    led.leader.tick(led.time.monotonicMs())
    assert.equal(outcomeOf(call), 'OVERLOADED')
    led.turn()
    led.commit()
    assert.equal(outcomeOf(held), 'prepared')
  })

  it('triggers recovery of old prepares, but not of recent ones', async () => {
    const led = new TestLeader()
    led.lock()
    await ask(led)
    assert.deepEqual(led.events, [])
    led.clock.merge(timestamp(led.clock.peek() + SECOND))
    led.leader.applied(false)
    const [record] = led.machine.preparedRecords()
    assert.deepEqual(led.events, [{ kind: 'overdue', record }])
  })

  it('proposes it in an entry of its own', async () => {
    const led = new TestLeader()
    led.submit(write(operationId(1), put('first', 'x')))
    led.turn()
    led.submit(write(operationId(2), put('second', 'x')))
    await ask(led)
    for (const kind of ['write', 'split']) {
      led.commit()
      led.turn()
      assert.deepEqual(kinds(led), [[kind]])
    }
  })

  it('handles one split at a time', async () => {
    const led = new TestLeader()
    led.lock()
    await ask(led)
    assert.equal(outcomeOf(await ask(led)), 'OVERLOADED')
  })

  it('rejects the split and all deferred prepares when it steps down', async () => {
    const led = new TestLeader()
    led.lock()
    const call = await ask(led)
    const held = led.submit(prepare(operationId(2), [put('free', 'x')]))
    led.depose()
    assert.deepEqual([call, held].map(outcomeOf), ['NOT_LEADER', 'NOT_LEADER'])
  })
})
