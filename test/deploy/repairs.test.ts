/** Replacements that go wrong in ways that faults.test.ts does not reach. */
import assert from 'node:assert/strict'
import { EXIT_CONFLICT, EXIT_INTERRUPTED } from '../../src/base/exit.ts'
import { Operator } from './operator.ts'
import { hostOf, SimulatedSite } from './simulated-site.ts'

describe('a replacement that is interrupted', () => {
  let site: SimulatedSite
  let operator: Operator
  let interruption: string

  const replace = (id: number, ...flags: string[]) =>
    site.run('replace', hostOf(id), '--no-check', ...flags)
  const pause = (value: number) =>
    site.admin().call('ChangeSettings', { settings: [{ name: 'rebalancePaused', value }] })

  async function lose(...ids: readonly number[]): Promise<void> {
    for (const id of ids) await site.killHost(id)
    await site.rig.time.pass(7_000)
    await pause(0)
  }

  /** Host 4 has joined to replace host 1, and has no replica yet. */
  beforeEach(async () => {
    await (site = new SimulatedSite()).start()
    operator = new Operator(site)
    await pause(1)
    site.list([1, 2, 3, 4])
    site.onCall = (call) => {
      if (call !== 'ListTasks') return
      site.onCall = () => undefined
      site.interrupt()
    }
    await assert.rejects(replace(1), (error: Error & { exitCode: number }) => {
      interruption = error.message
      return error.exitCode === EXIT_INTERRUPTED
    })
  })
  afterEach(() => site.close())

  it('says what the cluster goes on doing', () => {
    assert.match(interruption, /goes on with task 1: replace node 1 with .*\nrun the same command/)
  })

  it('goes on with the next host if the successor dies, and splits no shard', async () => {
    await lose(4)
    await assert.rejects(replace(1), /0\.4 does not respond.*"ringkv-deploy replace 127.0.0.1"/)
    site.list([1, 2, 3, 5])
    await assert.rejects(replace(4), { exitCode: EXIT_CONFLICT, message: /replace 127.0.0.1"/ })
    const { stdout } = await replace(1, '--dry-run')
    assert.match(stdout, /declare node 4 lost[^]*replace node 1 with 127.0.0.5:7400/)
    const { stderr } = await replace(1)
    // The other hosts only learn the new address.
    assert.doesNotMatch(stderr, /127\.0\.0\.[23]/)
    site.list([2, 3, 5])
    await operator.assertWell()
    assert.equal(site.rig.shards.length, 1)
  })

  it('goes on with a successor that has lost its disk', async () => {
    await lose(4)
    site.reinstall(4)
    await replace(1)
    site.list([2, 3, 4])
    await operator.assertWell()
  })

  it('can be given up if the successor dies', async () => {
    await lose(4)
    site.list([1, 2, 3])
    await replace(4)
    await operator.assertWell()
  })

  it('fails if the dead successor is deleted from the file, and no host takes its place', async () => {
    await lose(4)
    const refusal = {
      exitCode: EXIT_CONFLICT,
      message: /0\.1 has not been replaced.*list a new host.*"ringkv-deploy replace 127.0.0.4"/,
    }
    site.list([1, 2, 3])
    for (const flags of [['--dry-run'], []]) await assert.rejects(replace(1, ...flags), refusal)
    site.list([1, 2, 3, 5])
    await replace(1)
    site.list([2, 3, 5])
    await operator.assertWell()
  })

  it('ends without waiting for an old host that dies', async () => {
    await lose(1)
    const startMs = site.rig.time.nowMs
    await operator.finish(`replace ${hostOf(1)}`)
    assert.match(operator.transcript, /0\.1 does not respond; .* delete it from/)
    assert(site.rig.time.nowMs - startMs < 60_000)
    await operator.assertWell()
  })

  it('ends if both the old host and its successor die', async () => {
    await lose(4, 1)
    site.list([2, 3, 5])
    await operator.finish(`replace ${hostOf(1)}`)
    await operator.assertWell()
  })
})
