/**
 * The placement commands for backup and restore, and their structural validation. All are
 * idempotent. `at` is the proposer's clock reading.
 */
import { describeValue } from '../../base/describe-value.ts'
import type { KeyspaceId, Timestamp } from '../../base/ids.ts'
import { isInteger } from '../../base/is-integer.ts'
import { isRecord } from '../../base/is-record.ts'
import { definitionProblem, type Definition } from '../state/collections.ts'
import type { KeyspaceSpec } from '../state/keyspaces.ts'

export interface Publication {
  readonly id: KeyspaceId
  readonly name: string
  /** The new name of the keyspace that has `name` now; empty = there must be none. */
  readonly replacedName: string
}

export type BackupCommand = { readonly at: Timestamp } & (
  | {
      /** Creates the named protected timestamp of a repository, or moves it forward. */
      readonly kind: 'protect-backup'
      readonly name: string
      readonly readAt: Timestamp
      readonly maxAgeMs: number
      /** Names; empty = all. */
      readonly keyspaces: readonly string[]
      /** 0 = unchanged. */
      readonly backedUpTo: number
      readonly staleAfterMs: number
      readonly problem?: string
    }
  | { readonly kind: 'release-backup'; readonly name: string }
  /** Reads the metadata at `at`, with the keyspace events since `after` (0 = none). */
  | { readonly kind: 'export-metadata'; readonly after: number }
  | ({
      /** Creates a hidden keyspace whose id is above `lastSourceId`. */
      readonly kind: 'begin-import'
      readonly label: string
      readonly note: string
      readonly asOf: Timestamp
      readonly lastSourceId: number
      readonly collections?: readonly Definition[]
    } & Omit<KeyspaceSpec, 'name'>)
  | { readonly kind: 'note-import'; readonly id: KeyspaceId; readonly note: string }
  | { readonly kind: 'abort-import'; readonly id: KeyspaceId }
  | { readonly kind: 'publish-imports'; readonly keyspaces: readonly Publication[] }
  | {
      readonly kind: 'rename-keyspace'
      readonly name: string
      /** The id that the named keyspace must have; 0 = any. */
      readonly id: KeyspaceId | 0
      readonly newName: string
    }
)

export type BackupCommandOf<Kind extends BackupCommand['kind']> = Extract<
  BackupCommand,
  { kind: Kind }
>

/** Returns what a value must be, or undefined if it is valid. */
type Check = (value: unknown) => string | undefined

const MAX_AGE_MS_MAX = 30 * 86_400_000
const NOTE_MAX = 1024
const KEYSPACES_MAX = 1024
/** Leaves half of the id space for later keyspaces. */
const SOURCE_ID_MAX = 2 ** 30

function integer(min: number, max = Number.MAX_SAFE_INTEGER): Check {
  return (value) => (isInteger(value, min, max) ? undefined : `an integer from ${min} to ${max}`)
}

const text: Check = (value) =>
  typeof value === 'string' && value.length <= NOTE_MAX
    ? undefined
    : `a string of at most ${NOTE_MAX} characters`

const label: Check = (value) =>
  typeof value === 'string' && /^[\x20-\x7e]{1,128}$/.test(value)
    ? undefined
    : '1 to 128 printable ASCII characters'

function list(min: number, isElement: (element: unknown) => boolean): Check {
  return (value) =>
    Array.isArray(value) &&
    value.length >= min &&
    value.length <= KEYSPACES_MAX &&
    value.every(isElement)
      ? undefined
      : `a list of ${min} to ${KEYSPACES_MAX} keyspaces`
}

function isPublication(value: unknown): boolean {
  if (!isRecord(value)) return false
  return (
    (integer(1)(value['id']) ?? text(value['name']) ?? text(value['replacedName'])) === undefined
  )
}

const FIELDS: { readonly [Kind in BackupCommand['kind']]: Readonly<Record<string, Check>> } = {
  'protect-backup': {
    name: label,
    readAt: integer(1),
    maxAgeMs: integer(1000, MAX_AGE_MS_MAX),
    keyspaces: list(0, (name) => text(name) === undefined),
    backedUpTo: integer(0),
    staleAfterMs: integer(1),
    problem: (value) => (value === undefined ? undefined : label(value)),
  },
  'release-backup': { name: label },
  'export-metadata': { after: integer(0) },
  'begin-import': { label, note: text, asOf: integer(2), lastSourceId: integer(1, SOURCE_ID_MAX) },
  'note-import': { id: integer(1), note: text },
  'abort-import': { id: integer(1) },
  'publish-imports': { keyspaces: list(1, isPublication) },
  'rename-keyspace': { name: text, id: integer(0), newName: text },
}

export function isBackupCommand(command: { readonly kind: string }): command is BackupCommand {
  return Object.hasOwn(FIELDS, command.kind)
}

/** Validates the shape of a command. Returns the error message, or undefined if it is valid. */
export function backupCommandProblem(command: BackupCommand): string | undefined {
  const values: Readonly<Record<string, unknown>> = command
  for (const [field, check] of Object.entries({ at: integer(0), ...FIELDS[command.kind] })) {
    const expected = check(values[field])
    if (expected === undefined) continue
    return `"${field}" must be ${expected}, not ${describeValue(values[field])}`
  }
  return command.kind === 'begin-import' ? definitionsProblem(command.collections ?? []) : undefined
}

function definitionsProblem(definitions: unknown): string | undefined {
  if (!Array.isArray(definitions)) return 'the collections are not a list'
  return definitions.map(definitionProblem).find((problem) => problem !== undefined)
}
