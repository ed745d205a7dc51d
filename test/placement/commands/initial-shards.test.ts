import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { versionProblem } from '../../../src/base/features.ts'
import { nodeId } from '../../../src/base/ids.ts'
import { COMMAND_GATES } from '../../../src/placement/state/version-rules.ts'
import { bootstrapCommand, machineAfter, profile } from '../sample-commands.ts'

const LABELINGS = [
  () => ({}),
  (index) => ({ host: `h${index % 3}` }),
  (index) => ({ zone: `z${index % 2}`, rack: `r${index % 4}`, host: `h${index % 8}` }),
  (index) => (index % 5 === 0 ? {} : { zone: `z${index % 4}`, host: `h${index >> 2}` }),
] satisfies ((index: number) => Record<string, string>)[]

function shardsAfter(kind, { count, labelsOf, replicas, version, isMixed }) {
  const members = Array.from({ length: count }, (_, index) => ({
    id: nodeId(index + 1),
    ...profile(7401 + index),
    labels: labelsOf(index),
    capacity: isMixed ? 1 + (index % 3) / 2 : 1,
  }))
  const lives = members.map(({ id }) => ({ node: id, boot: 0 }))
  const { view } = machineAfter([
    { ...bootstrapCommand, members, replicas, initialShards: 4 * count },
    { kind: 'set-cluster-version', to: version, software: '0.8.0', held: true, lives },
    { kind },
  ])
  return [...view.shards.descriptors()]
}

/** A hash of the shards that the command creates in clusters of many shapes. */
function digestOf(kind, version) {
  const digest = createHash('sha256')
  for (const count of [3, 8, 13, 48]) {
    for (const labelsOf of LABELINGS) {
      for (const replicas of [1, 3, 5]) {
        for (const isMixed of [false, true]) {
          const shards = shardsAfter(kind, { count, labelsOf, replicas, version, isMixed })
          digest.update(JSON.stringify(shards))
        }
      }
    }
  }
  return digest.digest('hex')
}

// A replay of the placement log computes the shards again, so these hashes must never change.
describe('the commands that create the initial shards', () => {
  it('create-initial-shards gives the shards of release 0.8.0 at every cluster version', () => {
    const withoutRule = '15c6af810f5aed41b21359495e36a41a9fa82bec422a0af84faa03cc3a8fbaf3'
    const withRule = 'e3bfc3e70a56fe095367d55dfae3b59e8a966b46efc868135db7c26f0a5c9039'
    assert.deepEqual(
      [4, 8, 9].map((version) => digestOf('create-initial-shards', version)),
      [withoutRule, withRule, withRule],
    )
  })

  it('create-initial-copysets gives the shards of release 0.9.0', () => {
    const recorded = '84dc32406376461355988db93b218b7b8a13a63572efe2ce43ea0118329d5067'
    assert.equal(digestOf('create-initial-copysets', 9), recorded)
  })

  it('create-initial-copysets is not logged below cluster version 9', () => {
    assert.match(
      versionProblem({ clusterVersion: { number: 8 } }, COMMAND_GATES['create-initial-copysets'])!,
      /requires cluster version 9/,
    )
    assert.equal(
      versionProblem({ clusterVersion: { number: 9 } }, COMMAND_GATES['create-initial-copysets']),
      undefined,
    )
  })
})
