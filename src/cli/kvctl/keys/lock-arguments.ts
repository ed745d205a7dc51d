/** Without `--` before the command of `kvctl lock`, kvctl would take some of its arguments. */
import type { Option } from 'commander'
import { usageError } from '../../../base/exit.ts'

/** `lock`, the name and the program. */
const OPERANDS = 3
/** Commander knows these without listing them among the options. */
const UNLISTED = ['-h', '--help', '--']
const ADVICE = 'put -- before the command: kvctl lock NAME -- COMMAND ARGUMENTS'

/**
 * Throws a usage error if the command would lose an argument.
 * @param args all arguments of kvctl
 */
export function checkLockArguments(args: readonly string[], options: readonly Option[]): void {
  const operands: string[] = []
  for (let index = 0; index < args.length; index++) {
    const argument = args[index]!
    if (!/^-./.test(argument)) {
      operands.push(argument)
      continue
    }
    // Commander reads `-Vx` as `-V -x`.
    const name = argument.startsWith('--') ? argument.split('=')[0]! : argument.slice(0, 2)
    const option = options.find(({ long, short }) => name === long || name === short)
    const isAfterProgram = operands.length >= OPERANDS && operands[0] === 'lock'
    if (isAfterProgram && (option !== undefined || UNLISTED.includes(argument)))
      throw usageError(`${name} follows the command, which was not run: ${ADVICE}`)
    if (argument === '--') return
    // The program does not know the options of `lock`, so `--wait --version` prints its version.
    const hasValue = option?.required === true && name === argument
    if (hasValue && args[index + 1]?.startsWith('-') !== true) index++
  }
}
