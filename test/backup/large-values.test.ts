import assert from 'node:assert/strict'
import { BackupRig } from './backup-rig.ts'

const MIB = 2 ** 20

describe('a backup of a list that has outgrown a request', () => {
  it('fails and names the key, and succeeds once the key is deleted', async () => {
    const rig = await BackupRig.start({ nodes: 1, settings: { initialShards: 1 } })
    const changes = { valueBytes: 32 * MIB, transactionBytes: 64 * MIB }
    const { placement } = rig.cluster.node(1).node.membership
    await rig.wait(placement.propose({ kind: 'set-settings', changes }))
    await rig.fill('default', 3)
    await rig.wait(rig.kvctl().create())
    for (let half = 0; half < 2; half++)
      await rig.wait(rig.client.listAppend('huge', [new Uint8Array(8 * MIB)]))
    await assert.rejects(rig.wait(rig.kvctl().increment()), {
      code: 'VALUE_TOO_LARGE',
      message: /key "huge" has \d+ bytes/,
    })
    await rig.wait(rig.client.delete('huge'))
    await rig.wait(rig.kvctl().increment())
    assert.deepEqual(await rig.restored('default'), await rig.contents('default'))
  })
})
