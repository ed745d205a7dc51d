/**
 * Builds every operation of the operation table, and every condition, for a stored key. An
 * operation is built from samples of its members, so a new one needs a line here only if it brings
 * a new member.
 */
import type { AnyOperation, Compare } from '../../../src/client/api/writes/operations.ts'
import {
  OPERATION_NAMES,
  OPERATIONS,
  READ_KINDS,
  type OperationName,
} from '../../../src/net/wire/operation-table.ts'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import { STATES, type State, type StoredKey } from './stored-set.ts'
import { elementAt, LARGE_TYPES, largeValue, type LargeType } from './values.ts'

/** One use of a key in a case. */
export interface Use extends StoredKey {
  /** Counts the uses of the case from 0. */
  readonly serial: number
  readonly valueBytes: number
}

/** What a case does to each key. */
export interface Action {
  readonly name: string
  readonly types: readonly LargeType[]
  readonly states: readonly State[]
  /** `edit` leaves a live value about as it was, and `replace` does not. */
  readonly effect: 'read' | 'edit' | 'replace'
  /** The share of the callers that send it, if each call reads many values. Default: 1. */
  readonly callerShare?: number
  /** The error that is a proper answer to it. */
  readonly refusal?: 'CONFLICT' | 'TYPE_MISMATCH'
}

export interface OperationAction extends Action {
  /** Whether it is a condition, or an operation that carries a value of the stored size. */
  readonly kind?: 'condition' | 'large'
  readonly build: (use: Use) => AnyOperation | Compare
}

type Member = { [Op in OperationName]: keyof (typeof OPERATIONS)[Op]['members'] }[OperationName]

/** The samples of the members. Undefined = the member is left out. */
const SAMPLES: Record<Member, ((use: Use, op: OperationName) => unknown) | undefined> = {
  value: () => 'small',
  by: () => 1,
  elements: ({ serial }) => [elementAt(serial)],
  count: () => 1,
  start: () => -2,
  patch: ({ serial }, op) =>
    op === 'patch' ? [{ op: 'add', path: '/rank', value: serial }] : { rank: serial },
  // Every second edit returns the new value.
  omitValue: ({ serial }) => serial % 2 === 0,
  from: ({ serial }) => (serial % 2 === 0 ? 'front' : 'back'),
  context: undefined,
  onConflict: undefined,
  merge: undefined,
  ttlMs: undefined,
  ifAbsent: undefined,
  expiry: undefined,
  ifExists: undefined,
  end: undefined,
}

/** The plain operation, and one more for each member that makes it read more of a key. */
function actionsOf(op: OperationName): OperationAction[] {
  const { request, metric, members } = OPERATIONS[op]
  const build = (use: Use, more: object = {}): AnyOperation => {
    const samples = (Object.keys(members) as Member[]).flatMap((member) => {
      const sample = SAMPLES[member]
      return sample === undefined ? [] : [[member, sample(use, op)] as const]
    })
    return { op, key: use.key, ...Object.fromEntries(samples), ...more } as AnyOperation
  }
  const isRead = READ_KINDS.some((kind) => kind === request)
  const plain: OperationAction = {
    name: op,
    types: metric.startsWith('list') ? ['list'] : metric === 'patch' ? ['json'] : LARGE_TYPES,
    states: STATES,
    effect: isRead ? 'read' : 'context' in members ? 'replace' : 'edit',
    ...('by' in members && { refusal: 'TYPE_MISMATCH' }),
    build,
  }
  const conditional = { ...plain, effect: 'edit', refusal: 'CONFLICT' } as const
  const isLarge = 'value' in members
  const withContext: OperationAction = {
    ...conditional,
    name: `${op} with a context`,
    // Bytes never merge, and their conflict would end a transaction early.
    types: LARGE_TYPES.filter((type) => type !== 'bytes'),
    states: ['with a merge base', 'expired'],
    ...(isLarge && { kind: 'large' }),
    build: (use) =>
      build(use, {
        context: use.first!.context,
        onConflict: 'text',
        ...(isLarge && { value: largeValue(use.type, use.valueBytes, 'mine') }),
      }),
  }
  const ifAbsent: OperationAction = {
    ...conditional,
    name: `${op} if absent`,
    build: (use) => build(use, { ifAbsent: true }),
  }
  return [
    plain,
    ...('context' in members ? [withContext] : []),
    ...('ifAbsent' in members ? [ifAbsent] : []),
  ]
}

const CONDITIONS: Record<NonNullable<wire.Compare['target']>, (use: Use) => Compare> = {
  exists: ({ key }) => ({ key, exists: true }),
  value: ({ key }) => ({ key, is: '!=', value: 'small' }),
  timestamp: ({ key }) => ({ key, is: '>', timestamp: 1 }),
}

export const OPERATION_ACTIONS: readonly OperationAction[] = [
  ...Object.entries(CONDITIONS).map(([target, build]): OperationAction => {
    const name = `compare ${target}`
    return { name, kind: 'condition', types: LARGE_TYPES, states: STATES, effect: 'read', build }
  }),
  ...OPERATION_NAMES.flatMap(actionsOf),
]

/** Writes of a small value, or deletes, that the policy `abort` rejects. */
export const OUTDATED_ACTIONS: readonly OperationAction[] = OPERATION_NAMES.filter(
  (op) => 'context' in OPERATIONS[op].members,
).map((op) => {
  const [plain] = actionsOf(op) as [OperationAction]
  return {
    ...plain,
    name: `${op} with an outdated context`,
    states: ['with a merge base'],
    effect: 'edit',
    refusal: 'CONFLICT',
    build: (use) => ({ ...plain.build(use), context: use.first!.context, onConflict: 'abort' }),
  }
})
