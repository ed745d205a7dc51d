import assert from 'node:assert/strict'
import { MalformedBytes } from '../../../src/base/bytes.ts'
import { decodeDelta, encodeDelta } from '../../../src/placement/map/delta-codec.ts'
import { PlacementMachine } from '../../../src/placement/machine.ts'
import { started } from '../sample-commands.ts'

type Damage = Readonly<Record<string, unknown>>

describe('a placement delta or snapshot', () => {
  const delta = started().view.toDelta()
  const [descriptor] = delta.descriptors

  const damages: Readonly<Record<string, Damage>> = {
    'without a version': { version: null },
    'with a list that is not an array': { nodes: {} },
    'with a node that has no address': { nodes: [{ ...delta.nodes[0], addresses: 7 }] },
    'with a shard that owns nothing': {
      descriptors: [{ ...descriptor, range: { start: 5, end: 5 } }],
    },
    'with a replica on no node': { descriptors: [{ ...descriptor, replicas: [{ replica: 1 }] }] },
    'with settings that are not numbers': { settings: { keyBytes: 'many' } },
    'with an empty placement group': { placement: { ...delta.placement, replicas: [] } },
  }
  for (const [what, damage] of Object.entries(damages)) {
    it(`${what} is rejected as a whole`, () => {
      const damaged = { ...delta, ...damage }
      assert.throws(() => decodeDelta(encodeDelta(damaged)), MalformedBytes)
      const snapshot = JSON.parse(started().toSnapshot().toString()) as object
      const bytes = Buffer.from(JSON.stringify({ ...snapshot, view: damaged }))
      assert.throws(() => PlacementMachine.fromSnapshot(bytes), MalformedBytes)
    })
  }

  it('without the list of operators is rejected', () => {
    const snapshot = JSON.parse(started().toSnapshot().toString()) as object
    const bytes = Buffer.from(JSON.stringify({ ...snapshot, operators: undefined }))
    assert.throws(() => PlacementMachine.fromSnapshot(bytes), MalformedBytes)
  })

  it('is accepted as it was written', () => {
    assert.equal(decodeDelta(encodeDelta(delta)).version, delta.version)
  })
})
