/**
 * Finds the arguments that follow the command of `kvctl lock`, but that kvctl takes for its own
 * because no `--` precedes the command.
 */
import type { Option } from 'commander'
import { usageError } from '../../../base/exit.ts'

/** `lock`, the name and the program. */
const OPERANDS = 3
/** These end kvctl with exit code 0. Commander reads `-Vx` as `-V -x`. */
const INFORMATIVE = /^(-h|--help|-V.*|--version)$/s
const ADVICE = 'put -- before the command: kvctl lock NAME -- COMMAND ARGUMENTS'

/**
 * Returns a warning if the command loses arguments.
 * @param args all arguments of kvctl
 * @throws CliError if the command would not run
 */
export function checkLockArguments(
  args: readonly string[],
  options: readonly Option[],
): string | undefined {
  const operands: string[] = []
  const taken: string[] = []
  for (let index = 0; index < args.length; index++) {
    const argument = args[index]!
    const isAfterProgram = operands.length >= OPERANDS && operands[0] === 'lock'
    if (!/^-./.test(argument)) {
      operands.push(argument)
      continue
    }
    if (isAfterProgram && INFORMATIVE.test(argument)) {
      throw usageError(`${argument} follows the command, which was not run: ${ADVICE}`)
    }
    const name = argument.startsWith('--') ? argument.split('=')[0]! : argument.slice(0, 2)
    const option = options.find(({ long, short }) => name === long || name === short)
    if (isAfterProgram && (option !== undefined || argument === '--')) taken.push(name)
    if (argument === '--') break
    // The program does not know the options of `lock`, so `--wait --version` prints its version.
    const hasValue = option?.required === true && name === argument
    if (hasValue && args[index + 1]?.startsWith('-') !== true) index++
  }
  if (taken.length === 0) return undefined
  return `kvctl takes ${taken.join(', ')} for itself, and does not pass it to the command: ${ADVICE}`
}
