/** `kvctl revert`: returns the keys with a prefix to an earlier time, from MVCC history. */
import type { KvctlCommand } from '../common/command.ts'
import type { RingKvClient } from '../../../client/index.ts'
import { CliError, EXIT_CONFLICT, EXIT_INTERRUPTED, usageError } from '../../../base/exit.ts'
import type { CliSession } from '../common/session.ts'
import { ProgressLine, renderProgress } from '../output/progress.ts'
import { bytesOfName } from '../../../syntax/key-names.ts'
import { formatTimestamp } from '../../../syntax/times.ts'
import { withProtectedHistory } from '../../../revert/protected-history.ts'
import { planRevert, scopeOf, type RevertScope } from '../../../revert/revert-plan.ts'
import { NOT_ATOMIC, RevertReport, stepLine } from './revert-report.ts'

/** Number of keys that the confirmation prompt lists. */
const KEYS_SHOWN = 20

interface RevertFlags {
  readonly prefix?: string
  readonly all?: boolean
  readonly to: string
  readonly plannedAt?: string
  readonly plan?: boolean
  readonly yes?: boolean
}

export function addRevertCommand(program: KvctlCommand): void {
  program
    .command('revert')
    .description('return the keys with a prefix to their values at an earlier time')
    .option('--prefix <prefix>', 'revert the keys with this prefix')
    .option('--all', 'revert the whole keyspace')
    .requiredOption('--to <time>', 'a time within the retention: -5m, a date, or a timestamp')
    .option('--plan', 'list the keys to restore, overwrite and delete, and change nothing')
    .option('--planned-at <time>', 'apply the plan of this time: skip keys that changed after it')
    .option('--yes', 'do not ask for confirmation')
    .epilog(
      `
Each key that differs gets a new version with its earlier value and expiry, or is deleted if it had
no value or that value has expired since. A key that changes after the plan is skipped and reported,
and the exit code is then ${EXIT_CONFLICT}. ${NOT_ATOMIC}
It ends by printing the command that undoes it. With -o json, there is one line per key and then a
summary. A secure cluster requires the read, write and admin permissions on the keyspace.

Examples:
  kvctl revert --prefix user: --to=-10m --plan
  kvctl revert --prefix user: --to 2026-01-31T12:00:00Z --yes`,
    )
    .run((session, flags: RevertFlags) => revert(session, flags))
}

async function revert(session: CliSession, flags: RevertFlags): Promise<void> {
  // An empty prefix counts as absent, so that an unset shell variable cannot select every key.
  const prefix = bytesOfName(flags.prefix ?? '')
  if (prefix.length > 0 === (flags.all === true))
    throw usageError('specify either --prefix or --all')
  const kv = await session.kv()
  const scope = await scopeOf(session.admin(), kv, prefix, flags)
  const abort = new AbortController()
  const protection = { keyspace: scope.keyspace.name, at: scope.to }
  await withProtectedHistory(session.admin(), protection, abort, async () => {
    if (flags.plan === true) {
      await interruptibly(abort, () => printPlan(session, kv, scope, abort.signal))
      return
    }
    if (flags.yes !== true) await confirm(session, kv, scope, abort)
    await interruptibly(abort, () => apply(session, kv, scope, abort.signal))
  })
}

async function printPlan(
  { output }: CliSession,
  kv: RingKvClient,
  scope: RevertScope,
  signal: AbortSignal,
): Promise<void> {
  const report = new RevertReport(output, scope)
  for await (const step of planRevert(kv, scope, signal)) report.step(step, 'planned')
  report.planned()
}

/** Returns without asking if there is nothing to revert. */
async function confirm(
  session: CliSession,
  kv: RingKvClient,
  scope: RevertScope,
  abort: AbortController,
): Promise<void> {
  const report = new RevertReport(session.output, scope)
  const lines: string[] = []
  await interruptibly(abort, async () => {
    for await (const step of planRevert(kv, scope, abort.signal)) {
      report.counts[step.action]++
      if (lines.length < KEYS_SHOWN) lines.push(stepLine(step))
    }
  })
  if (report.total === 0) return
  if (report.total > KEYS_SHOWN) lines.push('… (--plan lists every key)')
  lines.push(`${report.planText}. ${NOT_ATOMIC}`)
  const question = `Revert them to ${formatTimestamp(scope.to)}? Type "yes" to confirm: `
  // Separately, because the prompt redraws itself whenever the answer is edited.
  process.stderr.write(`${lines.join('\n')}\n`)
  const answer = await session.ask(question)
  if (answer === undefined) {
    throw usageError('cannot prompt for confirmation without a terminal; pass --yes to revert')
  }
  if (answer.trim() !== 'yes') throw usageError('not confirmed; nothing was changed')
}

async function apply(
  { output }: CliSession,
  kv: RingKvClient,
  scope: RevertScope,
  signal: AbortSignal,
): Promise<void> {
  const report = new RevertReport(output, scope)
  const { RevertWriter } = await import('../../../revert/revert-writer.ts')
  const writer = new RevertWriter(kv, scope, signal)
  const progress = new ProgressLine(process.stderr, (elapsedMs) =>
    renderProgress({ rows: report.total, fraction: undefined }, elapsedMs),
  )
  let isComplete = false
  try {
    await writer.apply(
      () => planRevert(kv, scope, signal),
      (step, isSkipped) => {
        // Lines on the same terminal take the place of the progress line.
        if (output.isTerminal && (isSkipped || output.structured || output.format === 'name'))
          progress.end()
        report.step(step, isSkipped ? 'skipped' : 'applied')
      },
    )
    isComplete = true
  } finally {
    progress.end()
    report.applied(writer, isComplete)
  }
  if (report.counts.skipped > 0) throw new CliError(EXIT_CONFLICT, '')
}

/** Turns a signal into an abort, so that writes in flight end and the protection is released. */
async function interruptibly(abort: AbortController, work: () => Promise<void>): Promise<void> {
  const interrupt = (): void => abort.abort(new CliError(EXIT_INTERRUPTED, 'interrupted'))
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt)
  try {
    await work()
  } finally {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt)
  }
}
