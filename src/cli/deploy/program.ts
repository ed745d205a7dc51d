/**
 * Defines the commands of `ringkv-deploy`. Has no side effects: nothing runs before `parseAsync`.
 */
import type { Command } from 'commander'
import { CliCommand } from '../common/command.ts'
import { VERSION } from '../../base/version.ts'
import { addCertsCommands } from './certs-commands.ts'
import { addCheckCommand } from './check-command.ts'
import { addConfigCommand } from './config-command.ts'
import { addDeployCommand } from './deploy-command.ts'
import { addDestroyCommand } from './destroy-command.ts'
import { addReplaceCommand } from './replace-command.ts'
import { addScaleInCommand } from './scale-in-command.ts'
import { addScaleOutCommand } from './scale-out-command.ts'
import { addResumeCommand } from './resume-command.ts'
import { addRollingRestartCommand } from './rolling-restart-command.ts'
import { addExecCommand, addLogsCommand, addServiceCommands } from './service-commands.ts'
import type { Environment } from './session.ts'
import { addStatusCommand } from './status-command.ts'
import { addTargetsCommand } from './targets-command.ts'
import { addTemplateCommand } from './template-command.ts'
import { addUpgradeCommand } from './upgrade-command.ts'

export function buildProgram(environment: Environment): CliCommand {
  const program = new CliCommand('ringkv-deploy')
    .description('Installs and manages a RingKV cluster over SSH.')
    .version(VERSION, '-V, --version')
    .enablePositionalOptions()
    .showSuggestionAfterError(true).epilog(`
Getting started:
  ringkv-deploy template cluster.yaml     create a topology file, then add your hosts
  ringkv-deploy check                     check that the hosts meet the requirements
  ringkv-deploy plan deploy               preview the deployment
  ringkv-deploy deploy`)
  addTemplateCommand(program, environment)
  addCheckCommand(program, environment)
  addPlanCommand(program, environment)
  addDeployCommand(program, environment)
  addScaleOutCommand(program, environment)
  addScaleInCommand(program, environment)
  addReplaceCommand(program, environment)
  addConfigCommand(program, environment)
  addCertsCommands(program, environment)
  addServiceCommands(program, environment)
  addRollingRestartCommand(program, environment)
  addUpgradeCommand(program, environment)
  addResumeCommand(program, environment)
  addStatusCommand(program, environment)
  addLogsCommand(program, environment)
  addTargetsCommand(program, environment)
  addExecCommand(program, environment)
  addDestroyCommand(program, environment)
  // Throw usage errors instead of exiting, so that the common error handler reports them.
  for (const command of allOf(program)) command.exitOverride()
  return program
}

function addPlanCommand(program: CliCommand, environment: Environment): void {
  program
    .command('plan <command...>')
    .description(
      'show the steps a command would run on each host, in order (same as its --dry-run)',
    )
    .passThroughOptions()
    .allowUnknownOption()
    .action(async (command: readonly string[]) => {
      await buildProgram(environment).parseAsync([...command, '--dry-run'], { from: 'user' })
    })
}

function allOf(command: Command): readonly Command[] {
  return [command, ...command.commands.flatMap(allOf)]
}
