/** How `kvctl queue` shows queues and jobs. */
import { truncated } from '../../../base/text.ts'
import type { Backlog, JobInfo, JobState } from '../../../client/index.ts'
import { stringifyExactly } from '../../../client/wire/documents.ts'
import type { Column, Layout } from '../output/output.ts'

export interface QueueRow extends Backlog {
  readonly name: string
}

/** The characters of a payload that a table shows. */
const PAYLOAD_WIDTH = 60
const COUNTS = ['waiting', 'due', 'active', 'dead'] as const

export const QUEUES: Layout<QueueRow> = {
  columns: [
    { title: 'queue', text: ({ name }) => name },
    ...COUNTS.map((title) => ({ title, text: (row: QueueRow) => String(row[title]), right: true })),
    { title: 'first due', text: ({ firstDueAt }) => firstDueAt?.toISOString() ?? '' },
  ],
  data: (row) => ({ ...row, firstDueAt: row.firstDueAt?.toISOString() ?? null }),
  name: ({ name }) => name,
  empty: 'no queues',
}

const dueText = ({ dueAt }: JobInfo): string => dueAt?.toISOString() ?? ''
const DETAILS: Readonly<Record<JobState, Column<JobInfo>>> = {
  waiting: { title: 'due', text: dueText },
  active: { title: 'times out', text: dueText },
  dead: { title: 'error', text: ({ error = '' }) => error },
}

export function jobLayout(state: JobState): Layout<JobInfo> {
  return {
    columns: [
      { title: 'id', text: ({ id }) => id },
      { title: 'attempts', text: ({ attempts }) => String(attempts), right: true },
      {
        title: 'payload',
        text: ({ payload }) => truncated(stringifyExactly(payload), PAYLOAD_WIDTH),
      },
      { title: 'updated', text: ({ updatedAt }) => updatedAt.toISOString(), wide: true },
      DETAILS[state],
    ],
    data: (job) => ({
      ...job,
      updatedAt: job.updatedAt.toISOString(),
      dueAt: job.dueAt?.toISOString() ?? null,
      error: job.error ?? null,
    }),
    name: ({ id }) => id,
    empty: `no ${state} jobs`,
  }
}
