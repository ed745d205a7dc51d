import assert from 'node:assert/strict'
import { sleep } from '../../../../src/base/sleep.ts'
import type { LoadLevel } from '../../../../src/server/flow/signals/node-load.ts'
import { Pacer, type Job } from '../../../../src/server/flow/scheduling/pacer.ts'
import { FakeTime } from '../../../client/fake-time.ts'

const RATE = 1 << 20

describe('the pacer', () => {
  function after(...seconds: LoadLevel[]) {
    const time = new FakeTime()
    const load = { level: 'idle' as LoadLevel }
    const pacer = new Pacer({ clock: time, scheduler: time }, load, RATE)
    for (load.level of seconds) pacer.everySecond()
    const shareAbove = (shareMin?: number) =>
      pacer.stepOf('snapshot', Infinity, 1000, shareMin) / RATE
    const timeOf = async (job: Job, amount: number) => {
      const startMs = time.monotonicMs()
      const ended = pacer.pace(job, amount).then(() => time.monotonicMs() - startMs)
      await time.pass(10_000)
      return ended
    }
    return { share: shareAbove(0), urgentShare: shareAbove(), timeOf }
  }
  const times = (count: number, level: LoadLevel) => Array<LoadLevel>(count).fill(level)

  it('gives the full rate to an idle node at once', () => {
    assert.equal(after(...times(3, 'strained'), 'idle').share, 1)
  })

  it('halves the rate in each second in which the node is strained or overloaded', () => {
    assert.equal(after('serving').share, 1)
    assert.equal(after('strained').share, 1 / 2)
    assert.equal(after('strained', 'overloaded', 'strained').share, 1 / 8)
  })

  it('never reaches zero, and leaves a quarter of the rate for urgent work', () => {
    const { share, urgentShare } = after(...times(100, 'strained'))
    assert.deepEqual([share, urgentShare], [1 / 16, 1 / 4])
  })

  it('restores the rate gradually', () => {
    const { share } = after('strained', 'serving')
    assert.ok(share > 0.5 && share < 0.6)
    assert.equal(after('strained', ...times(11, 'serving')).share, 1)
  })

  it('slows every job down on a strained node', async () => {
    const jobs = [
      'snapshot',
      'export',
      'indexBuild',
      'indexSweep',
      'replicaCheck',
      'garbageCollection',
    ] as const
    for (const job of jobs) {
      const usualMs = await after('serving').timeOf(job, 1 << 14)
      const strainedMs = await after('strained').timeOf(job, 1 << 14)
      assert.ok(usualMs > 0, job)
      assert.equal(Math.round(strainedMs / usualMs), 2, job)
    }
  })

  describe('compactions', () => {
    /** When each of three compactions starts, if all are requested at once. */
    async function startsOf(
      level: LoadLevel,
      { durationMs = 1000, idleAtMs = 0, fails = false } = {},
    ) {
      const time = new FakeTime()
      const load = { level }
      const pacer = new Pacer({ clock: time, scheduler: time }, load, RATE)
      for (let second = 0; second < 10; second++) pacer.everySecond()
      const [fromMs, starts] = [time.monotonicMs(), [] as number[]]
      const compact = async () => {
        starts.push(time.monotonicMs() - fromMs)
        await sleep(time, durationMs)
        if (fails) throw new Error('failed')
      }
      const results = Promise.allSettled([1, 2, 3].map(() => pacer.paceCompaction(compact)))
      if (idleAtMs > 0) {
        await time.pass(idleAtMs)
        load.level = 'idle'
        pacer.everySecond()
      }
      await time.pass(60_000 + durationMs)
      for (const { status } of await results) assert.equal(status, fails ? 'rejected' : 'fulfilled')
      return starts
    }

    it('do not wait unless the node is strained', async () => {
      assert.deepEqual(await startsOf('idle'), [0, 0, 0])
      assert.deepEqual(await startsOf('serving'), [0, 0, 0])
    })

    it('take a quarter of the time of a strained node, also if they fail', async () => {
      assert.deepEqual(await startsOf('strained'), [0, 4000, 8000])
      assert.deepEqual(await startsOf('overloaded', { fails: true }), [0, 4000, 8000])
    })

    it('wait for at most 16 s after the start of a long one', async () => {
      assert.deepEqual(await startsOf('strained', { durationMs: 300_000 }), [0, 16_000, 32_000])
    })

    it('stop waiting when the node becomes idle', async () => {
      assert.deepEqual(await startsOf('strained', { idleAtMs: 1500 }), [0, 2000, 2000])
    })
  })

  it('does not limit an export on an idle node', async () => {
    assert.equal(await after('idle').timeOf('export', 1 << 30), 0)
  })
})
