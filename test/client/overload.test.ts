import assert from 'node:assert/strict'
import sinon from 'sinon'
import { RingKvError } from '../../src/base/errors.ts'
import { timestamp } from '../../src/base/ids.ts'
import type { Client } from '../../src/client/api/client.ts'
import type { RetryAfterDetails } from '../../src/client/wire/errors.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import { FakeCluster, headerOf, outcomeOf, rowsRead } from './fake-cluster.ts'

const WRITTEN = { written: { outcome: 1, timestamp: 77 } }
const TIMEOUT_MS = 2_000
/** Nodes respond, and load is offered, in steps of this many milliseconds. */
const STEP_MS = 10

/** Makes the node serve requests in FIFO order, at `rate()` requests per second. */
function serveInOrder(cluster: FakeCluster, rate: () => number): (() => void)[] {
  const queue: (() => void)[] = []
  cluster.behaviour = ({ reply }) => queue.push(() => reply(WRITTEN))
  cluster.delayProbe = (respond) => queue.push(respond)
  cluster.time.every(STEP_MS, () => {
    for (const respond of queue.splice(0, (rate() * STEP_MS) / 1_000)) respond()
  })
  return queue
}

/** Counts the outcomes of puts. */
class Outcomes {
  applied = 0
  readonly errors: RingKvError[] = []
  private begun = 0
  private readonly kv: Client

  constructor(kv: Client) {
    this.kv = kv
  }

  put(count: number, timeoutMs = TIMEOUT_MS): void {
    for (let i = 0; i < count; i++) {
      this.kv.put(`key ${this.begun++}`, 'v', { timeoutMs }).then(
        () => this.applied++,
        (error: unknown) => this.errors.push(error as RingKvError),
      )
    }
  }

  codes(): string[] {
    assert.equal(this.applied + this.errors.length, this.begun, 'all have ended')
    return [...new Set(this.errors.map(({ code }) => code))]
  }
}

/** Offers open-loop load: a fixed number of puts per second, regardless of their outcomes. */
async function offer({ time }: FakeCluster, kv: Client, perSecond: number, seconds: number) {
  const ends = new Outcomes(kv)
  for (let ms = 0; ms < seconds * 1_000; ms += STEP_MS) {
    ends.put((perSecond * STEP_MS) / 1_000)
    await time.pass(STEP_MS)
  }
  await time.pass(2 * TIMEOUT_MS)
  return ends
}

