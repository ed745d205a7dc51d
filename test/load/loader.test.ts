import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { RingKvError } from '../../src/base/errors.ts'
import { timestamp } from '../../src/base/ids.ts'
import { outcomeUnknown, type UnresolvedOperation } from '../../src/client/wire/errors.ts'
import { lineRecords } from '../../src/load/json-records.ts'
import { Loader, type LoaderOptions } from '../../src/load/loader.ts'
import { renderProgress } from '../../src/cli/kvctl/output/progress.ts'

interface Put {
  readonly key: string
  readonly value: unknown
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

/** A target whose puts complete under the test's control. */
class Target {
  readonly puts: Put[] = []

  /** The outcomes of in-doubt operations; a missing entry means unknown. */
  readonly outcomes = new Map<number, string>()

  put(key: string | Uint8Array, value: unknown): Promise<unknown> {
    return new Promise<void>((resolve, reject) => {
      this.puts.push({ key: key as string, value, resolve, reject })
    })
  }

  resolve({ id }: UnresolvedOperation): Promise<{ outcome: string }> {
    const outcome = this.outcomes.get(id.sequence)
    if (outcome === undefined) return Promise.reject(new RingKvError('NO_QUORUM', 'no leader'))
    return Promise.resolve({ outcome })
  }

  get values(): unknown[] {
    return this.puts.map(({ value }) => value)
  }
}

function linesOf(lines: readonly string[]) {
  return lineRecords(Readable.from([lines.join('\n')]), {})
}

const rowOf = (key: string, value: string): string => JSON.stringify({ key, value })
const row = (key: string): string => rowOf(key, 'v')

/** The error for put number `sequence` whose response was lost. */
function lost(sequence: number): Error {
  const id = { client: 'ab', sequence, expiry: timestamp(9) }
  return outcomeUnknown({ id, keys: [{ keyspace: '', key: Buffer.from('k') }] }, 'lost')
}
const flush = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

function make(skip = 0, options: Partial<LoaderOptions> = {}) {
  const target = new Target()
  const bad: number[] = []
  const loader = new Loader(target, skip, {
    inFlight: 3,
    errorsMax: 2,
    now: () => Date.parse('2030-01-01') * 1000,
    onBadLine: (line) => bad.push(line),
    ...options,
  })
  return { target, loader, bad }
}

describe('kvctl load', () => {
  it('retries a row that was rejected with OVERLOADED', async () => {
    const { target, loader, bad } = make()
    const run = loader.run(linesOf([row('a')]))
    await flush()
    target.puts[0]!.reject(new RingKvError('OVERLOADED', 'too much to do'))
    while (target.puts.length < 2) await flush()
    target.puts[1]!.resolve()
    await run
    assert.deepEqual([loader.counts.stored, loader.doneThrough, bad], [1, 1, []])
  })

  it('keeps exactly the configured number of puts in flight', async () => {
    const { target, loader } = make()
    const run = loader.run(linesOf(['a', 'b', 'c', 'd', 'e'].map(row)))
    await flush()
    assert.equal(target.puts.length, 3)
    target.puts[1]!.resolve()
    await flush()
    assert.equal(target.puts.length, 4)
    for (let i = 0; i < 5; i++) {
      await flush()
      target.puts[i]!.resolve()
    }
    await run
    assert.deepEqual(loader.counts.stored, 5)
    assert.equal(loader.doneThrough, 5)
  })

  it('tracks the last contiguous stored line when responses arrive out of order', async () => {
    const { target, loader } = make()
    const run = loader.run(linesOf(['a', 'b', 'c'].map(row)))
    await flush()
    target.puts[2]!.resolve()
    await flush()
    assert.equal(loader.doneThrough, 0)
    target.puts[0]!.resolve()
    await flush()
    assert.equal(loader.doneThrough, 1)
    target.puts[1]!.resolve()
    await run
    assert.equal(loader.doneThrough, 3)
  })

  it('resumes after the lines that are already stored', async () => {
    const { target, loader } = make(2)
    const run = loader.run(linesOf(['a', 'b', 'c'].map(row)))
    await flush()
    assert.deepEqual(
      target.puts.map(({ key }) => key),
      ['c'],
    )
    target.puts[0]!.resolve()
    await run
    assert.equal(loader.doneThrough, 3)
  })

  it('reports invalid lines by number and skips them', async () => {
    const { target, loader, bad } = make()
    const run = loader.run(linesOf(['', 'nonsense', row('a'), '{"key":""}', row('b')]))
    await flush()
    for (const put of target.puts) put.resolve()
    await run
    assert.deepEqual(bad, [2, 4])
    assert.equal(loader.counts.stored, 2)
    assert.equal(loader.doneThrough, 5)
  })

  it('skips rows that the cluster rejects individually', async () => {
    const { target, loader, bad } = make()
    const run = loader.run(linesOf([row('a'), row('b')]))
    await flush()
    target.puts[0]!.reject(new RingKvError('VALUE_TOO_LARGE', 'too large'))
    target.puts[1]!.resolve()
    await run
    assert.deepEqual(bad, [1])
    assert.equal(loader.counts.stored, 1)
  })

  it('fails with the line number and exit code when the cluster is unreachable', async () => {
    const { target, loader } = make()
    const run = loader.run(linesOf(['a', 'b', 'c', 'd', 'e', 'f'].map(row)))
    await flush()
    target.puts[0]!.resolve()
    await flush()
    target.puts[1]!.reject(new RingKvError('NO_QUORUM', 'no leader'))
    await flush()
    for (const put of target.puts.slice(2)) put.resolve()
    await assert.rejects(run, (error: Error & { exitCode?: number }) => {
      assert.match(error.message, /^line 2: no leader/)
      assert.equal(error.exitCode, 5)
      return true
    })
    // The failed line is not done, although later ones are.
    assert.equal(loader.doneThrough, 1)
    assert.ok(target.puts.length < 6)
  })

  it('does not overwrite a key with a row that has expired', async () => {
    const { target, loader } = make()
    await loader.run(linesOf(['{"key":"a","value":1,"expiry":"2029-12-31T23:59:59Z"}']))
    assert.deepEqual([target.puts.length, loader.counts.expired, loader.doneThrough], [0, 1, 1])
  })

  it('aborts after too many invalid lines', async () => {
    const { loader } = make(0, { errorsMax: 1 })
    await assert.rejects(loader.run(linesOf(['x', 'y', 'z'])), /more than 1 lines are invalid/)
  })

  it('stops between lines on request and waits for in-flight puts', async () => {
    const { target, loader } = make()
    let over = false
    const run = loader.run(linesOf(['a', 'b', 'c', 'd', 'e'].map(row))).then(() => {
      over = true
    })
    await flush()
    loader.stop()
    await flush()
    assert.equal(over, false)
    for (const put of target.puts) put.resolve()
    await run
    assert.equal(target.puts.length, 3)
    assert.equal(loader.doneThrough, 3)
  })

  it('writes the lines of one key sequentially, so that the last one wins', async () => {
    const { target, loader } = make(0, { inFlight: 10 })
    const asBytes = JSON.stringify({ key: { bytes: 'aw==' }, value: '2' })
    const run = loader.run(linesOf([rowOf('k', '1'), row('other'), asBytes, rowOf('k', '3')]))
    await flush()
    assert.deepEqual(target.values, ['1', 'v'])
    target.puts[1]!.resolve()
    target.puts[0]!.resolve()
    await flush()
    assert.deepEqual(target.values, ['1', 'v', '2'], 'the same key in another spelling waits too')
    target.puts[2]!.reject(new RingKvError('VALUE_TOO_LARGE', 'too large'))
    await flush()
    target.puts[3]!.resolve()
    await run
    assert.deepEqual(target.values, ['1', 'v', '2', '3'])
    assert.equal(loader.doneThrough, 4)
  })

  it('resolves a put with a lost response before sending a later line for its key', async () => {
    const { target, loader } = make()
    const run = loader.run(linesOf([rowOf('k', '1'), rowOf('k', '2')]))
    await flush()
    target.outcomes.set(1, 'aborted').set(2, 'committed')
    target.puts[0]!.reject(lost(1))
    await flush()
    assert.deepEqual(target.values, ['1', '1'], 'what never happens is put again')
    target.puts[1]!.reject(lost(2))
    await flush()
    assert.deepEqual(target.values, ['1', '1', '2'], 'what has happened is not')
    target.puts[2]!.resolve()
    await run
    assert.equal(loader.counts.stored, 2)
    assert.deepEqual(loader.unresolved, [])
  })

  it('fails and reports the put when its outcome cannot be resolved', async () => {
    const { target, loader } = make()
    const run = loader.run(linesOf([rowOf('k', '1'), rowOf('k', '2')]))
    await flush()
    target.puts[0]!.reject(lost(7))
    const message = /^line 1: [^;]*; it may or may not have been applied$/
    await assert.rejects(run, { exitCode: 5, message })
    assert.deepEqual(target.values, ['1'], 'no later line of the key was sent')
    assert.equal(loader.doneThrough, 0)
    assert.deepEqual(
      loader.unresolved.map(({ id }) => id.sequence),
      [7],
    )
  })

  it('waits for in-flight puts when reading the input fails', async () => {
    const { target, loader } = make()
    async function* breaking(): AsyncGenerator<string> {
      yield `${row('a')}\n`
      await Promise.resolve()
      throw new Error('the disk is gone')
    }
    let over = false
    const run = loader.run(lineRecords(breaking(), {})).finally(() => (over = true))
    run.catch(() => undefined)
    await flush()
    assert.equal(over, false)
    target.puts[0]!.resolve()
    await assert.rejects(run, /the disk is gone/)
    assert.equal(loader.doneThrough, 1)
  })

  it('shows progress with the rate and the remaining time', () => {
    assert.equal(
      renderProgress({ rows: 5000, fraction: 0.5 }, 10_000),
      '[############------------]  50 %  5,000 rows  500/s  ETA 10s',
    )
    assert.match(renderProgress({ rows: 1, fraction: 0.75, resumedAt: 0.5 }, 10_000), /ETA 10s$/)
    assert.equal(renderProgress({ rows: 10, fraction: undefined }, 1000), '10 rows  10/s')
    assert.match(renderProgress({ rows: 0, fraction: 0 }, 0), /ETA …$/)
  })
})
