import assert from 'node:assert/strict'
import type { BackupMetadata } from '../../../src/model/backup-metadata.ts'
import { keyspaceId, timestamp, type KeyspaceId } from '../../../src/base/ids.ts'
import type { PlacementCommand, PlacementReply } from '../../../src/placement/commands/command.ts'
import { PlacementMachine } from '../../../src/placement/machine.ts'
import { ClusterView } from '../../../src/placement/map/cluster-view.ts'
import { EVENTS_MAX } from '../../../src/placement/state/keyspace-history.ts'
import {
  DEFAULT_KEYSPACE_SPEC,
  DROPPED_KEYSPACES_MAX,
} from '../../../src/placement/state/keyspaces.ts'
import { protects } from '../../../src/placement/state/protected-timestamps.ts'
import { keyspaceCommand, send, started, type CommandOf } from '../sample-commands.ts'

const HOUR = 3_600_000_000
const at = (hours: number) => timestamp((100 + hours) * HOUR)

function atVersion(to = 6): PlacementMachine {
  const machine = started()
  const lives = machine.view.nodes().map(({ id, boot }) => ({ node: id, boot: boot.counter }))
  send(machine, { kind: 'set-cluster-version', to, software: '0.6.0', held: false, lives })
  assert.equal(machine.view.clusterVersion.number, to)
  return machine
}

function codeOf(machine: PlacementMachine, command: PlacementCommand): string {
  const before = machine.view.version
  const reply = send(machine, command)
  if (reply.kind !== 'error') return 'ok'
  assert.equal(machine.view.version, before, 'a rejected command changed the view')
  return reply.error
}

function replyOf<Kind extends PlacementReply['kind']>(
  machine: PlacementMachine,
  kind: Kind,
  command: PlacementCommand,
): Extract<PlacementReply, { kind: Kind }> {
  const reply = send(machine, command)
  assert.equal(reply.kind, kind, JSON.stringify(reply))
  return reply as Extract<PlacementReply, { kind: Kind }>
}

const protect = (
  now: number,
  readAt: number,
  changes: Partial<CommandOf<'protect-backup'>> = {},
): PlacementCommand => ({
  kind: 'protect-backup',
  name: 'repository',
  at: at(now),
  readAt: at(readAt),
  maxAgeMs: 72 * 3_600_000,
  keyspaces: [],
  backedUpTo: 0,
  staleAfterMs: 1,
  ...changes,
})

const begin = (label: string, changes: Partial<CommandOf<'begin-import'>> = {}) =>
  ({
    ...DEFAULT_KEYSPACE_SPEC,
    kind: 'begin-import',
    at: at(0),
    label,
    note: '',
    asOf: at(-1),
    lastSourceId: 1,
    ...changes,
  }) as PlacementCommand

const hide = (machine: PlacementMachine, label: string): KeyspaceId =>
  replyOf(machine, 'keyspace', begin(label)).keyspace.id

const publish = (...all: [KeyspaceId, string, string?][]): PlacementCommand => ({
  kind: 'publish-imports',
  at: at(4),
  keyspaces: all.map(([id, name, replacedName = '']) => ({ id, name, replacedName })),
})

const rename = (name: string, newName: string, id = 0): PlacementCommand => {
  return { kind: 'rename-keyspace', at: at(3), name, newName, id: keyspaceId(id) }
}

const alter = (name: string, quotaBytes: number, hours: number): PlacementCommand => ({
  kind: 'alter-keyspace',
  at: at(hours),
  name,
  id: 0,
  quotaBytes,
  policy: undefined,
  retentionMs: undefined,
})

const metadata = (machine: PlacementMachine, hours: number, after = 0): BackupMetadata =>
  replyOf(machine, 'metadata', { kind: 'export-metadata', at: at(hours), after }).metadata

const namesOf = (view: ClusterView) => view.keyspaces().map(({ id, name }) => `${id} ${name}`)

