import assert from 'node:assert/strict'
import { withRetries } from '../../src/backup/cluster.ts'
import { RingKvError } from '../../src/base/errors.ts'
import type { AdminTransport } from '../../src/client/api/admin/backup-client.ts'
import { hastyRuntime } from './support.ts'

describe('a call of a backup or restore', () => {
  /** Calls through the first node, and returns the nodes that were tried. */
  async function nodesTried(...hasQuorum: boolean[]): Promise<number[]> {
    const tried: number[] = []
    const transports = hasQuorum.map((isServing, node): AdminTransport => ({
      call: () => {
        tried.push(node)
        if (isServing) return Promise.resolve({} as never)
        return Promise.reject(new RingKvError('NO_QUORUM', 'no leader'))
      },
      close: () => undefined,
    }))
    const [first] = withRetries(transports, hastyRuntime())
    await first!.call('ListBackups', {}).catch(() => undefined)
    return tried
  }

  it('moves on from a node that responds but has no quorum', async () => {
    assert.deepEqual(await nodesTried(false, true, true), [0, 1])
  })

  it('gives up quickly if no call has ever succeeded', async () => {
    assert.deepEqual(await nodesTried(false, false, false), [0, 1])
    assert.deepEqual(await nodesTried(false), [0])
  })
})
