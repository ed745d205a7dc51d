/** Placement commands for tests: valid defaults to override, and generators for property tests. */
import * as fc from 'fast-check'
import {
  keyspaceId,
  nodeId,
  replicaId,
  shardId,
  timestamp,
  TOKEN_END,
  type KeyspaceId,
} from '../../src/base/ids.ts'
import { OPERATOR_REASONS } from '../../src/placement/state/operator.ts'
import type { AccessChange } from '../../src/placement/state/access.ts'
import type { PlacementCommand, PlacementReply } from '../../src/placement/commands/command.ts'
import { PlacementMachine } from '../../src/placement/machine.ts'
import type { Descriptor } from '../../src/shard/descriptor.ts'

export type CommandOf<Kind extends PlacementCommand['kind']> = Extract<
  PlacementCommand,
  { kind: Kind }
>

export const profile = (port: number, zone?: string) => ({
  addresses: { rpc: `10.0.0.1:${port}`, http: '' },
  labels: zone === undefined ? {} : { zone },
  capacity: 1,
  version: '0.1.0',
})

export const bootstrapCommand: CommandOf<'bootstrap'> = {
  kind: 'bootstrap',
  at: timestamp(1_000),
  clusterId: 'cluster-1',
  replicas: 3,
  initialShards: 8,
  settings: {},
  members: [1, 2, 3].map((id) => ({ id: nodeId(id), ...profile(7400 + id, `zone-${id}`) })),
}

export const keyspaceCommand = (
  name: string,
  changes: Partial<CommandOf<'create-keyspace'>> = {},
): CommandOf<'create-keyspace'> => ({
  kind: 'create-keyspace',
  at: timestamp(2_000),
  name,
  partition: { kind: 'key' },
  policy: 'auto',
  retentionMs: 3_600_000,
  quotaBytes: 0,
  ...changes,
})

export const dropKeyspace = (name: string): CommandOf<'drop-keyspace'> => ({
  kind: 'drop-keyspace',
  at: timestamp(5_000),
  name,
  id: 0,
})

export const registerCommand = (
  identity: string,
  changes: Partial<CommandOf<'register-node'>> = {},
): CommandOf<'register-node'> => ({
  kind: 'register-node',
  at: timestamp(3_000),
  identity,
  node: nodeId(0),
  boot: { counter: 1, id: 'b1' },
  ...profile(7500),
  ...changes,
})

export const splitCommand = (shard: number, token: number): CommandOf<'operator-add'> => ({
  kind: 'operator-add',
  at: timestamp(4_000),
  shard: shardId(shard),
  request: { kind: 'split', token },
  reason: 'asked',
  timeoutMs: 60_000,
})

/** A state machine that has applied `commands` at indexes 1, 2, 3 … */
export function machineAfter(commands: readonly PlacementCommand[]): PlacementMachine {
  const machine = new PlacementMachine()
  commands.forEach((command, at) => machine.apply(at + 1, command))
  return machine
}

export const started = (): PlacementMachine =>
  machineAfter([bootstrapCommand, { kind: 'create-initial-shards' }])

/** Applies a command at the next index. */
export function send(machine: PlacementMachine, command: PlacementCommand): PlacementReply {
  return machine.apply(machine.appliedIndex + 1, command).reply
}

/** The halves of `parent` as its leader reports them after a split. */
export function halvesOf(
  parent: Descriptor,
  token: number,
  child: number,
): [Descriptor, Descriptor] {
  const epoch = { config: parent.epoch.config, range: parent.epoch.range + 1 }
  const { start, end } = parent.range
  const replicas = parent.replicas.map((place, at) => ({ ...place, replica: replicaId(at + 1) }))
  return [
    { ...parent, epoch, range: { start, end: token } },
    {
      ...parent,
      shard: shardId(child),
      epoch,
      range: { start: token, end },
      replicas,
      nextReplica: replicas.length + 1,
      settled: true,
    },
  ]
}

const anyAt = fc.nat(1e6).map(timestamp)
const anyNode = fc.integer({ min: 0, max: 7 }).map(nodeId)
const anyName = fc.constantFrom('default', 'users', 'orders', 'sessions', '7up', '')
const anyKeyspace = fc.constantFrom<KeyspaceId | 0>(0, keyspaceId(1), keyspaceId(2))
const anyLiveness = fc.constantFrom('up', 'suspect', 'down')
const anyIntent = fc.constantFrom('member', 'draining', 'removed')
const anyShard = fc.integer({ min: 0, max: 12 }).map(shardId)
const anyToken = fc.nat(TOKEN_END - 1)
const anyPolicy = fc.constantFrom('auto', 'lww', 'abort', 'text')
const anyRequest = fc.oneof(
  fc.record({
    kind: fc.constant('replace'),
    add: fc.oneof(fc.constant(0), anyNode),
    remove: fc.nat(4).map(replicaId),
  }),
  fc.record({ kind: fc.constant('split'), token: anyToken }),
)

