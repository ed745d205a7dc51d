import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import {
  loadOperations,
  medianRoundTrips,
  OPERATION_NAMES,
  ROUND_TRIPS_MAX,
  startOtherPuts,
  type Condition,
  type Link,
  type Operation,
  type OperationName,
} from '../rig/round-trips.ts'

const SHARDS = 12
const ROUND_TRIP_MS = 80
const SAMPLES = 11

describe('the median latency in network round trips', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let link: Link
  let operations: Record<OperationName, Operation>

  before(async () => {
    const settings = { initialShards: SHARDS, logFileSize: 2 ** 24, logMax: 2 ** 28 }
    // The limits must hold for requests that cross nodes.
    cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true, settings })
    const { time, network } = cluster
    link = {
      roundTripMs: ROUND_TRIP_MS,
      random: new SeededRandom(1),
      nowMs: () => time.nowMs,
      pause: (ms) => new Promise<void>((resolve) => time.after(ms, resolve)),
    }
    network.latencyMs = () => ROUND_TRIP_MS / 2
    for (const node of cluster.all) node.hasIdleProcessor = true
    sdk = new RigSdk(cluster)
    operations = await cluster.waitFor(loadOperations(await sdk.connect('measured'), link.random))
  })

  function checkAll(condition: Condition): void {
    for (const name of OPERATION_NAMES) {
      const limit = ROUND_TRIPS_MAX[name][condition]
      it(`is at most ${limit} for a ${name}`, async () => {
        const median = medianRoundTrips(link, operations[name], condition, SAMPLES)
        const trips = await cluster.waitFor(median)
        assert(trips >= 1 && trips <= limit, `${trips.toFixed(2)} round trips`)
      })
    }
  }

  describe('on a quiet cluster', () => checkAll('quiet'))

  describe('beside puts of other keys', () => {
    let stop: () => Promise<void>

    before(async () => {
      const other = await sdk.connect('other')
      stop = startOtherPuts(link, SHARDS, (key) => other.put(key, 'value'))
      await cluster.time.pass(1_000)
    })

    after(() => cluster.waitFor(stop()))

    checkAll('busy')
  })
})
