/** The rounds of a count, which read at one timestamp while the collection changes. */
import assert from 'node:assert/strict'
import { timestamp, type Key } from '../../../../../src/base/ids.ts'
import type { OrderedRead } from '../../../../../src/shard/messages/request.ts'
import { KnownPositions, OpenCounts } from '../../../../../src/shard/reads/known-positions.ts'
import { IndexedData } from '../../../../cluster/rig/indexed-data.ts'
import { keysFrom } from '../../../../cluster/rig/ordered-data.ts'

describe('the rounds of a count', () => {
  it('find the keys as of its timestamp, and read at most twice the rows under writes', async () => {
    const rig = await IndexedData.started({ nodes: 1, settings: { initialShards: 2 } })
    const keys = keysFrom('issue:', 400)
    await rig.built('byState')
    await rig.put(keys, (rank) => ({ state: 'open', rank }))
    await rig.written()
    const at = rig.now()
    const rowsRead = (between?: (round: number) => Promise<void>): Promise<number> =>
      rig.data.rowsRead(async () => {
        const found: string[] = []
        let after: Key | undefined
        for (let round = 0; round === 0 || after !== undefined; round++) {
          await between?.(round)
          const outcome = await rig.ask(
            rig.cluster.node(1),
            'byState',
            { equals: ['"open"'], after },
            { at, limit: 20 },
          )
          assert(outcome.kind === 'read' && outcome.reply.kind === 'ordered')
          found.push(...outcome.reply.rows.map(({ key }) => key))
          after = outcome.reply.completeTo
        }
        assert.deepEqual(found, keys)
      })
    const idle = await rowsRead()
    const busy = await rowsRead(async (round) => {
      const changed = [0, 1, 2, 3, 4, 5].map((each) => keys[((round * 6 + each) * 73) % 399]!)
      await rig.delete(changed.splice(0, 1))
      await rig.put([...changed, keys[399]!, `issue:new${round}`], (each) => ({
        state: each === 0 ? 'closed' : 'open',
        rank: each * 60 + round,
      }))
      if (round % 3 > 0) await rig.written()
    })
    assert(busy <= 2 * idle, `${busy} rows under writes, and ${idle} without`)

    // Counts that are left unfinished must not mislead another.
    await rig.ask(rig.cluster.node(1), 'byState', { equals: [] }, { at, limit: 1 })
    assert.deepEqual(await rig.find('byState', 'closed', { at }), [])
    await rig.ask(rig.cluster.node(1), 'byState', { equals: ['"open"'] }, { at, limit: 1 })
    const [later, expected] = [rig.now(), rig.expected('byState', 'open')]
    await rig.delete(keys)
    assert.deepEqual(await rig.find('byState', 'open', { at: later }), expected)
  })
})

describe('what a node remembers of counts', () => {
  const add = (known: KnownPositions, key: string, bytes: number): void =>
    known.add({ token: 0, key: key as Key }, 'p'.repeat(bytes) as Key)

  it('does not claim to know a key for which it had no room', () => {
    const known = new KnownPositions()
    known.markComplete([], timestamp(1))
    for (const key of 'abc') add(known, key, 5 << 20)
    known.markComplete([], timestamp(2))
    assert.deepEqual([known.has('c' as Key), known.completeUpTo([])], [false, 1])
  })

  it('is bounded, and lost first for the oldest count', () => {
    const counts = new OpenCounts()
    const reads = [1, 2, 3].map((at) => ({ at, keysOnly: true, query: {} }) as OrderedRead)
    for (const read of reads) {
      const known = counts.take(read)!
      add(known, 'a', 3 << 20)
      counts.keep(read, known)
    }
    assert.deepEqual(
      reads.map((read) => counts.take(read)!.matches.length),
      [0, 1, 1],
    )
  })
})
