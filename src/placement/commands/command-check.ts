/**
 * Structural validation of decoded commands. Another process, possibly a buggy one, proposed the
 * bytes, and applying them must produce a typed rejection instead of throwing, whatever they
 * contain. Semantic checks (whether the node exists, whether the name is free) happen where the
 * command is applied.
 */
import { isInteger } from '../../base/is-integer.ts'
import { isRecord } from '../../base/is-record.ts'
import { unreachable } from '../../base/assert.ts'
import { TOKEN_END } from '../../base/ids.ts'
import { describeValue } from '../../base/describe-value.ts'
import { descriptorProblem } from '../../shard/descriptor.ts'
import { accessChangeProblem } from '../state/access.ts'
import { definitionProblem, nameProblem } from '../state/collections.ts'
import { MAINTENANCE_MS_MAX } from './apply-maintenance.ts'
import { backupCommandProblem, isBackupCommand } from './backup-command.ts'
import type { Command, PlacementCommand } from './command.ts'
import {
  bootProblem,
  identityProblem,
  isAddress,
  isNodeIntent,
  isNodeLiveness,
  profileProblem,
} from '../state/nodes.ts'
import { OPERATOR_REASONS } from '../state/operator.ts'
import { TASK_MOVES_MAX } from '../state/task.ts'

const REPLICAS_MAX = 15
const INITIAL_SHARDS_MAX = 65_536
/** Maximum number of labels of a maintenance window. */
const LABELS_MAX = 8
const TEXT_MAX = 256
const ID_MAX = 2 ** 31 - 1
const CLUSTER_ID = /^[\x21-\x7e]{1,64}$/
const NOTE_MAX = 4096
const OPERATOR_TIMEOUT_MS_MAX = 30 * 86_400_000
const TASK_ENDS: readonly unknown[] = ['done', 'failed', 'cancelled']
const REPORT_RESULTS: readonly unknown[] = ['working', 'finished', 'failed', 'timed-out']

/** `T` before validation: every field may have any value. */
type Unchecked<T> = { readonly [Field in keyof T]: unknown }

