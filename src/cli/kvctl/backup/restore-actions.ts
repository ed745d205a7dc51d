/** `kvctl restore`. */
import { isBackupError } from '../../../backup/errors.ts'
import { importsOf } from '../../../backup/restore/imports.ts'
import { planRestore } from '../../../backup/restore/plan.ts'
import type { PlannedKeyspace, RestorePlan, Target } from '../../../backup/restore/plan-types.ts'
import { restore, type RestoredKeyspace } from '../../../backup/restore/restore.ts'
import { systemClock } from '../../../base/clock.ts'
import { hasCode } from '../../../base/errors.ts'
import { printable } from '../../../base/printable.ts'
import { CliError, EXIT_CONFLICT } from '../../../base/exit.ts'
import { counted } from '../../../syntax/counted.ts'
import type { Layout, Output } from '../output/output.ts'
import { formatTimestamp, parseTime } from '../../../syntax/times.ts'
import { formatBytes } from '../../../syntax/units.ts'
import { parseTransfer, type TransferFlags } from './flags.ts'
import type { Job } from './job.ts'

export interface RestoreFlags extends TransferFlags {
  readonly at?: string
  readonly into?: string
  readonly replace?: boolean
  readonly withUsers?: boolean
  readonly withSettings?: boolean
  readonly plan?: boolean
  readonly abort?: boolean
}

const PLANNED: Layout<PlannedKeyspace> = {
  columns: [
    { title: 'keyspace', text: ({ source }) => source.keyspace.name },
    { title: 'into', text: ({ name }) => name },
    { title: 'rows to read', right: true, text: ({ rows }) => rows.toLocaleString('en-US') },
    { title: 'download', right: true, text: ({ storedBytes }) => formatBytes(storedBytes) },
    { title: 'uncompressed', right: true, text: ({ rowBytes }) => formatBytes(rowBytes) },
    { title: 'live keyspace becomes', text: ({ replacedName = '' }) => replacedName },
  ],
  data: (planned) => {
    const { rows, storedBytes, rowBytes } = planned
    return { ...namesOf(planned), rows, storedBytes, rowBytes }
  },
  name: ({ name }) => name,
  empty: 'no keyspaces',
}

export async function restoreRepository(
  job: Job,
  location: string,
  flags: RestoreFlags,
  keyspaces: readonly string[] | undefined,
): Promise<void> {
  const { runtime, progress, session } = job
  const { into, replace = false, withUsers = false, withSettings = false } = flags
  const at = flags.at === undefined ? undefined : parseTime(flags.at, systemClock.wallMicros())
  const request = { at, keyspaces, into, replace, withUsers, withSettings }
  const options = { ...request, ...parseTransfer(flags), runtime, progress }
  const repository = await job.open(location, flags)
  const target = targetOf(job)
  const plan = await planRestore(repository, target, request)
  if (flags.plan === true) {
    printPlan(session.output, plan, flags)
    if (plan.obstacles.length > 0) throw new CliError(EXIT_CONFLICT, '')
    return
  }
  for (const warning of plan.warnings) runtime.notify(`warning: ${warning}`)
  const restored = await job
    .showingProgress(() => restore(repository, target, plan, options))
    .catch((error: unknown) => {
      if (isBackupError(error, 'damaged', 'missing') || hasCode(error, 'UNIMPLEMENTED')) {
        runtime.notify('the rows loaded so far stay hidden; "kvctl restore --abort" discards them')
      }
      throw error
    })
  printResult(session.output, plan, flags, restored)
}

export async function abortRestores({ client, session }: Job, flags: RestoreFlags): Promise<void> {
  const { output } = session
  const { plan = false } = flags
  const imports = importsOf(await client.call('ListImports'))
  if (!plan) for (const { keyspace } of imports) await client.call('AbortImport', { keyspace })
  const discarded = imports.map(({ name, asOf }) => ({ into: name, at: formatTimestamp(asOf) }))
  if (output.structured) {
    output.data({ plan, discarded })
    return
  }
  if (discarded.length === 0) output.line('there is no unfinished restore')
  for (const { into, at } of discarded) {
    output.line(
      `${plan ? 'would discard' : 'discarded'} the restore of ${printable(into)} to ${at}`,
    )
  }
}

