/** Guards the options that destroy data if a number of days is taken for seconds. */
import { counted } from '../../../syntax/counted.ts'
import { usageError } from '../../../base/exit.ts'
import type { CliSession } from './session.ts'

/**
 * Warns if a duration has no unit. With a `question`, it also asks on a terminal, and throws a
 * usage error unless the user agrees.
 */
export async function confirmBareSeconds(
  session: Pick<CliSession, 'ask'>,
  {
    flag,
    text = '',
    question,
  }: { flag: string; text: string | undefined; question: string | undefined },
  warn = (line: string): unknown => process.stderr.write(line),
): Promise<void> {
  const number = text.trim()
  if (!/^-?[\d.]+$/.test(number)) return
  const meaning =
    counted(Math.abs(Number(number)), 'second') + (number.startsWith('-') ? ' ago' : '')
  warn(
    `warning: ${flag} ${number} has no unit and means ${meaning}; write ${number}s for seconds or ${number}d for days\n`,
  )
  const answer = question === undefined ? undefined : await session.ask(`${question} [y/N] `)
  if (answer !== undefined && !/^y(es)?$/i.test(answer.trim())) {
    throw usageError('not confirmed; nothing was changed')
  }
}
