/**
 * `ringkv-deploy start`, `stop`, `restart`, `logs` and `exec`: manage nodes as systemd services.
 */
import type { CliCommand } from '../common/command.ts'
import { settleInParallel } from '../../base/parallel.ts'
import { printableLines } from '../../base/printable.ts'
import { backupUnitName } from '../../deploy/backup/files.ts'
import { awaitStart } from '../../deploy/cluster/crashes.ts'
import { serviceStep } from '../../deploy/plan/deploy-plan.ts'
import { hostsWith } from '../../deploy/plan/replacement.ts'
import type { Script } from '../../deploy/remote/script.ts'
import { BACKUP_NAME } from '../../deploy/topology/backup-relations.ts'
import { CliError, EXIT_CONFLICT, EXIT_FAILED } from '../../base/exit.ts'
import { parseCount } from '../../syntax/units.ts'
import { prompt } from '../kvctl/common/prompt.ts'
import { awaitBackup, backupServiceSteps, selectionOf } from './backup-service.ts'
import { logLineText, readLogLine } from './log-line.ts'
import {
  withChanges,
  withHosts,
  withSession,
  type DeploySession,
  type Environment,
} from './session.ts'

const ACTIONS = {
  start: 'start nodes',
  stop: 'stop nodes and keep them stopped across host reboots',
  restart: 'restart nodes all at once, which makes the cluster temporarily unavailable',
} as const

/** The key under which each action lists its nodes in JSON output. */
const DONE = { start: 'started', stop: 'stopped', restart: 'restarted' } as const

export function addServiceCommands(program: CliCommand, environment: Environment): void {
  for (const action of ['start', 'stop', 'restart'] as const) {
    const command = withChanges(program.command(`${action} [node...]`)).description(
      `${ACTIONS[action]} (by node or host address, or "backup"; default: all)`,
    )
    if (action === 'stop') command.option('--yes', 'on a terminal, stop all nodes without asking')
    command.action((names: readonly string[]) =>
      withSession(command, environment, async (session) => {
        const { nodes, backupHost } = selectionOf(session, names)
        const addresses = nodes.map(({ address }) => address)
        const hosts = hostsWith(session.hosts, (address) => addresses.includes(address))
        const steps = hosts.map((host) => serviceStep(host, action, host.nodes))
        const backup = await backupServiceSteps(session, backupHost, action, names.length > 0)
        const stages = action === 'stop' ? [backup, steps] : [steps, backup]
        if (session.isDryRun) {
          session.showPlan(stages)
          return
        }
        const stopsAll = action === 'stop' && names.length === 0 && !session.isLimited
        if (stopsAll && command.opts<{ yes?: boolean }>().yes !== true) await confirmStop(session)
        await session.audited(action, async () => {
          if (action === 'stop') return session.execute(stages)
          await session.execute([steps])
          await awaitStart(session, hosts)
          await session.execute([backup])
          for (const { host } of backup) await awaitBackup(session, host)
        })
        const done = [...addresses, ...backup.map(() => BACKUP_NAME)]
        if (session.output.structured) session.output.data({ [DONE[action]]: done })
      }),
    )
  }
}

/** Asks only on a terminal, so that scripts need no flag. */
async function confirmStop({ output, topology, endpoints }: DeploySession): Promise<void> {
  if (!output.isTerminal) return
  const answer = await prompt(
    `This stops all ${endpoints.length} nodes of cluster ${topology.cluster.name}. Continue? [y/N] `,
  )
  if (answer === undefined || /^y(es)?$/i.test(answer.trim())) return
  throw new CliError(EXIT_CONFLICT, 'nothing was stopped')
}

export function addLogsCommand(program: CliCommand, environment: Environment): void {
  const logs = withHosts(program.command('logs [node...]'))
    .description('print the most recent log lines of nodes, or of "backup" (default: all)')
    .option('-n, --lines <count>', 'number of lines per node', '20')
  logs.action((names: readonly string[]) =>
    withSession(logs, environment, async (session) => {
      const { output } = session
      const count = parseCount(logs.opts<{ lines: string }>().lines, '--lines')
      const requestOf = (target: string, host: string, unit: string): ScriptRequest => {
        const command = `journalctl --unit ${unit} --lines ${count} --no-pager --output cat`
        return { target, host, script: scriptOf(command) }
      }
      const { nodes, backupHost } = selectionOf(session, names)
      const requests = nodes.map(({ address, host, port }) =>
        requestOf(address, host, `ringkv@${port}`),
      )
      if (backupHost !== undefined) {
        requests.push(requestOf(BACKUP_NAME, backupHost.address, backupUnitName(session.topology)))
      }
      const responses = await runScripts(session, requests)
      const lines = responses.flatMap(({ target, text = '' }) => {
        const written = text.split('\n').filter((line) => line !== '')
        return written.map((line) => readLogLine(target, line))
      })
      if (output.structured) output.data(lines)
      else for (const line of lines) output.plain(logLineText(line))
      failOnErrors(session, responses)
    }),
  )
}

export function addExecCommand(program: CliCommand, environment: Environment): void {
  const exec = withChanges(program.command('exec <command>'))
    .description('run a shell command as root on the hosts, without taking the deployment lock')
    .epilog(`\nExample:\n  ringkv-deploy exec 'df -h'`)
  exec.action((command: string) =>
    withSession(exec, environment, async (session) => {
      const { hosts, output } = session
      const script = scriptOf(command)
      if (session.isDryRun) {
        session.showPlan([hosts.map((host) => ({ host, title: command, script }))])
        return
      }
      await session.auditedWithoutLock(`exec ${command}`, async () => {
        const requests = hosts.map(({ address }) => ({ target: address, host: address, script }))
        const responses = await runScripts(session, requests)
        if (output.structured) {
          output.data(
            responses.map(({ target, text, error }) => ({ host: target, output: text, error })),
          )
        } else {
          for (const { target, text } of responses) {
            if (text === undefined) continue
            output.line(output.paint('bold', target))
            output.plain(text.trimEnd())
          }
        }
        failOnErrors(session, responses)
      })
    }),
  )
}

interface ScriptRequest {
  /** The host or node that the output belongs to. */
  readonly target: string
  /** The address of the host that runs the script. */
  readonly host: string
  readonly script: Script
}

/** Exactly one of `text` and `error` is set. */
interface ScriptResult {
  readonly target: string
  readonly text?: string
  readonly error?: string
}

function scriptOf(command: string): Script {
  return { name: { command }, variables: {} }
}

/** Runs the scripts in parallel and returns their results in request order. */
async function runScripts(
  { topology, parallel, remote }: DeploySession,
  requests: readonly ScriptRequest[],
): Promise<readonly ScriptResult[]> {
  const results = await settleInParallel(requests, parallel, ({ host, script }) =>
    remote.run(
      topology.hosts.find(({ address }) => address === host)!,
      script,
    ),
  )
  return results.map((result, index) => {
    const { target } = requests[index]!
    if (result.status === 'fulfilled') return { target, text: result.value }
    return { target, error: (result.reason as Error).message }
  })
}

/** Prints every failure, and fails the command if there was one. */
function failOnErrors({ notify }: DeploySession, responses: readonly ScriptResult[]): void {
  const failures = responses.filter(({ error }) => error !== undefined)
  for (const { target, error } of failures) notify(printableLines(`${target}: ${error}`))
  if (failures.length > 0) throw new CliError(EXIT_FAILED, '')
}
