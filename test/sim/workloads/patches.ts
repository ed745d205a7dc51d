/**
 * Workload: bursts of patches that exceed the parse budget of an entry, so that some are deferred,
 * beside transactions that patch two documents. Each patch must take effect once [ONCE, DUR], and a
 * snapshot must show both halves of a transaction or neither [SER].
 */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import { outcomeOfError, type World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const KEYS = ['patched-0', 'patched-1', 'patched-2']
const PAD = 'x'.repeat(48_000)
/** Together they parse several times the 1 MiB of an entry. */
const BURST = 100
const BURST_PAUSE_MS = 2_000
const PAUSE_MS = 300

interface Counts {
  readonly count?: number
  readonly balance?: number
}

const add = (path: string, value: number) => [{ op: 'increment', path, value }] as const

export class Patches implements Workload {
  readonly name = 'patches'
  private readonly world: World
  private known = 0
  private unknown = 0
  /** No two patches may return the same count. */
  private readonly returned = new Set<number>()

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const [burster, ...others] = await startWorkers(this.world, 3, 5200)
    await Promise.all([
      burster!.loop(BURST_PAUSE_MS, () => this.burst(burster!)),
      ...others.map((worker) => worker.loop(PAUSE_MS, () => this.transfer(worker))),
    ])
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    const read = () => client.transact((tx) => tx.getMany<Counts>(KEYS), { timeoutMs: 5_000 })
    const entries = await retryUntilOk(this.world, read)
    assertBalanced(entries.map((entry) => entry?.value))
    const count = entries[0]?.value.count ?? 0
    assert(
      count >= this.known && count <= this.known + this.unknown,
      `the count is ${count}: ${this.known} patches are known, and ${this.unknown} more possible`,
    )
  }

  private async burst(worker: Worker): Promise<void> {
    const timeoutMs = worker.timeoutMs()
    const patchOnce = async (omitValue: boolean): Promise<void> => {
      this.unknown++
      try {
        const options = { timeoutMs, omitValue }
        const { value } = await worker.client.patch<Counts>(KEYS[0]!, add('/count', 1), options)
        this.known++
        this.unknown--
        if (value === undefined) return
        assert(!this.returned.has(value.count!), `two patches returned ${value.count!}`)
        this.returned.add(value.count!)
      } catch (error) {
        if (!(error instanceof RingKvError) || error.code === 'INTERNAL') throw error
        if (outcomeOfError(error) === 'fail') this.unknown--
      }
    }
    await worker.ask('pad the document', timeoutMs, () =>
      worker.client.mergePatch(KEYS[0]!, { pad: PAD }, { timeoutMs, omitValue: true }),
    )
    await worker.ask(`patch ${BURST} times`, timeoutMs, async () => {
      await Promise.all(Array.from({ length: BURST }, (_, i) => patchOnce(i % 25 !== 24)))
    })
  }

  /** Moves an amount between two documents, and reads all of them in the same transaction. */
  private async transfer(worker: Worker): Promise<void> {
    const from = worker.random.integer(0, KEYS.length - 1)
    const amount = worker.random.integer(1, 9)
    const then = [
      ...[-amount, amount].map((by, i) => {
        const key = KEYS[(from + i) % KEYS.length]!
        return { op: 'patch', key, patch: add('/balance', by), omitValue: true } as const
      }),
      ...KEYS.map((key) => ({ op: 'get', key }) as const),
    ]
    const timeoutMs = worker.timeoutMs()
    await worker.ask(`move ${amount} from ${KEYS[from]!}`, timeoutMs, async () => {
      const { results = [] } = await worker.client.transactOnce({ then }, { timeoutMs })
      assertBalanced(
        results.map((each) => (each.kind === 'read' ? (each.entry?.value as Counts) : undefined)),
      )
    })
  }
}

function assertBalanced(documents: readonly (Counts | undefined)[]): void {
  const balances = documents.map((each) => each?.balance ?? 0)
  assert.equal(
    balances.reduce((sum, each) => sum + each, 0),
    0,
    `balances ${balances.join()}`,
  )
}
