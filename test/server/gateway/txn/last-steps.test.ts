/** Which shard a gateway lets go last, and what it sends there. */
import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE, keyOfText, timestamp } from '../../../../src/base/ids.ts'
import { ContendedKeys } from '../../../../src/server/gateway/shared/contended-keys.ts'
import { ShardCaller } from '../../../../src/server/gateway/shared/shard-caller.ts'
import { commitOrderOf } from '../../../../src/server/gateway/txn/commit-order.ts'
import { lastPrepareOf } from '../../../../src/server/gateway/txn/last-prepare.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'

const refOf = (key: string) => ({ keyspace: DEFAULT_KEYSPACE, key: keyOfText(key) })
const refsOf = (keys = '') => keys.split('').map(refOf)
const namesOf = (refs: readonly { key: string }[]) => refs.map(({ key }) => key).join('')

/**
 * Each letter is a key, and each fragment `reads/writes`. Shared turns are in upper case.
 * @param heats those of the contended keys
 */
function orderOf(shards: string[], heats: Record<string, number>, conditions = '', gets = '') {
  const fragments = shards.map((shard) => {
    const [reads, writes] = shard.split('/').map(refsOf)
    return { reads, writes }
  })
  const operations = refsOf(gets).map((ref) => ({ op: 'get', ...ref }))
  const plan = { fragments, operations } as never
  const order = commitOrderOf(
    { use: ({ key }) => heats[key] ?? 0 },
    plan,
    refsOf(conditions) as never,
  )
  if (order === undefined) return undefined
  const { index: last, compares = [], reads = [] } = order.last ?? {}
  const turns = order.turns.map(({ key, mode }) => (mode === 'write' ? key.toUpperCase() : key))
  return { last, compares: namesOf(compares), reads: namesOf(reads), turns: turns.join('') }
}

describe('the order of a commit', () => {
  const PLAIN = { compares: '', reads: '', turns: '' }

  it('is parallel without a contended key, or if that is validated by its version', () => {
    assert.equal(orderOf(['/a', '/b'], {}), undefined)
    assert.equal(orderOf(['a/a', '/b'], { a: 9 }), undefined)
  })

  it('ends with the only hot shard or a far hotter one, and takes turns if there are several', () => {
    assert.deepEqual(orderOf(['/a', '/b', '/c'], { a: 9 }), { ...PLAIN, last: 0 })
    assert.deepEqual(orderOf(['/a', '/bc'], { a: 9, b: 1 }), { ...PLAIN, last: 0, turns: 'Ab' })
    assert.deepEqual(orderOf(['/a', '/b'], { a: 9, b: 7 }), {
      ...PLAIN,
      last: undefined,
      turns: 'ab',
    })
  })

  it('ends with the shard of a contended condition, which evaluates all conditions', () => {
    const expected = { last: 0, compares: 'ac', reads: '', turns: 'Ab' }
    assert.deepEqual(orderOf(['ac/', '/b'], { a: 1, b: 9 }, 'ac'), expected)
  })

  it('keeps the version of a compared key that the branch also gets', () => {
    const expected = { ...PLAIN, last: 0, compares: 'ac', reads: 'c' }
    assert.deepEqual(orderOf(['ac/a', '/b'], { a: 9 }, 'ac', 'c'), expected)
  })

  it('keeps the versions of conditions that span shards', () => {
    assert.deepEqual(orderOf(['c/a', 'b/'], { a: 9 }, 'cb'), { ...PLAIN, last: 0, reads: 'c' })
  })
})

describe('the contended keys of a gateway', () => {
  it('keep one that is marked again, among any number of others', () => {
    const keys = new ContendedKeys({ monotonicMs: () => 0 })
    for (let round = 0; round < 10; round++) {
      keys.mark([refOf('hot')])
      keys.mark(Array.from({ length: 5000 }, (_, i) => refOf(`${round}-${i}`)))
      assert(keys.has(refOf('hot')))
    }
    assert.deepEqual([keys.has(refOf('0-0')), keys.has(refOf('9-0'))], [false, true])
  })
})

describe('a last step with conditions, after a final rejection of `b`', () => {
  let cluster: RigCluster
  const put = (key: string, value: string) => cluster.waitFor(cluster.client(1).put(key, value))

  /** Whether it leaves the condition `a = open` unvalidated. */
  async function trustsConditions(at: number | undefined): Promise<boolean> {
    const { context } = cluster.node(1).node.requests.gateway as never
    const call = new ShardCaller(context, cluster.node(1).time.monotonicMs() + 1000)
    const value = { type: 'string', value: 'open' }
    const order = { compares: [{ kind: 'value', ...refOf('a'), relation: '=', value }], reads: [] }
    const plan = { succeeded: true, fragments: [{}, { reads: [], writes: refsOf('b') }] }
    const abortRecord = { code: 'OVERFLOW', message: '' } as const
    const step = { after: timestamp(0), leastExpiry: timestamp(0), abortRecord }
    const rejections = new Map([[1, { at, rejection: { conflicts: [] } }]])
    const plain = { reads: refsOf('a') }
    const built = lastPrepareOf(
      call,
      plan as never,
      order as never,
      plain as never,
      step,
      rejections as never,
    )
    const { reads, last } = await cluster.waitFor(Promise.resolve(built))
    const isTrusted = reads.length === 0
    assert.deepEqual(last, { ...step, compares: isTrusted ? order.compares : [] })
    return isTrusted
  }

  it('validates their versions, unless they hold at a moment when the rejection does', async () => {
    cluster = await RigCluster.started({ nodes: 1 })
    const rejectedAt = await put('b', 'rejects')
    await put('a', 'open')
    assert.equal(await trustsConditions(rejectedAt), true)
    assert.equal(await trustsConditions(undefined), false)
    await put('a', 'closed')
    assert.equal(await trustsConditions(rejectedAt), false)
    await put('b', 'accepts')
    await put('a', 'open')
    assert.equal(await trustsConditions(rejectedAt), false)
    cluster.assertHealthy()
  })
})
