/** `kvctl incr`: atomically increments an integer. */
import type { Command } from 'commander'
import { intOfText } from '../../../syntax/exact-json.ts'
import { keyOfArgument } from '../../../syntax/key-names.ts'
import { parseDuration } from '../../../syntax/units.ts'
import type { RunCommand } from '../common/session.ts'
import { printWrite } from './write-result.ts'

export function addIncrementCommand(program: Command, run: RunCommand): void {
  program
    .command('incr <key> [by]')
    .description(
      'atomically add to an integer (default: 1; a missing key is 0) and print the result',
    )
    .option('--ttl <duration>', 'if this creates the key, expire it after this duration')
    .addHelpText(
      'after',
      `\nExamples:\n  kvctl incr hits\n  kvctl incr hits 5\n  kvctl incr hits -3\n  kvctl incr logins:ada --ttl 1m`,
    )
    .action((name: string, by: string | undefined, { ttl }: { ttl?: string }, self: Command) =>
      run(self, async (session) => {
        const key = keyOfArgument(name)
        const amount = intOfText(by ?? '1')
        const options = ttl === undefined ? {} : { ttlMs: parseDuration(ttl) }
        const kv = await session.kv()
        const result = await kv.increment(key, amount, options)
        if (session.output.structured || result.value === undefined) {
          printWrite(session.output, key, result)
        } else session.output.line(result.value.toString())
      }),
    )
}
