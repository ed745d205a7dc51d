/** What the events of a watch over HTTP need from their node: its gateway, clocks and memory. */
import { rejectionError } from '../../../base/errors.ts'
import type { ExpiringChange } from '../../../net/wire/expiring-watch.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { pageFailed, scannedPageOf, type Polled } from '../../../net/wire/synced-watch.ts'
import { bytesOfRow, type WatchHost } from '../../../net/wire/watch-events.ts'
import type { Exchange } from './exchange.ts'
import { rowOf, type Row } from './results.ts'

export interface Change extends ExpiringChange {
  readonly data: Row
}

export interface Batch extends Polled<Change> {
  readonly uncovered: number
}

interface StreamHost extends WatchHost<Change, Batch> {
  /** Frees the memory of a watch that has ended. */
  release(): void
}

export function streamHost(exchange: Exchange, body: wire.WatchRequest.$Properties): StreamHost {
  const { clusterId, cluster, clock, clockReading, scheduler, timeouts, intake } = exchange.options
  const pool = intake.pools.streams
  let heldBytes = 0
  let isEnded = false
  let last: Promise<unknown> = Promise.resolve()

  /** An exchange has one request at a time, and a poll may be open when a scan is due. */
  function inTurn<Result>(ask: () => Promise<Result>): Promise<Result> {
    const result = last.then(() => {
      if (exchange.connected) return ask()
      throw rejectionError('DEADLINE', 'the client has disconnected')
    })
    last = result.then(
      () => undefined,
      () => undefined,
    )
    return result
  }

  return {
    clusterId,
    scheduler,
    nowMs: () => clock.monotonicMs(),
    now: clockReading,
    ruleOf: (id) => {
      const keyspace = cluster.view.keyspaceNamed(body.keyspace!)
      return keyspace?.id === id ? keyspace.partition : undefined
    },
    expired: (key, timestamp) => {
      const change = changeOf({ key, timestamp, expiry: timestamp })
      return { ...change, data: { ...change.data, expired: true } }
    },
    pollFrom: (from) => (token, progressIntervalMs) => {
      const request = { ...body, token, from, progressIntervalMs }
      // Only the start of a watch from now can time out.
      const timeoutMs = token.length === 0 && from === 0 ? exchange.leftMs : 0
      return inTurn(() => exchange.ask('watch', request, batchOf, timeoutMs))
    },
    scan: (page) =>
      inTurn(() =>
        exchange.ask(
          'scan',
          page,
          ({ scan }) => scannedPageOf(scan!, changeOf),
          timeouts.requestMs,
        ),
      ).catch(pageFailed),
    newHolder: () => {
      let own = 0
      return (bytes) => {
        if (isEnded) return false
        pool.force(bytes - own)
        heldBytes += bytes - own
        own = bytes
        return pool.fits(0)
      }
    },
    release: () => {
      isEnded = true
      pool.release(heldBytes)
    },
  }
}

function batchOf({ watch: batch }: wire.Response.$Properties): Batch {
  return {
    changes: (batch!.events ?? []).map(changeOf),
    token: batch!.token!,
    resolved: batch!.resolved ?? 0,
    uncovered: batch!.uncoveredCount ?? 0,
  }
}

function changeOf(row: wire.Row.$Properties): Change {
  const data = rowOf(row)
  const expiry = row.expiry ?? 0
  return { keyBytes: row.key!, timestamp: data.timestamp, expiry, bytes: bytesOfRow(row), data }
}
