/** Which large values an entry keeps in memory, and the limits on those that it rewrites. */
import assert from 'node:assert/strict'
import { keyOfText, timestamp, type Key } from '../../src/base/ids.ts'
import { tokenOf } from '../../src/model/token.ts'
import { APPLY_LIMITS } from '../../src/shard/evaluation/apply-limits.ts'
import { decodeBatch } from '../../src/shard/entries/command-codec.ts'
import type {
  Command,
  TransactOperation,
  WriteOperation,
} from '../../src/shard/messages/command.ts'
import { encodeCommandReply } from '../../src/shard/messages/reply-codec.ts'
import { chunksOf } from '../../src/versions/types/list-chunks.ts'
import type { Value } from '../../src/versions/value.ts'
import { JoinedReplica } from './joined-replica.ts'
import { assertPointersMatch } from './pointers.ts'
import * as shard from './replica.ts'

const { KEYSPACE, kindOf } = shard
const MIB = 1 << 20
const MILLION = 1_000_000
const RULES = { ...shard.RULES, partition: { kind: 'all' } } as const
const NO_KEY = '' as Key
const RANGE = {
  keyspace: KEYSPACE,
  token: tokenOf(KEYSPACE, keyOfText('a'), RULES.partition),
  start: NO_KEY,
  end: NO_KEY,
}

const bytes = (size: number): Value => ({ type: 'bytes', value: Buffer.alloc(size, 1) })
const list = (size: number): Value => ({
  type: 'list',
  value: Array.from({ length: size / 2000 }, () => shard.text('e'.repeat(1997))),
})
const names = (count: number): string[] => Array.from({ length: count }, (_, i) => `k${i}`)
const place = (name: string) => ({ keyspace: KEYSPACE, key: keyOfText(name) })
const elements = chunksOf({ type: 'list', value: [shard.text('new')] })
const append = (name: string): WriteOperation => ({ op: 'append', ...place(name), elements })
const quietAppend = (name: string) => ({ ...append(name), omitValue: true }) as WriteOperation

