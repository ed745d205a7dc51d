import assert from 'node:assert/strict'
import { KvctlCommand } from '../../src/cli/kvctl/common/command.ts'
import type { Environment } from '../../src/cli/kvctl/common/session.ts'
import { addLockCommand } from '../../src/cli/kvctl/keys/lock-command.ts'

function programOf(line: string) {
  const args = line.split(' ')
  const output = { text: '' }
  const write = (text: string) => void (output.text += text)
  const program = new KvctlCommand('kvctl', () => Promise.resolve())
    .exitOverride()
    .version('1.2.3', '-V, --version')
  program.option('--keyspace <name>').option('-o, --output <format>')
  program.configureOutput({ writeErr: write, writeOut: write })
  addLockCommand(program, {} as Environment, args)
  return {
    output,
    parse: () => program.parse(args, { from: 'user' }),
  }
}

describe('the arguments of kvctl lock', () => {
  it('get a hint to add -- if the command has an option of its own', () => {
    const { parse, output } = programOf('lock name ls -l')
    assert.throws(parse)
    assert.match(output.text, /unknown option '-l'\n.*put -- before the command/)
  })

  it('are a usage error if --help or --version follows the command', () => {
    for (const flag of [
      '--help',
      '-h',
      '--version',
      '-V',
      '-Vv',
      'up --ttl 1s --help',
      '--wait --version 1.2',
    ]) {
      const { parse, output } = programOf(`--keyspace lock lock name migrate ${flag}`)
      assert.throws(parse, { exitCode: 2, message: /was not run: put -- before the command/ })
      assert.equal(output.text, '')
    }
    assert.throws(programOf('lock --help').parse, { exitCode: 0 })
    programOf('lock name -- migrate --help --version').parse()
  })

  it('are a usage error if kvctl would take one from the command', () => {
    for (const [rest, taken] of [
      ['purge --keyspace staging', '--keyspace'],
      ['purge all --keyspace=staging', '--keyspace'],
      ['curl -ofile url', '-o'],
      ['helm --wait 1s', '--wait'],
      ['git log -- --ttl', '--'],
    ]) {
      const message = new RegExp(`^${taken} follows the command, which was not run`)
      assert.throws(programOf(`lock name ${rest}`).parse, { exitCode: 2, message })
    }
    programOf('-o json lock --ttl 1s name --keyspace a make report').parse()
    programOf('lock name -- purge --keyspace staging').parse()
  })
})
