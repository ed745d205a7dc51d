/** Concurrent reads and writes of a few keys, whose history must be linearizable. */
import assert from 'node:assert/strict'
import type { RingKvClient } from '../../../src/client/index.ts'
import {
  checkLinearizable,
  registerModel,
  type Operation,
  type RegisterResponse,
  type RegisterCall,
} from '../../checkers/index.ts'
import { Workload } from './workload.ts'

type Registered = Operation<RegisterCall, RegisterResponse>

export class Registers extends Workload {
  private readonly keys: readonly string[]
  private readonly operations: Registered[] = []
  private lastId = 0

  constructor(kv: RingKvClient, prefix: string, keys: number, writers: number) {
    super(kv)
    this.keys = Array.from({ length: keys }, (_, index) => `${prefix}${index}`)
    for (let writer = 0; writer < writers; writer++) this.spawn(() => this.step(writer))
  }

  private async step(writer: number): Promise<void> {
    const id = ++this.lastId
    const key = this.keys[id % this.keys.length]!
    const start = performance.now()
    const common = { id, process: writer, key, start }
    if (id % 3 === 0) {
      const value = id
      const fate = await this.outcomes.fateOf(this.kv, () => this.kv.put(key, String(value)))
      const outcome: Registered['outcome'] =
        fate === 'happened' ? { type: 'ok', response: { f: 'write' } } : { type: 'fail' }
      const call = { f: 'write', value } as const
      this.operations.push({ ...common, call, outcome, end: performance.now() })
      return
    }
    const read = await this.outcomes.read(async () => ({ entry: await this.kv.get(key) }))
    if (read === undefined) return
    const value = read.entry === undefined ? null : Number(read.entry.value)
    const outcome = { type: 'ok', response: { f: 'read', value } } as const
    this.operations.push({ ...common, call: { f: 'read' }, outcome, end: performance.now() })
  }

  check(): Promise<void> {
    this.outcomes.check()
    const { verdict, explanation } = checkLinearizable(registerModel, this.operations)
    assert.equal(verdict, 'valid', explanation)
    return Promise.resolve()
  }
}
