/** `kvctl incr`: atomically increments an integer. */
import type { Command } from 'commander'
import { intOfText } from '../../../syntax/exact-json.ts'
import { keyOfArgument } from '../../../syntax/key-names.ts'
import type { RunCommand } from '../common/session.ts'
import { printWrite } from './write-result.ts'

export function addIncrementCommand(program: Command, run: RunCommand): void {
  program
    .command('incr <key> [by]')
    .description(
      'atomically add to an integer (default: 1; a missing key is 0) and print the result',
    )
    .addHelpText(
      'after',
      `\nExamples:\n  kvctl incr hits\n  kvctl incr hits 5\n  kvctl incr hits -3`,
    )
    .action((name: string, by: string | undefined, _flags: object, self: Command) =>
      run(self, async (session) => {
        const key = keyOfArgument(name)
        const amount = intOfText(by ?? '1')
        const kv = await session.kv()
        const result = await kv.increment(key, amount)
        if (session.output.structured || result.value === undefined) {
          printWrite(session.output, key, result)
        } else session.output.line(result.value.toString())
      }),
    )
}
