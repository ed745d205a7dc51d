/** `kvctl queue`: shows the backlog of work queues, and retries or removes their jobs. */
import { Option } from 'commander'
import type { KvctlCommand } from '../common/command.ts'
import { CliError, EXIT_NOT_FOUND, usageError } from '../../../base/exit.ts'
import { quoted } from '../../../base/printable.ts'
import type {
  JobInfo,
  JobState,
  KeyInput,
  RingKvClient,
  ScanPageResult,
} from '../../../client/index.ts'
import { JOB_STATES } from '../../../client/recipes/queue-listing.ts'
import { WorkQueue } from '../../../client/recipes/work-queue.ts'
import { decodeOrderedKey } from '../../../client/wire/ordered-key-decoder.ts'
import { orderedKey } from '../../../client/wire/ordered-key.ts'
import { parseCount } from '../../../syntax/units.ts'
import type { CliSession } from '../common/session.ts'
import { jobLayout, QUEUES, type QueueRow } from './queue-layouts.ts'

/** The jobs that are read in one page, and changed concurrently. */
const PAGE_JOBS = 100

/** A command that changes jobs by their ids. */
interface Change {
  readonly command: string
  readonly description: string
  /** The state that a job must have. */
  readonly state: JobState
  readonly done: string
  readonly apply: (queue: WorkQueue, id: string) => Promise<boolean>
}

const CHANGES: readonly Change[] = [
  {
    command: 'retry',
    description: 'return dead letters to the queue, with no attempts used',
    state: 'dead',
    done: 'retried',
    apply: (queue, id) => queue.requeue(id),
  },
  {
    command: 'discard',
    description: 'delete dead letters',
    state: 'dead',
    done: 'discarded',
    apply: (queue, id) => queue.discard(id),
  },
  {
    command: 'cancel',
    description: 'delete waiting jobs',
    state: 'waiting',
    done: 'canceled',
    apply: (queue, id) => queue.cancel(id),
  },
]

export function addWorkQueueCommands(program: KvctlCommand): void {
  const group = program
    .command('queue')
    .description('show the backlog of work queues, and retry dead letters')
  addList(group)
  addJobs(group)
  for (const change of CHANGES) addChange(group, change)
}

function addList(group: KvctlCommand): void {
  group
    .command('list [names...]')
    .description('show the backlog of these queues, or of all')
    .epilog(
      `
"due" counts the waiting jobs that a worker could take now. Counting reads the key of every job.

Examples:
  kvctl queue list
  kvctl queue list invoices -o json`,
    )
    .run(async (session, names: string[]) => {
      const rows: QueueRow[] = []
      for (const name of names.length > 0 ? names : await queueNames(await session.kv())) {
        rows.push({ name, ...(await (await queueOf(session, name)).backlog()) })
      }
      session.output.list({ ...QUEUES, rows })
    })
}

function addJobs(group: KvctlCommand): void {
  const stateFlag = new Option('--state <state>', 'the state of the jobs').choices(JOB_STATES)
  group
    .command('jobs <name>')
    .description('list the waiting jobs, active jobs or dead letters of a queue')
    .addOption(stateFlag.default('waiting'))
    .option('--limit <jobs>', 'maximum number of jobs', '100')
    .epilog('\nExample:\n  kvctl queue jobs invoices --state dead')
    .run(async (session, name: string, { state, ...flags }: { state: JobState; limit: string }) => {
      const limit = parseCount(flags.limit, '--limit')
      const rows: JobInfo[] = []
      for await (const jobs of pagesOf(await queueOf(session, name), state)) {
        if (rows.push(...jobs) > limit) break
      }
      session.output.list({ ...jobLayout(state), rows: rows.slice(0, limit) })
      if (rows.length > limit) process.stderr.write('warning: there are more jobs: raise --limit\n')
    })
}

function addChange(group: KvctlCommand, change: Change): void {
  const { command, description, state } = change
  const isRetry = command === 'retry'
  const sub = group
    .command(`${command} <name> ${isRetry ? '[ids...]' : '<ids...>'}`)
    .description(`${description} (exit code 3 if one is not ${state})`)
    .epilog(`\nExample:\n  kvctl queue ${command} invoices order-17 order-18`)
    .run(async (session, name: string, ids: string[], { all }: { all?: true }) => {
      if (ids.length > 0 === (all === true)) throw usageError('pass either ids or --all')
      await changeJobs(session, name, change, all ? undefined : [...new Set(ids)])
    })
  if (isRetry) sub.option('--all', 'retry all dead letters')
}

/** @param ids undefined = all jobs that have the state when the command starts */
async function changeJobs(
  session: CliSession,
  name: string,
  { state, done, apply }: Change,
  ids: readonly string[] | undefined,
): Promise<void> {
  const queue = await queueOf(session, name)
  const changed: string[] = []
  const missing: string[] = []
  for (const id of ids ?? []) ((await apply(queue, id)) ? changed : missing).push(id)
  for await (const jobs of ids === undefined ? pagesOf(queue, state) : []) {
    const results = await Promise.all(jobs.map(({ id }) => apply(queue, id)))
    changed.push(...jobs.filter((_, at) => results[at]).map(({ id }) => id))
  }
  const { output } = session
  if (output.structured) output.data({ queue: name, [done]: changed, missing })
  else if (output.format === 'name') for (const id of changed) output.name(id)
  else output.line(`${done} ${changed.length} ${changed.length === 1 ? 'job' : 'jobs'}`)
  if (missing.length === 0) return
  const list = missing.map((id) => quoted(id)).join(', ')
  throw new CliError(EXIT_NOT_FOUND, `the queue ${quoted(name)} has no ${state} job ${list}`)
}

async function* pagesOf(queue: WorkQueue, state: JobState): AsyncGenerator<JobInfo[]> {
  let cursor: string | undefined
  do {
    const page = await queue.list(state, { limit: PAGE_JOBS, cursor })
    yield page.jobs
    cursor = page.cursor
  } while (cursor !== undefined)
}

/** A misspelled name must not look like an empty queue. */
async function queueOf(session: CliSession, name: string): Promise<WorkQueue> {
  const kv = await session.kv()
  const queue = new WorkQueue(kv, name)
  const prefix = orderedKey('queue', { tag: name })
  const { rows } = await kv.scanPage({ prefix, limit: 1, keysOnly: true })
  if (rows.length > 0) return queue
  throw new CliError(EXIT_NOT_FOUND, `there is no queue ${quoted(name)}, or it was never used`)
}

/** Reads one key of each queue, and passes over the keys of other programs. */
async function queueNames(kv: RingKvClient): Promise<string[]> {
  const names: string[] = []
  for (let start: KeyInput = 'queue#{'; ;) {
    const page: ScanPageResult = await kv.scanPage({
      prefix: 'queue#{',
      start,
      limit: 1,
      keysOnly: true,
    })
    const [row] = page.rows
    if (row === undefined) return names
    const prefix = row.key.slice(0, row.key.indexOf('}#') + 2)
    const name = nameOf(prefix)
    if (name !== undefined) names.push(name)
    start = name === undefined ? Buffer.from([...row.keyBytes, 0]) : `${prefix.slice(0, -1)}$`
  }
}

function nameOf(prefix: string): string | undefined {
  try {
    return decodeOrderedKey(prefix, ['string', { tag: 'string' }])[1].tag
  } catch {
    return undefined
  }
}
