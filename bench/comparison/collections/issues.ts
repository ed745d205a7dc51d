/** The documents of the benchmark, and what it asks of a store. */
import { randomBytes, randomInt } from 'node:crypto'

export const PAGE = 20
export const INDEXES = {
  mine: ['/assignee', '/state', '/createdAt'],
  byLabel: ['/labels/*', '/createdAt'],
} as const
/** This assignee has every eighth issue. The others are divided among the users. */
export const TRIAGE = 'triage'
export const TRIAGE_EVERY = 8
export const USERS = 101
const LABELS = 50
const DOCUMENT_BYTES = 1024
/** Larger than a block of either store, so that the bodies hardly compress. */
const TEXT = randomBytes(1 << 20).toString('base64')

export interface Issue {
  readonly assignee: string
  readonly state: string
  readonly createdAt: number
  readonly labels: readonly string[]
  readonly body: string
}

/** `issue` has the two indexes, and `plain` none. */
export type Table = 'issue' | 'plain'

export interface Store {
  readonly name: string
  /** Inserts or replaces a document, durably on a majority. */
  put(table: Table, id: number, issue: Issue): Promise<unknown>
  /** The size of a page of an assignee's newest open issues, up to `createdAt`. */
  queryPage(assignee: string, createdAt: number): Promise<number>
  /** The size of a page of issues in key order. */
  keyPage(firstId: number): Promise<number>
  stop(): Promise<void>
}

export function keyOf(table: Table, id: number): string {
  return `${table}:${String(id).padStart(13, '0')}`
}

/** A new body each time. */
export function issueOf(id: number, changes: Partial<Issue> = {}): Issue {
  const fields = {
    assignee: id % TRIAGE_EVERY === 0 ? TRIAGE : `user${id % USERS}`,
    state: 'open',
    createdAt: id,
    labels: [`area${id % LABELS}`, `kind${id % 7}`],
    body: '',
    ...changes,
  }
  const start = randomInt(TEXT.length - DOCUMENT_BYTES)
  return {
    ...fields,
    body: TEXT.slice(start, start + DOCUMENT_BYTES - JSON.stringify(fields).length),
  }
}
