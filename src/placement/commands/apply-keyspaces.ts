/**
 * Applies the commands that create, alter, rename and drop keyspaces, and that enforce their
 * quotas.
 */
import { keyspaceId, type KeyspaceId, type Timestamp } from '../../base/ids.ts'
import { ignoredRulesProblem } from '../state/collections.ts'
import type { Command } from './command.ts'
import {
  canonicalRule,
  DEFAULT_KEYSPACE_SPEC,
  differencesOf,
  fullBytesOf,
  keyspaceNameProblem,
  keyspaceProblem,
  type Keyspace,
  type KeyspaceSpec,
} from '../state/keyspaces.ts'
import { DONE, reject, type Outcome, type PlacementState } from '../state/placement-state.ts'
import { droppedRecord, renamedRecord } from '../map/name-history.ts'

export function createKeyspace(
  state: PlacementState,
  command: Command<'create-keyspace'>,
): Outcome {
  const problem = keyspaceProblem(command, state.view.settings.transactionLifetimeMs)
  if (problem !== undefined) return reject('INVALID_ARGUMENT', problem)
  const known = state.view.keyspaceNamed(command.name)
  if (known !== undefined) return createExisting(known, command)
  return changed(newKeyspace(state, command, command.at))
}

/**
 * Creation is idempotent for scripts and retries: it succeeds if the keyspace exists with the same
 * options.
 */
function createExisting(known: Keyspace, command: Command<'create-keyspace'>): Outcome {
  const differences = differencesOf(known, command)
  if (differences.length === 0) {
    return { reply: { kind: 'keyspace', keyspace: known, existed: true } }
  }
  const message = `keyspace "${known.name}" already exists: ${differences.join(', ')}`
  return reject('ALREADY_EXISTS', message)
}

export function alterKeyspace(state: PlacementState, command: Command<'alter-keyspace'>): Outcome {
  const known = findKeyspace(state, command)
  if ('reply' in known) return known
  const altered: Keyspace = {
    ...known,
    policy: command.policy ?? known.policy,
    retentionMs: command.retentionMs ?? known.retentionMs,
    quotaBytes: command.quotaBytes ?? known.quotaBytes,
  }
  const problem =
    keyspaceProblem(altered, state.view.settings.transactionLifetimeMs) ??
    ignoredRulesProblem(altered)
  if (problem !== undefined) return reject('INVALID_ARGUMENT', problem)
  // A lowered quota takes effect at the next usage check, a raised one immediately.
  const keyspace: Keyspace = { ...altered, fullBytes: fullBytesOf(altered, known.fullBytes) }
  const isSame =
    keyspace.policy === known.policy &&
    keyspace.retentionMs === known.retentionMs &&
    keyspace.quotaBytes === known.quotaBytes
  const reply = { kind: 'keyspace', keyspace, existed: true } as const
  return isSame ? { reply } : { reply, changes: { keyspaces: [keyspace] } }
}

export function dropKeyspace(state: PlacementState, command: Command<'drop-keyspace'>): Outcome {
  const known = findKeyspace(state, command)
  if ('reply' in known) return known
  const { name } = known
  if (name === DEFAULT_KEYSPACE_SPEC.name) {
    return reject('INVALID_ARGUMENT', `the keyspace "${name}" cannot be dropped`)
  }
  return {
    reply: { kind: 'keyspace', keyspace: known, existed: true },
    changes: { droppedKeyspaces: [droppedRecord(state.view, known, command.at)] },
  }
}

/** With an id, a repeated command succeeds and changes nothing. */
export function renameKeyspace(
  state: PlacementState,
  command: Command<'rename-keyspace'>,
): Outcome {
  const { newName: name } = command
  const holder = state.view.keyspaceNamed(name)
  if (holder?.id === command.id) {
    return { reply: { kind: 'keyspace', keyspace: holder, existed: true } }
  }
  const known = findKeyspace(state, command)
  if ('reply' in known) return known
  if (known.name === DEFAULT_KEYSPACE_SPEC.name) {
    return reject('INVALID_ARGUMENT', `the keyspace "${known.name}" cannot be renamed`)
  }
  const problem = keyspaceNameProblem(name)
  if (problem !== undefined) return reject('INVALID_ARGUMENT', problem)
  if (holder !== undefined) return reject('ALREADY_EXISTS', `keyspace "${name}" already exists`)
  const keyspace = renamedRecord(state.view, known, name, command.at)
  return {
    reply: { kind: 'keyspace', keyspace, existed: true },
    changes: { keyspaces: [keyspace] },
  }
}

/**
 * Compares the usage that shard leaders reported with the keyspace's quota. The state changes only
 * on a transition between full and not full.
 */
export function evaluateQuota(state: PlacementState, command: Command<'judge-quota'>): Outcome {
  const known = state.view.keyspace(command.keyspace)
  // The keyspace was dropped after its usage was reported.
  if (known === undefined) return DONE
  const fullBytes = fullBytesOf(known, command.usedBytes)
  if ((fullBytes === 0) === (known.fullBytes === 0)) return DONE
  return { ...DONE, changes: { keyspaces: [{ ...known, fullBytes }] } }
}

/** Allocates the next id. Fields are copied individually because `spec` may be a whole command. */
export function newKeyspace(state: PlacementState, spec: KeyspaceSpec, at: Timestamp): Keyspace {
  const { name, policy, retentionMs, quotaBytes } = spec
  const partition = canonicalRule(spec.partition)
  const id = keyspaceId(state.next.keyspace++)
  return { id, name, partition, policy, retentionMs, quotaBytes, fullBytes: 0, createdAt: at }
}

/**
 * Finds a command's keyspace by name, and checks its id if the command has one. Returns a rejection
 * on a mismatch.
 */
export function findKeyspace(
  { view }: PlacementState,
  { name, id }: { readonly name: string; readonly id: KeyspaceId | 0 },
): Keyspace | ReturnType<typeof reject> {
  const known = view.keyspaceNamed(name)
  if (known === undefined) {
    const wasDropped = view.droppedNamed(name) !== undefined
    const what = wasDropped
      ? `the keyspace "${name}" was dropped`
      : `there is no keyspace "${name}"`
    return reject('KEYSPACE_UNKNOWN', what)
  }
  if (id === 0 || id === known.id) return known
  const message = `the keyspace "${name}" has id ${known.id}, not ${id}: it was dropped and recreated`
  return reject('KEYSPACE_UNKNOWN', message)
}

export function changed(keyspace: Keyspace): Outcome {
  return {
    reply: { kind: 'keyspace', keyspace, existed: false },
    changes: { keyspaces: [keyspace] },
  }
}
