/**
 * One scenario for each check of the cluster version in apply, with its results below and from the
 * version that the check names. Older members and replayed logs rely on them, so no row may change.
 */
import assert from 'node:assert/strict'
import { keyspaceId, nodeId, shardId, timestamp } from '../../../src/base/ids.ts'
import { RELEASE } from '../../../src/base/release.ts'
import type { PlacementCommand } from '../../../src/placement/commands/command.ts'
import type { PlacementMachine } from '../../../src/placement/machine.ts'
import { DROPPED_KEYSPACES_MAX } from '../../../src/placement/state/keyspaces.ts'
import { replicaOn } from '../../../src/shard/descriptor.ts'
import {
  bootstrapCommand,
  dropKeyspace,
  keyspaceCommand,
  machineAfter,
  profile,
  registerCommand,
  send,
  type CommandOf,
} from '../sample-commands.ts'

const MIB = 1 << 20
const at = timestamp(9_000)
const FIRST_SHARD = shardId(1)
const CREATE_SHARDS = { kind: 'create-initial-shards' } as const

/** A cluster without shards at this version. By default its three nodes are in three zones. */
function clusterAt(to: number, parts: Partial<CommandOf<'bootstrap'>> = {}): PlacementMachine {
  const bootstrap = { ...bootstrapCommand, ...parts }
  const lives = bootstrap.members.map(({ id }) => ({ node: id, boot: 0 }))
  const machine = machineAfter([
    bootstrap,
    { kind: 'set-cluster-version', to, software: '9.9.9', held: false, lives },
  ])
  assert.equal(machine.view.clusterVersion.number, to)
  return machine
}

/** Applies commands that must be accepted. */
function after(machine: PlacementMachine, ...commands: PlacementCommand[]): PlacementMachine {
  for (const command of commands) {
    const reply = send(machine, command)
    assert.notEqual(reply.kind, 'error', JSON.stringify(reply))
  }
  return machine
}

type Row = readonly [since: number, before: unknown, after: unknown, run: (of: number) => unknown]

const ROWS: Record<string, Row> = {
  'binds all operation ids of a cluster without shards': [
    4,
    false,
    true,
    (version) => 'idBinding' in clusterAt(version).view.clusterVersion,
  ],
  'puts one replica on each host': [5, 3, 2, replicasOnTwoHosts],
  'keeps five placement voters for five replicas': [5, 'operator', 'error', removeFifthVoter],
  'records the events of keyspaces': [6, false, true, hasKeyspaceHistory],
  'forgets the earliest drop, and not the lowest id': [6, 'k0', 'k1', forgottenDrop],
  'stores the problem of a backup': [8, undefined, 'broken', backupProblem],
  'keeps the former name of a renamed keyspace': [8, undefined, 'old', formerName],
  'keeps the partition rule of a dropped keyspace': [8, undefined, 'key', droppedPartition],
  'knows the setting scatterWidth': [
    9,
    'error',
    'done',
    (version) =>
      send(clusterAt(version), { kind: 'set-settings', changes: { scatterWidth: 4 } }).kind,
  ],
  'raises the default of transactionParticipants': [
    11,
    64,
    1024,
    (version) => clusterAt(version).view.settings.transactionParticipants,
  ],
  'raises the default of splitMinBytes': [
    12,
    256 * MIB,
    1024 * MIB,
    (version) => clusterAt(version).view.settings.splitMinBytes,
  ],
  'cancels the moves of a plan whose splits remain': [13, 'running', 'cancelled', cancelledMove],
  'keeps initial replicas off a shared machine': [15, true, false, sharesMachine],
  'imports the time from which certificates count': [15, undefined, at, importedTime],
}

function replicasOnTwoHosts(version: number): number {
  const members = bootstrapCommand.members.map((member, index) => {
    return { ...member, labels: { host: index === 0 ? 'a' : 'b' } }
  })
  const { view } = after(clusterAt(version, { members }), CREATE_SHARDS)
  return view.shards.byShard(FIRST_SHARD)!.replicas.length
}

/** Five hosts in three zones. */
function removeFifthVoter(version: number): string {
  const members = [1, 2, 3, 4, 5].map((id) => {
    return { ...profile(id), id: nodeId(id), labels: { zone: `z${id % 3}`, host: `h${id}` } }
  })
  const machine = clusterAt(version, { members, replicas: 5 })
  const { shard, replicas } = machine.view.placement!
  const request = { kind: 'replace', add: 0, remove: replicas[0]!.replica } as const
  const removal = { kind: 'operator-add', at, shard, request } as const
  return send(machine, { ...removal, timeoutMs: 0, reason: 'asked' }).kind
}

