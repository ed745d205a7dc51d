import assert from 'node:assert/strict'
import { globSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import sinon from 'sinon'
import { putsAndGets } from '../../bench/lib/cluster.ts'
import { BENCHMARKS, FOLDERS } from '../../bench/lib/list.ts'
import { Load, startLoad, type Done } from '../../bench/lib/load.ts'
import { median, percentileMs } from '../../bench/lib/statistics.ts'

describe('the benchmarks', () => {
  afterEach(() => sinon.restore())

  it('are all listed', () => {
    // The folder `publish` has one program, beside the parts that it imports.
    const folders = Object.keys(FOLDERS).filter((folder) => folder !== 'publish')
    const files = ['', ...folders].flatMap((folder) =>
      readdirSync(new URL(`../../bench/${folder}`, import.meta.url)).map((file) =>
        join('bench', folder, file),
      ),
    )
    const listed = Object.values(BENCHMARKS).map(({ program }) => program)
    assert.deepEqual(
      [...files.filter((file) => file.endsWith('.ts')), 'bench/publish/publish.ts'].sort(),
      [...listed, 'bench/main.ts', 'bench/steps.ts'].sort(),
    )
  })

  it('each feed a page, or are run for a release', () => {
    const read = (path: string) => readFileSync(path, 'utf8')
    const commands = globSync('docs/**/*.md').map(read).join()
    const published = read('bench/publish/pages.ts')
    const unused = Object.keys(BENCHMARKS).filter((name) => {
      const isPart = new RegExp(`^  '?${name}'?: `, 'm').test(published)
      return !isPart && !new RegExp(`npm run bench -- ${name}[ \`]`).test(commands)
    })
    assert.deepEqual(unused, [])
  })

  it('take the median of an odd or even number of values', () => {
    assert.deepEqual([median([10, 1, 2]), median([10, 1, 2, 4])], [2, 3])
  })

  for (const keys of [10, 11]) {
    it(`overwrite and read all of ${keys} keys, and read none that is not written`, async () => {
      const [written, read] = [new Set(), new Set()]
      const kv = {
        put: (key: string) => Promise.resolve(written.add(key)),
        get: (key: string) => Promise.resolve(read.add(key)),
      }
      const operation = await putsAndGets(kv as never, keys)
      const loaded = new Set(written)
      written.clear()
      for (let index = 0; index < 2 * keys; index++) await operation(index)
      assert.deepEqual([loaded.size, written, read], [keys, loaded, loaded])
    })
  }

  it('keep a closed loop full until its count is reached', async () => {
    const pending: Done[] = []
    const load = new Load((done) => pending.push(done), { inFlight: 2, count: 4 })
    const inFlight: number[] = []
    while (pending.length > 0) {
      inFlight.push(pending.length)
      pending.shift()!(undefined, 3)
    }
    const { latencies, attempts } = await load.finished()
    assert.deepEqual([inFlight, latencies.totalCount, attempts], [[2, 2, 2, 1], 4, 12])
  })

  it('end a closed loop with its first error', async () => {
    const load = startLoad((index) => Promise.reject(new Error(`failed ${index}`)), { inFlight: 2 })
    await assert.rejects(load.finished(), /failed 0/)
    assert.equal(load.started, 2)
  })

  it('count a stall of the client as latency in an open loop, and collect errors', async () => {
    const clock = sinon.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] })
    const load = startLoad(() => Promise.reject(new Error('refused')), { rate: 100 })
    clock.jump(95)
    load.stop()
    const { latencies, errors } = await load.finished()
    assert.deepEqual([errors.length, Math.round(percentileMs(latencies, 100))], [10, 95])
  })
})
