/** The HTTP API of three real nodes, while responses are lost and nodes are killed. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { EventSource } from 'eventsource'
import { SeededRandom } from '../../src/base/random.ts'
import {
  checkLinearizable,
  checkListAppend,
  registerModel,
  type ListStep,
  type ListTransaction,
  type Operation,
  type RegisterCall,
  type RegisterResponse,
} from '../checkers/index.ts'
import { useCluster } from './harness/cluster.ts'
import { eventually } from './harness/eventually.ts'

const KILLS = 2
const COMMITS_PER_PHASE = 10
const PACE_MS = 10

describe('the HTTP API under faults', () => {
  const cluster = useCluster({ api: true, shards: 4 })
  const random = new SeededRandom(52)
  const below = (count: number) => Math.floor(random.float() * count)
  const urlOf = (index: number) =>
    `http://127.0.0.1:${cluster.current.apiPorts[index]!}/v1/keyspaces/default`
  let lostResponses = 0

  /**
   * Sends a request to random nodes until it has a final response, of which every fifth is lost.
   */
  async function send(method: string, path: string, body?: string) {
    const operation = `${randomBytes(16).toString('hex')}.1.${(Date.now() + 300_000) * 1000}`
    const type = method === 'POST' ? 'application/json' : 'text/plain'
    const headers = { 'ringkv-operation': operation, 'content-type': type }
    for (;;) {
      const answer = await fetch(urlOf(below(3)) + path, { method, headers, body })
        .then(async (response) => ({ status: response.status, text: await response.text() }))
        .catch(() => undefined)
      if (answer !== undefined && answer.status !== 429 && answer.status < 500) {
        if (below(5) > 0) return answer
        lostResponses++
      } else assert.doesNotMatch(answer?.text ?? '', /"INTERNAL"/)
      await pause(PACE_MS)
    }
  }

  it('keeps its histories linearizable and strictly serializable', async () => {
    const registers: Operation<RegisterCall, RegisterResponse>[] = []
    const transactions: ListTransaction[] = []
    let lastId = 0
    const register = async (process: number) => {
      const [id, start] = [++lastId, performance.now()]
      const key = `register${below(3)}`
      const isWrite = below(2) === 0
      const { status, text } = await (isWrite
        ? send('PUT', `/keys/${key}`, String(id))
        : send('GET', `/keys/${key}`))
      assert.ok(status === 200 || (status === 404 && !isWrite), text)
      const call: RegisterCall = isWrite ? { f: 'write', value: id } : { f: 'read' }
      const response: RegisterResponse = isWrite
        ? { f: 'write' }
        : { f: 'read', value: status === 200 ? Number(text) : null }
      registers.push({
        id,
        process,
        key,
        call,
        outcome: { type: 'ok', response },
        start,
        end: performance.now(),
      })
    }
    const transact = async (process: number) => {
      const [id, start] = [++lastId, performance.now()]
      const first = below(6)
      const [read, ...appended] = [0, 1, 2].map((step) => `list${(first + step) % 6}`)
      const then = [
        { op: 'get', key: read },
        ...appended.map((key) => ({ op: 'append', key, elements: [id], omitValue: true })),
      ]
      const { status, text } = await send('POST', '/txn', JSON.stringify({ then, lock: true }))
      const { results, code } = JSON.parse(text)
      assert.ok(status === 200 || code === 'RETRY', text)
      const steps: ListStep[] = [
        { f: 'read', key: read!, elements: results ? (results[0].value ?? []) : undefined },
        ...appended.map((key) => ({ f: 'append' as const, key, element: id })),
      ]
      transactions.push({
        id,
        process,
        status: status === 200 ? 'ok' : 'fail',
        steps,
        start,
        end: performance.now(),
      })
    }
    const shards = await eventually('the shards are listed', () => cluster.current.shardIds())
    let isRunning = true
    const workers = Promise.all(
      [register, register, register, transact, transact, transact].map(async (step, process) => {
        while (isRunning) await step(process).then(() => pause(PACE_MS))
      }),
    )
    const committed = () => transactions.filter(({ status }) => status === 'ok').length
    const progress = () => {
      const target = committed() + COMMITS_PER_PHASE
      return Promise.race([
        workers,
        eventually('transactions commit', () => committed() >= target, 90_000),
      ])
    }
    try {
      for (const shard of shards.slice(0, KILLS)) {
        await progress()
        await (await cluster.current.leaderOf(shard)).kill()
        await progress()
        await cluster.current.revive()
      }
    } finally {
      isRunning = false
    }
    await workers
    assert.ok(lostResponses > 0)
    for (const { verdict, explanation } of [
      checkLinearizable(registerModel, registers),
      checkListAppend(transactions),
    ]) {
      assert.equal(verdict, 'valid', explanation)
    }
  })

  it('lets an EventSource resume on another node without a gap', async () => {
    let connections = 0
    // As a load balancer would, this sends each connection to the next node.
    const source = new EventSource(`${urlOf(0)}/watch?prefix=event`, {
      fetch: (url, init) => fetch(String(url).replace(urlOf(0), urlOf(connections++ % 3)), init),
    })
    const seen = new Set<string>()
    const failures: string[] = []
    let hasStarted = false
    source.addEventListener('progress', () => (hasStarted = true))
    source.addEventListener('put', ({ data }) => seen.add(JSON.parse(data).key))
    source.addEventListener('failure', ({ data }) => failures.push(JSON.parse(data).code))
    let written = 0
    const writeAndSee = async () => {
      const keys = Array.from({ length: 10 }, () => `event${written++}`)
      await Promise.all(keys.map((key) => send('PUT', `/keys/${key}`, 'a')))
      await eventually('every event has arrived', () => seen.size === written, 60_000)
    }
    const current = () => cluster.current.nodes[(connections - 1) % 3]!
    try {
      await eventually('the watch has started', () => hasStarted)
      await current().kill()
      await writeAndSee()
      await cluster.current.revive()
      assert.equal((await current().stop()).code, 0)
      await writeAndSee()
      assert.ok(failures.includes('SHUTTING_DOWN'), failures.join())
    } finally {
      source.close()
    }
  })
})