describe('the protected timestamp of a backup', () => {
  it('stores a reported problem only from cluster version 8', () => {
    const stored = (version: number) =>
      replyOf(atVersion(version), 'hold', protect(0, 0, { problem: 'lost' })).hold.backup!.problem
    assert.deepEqual([stored(7), stored(8)], [undefined, 'lost'])
  })

  it('moves forward beyond the retention, but never back', () => {
    const machine = atVersion()
    const first = replyOf(machine, 'hold', protect(0, 0)).hold
    const moved = replyOf(machine, 'hold', protect(24, 10)).hold
    assert.deepEqual([moved.id, moved.readAt, moved.expiresAt], [first.id, at(10), at(82)])
    assert.equal(replyOf(machine, 'hold', protect(25, 5)).hold.readAt, at(10))
    const renewal = { kind: 'renew-hold', at: at(25), hold: first.id, lifeMs: 1 } as const
    assert.equal(codeOf(machine, renewal), 'CONFLICT')
  })

  it('is not revived outside the retention once it has lapsed', () => {
    const machine = atVersion()
    send(machine, protect(0, 0))
    send(machine, { kind: 'release-hold', at: at(73), hold: 0 })
    assert.equal(machine.view.protectedTimestamps.length, 1)
    assert.equal(codeOf(machine, protect(73, 60)), 'SNAPSHOT_TOO_OLD')
    assert.equal(codeOf(machine, protect(73, 73)), 'ok')
  })

  it('covers the chosen and all later keyspaces, and adds others only within their retention', () => {
    const machine = atVersion()
    send(machine, keyspaceCommand('users'))
    const { hold } = replyOf(machine, 'hold', protect(0, 0, { keyspaces: ['users', 'gone'] }))
    assert.deepEqual(
      [1, 2, 3].map((id) => protects(hold, keyspaceId(id))),
      [false, true, true],
    )
    assert.equal(codeOf(machine, protect(5, 1)), 'SNAPSHOT_TOO_OLD')
    assert.equal(codeOf(machine, protect(5, 1, { name: '' })), 'INVALID_ARGUMENT')
  })

  it('follows a name that passes to another keyspace, and keeps the first until it is read', () => {
    const machine = atVersion()
    for (const name of ['users', 'next']) send(machine, keyspaceCommand(name))
    const protectedIds = (now: number, readAt: number): number[] => {
      const { hold } = replyOf(machine, 'hold', protect(now, readAt, { keyspaces: ['users'] }))
      return [1, 2, 3].filter((id) => protects(hold, keyspaceId(id)))
    }
    assert.deepEqual(protectedIds(0, 0), [2])
    send(machine, rename('users', 'former'))
    send(machine, rename('next', 'users'))
    assert.deepEqual(protectedIds(3.5, 0), [2, 3])
    assert.deepEqual(protectedIds(4, 3.5), [3])
  })
})

describe('the record of a dropped keyspace', () => {
  it('outlasts those of earlier drops, even if its id is the lowest', () => {
    const machine = atVersion()
    send(machine, keyspaceCommand('old'))
    const drop = (name: string) => send(machine, { kind: 'drop-keyspace', at: at(1), name, id: 0 })
    for (let i = 0; i < DROPPED_KEYSPACES_MAX; i++) {
      send(machine, keyspaceCommand('scratch'))
      drop('scratch')
    }
    drop('old')
    assert.equal(machine.view.dropped(keyspaceId(2))?.name, 'old')
    assert.equal(machine.view.droppedKeyspaces().length, DROPPED_KEYSPACES_MAX)
  })
})

describe('exported metadata', () => {
  it('has the keyspaces of any moment, and the events between two moments', () => {
    let machine = atVersion()
    send(machine, protect(0, 0))
    send(machine, keyspaceCommand('a', { at: at(1) }))
    send(machine, alter('a', 7, 2))
    send(machine, rename('a', 'b'))
    send(machine, publish([hide(machine, 'x'), 'b', 'old']))
    send(machine, { kind: 'drop-keyspace', at: at(5), name: 'old', id: 0 })
    hide(machine, 'unfinished')
    machine = PlacementMachine.fromSnapshot(machine.toSnapshot())
    const moments = [0, 1, 2, 3, 4, 5].map((hours) =>
      metadata(machine, hours)
        .keyspaces.slice(1)
        .map(({ id, name, quotaBytes, restored }) => `${id} ${name} ${quotaBytes} ${restored}`),
    )
    assert.deepEqual(moments, [
      [],
      ['2 a 0 false'],
      ['2 a 7 false'],
      ['2 b 7 false'],
      ['2 old 7 false', '3 b 0 true'],
      ['3 b 0 true'],
    ])
    assert.deepEqual(
      metadata(machine, 4, at(2)).events.map(({ before, after }) => [before?.name, after?.name]),
      [
        ['a', 'b'],
        ['b', 'old'],
        [undefined, 'b'],
      ],
    )
  })

  it('never changes afterward: a delayed command is dated after it', () => {
    const machine = atVersion()
    const exported = metadata(machine, 2)
    send(machine, keyspaceCommand('late', { at: at(1) }))
    assert.deepEqual(metadata(machine, 2).keyspaces, exported.keyspaces)
    assert.equal(metadata(machine, 3, at(2)).events[0]?.after?.createdAt, at(2) + 1)
  })

  it('is rejected for an interval whose events were dropped', () => {
    const machine = atVersion()
    send(machine, protect(0, 0))
    for (let i = 1; i <= EVENTS_MAX + 1; i++) send(machine, alter('default', i, 1))
    const command = { kind: 'export-metadata', at: at(2), after: at(0) } as const
    assert.equal(codeOf(machine, command), 'SNAPSHOT_TOO_OLD')
    assert.equal(metadata(machine, 2, at(1) + 1).events.length, EVENTS_MAX - 1)
  })

  it('leaves no trace in the state before cluster version 6', () => {
    const machine = atVersion(5)
    send(machine, keyspaceCommand('a'))
    assert.doesNotMatch(machine.toSnapshot().toString(), /keyspaceHistory/)
  })
})

