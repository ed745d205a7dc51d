import assert from 'node:assert/strict'
import sinon from 'sinon'
import { Metrics, type KeyspaceMeasures, type NodeMeasures } from '../../src/metrics/definitions.ts'

const MEASURES: NodeMeasures = {
  replicas: 1,
  leaders: 2,
  shards: 3,
  shardsWithoutLeader: 4,
  locksHeld: 5,
  outcomeBytes: 6,
  logBytes: 7,
  diskFreeBytes: 8,
  closedLagSeconds: 9,
  backupAgeSeconds: 10,
  backupProtectionRatio: 11,
}

const USERS: KeyspaceMeasures = { name: 'users', keys: 1, bytes: 2, historyBytes: 3 }

describe('metrics', () => {
  let measure: sinon.SinonStub<[], NodeMeasures>
  let keyspaces: sinon.SinonStub<[], KeyspaceMeasures[]>
  let metrics: Metrics

  beforeEach(() => {
    measure = sinon.stub<[], NodeMeasures>().returns(MEASURES)
    keyspaces = sinon.stub<[], KeyspaceMeasures[]>().returns([USERS])
    metrics = new Metrics(measure, keyspaces)
  })

  afterEach(() => metrics.close())

  it('export every measurement with a unit in its name and a help text', async () => {
    const text = await metrics.text()
    const gauges = [...text.matchAll(/^# TYPE (ringkv_[a-z_]+) gauge\n\1 (\d+)$/gm)]
    assert.deepEqual(
      gauges.map(([, , value]) => Number(value)),
      Object.values(MEASURES),
    )
    for (const [, name] of gauges) {
      assert.match(text, new RegExp(`^# HELP ${name} \\S.*\\.$`, 'm'))
    }
  })

  it('are measured at scrape time', async () => {
    sinon.assert.notCalled(measure)
    await metrics.text()
    sinon.assert.calledOnce(measure)
    measure.returns({ ...MEASURES, leaders: 77 })
    assert.match(await metrics.text(), /^ringkv_shard_leaders 77$/m)
  })

  it('cover each keyspace, and omit dropped ones', async () => {
    const text = await metrics.text()
    assert.match(text, /^ringkv_keyspace_keys\{keyspace="users"\} 1$/m)
    assert.match(text, /^ringkv_keyspace_live_bytes\{keyspace="users"\} 2$/m)
    assert.match(text, /^ringkv_keyspace_history_bytes\{keyspace="users"\} 3$/m)
    keyspaces.returns([])
    assert.doesNotMatch(await metrics.text(), /keyspace="users"/)
  })

  it('report event-loop delay without a monitor that wakes the process', async () => {
    for (const lateMs of [0, 3, 30]) metrics.recordLateness(lateMs)
    const text = await metrics.text()
    assert.match(text, /^ringkv_event_loop_late_seconds_bucket\{le="0.005"\} 2$/m)
    assert.match(text, /^ringkv_event_loop_late_seconds_count 3$/m)
    assert.match(text, /^nodejs_eventloop_lag_seconds 0.03$/m)
    assert.match(text, /^nodejs_eventloop_lag_p50_seconds 0.00(3|299)/m)
    assert.match(text, /^nodejs_eventloop_lag_max_seconds 0.0(3|299)/m)
    assert.match(text, /^nodejs_heap_size_used_bytes \d+$/m)
  })

  it('declare their content type', () => {
    assert.match(metrics.contentType, /^text\/plain; version=0\.0\.4/)
  })

  it('of two nodes in one process are independent', async () => {
    const other = new Metrics(
      () => ({ ...MEASURES, shards: 99 }),
      () => [],
    )
    assert.match(await metrics.text(), /^ringkv_map_shards 3$/m)
    assert.match(await other.text(), /^ringkv_map_shards 99$/m)
    other.close()
  })
})