function targetOf(job: Job): Target {
  const { client, session } = job
  return {
    client,
    async isDefaultEmpty() {
      try {
        const keys = (await session.kv()).scan({ keyspace: 'default', limit: 1, order: 'ring' })
        return (await keys.next()).done === true
      } catch (error) {
        if (hasCode(error, 'PERMISSION_DENIED')) return false
        throw error
      }
    },
    async settings() {
      if (!(await job.mayObserve())) return undefined
      const settings = await session.admin().list('settings')
      return Object.fromEntries(settings.map(({ name, value }) => [name!, value!]))
    },
    async settingsObstacles(settings) {
      const list = Object.entries(settings).map(([name, value]) => ({ name, value }))
      try {
        await session.admin().call('ChangeSettings', { settings: list, plan: true })
      } catch (error) {
        if (hasCode(error, 'INVALID_ARGUMENT', 'UNIMPLEMENTED')) {
          return [`the settings cannot be restored: ${error.message}`]
        }
        // Planning a restore does not need the permission to change settings.
        if (!hasCode(error, 'PERMISSION_DENIED')) throw error
      }
      return []
    },
    async changeSettings(settings) {
      const list = Object.entries(settings).map(([name, value]) => ({ name, value }))
      await session.admin().call('ChangeSettings', { settings: list })
    },
  }
}

function namesOf({ source, name, replacedName, isResumed }: PlannedKeyspace): object {
  return {
    keyspace: source.keyspace.name,
    into: name,
    replacedAs: replacedName ?? null,
    resumed: isResumed,
  }
}

/** What the flags restore besides keyspaces. */
function extrasOf(
  { moment, settings }: RestorePlan,
  flags: RestoreFlags,
): { users: string[]; roles: string[]; settings: RestorePlan['settings'] } {
  const access = flags.withUsers === true ? moment.cluster.access : undefined
  return {
    users: access?.users.map(({ name }) => name) ?? [],
    roles: access?.roles.map(({ name }) => name) ?? [],
    settings: flags.withSettings === true ? settings : {},
  }
}

function extraFields(plan: RestorePlan, flags: RestoreFlags): [string, string][] {
  const { users, roles, settings } = extrasOf(plan, flags)
  return [
    ['users', users.join(', ')],
    ['roles', roles.join(', ')],
    [
      'settings',
      Object.entries(settings)
        .map((entry) => entry.join('='))
        .join(', '),
    ],
  ]
}

function printPlan(output: Output, plan: RestorePlan, flags: RestoreFlags): void {
  const { diskBytes, diskFreeBytes, obstacles, warnings } = plan
  const at = formatTimestamp(plan.moment.at)
  if (output.structured) {
    const keyspaces = plan.keyspaces.map(PLANNED.data)
    output.data({
      at,
      keyspaces,
      ...extrasOf(plan, flags),
      diskBytes,
      diskFreeBytes,
      obstacles,
      warnings,
    })
    return
  }
  if (output.format === 'name') {
    output.list({ ...PLANNED, rows: plan.keyspaces })
    return
  }
  const free = diskFreeBytes === 0 ? '' : `; ${formatBytes(diskFreeBytes)} are free`
  output.fields([
    ['moment', at],
    ['disk', `about ${formatBytes(diskBytes)} for all replicas${free}`],
    ...extraFields(plan, flags),
  ])
  output.list({ ...PLANNED, rows: plan.keyspaces })
  for (const text of warnings) output.line(output.paint('yellow', `warning: ${printable(text)}`))
  for (const text of obstacles) output.line(output.paint('red', `obstacle: ${printable(text)}`))
}

function printResult(
  output: Output,
  plan: RestorePlan,
  flags: RestoreFlags,
  restored: readonly RestoredKeyspace[],
): void {
  const at = formatTimestamp(plan.moment.at)
  if (output.structured) {
    const keyspaces = restored.map((it) => ({ ...namesOf(it), ...it.totals, expired: it.expired }))
    output.data({ at, keyspaces, ...extrasOf(plan, flags), warnings: plan.warnings })
    return
  }
  if (output.format === 'name') {
    output.list({ ...PLANNED, rows: restored })
    return
  }
  for (const { name, replacedName, totals, expired } of restored) {
    const lapsed =
      expired === 0 ? '' : `, of which ${expired.toLocaleString('en-US')} have expired since`
    output.line(`restored ${printable(name)} to ${at}: ${counted(totals.rows, 'key')}${lapsed}`)
    if (replacedName !== undefined)
      output.line(`  the previous keyspace is now ${printable(replacedName)}`)
  }
  output.fields(extraFields(plan, flags))
}