/**
 * Generates commands that are mostly meaningful in a small cluster: valid, late, repeated and
 * invalid ones.
 */
const anyKeyspaceId = fc.nat(4)

const anyBackupCommand = fc.oneof(
  fc.record({
    kind: fc.constant('protect-backup'),
    at: anyAt,
    name: anyName,
    readAt: anyAt,
    maxAgeMs: fc.constant(1000),
    keyspaces: fc.array(anyName, { maxLength: 2 }),
    backedUpTo: anyAt,
    staleAfterMs: fc.nat(2),
  }),
  fc.record({ kind: fc.constant('release-backup'), at: anyAt, name: anyName }),
  fc.record({ kind: fc.constant('export-metadata'), at: anyAt, after: anyAt }),
  fc
    .record({ label: anyName, note: anyName, asOf: anyAt, lastSourceId: anyKeyspaceId })
    .map((fields) => ({ ...keyspaceCommand(''), kind: 'begin-import', ...fields })),
  fc.record({ kind: fc.constant('note-import'), at: anyAt, id: anyKeyspaceId, note: anyName }),
  fc.record({ kind: fc.constant('abort-import'), at: anyAt, id: anyKeyspaceId }),
  fc.record({
    kind: fc.constant('publish-imports'),
    at: anyAt,
    keyspaces: fc.array(fc.record({ id: anyKeyspaceId, name: anyName, replacedName: anyName }), {
      maxLength: 2,
    }),
  }),
  fc.record({
    kind: fc.constant('rename-keyspace'),
    at: anyAt,
    id: anyKeyspaceId,
    name: anyName,
    newName: anyName,
  }),
)

