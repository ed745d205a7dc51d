/** Commands that the web console suggests where it has nothing to show yet. */
import type { Hints } from '../../../base/hints.ts'
import type { Setup } from '../../../console/api/routes.ts'

const KEY = 'example:plan'

export function exampleCommands(hints: Hints): Setup['commands'] {
  const put = (text: string, actor: string): string => hints.command('put', [KEY, text], { actor })
  const get = hints.command('get', [KEY], { context: true })
  return {
    status: hints.command('status'),
    put: hints.command('put', ['greeting', 'hello']),
    collection: hints.command('collection define', ['issues'], {
      prefix: 'issue:',
      index: 'byState=/state',
    }),
    conflict: [
      put('Lunch on Friday at noon', 'ada'),
      `SEEN=$(${get} | sed -n 's/^context *//p')`,
      `${put('Lunch on Monday at noon', 'bob')} --context "$SEEN"`,
      `${put('Dinner on Friday at seven', 'cy')} --context "$SEEN"`,
    ].join('\n'),
  }
}