/** Validates the shape of a command. Returns the error message, or undefined if it is valid. */
export function commandProblem(command: PlacementCommand): string | undefined {
  if (isBackupCommand(command)) return backupCommandProblem(command)
  switch (command.kind) {
    case 'bootstrap':
      return bootstrapProblem(command)
    case 'register-node':
      return (
        timeProblem(command.at) ??
        idProblem('node', command.node, 0) ??
        identityProblem(command.identity) ??
        bootProblem(command.boot) ??
        profileProblem(command)
      )
    case 'set-node-liveness':
      return idProblem('node', command.node, 1) ?? livenessProblem(command)
    case 'set-node-intent':
      return idProblem('node', command.node, 1) ?? intentProblem(command.to)
    case 'rest-node':
      return (
        timeProblem(command.at) ??
        idProblem('node', command.node, 1) ??
        windowProblem('leader eviction', command.forMs)
      )
    case 'create-initial-shards':
    case 'create-initial-copysets':
    case 'create-fewest-shards':
      return command.kind === 'create-fewest-shards' ? shardCountProblem(command.shards) : undefined
    case 'create-keyspace':
      return timeProblem(command.at)
    case 'alter-keyspace':
      return timeProblem(command.at ?? 0) ?? namedKeyspaceProblem(command)
    case 'drop-keyspace':
      return timeProblem(command.at) ?? namedKeyspaceProblem(command)
    case 'define-collection':
    case 'drop-collection':
      return timeProblem(command.at) ?? collectionProblem(command)
    case 'take-hold':
      return (
        timeProblem(command.at) ??
        timeProblem(command.readAt) ??
        idProblem('keyspace', command.keyspace, 0)
      )
    case 'renew-hold':
      return timeProblem(command.at) ?? idProblem('hold', command.hold, 1)
    case 'release-hold':
      return timeProblem(command.at) ?? idProblem('hold', command.hold, 0)
    case 'judge-quota':
      return idProblem('keyspace', command.keyspace, 1) ?? byteCountProblem(command.usedBytes)
    case 'set-settings':
      return isRecord(command.changes) ? undefined : 'settings must be name-value pairs'
    case 'operator-add':
      return (
        timeProblem(command.at) ??
        idProblem('shard', command.shard, 0) ??
        reasonProblem(command.reason, command.cause) ??
        timeoutProblem(command.timeoutMs) ??
        requestShapeProblem(command.request)
      )
    case 'operator-advance':
      return (
        timeProblem(command.at) ??
        idProblem('operator', command.operator, 1) ??
        reportProblem(command.report)
      )
    case 'operator-cancel':
      return (
        timeProblem(command.at) ??
        idProblem('operator', command.operator, 1) ??
        textProblem('reason', command.reason)
      )
    case 'task-add':
      return newTaskProblem(command)
    case 'store-plan':
      return storedPlanProblem(command.plan)
    case 'set-replicas':
      return factorChangeProblem(command)
    case 'task-end':
      return (
        timeProblem(command.at) ??
        idProblem('task', command.task, 1) ??
        textProblem('note', command.note) ??
        (TASK_ENDS.includes(command.state)
          ? undefined
          : `invalid final task state ${describeValue(command.state)}`)
      )
    case 'settle-placement':
      return isInteger(command.config, 1, ID_MAX)
        ? undefined
        : 'the config epoch must be a positive integer'
    case 'set-maintenance':
      return timeProblem(command.at) ?? maintenanceProblem(command)
    case 'update-descriptor':
      return descriptorsProblem(command.descriptors)
    case 'give-up-shard':
      return (
        timeProblem(command.at) ??
        idProblem('shard', command.shard, 1) ??
        idProblem('replica', command.replica, 1)
      )
    case 'replace-lost-shard':
      return (
        timeProblem(command.at) ??
        idProblem('shard', command.shard, 1) ??
        idProblem('replica', command.replica, 1) ??
        idProblem('epoch', command.rangeEpoch, 1)
      )
    case 'set-cluster-version':
      return versionProblem(command)
    case 'bind-operation-ids':
      return cutoffProblem(command)
    case 'change-access':
      return ['string', 'undefined'].includes(typeof command.by)
        ? accessChangeProblem(command.change)
        : 'the user name must be a string'
    default:
      return unreachable(command)
  }
}

function collectionProblem(
  command: Command<'define-collection' | 'drop-collection'>,
): string | undefined {
  const problem = textProblem('keyspace name', command.keyspace)
  if (command.kind === 'define-collection') return problem ?? definitionProblem(command.definition)
  const { name, index } = command
  return (
    problem ??
    nameProblem('a collection', name) ??
    (index === undefined ? undefined : nameProblem('an index', index))
  )
}

function shardCountProblem(shards: unknown): string | undefined {
  const isValid = isInteger(shards, 1, INITIAL_SHARDS_MAX)
  return isValid ? undefined : `initial shards must be 1 to ${INITIAL_SHARDS_MAX}`
}

function bootstrapProblem(command: Unchecked<Command<'bootstrap'>>): string | undefined {
  const { at, clusterId, replicas, initialShards, settings, members } = command
  if (typeof clusterId !== 'string' || !CLUSTER_ID.test(clusterId)) {
    return 'a cluster id must be 1 to 64 printable characters without spaces'
  }
  if (!isInteger(replicas, 1, REPLICAS_MAX)) return replicasProblem(replicas)
  const countProblem = shardCountProblem(initialShards)
  if (countProblem !== undefined) return countProblem
  if (!isRecord(settings)) return 'settings must be name-value pairs'
  if (!Array.isArray(members) || members.length === 0)
    return 'a cluster needs at least one initial member'
  const ids = new Set<unknown>()
  for (const member of members as readonly unknown[]) {
    if (!isRecord(member)) return 'a member is not an object'
    const problem = idProblem('node', member['id'], 1) ?? profileProblem(member as never)
    if (problem !== undefined) return `member ${describeValue(member['id'])}: ${problem}`
    if (ids.has(member['id'])) return `member ${describeValue(member['id'])} appears twice`
    ids.add(member['id'])
  }
  return timeProblem(at)
}

