import assert from 'node:assert/strict'
import { nodeId } from '../../../../src/base/ids.ts'
import { Bootstrapper } from '../../../../src/server/control/membership/bootstrapper.ts'
import { FakeTime } from '../../../client/fake-time.ts'

describe('an initial member with an empty directory', () => {
  /** What it concludes if the others know these directories under its id. */
  async function conclusions(...known: string[]): Promise<string[]> {
    const time = new FakeTime()
    const events: string[] = []
    const bootstrapper = new Bootstrapper({
      identity: 'own',
      others: known.map((_, at) => nodeId(at + 2)),
      scheduler: time,
      query: (member) => Promise.resolve({ identity: known[member - 2]!, certain: true }),
      onForeignDirectory: () => void events.push('rejected'),
      onConfirmed: () => void events.push('may vote'),
      onWaiting: () => undefined,
    })
    bootstrapper.start()
    await time.pass(1000)
    bootstrapper.close()
    return events
  }

  it('may vote if no other member knows another directory', async () => {
    assert.deepEqual(await conclusions('', 'own'), ['may vote'])
  })

  it('is rejected if one of them does, without waiting for placement to notice', async () => {
    assert.deepEqual(await conclusions('', 'earlier'), ['rejected'])
  })
})
