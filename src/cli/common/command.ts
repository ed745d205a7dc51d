/** The base of the commands of all programs. */
import { Command, type ErrorOptions } from 'commander'
import { withoutSecrets } from '../../base/secret-text.ts'

export class CliCommand extends Command {
  override createCommand(name?: string): CliCommand {
    return new CliCommand(name)
  }

  /** Commander repeats what it cannot parse, and takes a key in PEM for an unknown option. */
  override error(message: string, options?: ErrorOptions): never {
    return super.error(withoutSecrets(message, this.args), options)
  }

  /** Sets the text that follows the options in the help. It starts with a line break. */
  epilog(text: string): this {
    return this.addHelpText('after', text)
  }
}