function hasKeyspaceHistory(version: number): boolean {
  return after(clusterAt(version), keyspaceCommand('a')).toSnapshot().includes('keyspaceHistory')
}

function forgottenDrop(version: number): string | undefined {
  const names = Array.from({ length: DROPPED_KEYSPACES_MAX + 1 }, (_, index) => `k${index}`)
  const drops = ['k1', 'k0', ...names.slice(2)].map((name, index) => {
    return { ...dropKeyspace(name), at: timestamp(at + index) }
  })
  const creations = names.map((name) => keyspaceCommand(name))
  const { view } = after(clusterAt(version), ...creations, ...drops)
  const kept = new Set(view.droppedKeyspaces().map(({ name }) => name))
  return names.find((name) => !kept.has(name))
}

function backupProblem(version: number): string | undefined {
  const { view } = after(clusterAt(version), {
    kind: 'protect-backup',
    at,
    name: 'b',
    readAt: at,
    maxAgeMs: 1000,
    keyspaces: [],
    backedUpTo: at,
    staleAfterMs: 1,
    problem: 'broken',
  })
  return view.protectedTimestamps[0]!.backup!.problem
}

function formerName(version: number): string | undefined {
  const id = keyspaceId(2)
  const rename = { kind: 'rename-keyspace', at, id, name: 'old', newName: 'new' } as const
  const { view } = after(clusterAt(version), keyspaceCommand('old'), rename)
  return view.keyspaces().find(({ name }) => name === 'new')!.formerNames?.[0]?.name
}

function droppedPartition(version: number): string | undefined {
  const { view } = after(clusterAt(version), keyspaceCommand('a'), dropKeyspace('a'))
  return view.droppedKeyspaces()[0]!.partition?.kind
}

function cancelledMove(version: number): string | undefined {
  const spare = registerCommand('spare', { speaks: RELEASE.supported })
  const machine = after(clusterAt(version), CREATE_SHARDS, spare)
  const [shard, from, to] = [FIRST_SHARD, nodeId(3), nodeId(4)]
  const plan = { kind: 'move', plan: 'p', splits: [3e9], moves: [{ shard, from, to }] } as const
  const remove = replicaOn(machine.view.shards.byShard(shard)!, from)!.replica
  const request = { kind: 'replace', add: to, remove } as const
  after(
    machine,
    { kind: 'task-add', at, by: 'ada', request: plan },
    { kind: 'operator-add', at, shard, timeoutMs: 0, request, reason: 'asked' },
    { kind: 'task-end', at, task: 1, state: 'cancelled', note: '' },
  )
  return machine.operator(1)?.state
}

/** Nodes 1 and 2 of four have one address. */
function sharesMachine(version: number): boolean {
  const members = [1, 1, 2, 3].map((host, index) => {
    const addresses = { rpc: `10.0.0.${host}:${7400 + index}`, http: '' }
    return { ...profile(0), id: nodeId(index + 1), addresses }
  })
  const { view } = after(clusterAt(version, { members }), CREATE_SHARDS)
  return [...view.shards.descriptors()].some(
    ({ replicas }) => replicas.filter(({ node }) => node <= 2).length === 2,
  )
}

function importedTime(version: number): number | undefined {
  const key = { id: 'aa'.repeat(4), secret: 'bb'.repeat(4), madeAt: at }
  const users = [{ name: 'ada', roles: [], password: undefined, certificatesFrom: at }]
  const { view } = after(
    clusterAt(version),
    { kind: 'change-access', change: { kind: 'begin', admin: 'admin', key } },
    { kind: 'change-access', change: { kind: 'import', users, roles: [] } },
  )
  return view.access!.users.find(({ name }) => name === 'ada')!.certificatesFrom
}

describe("placement's apply", () => {
  for (const [title, [since, before, later, run]] of Object.entries(ROWS)) {
    it(`${title} from cluster version ${since} on, and not before`, () => {
      const versions = [since - 1, since, RELEASE.supported.newest]
      assert.deepEqual(versions.map(run), [before, later, later])
    })
  }
})
