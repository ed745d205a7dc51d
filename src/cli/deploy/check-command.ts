/** `ringkv-deploy check`: preflight checks of the hosts. */
import type { CliCommand } from '../common/command.ts'
import { checkHosts } from '../../deploy/check/run.ts'
import { planFixes } from '../../deploy/plan/fix-plan.ts'
import { CliError, EXIT_UNHEALTHY } from '../../base/exit.ts'
import { FINDINGS } from './layouts.ts'
import { withChanges, withSession, type DeploySession, type Environment } from './session.ts'

interface Flags {
  readonly all?: boolean
  readonly apply?: boolean
}

export function addCheckCommand(program: CliCommand, environment: Environment): void {
  const check = withChanges(program.command('check'))
    .description('check that the hosts meet the requirements; changes nothing without --apply')
    .option('--all', 'also show checks that passed')
    .option('--apply', 'fix system limits and install missing packages').epilog(`
Exits with code ${EXIT_UNHEALTHY} if any check fails. Warnings do not affect the exit code.`)
  check.action(() =>
    withSession(check, environment, (session) => run(session, check.opts<Flags>())),
  )
}

async function run(session: DeploySession, { all = false, apply = false }: Flags): Promise<void> {
  const { remote, topology, hosts, parallel, output, notify } = session
  let findings = await checkHosts(remote, topology, hosts, parallel)
  if (apply) {
    const plan = planFixes(hosts, findings)
    if (session.isDryRun) {
      session.showPlan(plan)
      return
    }
    if (plan.length > 0) {
      await session.audited('check --apply', () => session.execute(plan))
      findings = await checkHosts(remote, topology, hosts, parallel)
    }
  }
  const count = (wanted: string) => findings.filter(({ verdict }) => verdict === wanted).length
  const showsAll = all || output.structured
  const rows = findings.filter(({ verdict }) => showsAll || verdict !== 'pass')
  if (rows.length > 0 || showsAll) output.list({ ...FINDINGS, rows })
  notify(`${count('pass')} passed, ${count('warn')} warnings, ${count('fail')} failed`)
  if (count('fail') > 0) throw new CliError(EXIT_UNHEALTHY, '')
}