for (const format of [shard.bare(65_536), shard.outlined(2048)])
  describe(`large stored values at apply, ${format.hasOutlines ? 'with' : 'without'} outlines in head rows`, () => {
    let log: shard.TestShard
    let replica: JoinedReplica
    let sequence: number
    /** The most bytes that the cache and the entry have held together. */
    let peakBytes: number

    beforeEach(() => {
      log = new shard.TestShard()
      const limits = { valueBytes: MIB, transactionOperations: 1024, transactionBytes: 8 * MIB }
      log.batchFields = { limits: { ...shard.LIMITS, ...limits }, keyspaces: [RULES] }
      replica = new JoinedReplica(0, format)
      replica.limits = { ...APPLY_LIMITS, keptBytes: MIB }
      replica.onStep = () => {
        const { heldBytes, internals } = replica.machine
        peakBytes = Math.max(peakBytes, heldBytes, internals.heads.usedBytes)
      }
      sequence = peakBytes = 0
    })

    const identity = () => ({ id: shard.operationId(++sequence), lowWater: 0, author: '' })
    const single = (write: WriteOperation): Command => ({ kind: 'write', ...identity(), write })
    const run = (...commands: Command[]) => replica.apply(decodeBatch(log.entry(...commands)))

    function transact(then: readonly TransactOperation[], parts = {}): Command {
      const nothing = { reads: [], ranges: [], compares: [], otherwise: [] }
      return { kind: 'transact', ...identity(), ...nothing, then, ...parts }
    }

    /** Returns the timestamps of the versions. */
    async function store(keys: readonly string[], value: Value): Promise<number[]> {
      const written = []
      for (const name of keys) {
        await run(single(shard.put(name, value)))
        written.push(replica.machine.lastTimestamp)
        await replica.flush()
      }
      peakBytes = 0
      return written
    }

    for (const size of [50_000, 500_000]) {
      const keys = names((10 * MILLION) / size)
      const readSet = (written: number[]) =>
        keys.map((name, i) => shard.readCheck(name, written[i]!, log.now))
      const ways: Record<string, (written: number[]) => Command[]> = {
        deletes: () => [transact(keys.map((name) => shard.remove(name)))],
        'single overwrites': () => keys.map((name) => single(shard.put(name, 'small'))),
        conditions: () => [
          transact([], { compares: keys.map((name) => ({ ...place(name), kind: 'exists' })) }),
        ],
        'conditions on values': () => {
          const differs = { kind: 'value', relation: '>', value: bytes(1) }
          return [transact([], { compares: keys.map((name) => ({ ...place(name), ...differs })) })]
        },
        reads: (written) => [transact([], { reads: readSet(written) })],
        'a range': (written) => [
          transact([], { ranges: [{ ...RANGE, readAt: log.now, rows: readSet(written) }] }),
        ],
        'a range delete': () => [
          { kind: 'delete-range', ...identity(), ...RANGE, partition: NO_KEY },
        ],
      }
      for (const [way, commandsOf] of Object.entries(ways)) {
        it(`keeps few of 10 MB in values of ${size} bytes for ${way}`, async () => {
          const written = await store(keys, bytes(size))
          const replies = await run(...commandsOf(written))
          assert.match(replies.map(kindOf).join(), /^(transacted|range-deleted|(written,?)+)$/)
          assert(peakBytes < 3 * MIB, `${peakBytes} bytes were held`)
          const staged = await replica.flush()
          assert(staged < 2 * MIB, `the batch has ${staged} bytes`)
          const last = await replica.rowAt(keyOfText(keys.at(-1)!), written.at(-1)!, RULES)
          assert.deepEqual(last.value, bytes(size))
          assertPointersMatch(await replica.rowsOf('heads', 'history', 'large'))
        })
      }
    }

    /** Stores a value in its head row, before the replica takes up the format. */
    async function storeInline(): Promise<number[]> {
      replica = new JoinedReplica(0, shard.bare(65_536))
      const written = await store(['a'], bytes(50_000))
      replica.machine.storeLargeAs(format)
      return written
    }

    it('makes a read of a stranded outline wait for its batch', async () => {
      const [at] = await storeInline()
      replica.limits = { ...APPLY_LIMITS, keptBytes: 0 }
      await run(single(shard.remove('a')))
      const read = {
        kind: 'get',
        keyspace: KEYSPACE,
        keys: [keyOfText('a')],
        at: timestamp(at!),
      } as const
      await replica.beginWrite()
      assert.deepEqual(replica.machine.getAt(read, RULES), { kind: 'unwritten' })
      assert.equal(replica.machine.isScannable, false)
      await replica.finishWrite()
      assert.equal(replica.machine.isScannable, true)
    })

    it('removes the copy of a head that a crash before its batch has left', async () => {
      await storeInline()
      const entry = log.entry(single(shard.remove('a')))
      replica.limits = { ...APPLY_LIMITS, keptBytes: 0 }
      await replica.apply(decodeBatch(entry))
      await replica.crashBeforeBatch()
      assert.equal((await replica.rowsOf('large')).length, 1)
      replica.limits = APPLY_LIMITS
      await replica.apply(decodeBatch(entry))
      await replica.flush()
      assertPointersMatch(await replica.rowsOf('heads', 'history', 'large'))
    })

    it('writes the values of a large transaction ahead of its batch, and survives a crash', async () => {
      await store(names(12), list(MILLION))
      const entries = [1, 2].map(() => log.entry(transact(names(12).map(quietAppend))))
      await replica.apply(decodeBatch(entries[0]!))
      await replica.crashBeforeBatch()
      assert.equal((await replica.rowsOf('large')).length, 12 + 8)
      for (const entry of entries) await replica.apply(decodeBatch(entry))
      const staged = await replica.flush()
      assert(staged < 5 * MILLION, `the batch has ${staged} bytes`)
      assertPointersMatch(await replica.rowsOf('heads', 'history', 'large'))
      const { value } = await replica.rowAt(keyOfText('k11'), log.now, RULES)
      assert.equal(value?.type === 'list' && value.value.length, 502)
    })

    it('stores a large prepare record in parts, and loads it whole', async () => {
      await store(names(6), list(MILLION))
      const { id } = identity()
      const [vote] = await run(shard.prepare(id, [append('k0'), ...names(6).map(append)]))
      const staged = await replica.flush()
      assert(staged < 10_000, `the batch has ${staged} bytes`)
      assert.equal((await replica.rowsOf('prepared')).length, 1 + 6 + 1)
      await replica.restart()
      const [again] = await run(shard.resolve(id))
      assert(encodeCommandReply(again!).equals(encodeCommandReply(vote!)))
      await run(shard.commit(id, shard.prepareTimestampOf(vote)))
      await replica.flush()
      assert.deepEqual(await replica.rowsOf('prepared'), [])
      const { value } = await replica.rowAt(keyOfText('k0'), log.now, RULES)
      assert.equal(value?.type === 'list' && value.value.length, 502)
    })

    for (const ends of [true, false]) {
      it(`leaves no part from before a crash if the replay ${ends ? 'ends' : 'keeps'} the transaction`, async () => {
        await store(names(2), list(MILLION))
        const { id } = identity()
        const entry = log.entry(shard.prepare(id, names(2).map(quietAppend)))
        await replica.apply(decodeBatch(entry))
        await replica.crashBeforeBatch()
        assert.equal((await replica.rowsOf('prepared')).length, 2)
        await replica.apply(decodeBatch(entry))
        if (ends) await run(shard.abort(id))
        await replica.restart()
        assert.equal((await replica.rowsOf('prepared')).length, ends ? 0 : 3)
        assert.equal([...replica.machine.preparedRecords()].length, ends ? 0 : 1)
      })
    }

    it('keeps only its share of a response in a vote', async () => {
      await store(['a'], list(MILLION))
      const [vote] = await run(
        shard.prepare(identity().id, Array<WriteOperation>(30).fill(append('a'))),
      )
      assert(vote?.kind === 'participant' && vote.response.kind === 'prepared')
      assert.equal(vote.response.results.filter(({ value }) => value !== undefined).length, 8)
    })

    it('returns one copy of a value that a transaction reads several times', async () => {
      await store(names(5), list(MILLION))
      const gets = names(5).map((name) => ({ op: 'get', ...place(name) }) as const)
      const [reply] = await run(transact([...gets, ...gets, ...gets]))
      assert(reply?.kind === 'transacted')
      assert.equal(reply.results.length, 15)
      assert.equal(new Set(reply.results.map(({ value }) => value)).size, 5)
    })

    it('loads no value a second time for a conditional write that cannot merge', async () => {
      const keys = names(8)
      await store(keys, list(MILLION))
      const deletes = []
      for (const name of keys) {
        const { context } = await replica.rowAt(keyOfText(name), log.now, RULES)
        deletes.push({ ...shard.remove(name), context })
      }
      let loads = 0
      replica.onStep = ({ kind }) => {
        if (kind === 'needs' && replica.machine.isMidEntry) loads++
      }
      await replica.restart()
      const [refusal] = await run(
        transact(keys.map((name) => shard.put(name, 'new', { ifAbsent: true }))),
      )
      assert(refusal?.kind === 'rejected')
      const { theirs } = refusal.rejection.conflicts.at(-1)!.conflict
      assert.deepEqual([theirs?.value?.value, theirs?.truncated], [list(4000).value, true])
      assert.equal(kindOf((await run(transact(deletes)))[0]), 'transacted')
      assert.equal(loads, 0)
    })

    it('loads each merge base once for writes that the policy abort rejects, and explains them alike', async () => {
      const keys = names(4)
      await store(keys, list(MILLION))
      const puts: WriteOperation[] = []
      for (const name of keys) {
        const { context } = await replica.rowAt(keyOfText(name), log.now, RULES)
        puts.push(shard.put(name, 'new', { context, policy: 'abort' }))
      }
      await store(keys, bytes(MILLION))
      // The second get loads a head, which must not stand in for the excerpt of its base.
      const gets = keys.slice(0, 2).map((name) => ({ op: 'get', ...place(name) }) as const)
      const sidesOf = async () => {
        await replica.restart()
        const [refusal] = await run(transact([...gets, ...puts, ...puts, ...puts]))
        assert(refusal?.kind === 'rejected')
        return refusal.rejection.conflicts.map(({ conflict: { base, theirs } }) => [base, theirs])
      }
      let loads = 0
      replica.onStep = ({ kind }) => {
        if (kind === 'needs' && replica.machine.isMidEntry) loads++
      }
      const explained = await sidesOf()
      assert(loads > 0 && loads <= keys.length + 1, `${loads} loads`)
      replica.limits = { ...APPLY_LIMITS, keptBytes: Infinity }
      assert.deepEqual(explained, await sidesOf())
    })

    it('loads each expired value once for repeated deletes, and explains them alike', async () => {
      const keys = names(4)
      const deletes: WriteOperation[] = []
      for (const name of keys) {
        await run(single(shard.put(name, list(MILLION), { ttlMicros: 1000 })))
        const { context } = await replica.rowAt(keyOfText(name), log.now, RULES)
        deletes.push({ ...shard.remove(name), context } as WriteOperation)
      }
      log.now += 2000
      let loads = 0
      replica.onStep = ({ kind }) => {
        if (kind === 'needs' && replica.machine.isMidEntry) loads++
      }
      const replyTo = async (policy: 'abort' | 'auto') => {
        await replica.restart()
        loads = 0
        const once = deletes.map((each) => ({ ...each, policy }))
        const [reply] = await run(transact([...once, ...once, ...once]))
        // A value in a head row is fetched before the entry.
        assert.equal(loads, format.hasOutlines ? keys.length : 0)
        return reply
      }
      const refusal = await replyTo('abort')
      assert(refusal?.kind === 'rejected')
      assert.deepEqual(
        refusal.rejection.conflicts.map(({ conflict: { base } }) => [
          base?.value?.value,
          base?.truncated,
        ]),
        Array(3 * keys.length).fill([list(4000).value, true]),
      )
      assert.equal(kindOf(await replyTo('auto')), 'transacted')
    })

    /** Deletes that are based on a list of 1 MB, which `stored` has replaced since. */
    async function outdatedDeletes(count: number, stored: Value): Promise<WriteOperation[]> {
      await store(names(count), list(MILLION))
      const deletes: WriteOperation[] = []
      for (const name of names(count)) {
        const { context } = await replica.rowAt(keyOfText(name), log.now, RULES)
        deletes.push({ ...shard.remove(name), context } as WriteOperation)
      }
      await store(names(count), stored)
      return deletes
    }

    it('defers small conditional writes once an entry has read 8 and 4 more MiB of merge bases', async () => {
      const deletes = await outdatedDeletes(15, bytes(10))
      const kinds = async () =>
        (await run(...[...deletes, shard.remove('x')].map(single))).map(kindOf)
      assert.deepEqual((await kinds()).slice(13), ['CONFLICT', 'deferred', 'written'])
      log.batchFields = { ...log.batchFields, evaluationVersion: 9 }
      assert.deepEqual((await kinds()).slice(8, 10), ['CONFLICT', 'deferred'])
      log.batchFields = { ...log.batchFields, evaluationVersion: 8 }
      assert.deepEqual((await kinds()).slice(13), ['CONFLICT', 'CONFLICT', 'written'])
    })

    it('applies commands on small values behind 8 MiB of rewrites', async () => {
      await store(names(10), list(MILLION))
      const kinds = async (name: string) => {
        const small = [shard.put(name, 'v', { ifAbsent: true }), quietAppend(`${name}-list`)]
        const large = shard.put(`${name}-large`, bytes(5_000), { ifAbsent: true })
        const writes = [...names(10).map(quietAppend), ...small, large]
        return (await run(...writes.map(single))).map(kindOf).slice(9)
      }
      assert.deepEqual(await kinds('a'), ['deferred', 'written', 'written', 'deferred'])
      log.batchFields = { ...log.batchFields, evaluationVersion: 9 }
      assert.deepEqual(await kinds('b'), ['deferred', 'deferred', 'deferred', 'deferred'])
    })

    it('looks for no more conflicts once their merge bases exceed the limit', async () => {
      const deletes = await outdatedDeletes(36, bytes(10))
      const conflicts = async () => {
        const [refusal] = await run(transact(deletes))
        assert(refusal?.kind === 'rejected')
        return refusal.rejection.conflicts.length
      }
      assert.equal(await conflicts(), 34)
      log.batchFields = { ...log.batchFields, evaluationVersion: 8 }
      assert.equal(await conflicts(), 36)
    })

    it('evaluates every write of a transaction without a conflict, whatever its merge bases', async () => {
      const [reply] = await run(transact(await outdatedDeletes(36, list(MILLION))))
      assert(reply?.kind === 'transacted')
      assert.equal(reply.results.length, 36)
    })

    it('counts a large prepare record of an earlier release as pending for the next batch', async () => {
      await store(names(6), list(MILLION))
      log.batchFields = { ...log.batchFields, evaluationVersion: 8 }
      await run(shard.prepare(identity().id, names(6).map(quietAppend)))
      assert(replica.machine.pendingBytes > 5 * MILLION, `${replica.machine.pendingBytes} bytes`)
    })

    it('rejects a transaction above the limit of its entry before it loads a value', async () => {
      await store(names(36), list(MILLION))
      const appends = (count: number): Command => transact(names(count).map(quietAppend))
      assert.equal(kindOf((await run(appends(34)))[0]), 'TXN_TOO_LARGE')
      assert.equal(replica.machine.pendingRows, 0)
      assert(peakBytes < 3 * MIB, `${peakBytes} bytes were held`)
      assert.equal(kindOf((await run(appends(33)))[0]), 'transacted')
      log.batchFields = { ...log.batchFields, rewriteBytes: 64 * MIB }
      assert.equal(kindOf((await run(appends(36)))[0]), 'transacted')
      log.batchFields = { ...log.batchFields, rewriteBytes: 0, evaluationVersion: 8 }
      assert.equal(kindOf((await run(appends(36)))[0]), 'transacted')
    })

    it('counts a list or a document once, and bounds the parsed bytes', async () => {
      await store(['list'], list(MILLION))
      await store(['doc'], { type: 'json', value: `{"body":"${'b'.repeat(MILLION)}"}` })
      const patch = {
        op: 'mergePatch',
        ...place('doc'),
        patch: { type: 'json', value: '{"a":1}' },
      } as const
      const repeated = async (count: number, operation: WriteOperation) =>
        kindOf((await run(transact(Array<WriteOperation>(count).fill(operation))))[0])
      assert.equal(await repeated(100, append('list')), 'transacted')
      assert.equal(await repeated(34, patch), 'transacted')
      assert.equal(await repeated(101, patch), 'TXN_TOO_LARGE')
      log.batchFields = { ...log.batchFields, evaluationVersion: 9 }
      assert.equal(await repeated(33, patch), 'transacted')
      assert.equal(await repeated(34, patch), 'TXN_TOO_LARGE')
    })

    it('returns no results if they exceed the limit', async () => {
      await store(names(34), bytes(MILLION))
      const [reply] = await run(transact(names(34).map((name) => ({ op: 'get', ...place(name) }))))
      assert(reply?.kind === 'transacted')
      assert.deepEqual(reply.results, [])
    })

    it('defers edits once an entry has rewritten 8 MiB, but not further edits of one list', async () => {
      await store(names(12), list(MILLION))
      const kinds = async (keys: readonly string[]) =>
        (
          await run(...keys.map((name) => single(quietAppend(name))), single(shard.remove('x')))
        ).map(kindOf)
      const times = (count: number, text: string): string[] => Array<string>(count).fill(text)
      assert.deepEqual(await kinds(names(12)), [
        ...times(9, 'written'),
        ...times(3, 'deferred'),
        'written',
      ])
      assert.deepEqual(await kinds(times(20, 'k0')), times(21, 'written'))
      log.batchFields = { ...log.batchFields, evaluationVersion: 8 }
      assert.deepEqual(await kinds(names(12)), times(13, 'written'))
    })
  })
