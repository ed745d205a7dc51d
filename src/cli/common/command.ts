/** The base of the commands of all programs. */
import { Command } from 'commander'

export class CliCommand extends Command {
  override createCommand(name?: string): CliCommand {
    return new CliCommand(name)
  }

  /** Sets the text that follows the options in the help. It starts with a line break. */
  epilog(text: string): this {
    return this.addHelpText('after', text)
  }
}
