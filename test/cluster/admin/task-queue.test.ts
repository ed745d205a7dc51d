/** The order of simulated tasks. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { Task, TaskQueue } from '../rig/task-queue.ts'

const nothing = (): void => undefined

describe('the queue of simulated tasks', () => {
  it('orders tasks by due time, and then by creation', async () => {
    await fc.assert(
      fc.property(fc.array(fc.option(fc.nat(20))), (steps) => {
        const queue = new TaskQueue()
        const model: Task[] = []
        let nowMs = 0
        steps.forEach((delayMs) => {
          if (delayMs !== null) {
            const task = new Task(nowMs + delayMs, nothing, undefined)
            queue.add(task)
            model.push(task)
            return
          }
          // The sort is stable.
          model.sort((a, b) => a.atMs - b.atMs)
          const next = model.shift()
          assert.equal(queue.peek(), next)
          if (next !== undefined) queue.drop()
          nowMs = next?.atMs ?? nowMs
        })
      }),
    )
  })
})
