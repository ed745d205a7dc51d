/**
 * A watch client for tests: long-polls a node, and resumes on another one when its node goes down.
 */
import { RingKvError } from '../../../src/base/errors.ts'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import type { RigClient } from './rig-client.ts'
import type { RigCluster } from './rig-cluster.ts'

export interface Seen {
  readonly key: string
  /** undefined = deleted. */
  readonly value: string | undefined
  readonly timestamp: number
}

export class Watching {
  readonly events: Seen[] = []
  token: Uint8Array = new Uint8Array(0)
  resolved = 0
  /** Shards that the last response reported as not covered. */
  uncovered: readonly number[] = []
  /** The resolved timestamp of each response, oldest first. */
  readonly resolvedSoFar: number[] = []
  error: RingKvError | undefined
  responses = 0
  /** While set, the client reads no responses. */
  paused = false
  private stopped = false
  private isAsking = false
  private readonly cluster: RigCluster
  private readonly request: wire.WatchRequest.$Properties
  private node: number
  private client: RigClient

  constructor(cluster: RigCluster, node: number, request: wire.WatchRequest.$Properties) {
    this.cluster = cluster
    this.node = node
    this.request = request
    this.token = request.token ?? this.token
    this.client = cluster.client(node)
    this.ask()
  }

  get values(): (string | undefined)[] {
    return this.events.map(({ value }) => value)
  }

  /** Advances time until the watch is established. */
  async established(): Promise<this> {
    await this.cluster.time.until(() => this.token.length > 0, 'a first token')
    return this
  }

  /** Advances time until `count` events have arrived. */
  async until(count: number): Promise<void> {
    await this.cluster.time.until(
      () => this.events.length >= count,
      `${count} events, ${this.events.length} came: ${this.values.join()}`,
    )
  }

  stop(): void {
    this.stopped = true
  }

  goOn(): void {
    this.paused = false
    if (!this.isAsking) this.ask()
  }

  private ask(): void {
    const { request, token } = this
    this.isAsking = true
    this.client.ask({ watch: { ...request, watch: 1, token }, timeoutMs: 20_000 }).then(
      ({ watch }) => {
        if (this.stopped) return
        this.isAsking = false
        this.responses++
        for (const { key, value, timestamp } of watch!.events ?? []) {
          const text = value?.string ?? undefined
          this.events.push({
            key: Buffer.from(key!).toString(),
            value: text,
            timestamp: timestamp!,
          })
        }
        this.token = watch!.token!
        this.resolved = watch!.resolved ?? 0
        this.resolvedSoFar.push(this.resolved)
        this.uncovered = (watch!.uncovered ?? []).map(({ shard }) => shard!)
        if (!this.paused) this.ask()
      },
      (error: unknown) => {
        if (this.stopped) return
        if (error instanceof RingKvError) {
          this.error = error
          return
        }
        // The node is gone.
        const { running } = this.cluster
        this.node = running[this.node % running.length]!.id
        this.client = this.cluster.client(this.node)
        this.ask()
      },
    )
  }
}