function factorChangeProblem({ at, by, from, to }: Command<'set-replicas'>): string | undefined {
  return timeProblem(at) ?? textProblem('name', by) ?? replicasProblem(from) ?? replicasProblem(to)
}

function replicasProblem(replicas: unknown): string | undefined {
  return isInteger(replicas, 1, REPLICAS_MAX) ? undefined : `replicas must be 1 to ${REPLICAS_MAX}`
}

function namedKeyspaceProblem({ name, id }: { name: unknown; id: unknown }): string | undefined {
  return textProblem('keyspace name', name) ?? idProblem('keyspace', id, 0)
}

function livenessProblem({ from, to }: { from: unknown; to: unknown }): string | undefined {
  const isKnown = isNodeLiveness(from) && isNodeLiveness(to)
  return isKnown
    ? undefined
    : `invalid liveness transition from ${describeValue(from)} to ${describeValue(to)}`
}

function intentProblem(to: unknown): string | undefined {
  return isNodeIntent(to)
    ? undefined
    : `a node intent must be member, draining or removed, not ${describeValue(to)}`
}

function requestShapeProblem(request: unknown): string | undefined {
  if (!isRecord(request)) return 'the operator request is not an object'
  switch (request['kind']) {
    case 'replace':
      return idProblem('node', request['add'], 0) ?? idProblem('replica', request['remove'], 0)
    case 'split':
      return isInteger(request['token'], 0, TOKEN_END - 1)
        ? undefined
        : `invalid token ${describeValue(request['token'])}`
    default:
      return `unknown operator kind ${describeValue(request['kind'])}`
  }
}

function newTaskProblem({ at, by, request, together }: Command<'task-add'>): string | undefined {
  return (
    timeProblem(at) ?? textProblem('name', by) ?? taskProblem(request) ?? togetherProblem(together)
  )
}

function togetherProblem(nodes: unknown = []): string | undefined {
  if (!Array.isArray(nodes)) return 'the nodes that drain together are not a list'
  return nodes.map((node) => idProblem('node', node, 1)).find((problem) => problem !== undefined)
}

function taskProblem(request: unknown): string | undefined {
  if (!isRecord(request)) return 'the task is not an object'
  switch (request['kind']) {
    case 'drain':
    case 'remove':
      if ('successor' in request && !isAddress(request['successor']))
        return 'the successor is not host:port'
      return idProblem('node', request['node'], 1)
    case 'split':
      return idProblem('shard', request['shard'], 1) ?? requestShapeProblem(request)
    case 'move': {
      const { plan, moves, splits = [], adopted = [] } = request
      if (!Array.isArray(splits) || !splits.every(isToken)) return 'the splits are not tokens'
      if (!Array.isArray(adopted)) return 'the adopted moves are not a list'
      if (!Array.isArray(moves) || moves.length + adopted.length === 0)
        return 'there is nothing to move'
      if (moves.length > TASK_MOVES_MAX) return `a task can have at most ${TASK_MOVES_MAX} moves`
      const problems = [...(moves as unknown[]), ...(adopted as unknown[])].map((move) => {
        if (!isRecord(move)) return 'a move is not an object'
        const { shard, from, to, token = 0 } = move
        if (!isToken(token)) return 'the part of a move is not a token'
        return (
          idProblem('shard', shard, 1) ?? idProblem('node', from, 0) ?? idProblem('node', to, 1)
        )
      })
      return textProblem('plan', plan) ?? problems.find((problem) => problem !== undefined)
    }
    default:
      return `unknown task kind ${describeValue(request['kind'])}`
  }
}

function storedPlanProblem(plan: unknown): string | undefined {
  if (plan === undefined) return undefined
  if (!isRecord(plan) || plan['splits'] === undefined) return 'the plan has no splits'
  return taskProblem({ ...plan, kind: 'move', plan: plan['hosts'] })
}

function isToken(value: unknown): boolean {
  return isInteger(value, 0, TOKEN_END - 1)
}