describe('client: an overloaded node', () => {
  for (const [serves, offered] of [
    [100, 400],
    [1_000, 4_000],
    [1_000, 1_200],
  ] as const) {
    it(`serves ${serves} of ${offered} puts a second, and the rest have no effect`, async () => {
      const cluster = new FakeCluster(['a:1'])
      const kv = await cluster.client()
      serveInOrder(cluster, () => serves)
      const seconds = 6
      const ends = await offer(cluster, kv, offered, seconds)
      assert.ok(ends.applied >= 0.9 * serves * seconds, `${ends.applied} were served`)
      const rejected = ends.errors.filter(({ code }) => code === 'OVERLOADED')
      assert.ok(rejected.length >= 0.95 * ends.errors.length, `of ${ends.errors.length}`)
      assert.equal(cluster.arrivals.length, offered * seconds - rejected.length)
      for (const { details } of rejected) {
        assert.ok((details as RetryAfterDetails).retryAfterMs > 0, 'when to try again')
      }
      await kv.close()
    })
  }

  it('gets a short queue while transactions abort, and no caller is rejected for it', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client({ timeoutMs: 10_000 })
    const queue = serveInOrder(cluster, () => 1_000)
    let [abortEvery, isRunning] = [10, true]
    cluster.behaviour = ({ reply, reject }) => {
      const isAborted = cluster.arrivals.length % abortEvery === 0
      queue.push(() => (isAborted ? reject('RETRY') : reply({ transact: { succeeded: true } })))
    }
    const callers = Array.from({ length: 1_500 }, async () => {
      while (isRunning) await kv.transactOnce({ then: [{ op: 'delete', key: 'key' }] })
    })
    await cluster.time.pass(5_000)
    assert.ok(queue.length > 50 && queue.length < 200, `${queue.length} wait at the node`)
    abortEvery = Infinity
    await cluster.time.pass(3_000)
    assert.ok(queue.length > 1_000, `${queue.length} wait at the node`)
    isRunning = false
    assert.equal((await outcomeOf(cluster.time, Promise.all(callers), 2_000)).error, undefined)
    await kv.close()
  })

  it('is probed behind its writes, which it may read faster than it commits them', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    serveInOrder(cluster, () => 1_000)
    const { delayProbe } = cluster
    cluster.delayProbe = (respond, { behindCommits }) => {
      if (behindCommits === true) delayProbe(respond, {})
      else respond()
    }
    assert.deepEqual((await offer(cluster, kv, 4_000, 3)).codes(), ['OVERLOADED'])
    await kv.close()
  })

  it('wastes no work on expired requests when its throughput fluctuates', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    serveInOrder(cluster, () => (cluster.time.monotonicMs() % 800 < 200 ? 4_000 : 200))
    const ends = await offer(cluster, kv, 4_000, 6)
    assert.deepEqual(ends.codes(), ['OVERLOADED'])
    assert.ok(ends.applied >= 0.8 * 6 * 1_150, `${ends.applied} were served`)
    await kv.close()
  })

  it('gets no more requests while it delays a probe', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    serveInOrder(cluster, () => 0)
    const ends = new Outcomes(kv)
    ends.put(100)
    await cluster.time.pass(0.3 * TIMEOUT_MS)
    ends.put(500)
    await cluster.time.settle()
    assert.equal(cluster.arrivals.length, 100)
    await kv.close()
  })

  for (const [what, luckyMs, least, most] of [
    ['gets all queued requests when a probe meets no queue, as after a pause', 0, 600, 600],
    ['gets at most 50% more requests when a probe meets a short queue', 30, 140, 165],
  ] as const) {
    it(what, async () => {
      const cluster = new FakeCluster(['a:1'])
      const kv = await cluster.client()
      const probes: (() => void)[] = []
      cluster.delayProbe = (respond, { behindCommits }) => {
        if (behindCommits === true) probes.push(respond)
        else respond()
      }
      const respondToProbeAfter = async (ms: number): Promise<void> => {
        while (probes.length === 0) await cluster.time.pass(1)
        await cluster.time.pass(ms)
        probes.shift()!()
      }
      const ends = new Outcomes(kv)
      ends.put(100, 10_000)
      await respondToProbeAfter(TIMEOUT_MS / 4)
      ends.put(500)
      await respondToProbeAfter(luckyMs)
      await cluster.time.pass(50)
      const sent = cluster.arrivals.length
      assert.ok(sent >= least && sent <= most, `${sent} were sent`)
      await kv.close()
    })
  }

  it('has new calls rejected immediately during sustained overload', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    serveInOrder(cluster, () => 1_000)
    const ends = new Outcomes(kv)
    ends.put(4_000)
    await cluster.time.pass(TIMEOUT_MS / 4)
    const late = await outcomeOf(cluster.time, kv.put('late', 'v', { timeoutMs: TIMEOUT_MS }))
    assert.match(late.error!.message, /^node a:1 has more requests than it can serve in time$/)
    await kv.close()
  })

  it('gets no new flood during the overload, but a burst after it', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    let rate = 1_000
    serveInOrder(cluster, () => rate)
    const rejectedOfBurst = async (): Promise<number> => {
      const ends = new Outcomes(kv)
      ends.put(4_000)
      await cluster.time.settle()
      return ends.errors.length
    }
    assert.equal(await rejectedOfBurst(), 0)
    await cluster.time.pass(TIMEOUT_MS / 4)
    assert.equal(await rejectedOfBurst(), 4_000)
    rate = 100_000
    await cluster.time.pass(500)
    assert.ok((await rejectedOfBurst()) > 0)
    await cluster.time.pass(1_100)
    assert.equal(await rejectedOfBurst(), 0)
    await kv.close()
  })

  it('gets all of a burst that it can serve in time, in order', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    serveInOrder(cluster, () => 1_000)
    const ends = new Outcomes(kv)
    ends.put(7_000, 10_000)
    await cluster.time.pass(7_200)
    assert.deepEqual(ends.codes(), [])
    const keys = cluster.arrivals.map(({ request }) => Buffer.from(request.put!.key!).toString())
    assert.ok(keys.every((key, at) => key === `key ${at}`))
    await kv.close()
  })

  it("gets the next attempt of a transaction only after the client's backlog", async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    const ends = new Outcomes(kv)
    const queue = serveInOrder(cluster, () => 10_000)
    cluster.behaviour = ({ request, reply, reject }) => {
      if (request.put) queue.push(() => reply(WRITTEN))
      if (request.batchGet) reply(rowsRead([{}], 5))
      if (!request.commit) return
      ends.put(3_000)
      reject('RETRY')
    }
    const transaction = kv.transact(async (tx) => {
      await tx.get('account')
      tx.put('account', 1n)
    })
    transaction.catch(() => undefined)
    await cluster.time.pass(500)
    const place = cluster.arrivals.findIndex(({ request }) => request.reserve)
    assert.ok(place > 3_000, `its reservation was request ${place}`)
    await kv.close()
  })

  it('gets all of a burst that the client is slow to generate', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    cluster.behaviour = ({ reply }) => reply(WRITTEN)
    const ends = new Outcomes(kv)
    for (let i = 0; i < 5; i++) {
      ends.put(1_000)
      cluster.time.stall(TIMEOUT_MS / 10)
    }
    await cluster.time.pass(100)
    assert.deepEqual(ends.codes(), [])
    await kv.close()
  })

  it('gets the bytes that a queued put was called with', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    cluster.behaviour = ({ reply }) => reply(WRITTEN)
    const bytes = new Uint8Array(1)
    const puts = Array.from({ length: 1_500 }, (_, at) => kv.put('k', bytes.fill(at % 256)))
    await outcomeOf(cluster.time, Promise.all(puts), 100)
    const sent = cluster.arrivals.map(({ request }) => request.put!.value!.bytes![0])
    assert.ok(sent.every((byte, at) => byte === at % 256))
    await kv.close()
  })

  it('is not confused with a node that has high network latency', async () => {
    const cluster = new FakeCluster(['a:1'])
    const { time } = cluster
    const roundTripMs = 600
    cluster.behaviour = ({ reply }) => time.after(roundTripMs, () => reply(WRITTEN))
    cluster.delayProbe = (respond) => time.after(roundTripMs, respond)
    const kv = await cluster.client()
    await time.pass(roundTripMs)
    assert.deepEqual((await offer(cluster, kv, 200, 8)).codes(), [])
    await kv.close()
  })

  it('is probed again if its session did not accept a probe', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    new Outcomes(kv).put(3_000)
    const send = sinon.stub(cluster.node('a:1').sessions[0]!, 'send')
    send.throws(new RingKvError('OVERLOADED', 'the node takes no more requests'))
    await cluster.time.pass(50)
    send.restore()
    await cluster.time.pass(140)
    assert.equal(cluster.arrivals.length, 3_000)
    await kv.close()
  })

  it('still gets the later steps of a started transaction, and resolve requests', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    cluster.behaviour = ({ request, reply }) => {
      if (request.batchGet) reply(rowsRead([{}], 5))
      else if (request.resolve)
        reply({ resolve: { outcome: wire.ResolveResponse.Outcome.OUTCOME_ABORTED } })
      else if (request.commit) reply({ transact: { succeeded: true } })
    }
    const transaction = kv.transact(async (attempt) => {
      await attempt.get('first')
      new Outcomes(kv).put(2_000)
      await attempt.get('second')
      attempt.put('first', 'v')
    })
    await cluster.time.settle()
    assert.ok(cluster.arrivals.at(-1)!.request.commit)
    await transaction
    const id = { client: '0'.repeat(32), sequence: 1, expiry: timestamp(1) }
    const resolved = outcomeOf(cluster.time, kv.resolve({ id, keys: [] }))
    await cluster.time.settle()
    assert.ok(cluster.arrivals.at(-1)!.request.resolve)
    assert.ok(cluster.arrivals.length < 2_000, 'new calls were held meanwhile')
    await resolved
    await kv.close()
  })

  it('has no calls rejected because of a pause of the node', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    serveInOrder(cluster, () => (cluster.time.monotonicMs() % 2_000 < 500 ? 0 : 15_000))
    assert.deepEqual((await offer(cluster, kv, 4_000, 2)).codes(), [])
    await kv.close()
  })

  it('is not blamed for a pause of the client', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    let open: (() => void)[] = []
    cluster.behaviour = ({ reply }) => open.push(() => reply(WRITTEN))
    cluster.delayProbe = (respond) => open.push(respond)
    const ends = new Outcomes(kv)
    for (let turn = 0; turn < 10; turn++) {
      ends.put(200)
      await cluster.time.pass(30)
      cluster.time.stall(700)
      const responses = open
      open = []
      for (const respond of responses.reverse()) respond()
      ends.put(20)
    }
    assert.equal(cluster.arrivals.length, 10 * 220 - 20)
    await kv.close()
  })

  it('never gets a call that was aborted while queued', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    serveInOrder(cluster, () => 1_000)
    new Outcomes(kv).put(1_200)
    const caller = new AbortController()
    const aborted = kv.put('aborted', 'v', { signal: caller.signal })
    const hasty = outcomeOf(cluster.time, kv.put('hasty', 'v', { timeoutMs: 30 }), 60)
    caller.abort(new Error('no more'))
    await assert.rejects(aborted, /no more/)
    assert.equal(((await hasty).error as RingKvError).code, 'OVERLOADED')
    await cluster.time.pass(TIMEOUT_MS)
    assert.equal(cluster.arrivals.length, 1_200)
    await kv.close()
  })

  for (const [what, happen] of [
    ['crashes', (cluster) => cluster.node('a:1').crash()],
    ['falls silent', (cluster) => (cluster.node('a:1').silent = true)],
    ['leaves', (cluster) => cluster.node('a:1').sessions[0]!.events.leaving()],
    ['is cut off', (cluster) => cluster.node('a:1').sessions[0]!.events.cutOff(true)],
  ] satisfies [string, (cluster: FakeCluster) => unknown][]) {
    it(`${what}: its queued calls move to another node as first sends`, async () => {
      const cluster = new FakeCluster(['a:1', 'b:1'])
      const kv = await cluster.client()
      cluster.behaviour = ({ address, reply }) => address === 'b:1' && reply(WRITTEN)
      const ends = new Outcomes(kv)
      ends.put(3_000, 10_000)
      await cluster.time.settle()
      const sentToIt = cluster.arrivals.filter(({ address }) => address === 'a:1').length
      assert.ok(sentToIt < 1_500)
      happen(cluster)
      await cluster.time.pass(1_000)
      const elsewhere = cluster.arrivals.filter(({ address }) => address === 'b:1')
      const firstSends = elsewhere.filter(({ request }) => !headerOf(request).resent)
      assert.equal(firstSends.length, 3_000 - sentToIt)
      await kv.close()
    })
  }

  it('is not confused with a node that has thousands of outstanding requests for other reasons', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    const ends = new Outcomes(kv)
    ends.put(5_000)
    await cluster.time.pass(200)
    assert.equal(cluster.arrivals.length, 5_000)
    await kv.close()
  })

  it('is not confused with a node where some requests wait long, such as watches', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.behaviour = ({ reply }) => {
      const waits = cluster.arrivals.length <= 30
      cluster.time.after(waits ? cluster.arrivals.length * 300 : STEP_MS, () => reply(WRITTEN))
    }
    const kv = await cluster.client({ timeoutMs: 10_000 })
    const patient = Array.from({ length: 30 }, (_, i) => kv.put(`patient ${i}`, 'v'))
    await cluster.time.pass(4_000)
    const prompt = kv.put('prompt', 'v')
    await cluster.time.pass(2 * STEP_MS)
    assert.equal((await prompt).outcome, 'APPLIED')
    await cluster.time.pass(6_000)
    await Promise.all(patient)
    await kv.close()
  })

  it('is not confused with a node that is partly stuck', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.behaviour = ({ reply }) => {
      if (cluster.arrivals.length % 2 === 0) cluster.time.after(STEP_MS, () => reply(WRITTEN))
    }
    const kv = await cluster.client()
    const ends = await offer(cluster, kv, 2_000, 3)
    assert.equal(ends.applied, ends.errors.length)
    assert.deepEqual(ends.codes(), ['OUTCOME_UNKNOWN'])
    await kv.close()
  })
})
