/**
 * Recognizes the hidden keyspaces of unfinished restores by their labels. A label is
 * `REPOSITORY/MOMENT/SOURCE-ID/NAME`. If the request named no moment, a digest of the request
 * follows, so that only the same request inherits the moment.
 */
import { createHash } from 'node:crypto'
import type { ClusterFacts } from '../../client/api/admin/backup-client.ts'

/** The hidden keyspace of an unfinished restore. */
export interface Import {
  readonly keyspace: number
  readonly label: string
  readonly asOf: number
  /** The name that it will get. */
  readonly name: string
}

interface Selection {
  readonly at: number | undefined
  readonly keyspaces: readonly string[] | undefined
  readonly into: string | undefined
}

/** What a hidden keyspace holds. Requests that agree on it share their progress. */
interface Subject {
  readonly repository: string
  readonly asOf: number
  readonly source: number
  readonly name: string
}

export function importsOf({ imports }: ClusterFacts): Import[] {
  return imports.map(({ keyspace, label, asOf }) => ({
    keyspace: keyspace!,
    label: label!,
    asOf: asOf!,
    name: label!.split('/')[3] ?? label!,
  }))
}

/** The label of the unfinished import of this subject, or else a new one. */
export function labelOf(subject: Subject, imports: readonly Import[], request: Selection): string {
  const prefix = [subject.repository, subject.asOf, subject.source, subject.name, ''].join('/')
  const known = imports.find(({ label }) => label.startsWith(prefix))
  return known?.label ?? prefix + (request.at === undefined ? digestOf(request) : '')
}

/** The moment that an interrupted run of this request chose. */
export function interruptedAt(
  repository: string,
  imports: readonly Import[],
  request: Selection,
): number | undefined {
  const suffix = `/${digestOf(request)}`
  return imports.findLast(({ label }) => label.startsWith(repository) && label.endsWith(suffix))
    ?.asOf
}

function digestOf({ keyspaces, into }: Selection): string {
  const text = JSON.stringify([keyspaces && [...new Set(keyspaces)].sort(), into])
  return createHash('sha256').update(text).digest('hex').slice(0, 12)
}
