import assert from 'node:assert/strict'
import { KvctlCommand } from '../../src/cli/kvctl/common/command.ts'
import { addLoadCommand } from '../../src/cli/kvctl/load/load-command.ts'

describe('the flags of kvctl load', () => {
  it('takes the last of several columns, and warns if they differ', () => {
    for (const [flag, name] of [
      ['--key-column', 'keyColumn'],
      ['--value-column', 'valueColumn'],
    ] as const) {
      const program = new KvctlCommand('kvctl', () => Promise.resolve())
      addLoadCommand(program)
      const load = program.commands[0]!
      const warnings: string[] = []
      const write = process.stderr.write.bind(process.stderr)
      process.stderr.write = (text) => warnings.push(String(text)) > 0
      try {
        load.parseOptions([flag, 'a', flag, 'a', flag, 'b'])
      } finally {
        process.stderr.write = write
      }
      assert.equal(load.getOptionValue(name), 'b')
      assert.match(warnings[0]!, /^warning: .* takes one column, so "b" replaces "a"/)
      assert.equal(warnings.length, 1)
    }
  })
})