describe('hidden keyspaces', () => {
  it('get an id that the source cluster never had, once per label', () => {
    const machine = atVersion()
    const command = begin('x', { lastSourceId: 40 })
    assert.equal(replyOf(machine, 'keyspace', command).keyspace.id, 41)
    assert.equal(replyOf(machine, 'keyspace', command).keyspace.id, 41)
    assert.equal(codeOf(machine, begin('x', { asOf: at(-2) })), 'ALREADY_EXISTS')
    assert.equal(codeOf(machine, begin('y', { retentionMs: 1 })), 'INVALID_ARGUMENT')
    assert.deepEqual(namesOf(machine.view), ['1 default'])
    assert.equal(machine.view.keyspaceNamed('#41'), undefined)
  })

  it('are published all together or not at all, and only once', () => {
    const machine = atVersion()
    const [x, y] = [hide(machine, 'x'), hide(machine, 'y')]
    assert.equal(codeOf(machine, publish([x, 'a'], [y, 'default'])), 'ALREADY_EXISTS')
    assert.equal(codeOf(machine, publish([x, 'a'], [y, 'default', 'a'])), 'INVALID_ARGUMENT')
    assert.equal(codeOf(machine, publish([x, 'a'], [x, 'b'])), 'INVALID_ARGUMENT')
    assert.equal(codeOf(machine, publish([x, '#'])), 'INVALID_ARGUMENT')
    assert.equal(codeOf(machine, publish([keyspaceId(1), 'a'])), 'CONFLICT')
    const both = publish([x, 'a'], [y, 'default', 'old'])
    assert.deepEqual([codeOf(machine, both), codeOf(machine, both)], ['ok', 'ok'])
    assert.deepEqual(namesOf(machine.view), ['1 old', '2 a', '3 default'])
    const drop = (name: string) =>
      codeOf(machine, { kind: 'drop-keyspace', at: at(5), name, id: 0 })
    assert.deepEqual([drop('default'), drop('old')], ['INVALID_ARGUMENT', 'ok'])
  })
})

describe('renaming a keyspace', () => {
  it('is idempotent with an id, and takes no name that is in use', () => {
    const machine = atVersion()
    send(machine, keyspaceCommand('a'))
    const codes = [rename('a', 'default'), rename('a', '?'), rename('a', 'b', 9)]
      .concat(rename('a', 'b', 2), rename('a', 'b', 2))
      .map((command) => codeOf(machine, command))
    assert.deepEqual(codes, ['ALREADY_EXISTS', 'INVALID_ARGUMENT', 'KEYSPACE_UNKNOWN', 'ok', 'ok'])
  })

  it('reaches a lagging view, even if two keyspaces have exchanged their names', () => {
    const machine = atVersion()
    for (const name of ['a', 'b']) send(machine, keyspaceCommand(name))
    const view = new ClusterView()
    view.apply(machine.deltaSince(0))
    for (const command of [rename('a', 'c'), rename('b', 'a'), rename('c', 'b')]) {
      send(machine, command)
    }
    view.apply(machine.deltaSince(view.version))
    assert.deepEqual(
      ['a', 'b', 'c'].map((name) => view.keyspaceNamed(name)?.id),
      [3, 2, undefined],
    )
  })
})
