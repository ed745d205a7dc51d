import assert from 'node:assert/strict'
import sinon from 'sinon'
import { EXIT_FAILED, exitCodeOf } from '../../src/base/exit.ts'
import { timeLeftText, type Task } from '../../src/cli/kvctl/layouts/task.ts'
import type { CliSession } from '../../src/cli/kvctl/common/session.ts'
import { waitForTasks } from '../../src/cli/kvctl/tasks/task-wait.ts'
import { fakeAdmin } from '../client/fake-admin.ts'

async function waitFor(task: Task): Promise<Task> {
  const admin = fakeAdmin({ ListTasks: () => ({ tasks: [{ id: 1, ...task }] }) })
  const session = { admin: () => admin, output: { isTerminal: false } }
  return (await waitForTasks(session as unknown as CliSession, [1]))[0]!
}

describe('waiting for a task', () => {
  it('succeeds for a task that is done', async () => {
    assert.equal((await waitFor({ state: 'done', note: 'node 4 was gone' })).id, 1)
  })

  it('prints its progress to a log, unless the output is for a program', async () => {
    const waiting = [{ shard: 2, code: 'NODE_DOWN', detail: '4' }]
    const write = sinon.stub(process.stderr, 'write')
    const waits = [false, true].map((structured) => {
      const states = ['running', 'running', 'done']
      const admin = fakeAdmin({
        ListTasks: () => ({ tasks: [{ id: 1, state: states.shift()!, left: 3, waiting }] }),
      })
      const session = { admin: () => admin, output: { isTerminal: false, structured } }
      return waitForTasks(session as unknown as CliSession, [1])
    })
    await Promise.all(waits).finally(() => write.restore())
    assert.deepEqual(write.args, [['task 1: 3 replicas left; shard 2: node 4 unavailable\n']])
  })

  for (const [why, shown] of [
    [{}, '12 replicas and 300.0 MiB left, 2.0 MiB/s, about 2m 30s'],
    [
      { slowCause: 'node 4 has a slow disk' },
      '300.0 MiB left, 2.0 MiB/s, about 2m 30s; slow: node 4 has a slow disk',
    ],
    [
      { slowCause: 'the new replicas are starting, or catching up on the log' },
      '300.0 MiB left; slow: the new replicas are starting, or catching up on the log',
    ],
    [
      { waiting: [7, 8].map((shard) => ({ shard, code: 'SHARED_DOMAIN', detail: 'zone' })) },
      '300.0 MiB left; shard 7: no target node in another zone, and 1 more',
    ],
    [
      { waiting: [{ shard: 7, code: 'FAILED', detail: 'e'.repeat(45) }] },
      `shard 7: last attempt failed (${'e'.repeat(45)})`,
    ],
  ] as const) {
    it(`fits "${shown}" into a terminal of 80 columns`, async () => {
      const text = 'replace node 3 with 10.0.0.4:7401'
      const figures = {
        left: 12,
        bytesLeft: 300 * 2 ** 20,
        bytesLately: 120 * 2 ** 20,
        latelyMs: 60_000,
      }
      const states = ['running', 'done']
      const admin = fakeAdmin({
        ListTasks: () => ({ tasks: [{ id: 1, state: states.shift()!, text, ...figures, ...why }] }),
      })
      const session = { admin: () => admin, output: { isTerminal: true } }
      const write = sinon.spy()
      const stderr = sinon.stub(process, 'stderr').value({ isTTY: true, columns: 80, write })
      await waitForTasks(session as unknown as CliSession, [1]).finally(() => stderr.restore())
      assert.deepEqual(write.args[0], [`\r\x1b[K${shown}`])
    })
  }

  for (const [what, task] of Object.entries({
    failed: { state: 'failed', note: '1 of 1 moves did not fit any more: node 4 was removed' },
    'was cancelled': { state: 'cancelled', note: 'cancelled by ada' },
    'is stored as done without its move': {
      state: 'done',
      note: '1 of 1 moves did not fit any more',
    },
  })) {
    it(`exits with 1 and the reason for a task that ${what}`, async () => {
      await assert.rejects(waitFor(task), (error: Error) => {
        return exitCodeOf(error) === EXIT_FAILED && error.message.endsWith(task.note)
      })
    })
  }
})

describe('the time left of a task', () => {
  it('follows from the period that the node measured', () => {
    assert.equal(timeLeftText({ left: 6, lately: 2, latelyMs: 3000 }), '9s')
  })

  it('is not estimated from the first move of a young task', () => {
    assert.equal(timeLeftText({ left: 7, lately: 1, latelyMs: 6000 }), '')
    assert.equal(timeLeftText({ left: 7, lately: 1, latelyMs: 60_000 }), '7m 0s')
  })
})
