/** `kvctl incr`: atomically increments an integer. */
import type { KvctlCommand } from '../common/command.ts'
import { intOfText } from '../../../syntax/exact-json.ts'
import { keyOfArgument } from '../../../syntax/key-names.ts'
import { parseDuration } from '../../../syntax/units.ts'
import { printWrite } from './write-result.ts'

export function addIncrementCommand(program: KvctlCommand): void {
  program
    .command('incr <key> [by]')
    .description(
      'atomically add to an integer (default: 1; a missing key is 0) and print the result',
    )
    .option('--ttl <duration>', 'if this creates the key, expire it after this duration')
    .epilog(
      `\nExamples:\n  kvctl incr hits\n  kvctl incr hits 5\n  kvctl incr hits -3\n  kvctl incr logins:ada --ttl 1m`,
    )
    .run(async (session, name: string, by: string | undefined, { ttl }: { ttl?: string }) => {
      const key = keyOfArgument(name)
      const amount = intOfText(by ?? '1')
      const options = ttl === undefined ? {} : { ttlMs: parseDuration(ttl) }
      const kv = await session.kv()
      const result = await kv.increment(key, amount, options)
      if (session.output.structured || result.value === undefined) {
        printWrite(session.output, key, result)
      } else session.output.line(result.value.toString())
    })
}
