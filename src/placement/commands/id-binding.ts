/**
 * Determines when the gateways of a secure cluster start to bind operation ids to users. All
 * attempts of an operation must be stored under the same id, or it could be applied twice. The
 * decision therefore depends only on the id's expiry, which all attempts share, and on one cutoff
 * for the whole cluster.
 */
import type { IdBinding } from '../../base/release.ts'
import type { Command } from './command.ts'
import { DONE, type Outcome, type PlacementState } from '../state/placement-state.ts'

type BindIds = Command<'bind-operation-ids'>

/** For a cluster that has never accepted an unbound id. */
export const ALWAYS_BOUND: IdBinding = { cutoff: 0, final: true }

/** A provisional cutoff can only move later, and a final one never changes. */
export function bindOperationIds({ view }: PlacementState, command: BindIds): Outcome {
  const { clusterVersion } = view
  const before = clusterVersion.idBinding
  if (before?.final === true) return DONE
  const idBinding = { cutoff: Math.max(command.cutoff, before?.cutoff ?? 0), final: command.final }
  return { reply: { kind: 'done' }, changes: { clusterVersion: { ...clusterVersion, idBinding } } }
}
