/** `Election.run`. */
import assert from 'node:assert/strict'
import { Election, RingKvError, type HeldLock } from '../../../src/client/index.ts'
import type { ClientProcess } from '../../sim/client-process.ts'
import { Setup } from './setup.ts'

describe('a standing candidate', () => {
  const setup = new Setup()
  const { run, pass, until, sleep } = setup
  const electionOf = ({ client }: ClientProcess) =>
    new Election<string>(client, 'leader', { ttlMs: 3_000 })
  const leader = () => run(electionOf(setup.second).leader())

  it('leads until the term is lost, and is elected again', async () => {
    const terms: HeldLock[] = []
    const running = electionOf(setup.first).run('first', (held) => terms.push(held))
    const closed = assert.rejects(running, { code: 'SHUTTING_DOWN' })
    await pass(5_000)
    assert.deepEqual([terms.length, await leader()], [1, 'first'])
    setup.first.time.pause()
    const other = await run(electionOf(setup.second).campaign('second'))
    setup.first.time.resume()
    await pass(2_000)
    assert.deepEqual([terms.length, terms[0]!.signal.aborted], [1, true])
    await run(other.release())
    await until('the second term', () => terms.length === 2)
    assert(terms[1]!.token > other.token)
    await setup.first.client.close()
    await run(closed)
  })

  it('resigns at an abort, but only when its function has ended', async () => {
    const controller = new AbortController()
    const lead = async ({ signal }: HeldLock) => {
      while (!signal.aborted) await sleep(10)
      await sleep(15_000)
      signal.throwIfAborted()
    }
    const running = electionOf(setup.first).run('first', lead, { signal: controller.signal })
    await pass(200)
    const waiting = electionOf(setup.second).run('second', lead, { signal: controller.signal })
    await pass(200)
    controller.abort('shutdown')
    await run(waiting)
    await pass(14_000)
    assert.equal(await leader(), 'first')
    await run(running)
    assert.deepEqual([await leader(), setup.warnings], [undefined, []])
  })

  it('outlasts an outage and its own fence, and ends with any other error', async () => {
    const { client } = setup.first
    const terms = [
      () => Promise.reject(new RingKvError('NO_QUORUM', 'an outage')),
      async (held: HeldLock) => {
        await client.delete('leader')
        await client.transact((tx) => held.guard(tx))
      },
      (held: HeldLock) => held.release(),
      () => Promise.reject(new Error('a bug')),
    ]
    const running = electionOf(setup.first).run('first', (held) => terms.shift()!(held))
    await assert.rejects(run(running), /a bug/)
    assert.equal(await leader(), undefined)
    assert.match(setup.warnings.join('\n'), /^RINGKV_LEADER_FAILED .*an outage$/)
  })
})
