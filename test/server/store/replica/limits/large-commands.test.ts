import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { shardId } from '../../../../../src/base/ids.ts'
import { LARGE_BYTES } from '../../../../../src/flow/work-class.ts'
import type { CommandCall } from '../../../../../src/server/common/calls/calls.ts'
import { CommitBacklog } from '../../../../../src/server/common/calls/commit-backlog.ts'
import { LargeCommands } from '../../../../../src/server/store/replica/limits/large-commands.ts'
import { manualTime, waitOptions } from '../../../../flow/waiting.ts'
import { runs } from '../../../../properties.ts'

describe('large commands under any sequence of events', () => {
  const arrival = fc.record({
    kind: fc.constant('arrive'),
    shard: fc.integer({ min: 1, max: 2 }),
    operation: fc.nat(5),
    key: fc.nat(3),
    length: fc.constantFrom(0, LARGE_BYTES, LARGE_BYTES + 1, 1 << 20),
    timeoutMs: fc.constantFrom(-1, 50, Infinity),
  })
  const step = fc.oneof(
    { weight: 5, arbitrary: arrival },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('commit'), pick: fc.nat() }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('pass'), ms: fc.nat(60) }) },
  )

  it('end once each, and those of one operation in their order of arrival', async () => {
    let delayed = 0
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
        const time = manualTime()
        const backlog = new CommitBacklog()
        const commands = new LargeCommands({
          ...waitOptions(time),
          backlog,
          entriesInFlight: () => 1,
          isDiskShort: () => false,
          waitingBytesMax: Infinity,
        })
        const open = new Map<string, CommandCall[]>()
        const uncommitted: (() => void)[] = []
        const commit = (pick: number) => uncommitted.splice(pick % uncommitted.length, 1)[0]?.()
        for (const next of steps) {
          if (next.kind === 'commit') commit(next.pick)
          else if (next.kind === 'pass') time.pass(next.ms)
          else {
            const { operation, key, length, timeoutMs } = next
            const shard = shardId(next.shard)
            const order = open.get(`${shard}/${operation}`) ?? []
            open.set(`${shard}/${operation}`, order)
            const end = () => assert.equal(order.shift(), call)
            const id = { client: 'c', sequence: operation, expiry: 0 }
            const call = {
              command: { kind: 'write', id, write: { op: 'put', keyspace: 1, key: `${key}` } },
              bytes: { length },
              deadlineMs: time.clock.monotonicMs() + timeoutMs,
              onOutcome() {
                assert(time.clock.monotonicMs() >= call.deadlineMs, 'it was refused early')
                end()
              },
            } as unknown as CommandCall
            const submit = () => {
              end()
              backlog.add(shard, call)
              uncommitted.push(() => backlog.remove(shard, [call]))
            }
            order.push(call)
            if (commands.mayDelay(shard, call)) commands.admit(shard, call, submit)
            else submit()
            if (order.length > 1) delayed++
          }
        }
        do {
          commit(0)
          time.pass(0)
        } while (uncommitted.length > 0)
        assert.deepEqual([...open.values()].flat(), [])
      }),
      runs(300),
    )
    assert(delayed > 0, 'no command has waited behind another of its operation')
  })
})
