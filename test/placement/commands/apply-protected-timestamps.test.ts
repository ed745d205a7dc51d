import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE, timestamp } from '../../../src/base/ids.ts'
import type { PlacementReply } from '../../../src/placement/commands/command.ts'
import {
  PROTECTION_MS_MAX,
  PROTECTED_TIMESTAMPS_MAX,
  type ProtectedTimestamp,
} from '../../../src/placement/state/protected-timestamps.ts'
import { PlacementMachine } from '../../../src/placement/machine.ts'
import type { CommandOf } from '../sample-commands.ts'
import { keyspaceCommand, send, started } from '../sample-commands.ts'

const HOUR = 3_600_000_000
const NOW = timestamp(100 * HOUR)

const take = (changes: Partial<CommandOf<'take-hold'>> = {}): CommandOf<'take-hold'> => ({
  kind: 'take-hold',
  at: NOW,
  keyspace: 0,
  readAt: NOW,
  purpose: 'backup',
  lifeMs: 60_000,
  ...changes,
})

function held(reply: PlacementReply): ProtectedTimestamp {
  assert(reply.kind === 'hold', JSON.stringify(reply))
  return reply.hold
}

function rejection(reply: PlacementReply): string | undefined {
  return reply.kind === 'error' ? reply.error : undefined
}

const after = (micros: number) => timestamp(NOW + micros)

describe('protected timestamps', () => {
  it('are created, listed, renewed and released, each with a unique id', () => {
    const machine = started()
    const first = held(send(machine, take()))
    const second = held(send(machine, take({ keyspace: DEFAULT_KEYSPACE, purpose: 'scan' })))
    assert.deepEqual(machine.view.protectedTimestamps, [first, second])
    assert.notEqual(first.id, second.id)
    const renewal = {
      kind: 'renew-hold',
      at: after(30e6),
      hold: second.id,
      lifeMs: 60_000,
    } as const
    assert.equal(held(send(machine, renewal)).expiresAt, NOW + 90e6)
    const release = { kind: 'release-hold', at: after(31e6), hold: first.id } as const
    assert.equal(send(machine, release).kind, 'done')
    assert.equal(send(machine, release).kind, 'done', 'a repeated release succeeds')
    assert.deepEqual(
      machine.view.protectedTimestamps.map(({ id }) => id),
      [second.id],
    )
  })

  it('are dropped after expiry by the next command that concerns any of them', () => {
    const machine = started()
    const { id } = held(send(machine, take()))
    const late = { kind: 'renew-hold', at: after(60e6), hold: id, lifeMs: 60_000 } as const
    assert.equal(rejection(send(machine, late)), 'NOT_FOUND')
    send(machine, { kind: 'release-hold', at: after(60e6), hold: 0 })
    assert.deepEqual(machine.view.protectedTimestamps, [])
  })

  it('last at most a day, however often they are renewed', () => {
    const machine = started()
    let record = held(send(machine, take({ lifeMs: 3_600_000 })))
    for (let at = NOW + HOUR / 2; at < record.expiresAt; at += HOUR / 2) {
      const renewal = { kind: 'renew-hold', at: timestamp(at), hold: record.id } as const
      record = held(send(machine, { ...renewal, lifeMs: 3_600_000 }))
    }
    assert.equal(record.expiresAt, NOW + PROTECTION_MS_MAX * 1000)
  })

  it('must be within the retention of every keyspace that they cover', () => {
    const machine = started()
    send(machine, keyspaceCommand('brief', { retentionMs: 60_000 }))
    const past = timestamp(NOW - 100e6)
    assert.equal(rejection(send(machine, take({ readAt: past }))), 'SNAPSHOT_TOO_OLD')
    held(send(machine, take({ readAt: past, keyspace: DEFAULT_KEYSPACE })))
    assert.equal(rejection(send(machine, take({ readAt: after(HOUR) }))), 'CLOCK_AHEAD')
    assert.equal(rejection(send(machine, take({ keyspace: 77 as never }))), 'KEYSPACE_UNKNOWN')
  })

  it('with invalid contents are rejected without changing the state', () => {
    const machine = started()
    const wrong: Partial<Record<keyof CommandOf<'take-hold'>, unknown>>[] = [
      { lifeMs: 0 },
      { lifeMs: 3_600_001 },
      { lifeMs: 'long' },
      { purpose: '' },
      { purpose: 'x'.repeat(129) },
      { readAt: -1 },
      { keyspace: 'default' },
    ]
    for (const changes of wrong) {
      const reply = send(machine, take(changes as never))
      assert.equal(rejection(reply), 'INVALID_ARGUMENT', JSON.stringify(changes))
    }
    assert.deepEqual(machine.view.protectedTimestamps, [])
  })

  it('are limited in number', () => {
    const machine = started()
    for (let i = 0; i < PROTECTED_TIMESTAMPS_MAX; i++) held(send(machine, take()))
    assert.equal(rejection(send(machine, take())), 'OVERLOADED')
    held(send(machine, take({ at: after(61e6), readAt: after(61e6) })))
    assert.equal(machine.view.protectedTimestamps.length, 1)
  })

  it('are included in deltas and snapshots', () => {
    const machine = started()
    const { version } = machine
    const record = held(send(machine, take()))
    assert.deepEqual(machine.deltaSince(version).holds, [record])
    assert.equal(machine.deltaSince(machine.version).holds, undefined)
    assert.deepEqual(PlacementMachine.fromSnapshot(machine.toSnapshot()).view.protectedTimestamps, [
      record,
    ])
  })
})