function maintenanceProblem({ labels, forMs }: { labels: unknown; forMs: unknown }) {
  const areLabels =
    isRecord(labels) &&
    Object.entries(labels).length <= LABELS_MAX &&
    Object.entries(labels).every((texts) => {
      return texts.every((text) => typeof text === 'string' && text.length <= TEXT_MAX)
    })
  if (!areLabels) return 'labels must be name-value pairs'
  return windowProblem('maintenance', forMs)
}

function windowProblem(what: string, forMs: unknown): string | undefined {
  return isInteger(forMs, 0, MAINTENANCE_MS_MAX)
    ? undefined
    : `${what} must last 0 to ${MAINTENANCE_MS_MAX} ms, not ${describeValue(forMs)}`
}

function reportProblem(report: unknown): string | undefined {
  if (!isRecord(report) || !isRecord(report['progress'])) return 'the report is not an object'
  const { step, result, note, progress } = report
  if (!isInteger(step, 0)) return 'the step is not a number'
  if (!REPORT_RESULTS.includes(result)) return `invalid step result ${describeValue(result)}`
  const { done, total } = progress
  if (!isInteger(done, 0) || !isInteger(total, 0)) {
    return 'progress must be non-negative integers'
  }
  return textProblem('note', note)
}

/** Validates a list of descriptors, which must not be empty. */
export function descriptorsProblem(descriptors: unknown): string | undefined {
  if (!Array.isArray(descriptors) || descriptors.length === 0)
    return 'at least one descriptor is required'
  for (const descriptor of descriptors as readonly unknown[]) {
    if (
      !isRecord(descriptor) ||
      !isRecord(descriptor['range']) ||
      !isRecord(descriptor['epoch']) ||
      !Array.isArray(descriptor['replicas']) ||
      !descriptor['replicas'].every(isRecord)
    ) {
      return 'a descriptor is incomplete'
    }
    const problem = descriptorProblem(descriptor as never)
    if (problem !== undefined) return `shard ${describeValue(descriptor['shard'])}: ${problem}`
  }
  return undefined
}

function versionProblem({
  to,
  software,
  held,
  lives,
}: Unchecked<Command<'set-cluster-version'>>): string | undefined {
  if (!isInteger(to, 1, ID_MAX)) return `invalid cluster version ${describeValue(to)}`
  if (typeof held !== 'boolean') return 'the field "held" must be a boolean'
  if (!Array.isArray(lives) || !lives.every(isRecord))
    return 'the field "lives" must be a list of nodes with their boot counters'
  return textProblem('software', software)
}

function cutoffProblem({ cutoff, final }: { cutoff: unknown; final: unknown }): string | undefined {
  return typeof final === 'boolean' ? timeProblem(cutoff) : 'the field "final" must be a boolean'
}

function reasonProblem(reason: unknown, cause: string | undefined): string | undefined {
  const problem = cause === undefined ? undefined : textProblem('cause', cause)
  if (problem !== undefined) return problem
  return (OPERATOR_REASONS as readonly unknown[]).includes(reason)
    ? undefined
    : `invalid operator reason ${describeValue(reason)}`
}

function timeoutProblem(timeoutMs: unknown): string | undefined {
  return isInteger(timeoutMs, 0, OPERATOR_TIMEOUT_MS_MAX)
    ? undefined
    : `a timeout must be 0 to ${OPERATOR_TIMEOUT_MS_MAX} ms, not ${describeValue(timeoutMs)}`
}

function timeProblem(at: unknown): string | undefined {
  return isInteger(at, 0) ? undefined : 'the time is not a timestamp'
}

function idProblem(what: string, id: unknown, min: number): string | undefined {
  return isInteger(id, min, ID_MAX) ? undefined : `invalid ${what} id ${describeValue(id)}`
}

function textProblem(what: string, text: unknown): string | undefined {
  return typeof text === 'string' && text.length <= NOTE_MAX
    ? undefined
    : `the ${what} must be a string of at most ${NOTE_MAX} characters`
}

function byteCountProblem(bytes: unknown): string | undefined {
  if (isInteger(bytes, 0)) return undefined
  return `invalid byte count ${describeValue(bytes)}`
}
