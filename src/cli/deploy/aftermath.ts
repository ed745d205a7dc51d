/**
 * What a command that changes a running cluster says when it ends: how to repair a host that does
 * not respond, and what the cluster goes on doing after an interruption.
 */
import type { CliCommand } from '../common/command.ts'
import { messageOf } from '../../base/message-of.ts'
import { CliError, EXIT_INTERRUPTED, EXIT_USAGE, exitCodeOf } from '../../base/exit.ts'
import { repairAdvice } from '../../deploy/cluster/repair-advice.ts'
import { ProgressFile } from '../../deploy/rolling/progress.ts'
import { withAdmin } from './cluster-version.ts'
import { withSession, type DeploySession, type Environment } from './session.ts'

/** Like `withSession`, for such a command. */
export function withClusterChange(
  command: CliCommand,
  environment: Environment,
  work: (session: DeploySession) => Promise<void>,
): Promise<void> {
  return withSession(command, environment, async (session) => {
    try {
      await work(session)
    } catch (error) {
      const failure = session.explained(error)
      const code = exitCodeOf(failure)
      if (code === EXIT_USAGE) throw failure
      const ongoing = code === EXIT_INTERRUPTED ? await ongoingWork(session) : []
      const advice = [...ongoing, ...(await repairs(session, true))]
      throw advice.length === 0
        ? failure
        : new CliError(code, [messageOf(failure), ...advice].join('\n'))
    }
    if (session.isDryRun) return
    for (const line of await repairs(session, false)) session.warn(line)
    const unfinished = new ProgressFile(session.file).read()
    if (unfinished === undefined) return
    session.notify(`"${unfinished.command}" is unfinished; run "ringkv-deploy resume" to continue`)
  })
}

/** Empty if the cluster does not respond. */
async function repairs(session: DeploySession, hasFailed: boolean): Promise<readonly string[]> {
  const { topology, file, unreachable } = session
  const known = await withAdmin(session, (admin) => admin.list('nodes')).catch(() => [])
  const doctor = session.kvctlHints.command('doctor')
  return repairAdvice({ topology, file, unreachable, known, doctor, hasFailed })
}

async function ongoingWork(session: DeploySession): Promise<readonly string[]> {
  const tasks = await withAdmin(session, (admin) => admin.list('tasks')).catch(() => undefined)
  const running = (tasks ?? []).filter(({ state }) => state === 'running')
  const lines = running.map(({ id, text }) => `the cluster goes on with task ${id}: ${text}`)
  if (tasks === undefined) lines.push('the cluster goes on with any task that it has started')
  else if (running.length === 0)
    lines.push('the cluster runs no task, but goes on repairing and balancing as configured')
  const isRolling = new ProgressFile(session.file).read() !== undefined
  return [
    ...lines,
    isRolling ? 'no further node is restarted' : 'run the same command again to finish its steps',
  ]
}
