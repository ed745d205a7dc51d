import assert from 'node:assert/strict'
import { KvctlCommand } from '../../src/cli/kvctl/common/command.ts'
import { addLoadCommand } from '../../src/cli/kvctl/load/load-command.ts'

function parse(line: string): void {
  const program = new KvctlCommand('kvctl', () => Promise.resolve())
  addLoadCommand(program)
  program.commands[0]!.parseOptions(line.split(' '))
}

describe('the flags of kvctl load', () => {
  it('name one column for the value', () => {
    parse('--value-column a --value-column a')
    assert.throws(() => parse('--value-column a --value-column b'), {
      exitCode: 2,
      message: /takes one column/,
    })
  })

  it('accept only known readings', () => {
    parse('--accept ttl --accept totals')
    assert.throws(() => parse('--accept total'), { exitCode: 2, message: /takes expiry, / })
  })
})
