import assert from 'node:assert/strict'
import { Command } from 'commander'
import { addLockCommand } from '../../src/cli/kvctl/keys/lock-command.ts'

describe('the arguments of kvctl lock', () => {
  it('get a hint to add -- if the command has an option of its own', () => {
    let printed = ''
    const program = new Command().exitOverride()
    program.configureOutput({ writeErr: (text) => (printed += text) })
    addLockCommand(program, () => Promise.resolve())
    assert.throws(() => program.parse(['lock', 'name', 'ls', '-l'], { from: 'user' }))
    assert.match(printed, /unknown option '-l'\n.*put -- before the command/)
  })
})
