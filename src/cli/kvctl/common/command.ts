/** A command of kvctl, which runs in a session with the cluster. */
import { CliCommand } from '../../common/command.ts'
import type { CliSession } from './session.ts'
import { checkSwitchValues } from './switch-values.ts'

type Work = (session: CliSession) => Promise<void>

/** Runs a command in a new session and closes the session afterwards. */
export type RunCommand = (command: KvctlCommand, work: Work) => Promise<void>

export class KvctlCommand extends CliCommand {
  private readonly runCommand: RunCommand

  constructor(name: string | undefined, runCommand: RunCommand) {
    super(name)
    this.runCommand = runCommand
  }

  override createCommand(name?: string): KvctlCommand {
    return new KvctlCommand(name, this.runCommand)
  }

  /** Like `action`, but `work` gets a session before the arguments and the options. */
  run(work: (session: CliSession, ...given: never[]) => Promise<void>): this {
    return this.action((...given: unknown[]) =>
      this.inSession((session) => work(session, ...(given as never[]))),
    )
  }

  inSession(work: Work): Promise<void> {
    checkSwitchValues(this)
    return this.runCommand(this, work)
  }
}
