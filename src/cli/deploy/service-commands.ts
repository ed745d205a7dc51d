/**
 * `ringkv-deploy start`, `stop`, `restart`, `logs` and `exec`: manage nodes as systemd services.
 */
import type { Command } from 'commander'
import { printableLines } from '../../base/printable.ts'
import { awaitStart } from '../../deploy/cluster/crashes.ts'
import { serviceStep } from '../../deploy/plan/deploy-plan.ts'
import { hostsWith } from '../../deploy/plan/replacement.ts'
import { inParallel } from '../../deploy/remote/parallel.ts'
import type { Script } from '../../deploy/remote/script.ts'
import { CliError, EXIT_FAILED } from '../kvctl/common/exit.ts'
import { parseCount } from '../kvctl/syntax/units.ts'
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

export function addServiceCommands(program: Command, environment: Environment): void {
  for (const action of ['start', 'stop', 'restart'] as const) {
    const command = withChanges(program.command(`${action} [node...]`)).description(
      `${ACTIONS[action]} (by node or host address; default: all nodes)`,
    )
    command.action((names: readonly string[]) =>
      withSession(command, environment, async (session) => {
        const nodes = session.nodesNamed(names)
        const addresses = nodes.map(({ address }) => address)
        const hosts = hostsWith(session.hosts, (address) => addresses.includes(address))
        const steps = hosts.map((host) => serviceStep(host, action, host.nodes))
        if (session.isDryRun) {
          session.showPlan([steps])
          return
        }
        await session.audited(action, async () => {
          await session.execute([steps])
          if (action !== 'stop') await awaitStart(session, hosts)
        })
        if (session.output.structured) session.output.data({ [DONE[action]]: addresses })
      }),
    )
  }
}

export function addLogsCommand(program: Command, environment: Environment): void {
  const logs = withHosts(program.command('logs [node...]'))
    .description('print the most recent log lines of nodes (default: all nodes)')
    .option('-n, --lines <count>', 'number of lines per node', '20')
  logs.action((names: readonly string[]) =>
    withSession(logs, environment, async (session) => {
      const { output } = session
      const count = parseCount(logs.opts<{ lines: string }>().lines, '--lines')
      const requests = session.nodesNamed(names).map(({ address, host, port }): ScriptRequest => {
        const command = `journalctl --unit ringkv@${port} --lines ${count} --no-pager --output cat`
        return { target: address, host, script: scriptOf(command) }
      })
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

export function addExecCommand(program: Command, environment: Environment): void {
  const exec = withChanges(program.command('exec <command>'))
    .description('run a shell command as root on the hosts, without taking the deployment lock')
    .addHelpText('after', `\nExample:\n  ringkv-deploy exec 'df -h'`)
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
  const results = await inParallel(requests, parallel, ({ host, script }) =>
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
