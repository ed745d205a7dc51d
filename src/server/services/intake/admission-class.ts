/** The class of work in which a request is admitted. */
import { READ_KINDS } from '../../../net/wire/operation-table.ts'
import type { wire } from '../../../net/wire/protobuf.ts'

export type AdmissionClass = 'write' | 'read'

type Body = wire.Request['body']

const READS = new Set<Body | 'admin'>([
  ...READ_KINDS,
  'batchGet',
  'scan',
  'query',
  'count',
  'queryPartition',
  'countPartition',
  'conflicts',
  'history',
  'receipts',
  'watch',
  'listWait',
  'begin',
])

/** Reservations count as writes, because other transactions wait for them. */
export function admissionClassOf(body: Body | 'admin'): AdmissionClass {
  return READS.has(body) ? 'read' : 'write'
}
