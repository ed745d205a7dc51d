/** `ringkv-deploy`: installs and manages a cluster over SSH. */
import { userInfo } from 'node:os'
import { buildProgram } from './deploy/program.ts'
import { reportFailure } from './kvctl/common/failure.ts'
import { handleOutputErrors } from './kvctl/output/output-errors.ts'

handleOutputErrors()
const program = buildProgram({
  isTerminal: process.stdout.isTTY,
  isColored: process.stdout.isTTY && process.env['NO_COLOR'] === undefined,
  write: (content) => process.stdout.write(content),
  notify: (line) => process.stderr.write(`${line}\n`),
  user: process.env['SUDO_USER'] ?? userInfo().username,
})

try {
  await program.parseAsync()
} catch (error) {
  await reportFailure(error)
}
