/** A consumer that handles a few events in each run, and stores the token of the last. */
import assert from 'node:assert/strict'
import type { RingKvClient } from '../../../../src/client/index.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'

describe('a watch that is resumed within a batch', () => {
  let cluster: RigCluster
  let kv: RingKvClient
  let tests = 0

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise, 120_000)

  before(async () => {
    cluster = await RigCluster.started({ nodes: 1, settings: { initialShards: 3 } })
    kv = await new RigSdk(cluster).connect('ada')
  })

  const SHAPES = [
    { name: 'single writes', keyOf: String, together: 1, bytes: 0, perRun: 7 },
    { name: 'one key', keyOf: () => 'k', together: 1, bytes: 0, perRun: 7 },
    { name: 'one transaction', keyOf: String, together: 60, bytes: 0, perRun: 1 },
    { name: 'one partition', keyOf: (at: number) => `{a}${at}`, together: 20, bytes: 0, perRun: 7 },
    { name: 'several responses', keyOf: String, together: 4, bytes: 60_000, perRun: 7 },
    {
      name: 'more than it reads ahead',
      keyOf: (at: number) => `{a}${at}`,
      together: 1,
      bytes: 400_000,
      perRun: 60,
    },
  ]
  for (const { name, keyOf, together, bytes, perRun } of SHAPES) {
    for (const initial of bytes === 0 ? [false, true] : [false]) {
      it(`gets each change of ${name} once${initial ? ', with initial' : ''}`, async () => {
        const prefix = `${++tests}:`
        const start = kv.watch({ prefix, initial, progress: !initial })
        let from = (await run(start.next())).value!.token
        await start.return()
        const numbers = Array.from({ length: 60 }, (_, at) => at)
        for (let at = 0; at < numbers.length; at += together) {
          const then = numbers.slice(at, at + together).map((number) => ({
            op: 'put' as const,
            key: prefix + keyOf(number),
            value: `${number}`.padEnd(bytes),
          }))
          await run(kv.transactOnce({ then }))
        }
        await cluster.time.pass(1_000)
        const seen: number[] = []
        const consume = async (): Promise<void> => {
          for await (const event of kv.watch({ prefix, initial, from })) {
            assert(event.type === 'put')
            from = event.token
            if (seen.push(Number(event.value)) % perRun === 0 || seen.length === numbers.length)
              break
          }
        }
        while (seen.length < numbers.length) await run(consume())
        assert.deepEqual(name === 'one key' ? seen : seen.sort((a, b) => a - b), numbers)
      })
    }
  }
})