export const anyCommand = fc.oneof(
  fc.constant(bootstrapCommand),
  fc.constantFrom(
    { kind: 'create-initial-shards' },
    { kind: 'create-initial-copysets' },
    { kind: 'create-fewest-shards', shards: 2 },
  ),
  fc
    .record({
      identity: fc.constantFrom('a', 'b', 'c', 'd'),
      node: anyNode,
      port: fc.integer({ min: 1, max: 6 }),
      at: anyAt,
    })
    .map(({ identity, node, port, at }) =>
      registerCommand(identity, { node, at, ...profile(port, `zone-${port}`) }),
    ),
  fc.record({
    kind: fc.constant('set-node-liveness'),
    node: anyNode,
    from: anyLiveness,
    to: anyLiveness,
  }),
  fc.constantFrom(
    { kind: 'store-plan' },
    {
      kind: 'store-plan',
      plan: { hosts: 'h', splits: [9], moves: [{ shard: 1, from: 1, to: 4, token: 3 }] },
    },
  ),
  fc.record({
    kind: fc.constant('set-replicas'),
    at: anyAt,
    by: fc.constant('ada'),
    from: fc.constantFrom(1, 3, 5),
    to: fc.constantFrom(0, 1, 3, 5),
  }),
  fc.record({ kind: fc.constant('set-node-intent'), node: anyNode, to: anyIntent }),
  fc.record({
    kind: fc.constant('rest-node'),
    at: fc.constant(timestamp(3_000)),
    node: anyNode,
    forMs: fc.nat(100),
  }),
  fc
    .record({ name: anyName, policy: anyPolicy, quotaBytes: fc.nat(100) })
    .map(({ name, ...changes }) => keyspaceCommand(name, changes)),
  fc.record({
    kind: fc.constant('alter-keyspace'),
    name: anyName,
    id: anyKeyspace,
    policy: fc.option(anyPolicy, { nil: undefined }),
    retentionMs: fc.constantFrom(undefined, 1, 60_000, 7_200_000),
    quotaBytes: fc.constantFrom(undefined, -1, 5),
  }),
  fc.record({ kind: fc.constant('drop-keyspace'), at: anyAt, name: anyName, id: anyKeyspace }),
  fc.record({
    kind: fc.constant('take-hold'),
    at: anyAt,
    keyspace: anyKeyspace,
    readAt: anyAt,
    purpose: fc.constantFrom('backup', ''),
    lifeMs: fc.constantFrom(0, 1, 1000),
  }),
  fc.record({
    kind: fc.constant('renew-hold'),
    at: anyAt,
    hold: fc.integer({ min: 1, max: 4 }),
    lifeMs: fc.constantFrom(1, 1000),
  }),
  fc
    .record({ at: anyAt, directory: fc.constantFrom('aaaaaaaa', 'bbbbbbbb'), until: anyAt })
    .chain(({ at, directory, until }) => {
      const secretHash = 'ab'.repeat(32)
      const invitation = { secretHash, hosts: ['a'], until }
      const certificates = [{ serial: 'AB', name: 'node a', until }]
      const key = { id: 'aa'.repeat(4), secret: 'bb'.repeat(4), madeAt: at }
      return fc.constantFrom<AccessChange[]>(
        { kind: 'begin', admin: 'admin', key },
        { kind: 'invite', at, invitation, sealed: 'c2VhbGVk' },
        { kind: 'take-invitation', at, secretHash, directory },
        { kind: 'withdraw-invitation', secretHash },
        { kind: 'revoke', certificates, voidsTokens: true },
        { kind: 'forget-expired', at },
      )
    })
    .map((change) => ({ kind: 'change-access', change })),
  fc.record({
    kind: fc.constant('set-cluster-version'),
    to: fc.integer({ min: 0, max: 3 }),
    software: fc.constant('0.2.0'),
    held: fc.boolean(),
    lives: fc.constantFrom(
      [],
      [1, 2, 3].map((id) => ({ node: nodeId(id), boot: 0 })),
    ),
  }),
  fc.record({
    kind: fc.constant('bind-operation-ids'),
    cutoff: fc.integer({ min: -1, max: 9 }).map(timestamp),
    final: fc.boolean(),
  }),
  fc.record({
    kind: fc.constant('set-maintenance'),
    at: anyAt,
    labels: fc.constantFrom<Record<string, string>[]>({}, { zone: 'a' }, { zone: 'b', rack: '1' }),
    forMs: fc.constantFrom(0, 1, 1000),
  }),
  fc.record({ kind: fc.constant('release-hold'), at: anyAt, hold: fc.nat(4) }),
  anyBackupCommand,
  fc.record({
    kind: fc.constant('define-collection'),
    at: anyAt,
    keyspace: anyName,
    definition: fc.record({
      name: anyName,
      prefix: fc.constantFrom('a', 'a:', 'b'),
      merge: fc.subarray([{ path: '/n', rule: 'counter' }]),
      indexes: fc.array(fc.record({ name: anyName, fields: fc.subarray(['/a', '/b/*']) }), {
        maxLength: 2,
      }),
    }),
  }),
  fc.record(
    {
      kind: fc.constant('drop-collection'),
      at: anyAt,
      keyspace: anyName,
      name: anyName,
      index: anyName,
    },
    { requiredKeys: ['kind', 'at', 'keyspace', 'name'] },
  ),
  fc.record({
    kind: fc.constant('set-settings'),
    changes: fc.record(
      { keyBytes: fc.integer({ min: 0, max: 5000 }), clockActors: fc.nat(100) },
      { requiredKeys: [] },
    ),
  }),
  fc.record({
    kind: fc.constant('operator-add'),
    at: anyAt,
    shard: anyShard,
    request: anyRequest,
    reason: fc.constantFrom(...OPERATOR_REASONS),
    timeoutMs: fc.nat(100_000),
  }),
  fc.record({
    kind: fc.constant('operator-advance'),
    at: anyAt,
    operator: fc.integer({ min: 1, max: 4 }),
    report: fc.record({
      step: fc.nat(3),
      result: fc.constantFrom('working', 'finished', 'failed', 'timed-out'),
      progress: fc.record({ done: fc.nat(9), total: fc.nat(9) }),
      note: fc.string(),
    }),
  }),
  fc.record({
    kind: fc.constant('operator-cancel'),
    at: anyAt,
    operator: fc.integer({ min: 1, max: 4 }),
    reason: fc.string(),
  }),
  fc.record({ kind: fc.constant('settle-placement'), config: fc.integer({ min: 1, max: 4 }) }),
  fc
    .record({
      shard: anyShard,
      start: anyToken,
      end: anyToken,
      config: fc.nat(4),
      range: fc.nat(4),
    })
    .map(({ shard, start, end, config, range }) => ({
      kind: 'update-descriptor',
      descriptors: [
        {
          shard,
          range: { start, end },
          epoch: { config, range },
          replicas: [{ replica: replicaId(1), node: nodeId(1), role: 'voter' }],
          incarnation: 'cluster-1',
          nextReplica: 2,
          settled: true,
        },
      ],
    })),
) as fc.Arbitrary<PlacementCommand>

/** Generates a log, which usually starts with bootstrap and the initial shards. */
export const anyLog: fc.Arbitrary<PlacementCommand[]> = fc
  .tuple(fc.integer({ min: 0, max: 9 }), fc.array(anyCommand, { maxLength: 40 }))
  .map(([chance, commands]) =>
    chance === 0
      ? commands
      : [bootstrapCommand, { kind: 'create-initial-shards' } as const, ...commands],
  )
