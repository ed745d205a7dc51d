/** The port option of the web console. */
import { usageError } from '../../../base/exit.ts'
import { parseCount } from '../../../syntax/units.ts'

const PORT_MAX = 65_535

/** Without the option the result is 0, which selects any free port. */
export function parsePort(text: string | undefined, flag: string): number {
  const port = text === undefined ? 0 : parseCount(text, flag)
  if (port > PORT_MAX) throw usageError(`${flag} must be at most ${PORT_MAX}, not ${port}`)
  return port
}
