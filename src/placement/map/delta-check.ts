/**
 * Structural validation of decoded deltas and snapshots. They come from another process or from
 * disk, and readers rely on their types: a half-applied delta would misroute requests.
 * Informational text fields are not checked.
 */
import { TOKEN_END } from '../../base/ids.ts'
import { isRecord } from '../../base/is-record.ts'
import { describeValue } from '../../base/describe-value.ts'
import { descriptorsProblem } from '../commands/command-check.ts'
import { profileProblem } from '../state/nodes.ts'

type Check = (value: Record<string, unknown>) => string | undefined

/** Validators for the lists that every delta contains. */
const LISTS: Readonly<Record<string, Check>> = {
  descriptors: (descriptor) => descriptorsProblem([descriptor]),
  nodes: (node) =>
    profileProblem(node as never) ??
    (isRecord(node['boot']) ? undefined : 'a node record has no boot field'),
  keyspaces: (keyspace) =>
    isRecord(keyspace['partition']) && typeof keyspace['name'] === 'string'
      ? undefined
      : 'a keyspace has no name or partition rule',
  droppedKeyspaces: () => undefined,
}

const WHOLE_RING = { start: 0, end: TOKEN_END }

/** Lists that a delta omits if they are unchanged. */
const OPTIONAL_LISTS = ['holds', 'lostShards']

/** Validates the shape of a delta. Returns the error message, or undefined if it is valid. */
export function deltaProblem(delta: unknown): string | undefined {
  if (!isRecord(delta)) return 'not an object'
  const { since, version, full, settings, placement } = delta
  if (!isCount(since) || !isCount(version)) return 'a version is not a non-negative integer'
  if (typeof full !== 'boolean') return 'the field "full" is not a boolean'
  for (const [name, check] of Object.entries(LISTS)) {
    const problem = listProblem(name, delta[name], check)
    if (problem !== undefined) return problem
  }
  for (const name of OPTIONAL_LISTS) {
    const list = delta[name]
    const problem = list === undefined ? undefined : listProblem(name, list, () => undefined)
    if (problem !== undefined) return problem
  }
  if (settings !== undefined && !isNumbers(settings)) return 'settings must map names to numbers'
  if (placement === undefined) return undefined
  // The placement group owns no tokens; otherwise its descriptor is like any other.
  return isRecord(placement)
    ? descriptorsProblem([{ ...placement, range: WHOLE_RING }])
    : 'the descriptor of the placement group is not an object'
}

/** Validates a snapshot of the placement state, whose `view` is a full delta. */
export function snapshotProblem(snapshot: Readonly<Record<string, unknown>>): string | undefined {
  const { appliedIndex, next, view } = snapshot
  if (!isCount(appliedIndex)) return 'the applied index is not a non-negative integer'
  if (next !== undefined && !isNumbers(next)) return 'the id counters are not numbers'
  for (const name of ['operators', 'tasks', 'maintenance', 'unheardNodes', 'sealed']) {
    // Only `operators` is in every stored snapshot.
    const list = name === 'operators' ? snapshot[name] : (snapshot[name] ?? [])
    const problem = listProblem(name, list, () => undefined)
    if (problem !== undefined) return problem
  }
  return historyProblem(snapshot['keyspaceHistory']) ?? deltaProblem(view)
}

function historyProblem(history: unknown): string | undefined {
  if (history === undefined) return undefined
  return isRecord(history) && isCount(history['since']) && isCount(history['closed'])
    ? listProblem('keyspace events', history['events'], () => undefined)
    : 'the keyspace history is incomplete'
}

function listProblem(name: string, list: unknown, check: Check): string | undefined {
  if (!Array.isArray(list)) return `${name} is ${describeValue(list)}, not a list`
  for (const each of list as readonly unknown[]) {
    const problem = isRecord(each) ? check(each) : `an element of ${name} is not an object`
    if (problem !== undefined) return problem
  }
  return undefined
}

function isNumbers(value: unknown): boolean {
  return isRecord(value) && Object.values(value).every((each) => typeof each === 'number')
}

function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && Number(value) >= 0
}
