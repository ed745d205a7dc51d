/** Arguments that could mean something else are refused before the cluster is contacted. */
import assert from 'node:assert/strict'
import { CliSession, type Environment } from '../../src/cli/kvctl/common/session.ts'
import { buildProgram } from '../../src/cli/kvctl/program.ts'
import { restore, stub } from 'sinon'

const CONTACTED = 'the command went on to the cluster'

async function run(line: string): Promise<void> {
  const args = line.split(' ')
  const environment = { variables: {}, isTerminal: false, write: () => undefined }
  const program = await buildProgram(environment as unknown as Environment, '0', args)
  await program.parseAsync(args, { from: 'user' })
}

describe('the arguments of kvctl', () => {
  beforeEach(() => {
    stub(CliSession.prototype, 'admin').throws(new Error(CONTACTED))
    stub(CliSession.prototype, 'kv').rejects(new Error(CONTACTED))
  })
  afterEach(restore)

  it('are refused if one could be the value of a switch', async () => {
    const nodes = ['2 --wait 3', '--wait 3 2', '2 4 --lost --wait 3', '2 --wait -- 3', '2 --lost 1']
    for (const line of [
      ...nodes.flatMap((words) => [`node drain ${words}`, `node remove ${words}`]),
      'collection define --file c.yaml --wait true',
      'collection define --wait 30s --file c.yaml',
      'collection define --file c.yaml --clear-merge False',
      'scan --keys-only yes',
    ])
      await assert.rejects(run(line), { exitCode: 2, message: /takes no value here/ }, line)
  })

  it('are accepted after a switch if they have one meaning', async () => {
    const nodes = ['--wait 4', '4 5 --wait --timeout 5', '--wait --lost 4 5', '--wait -- 4 5']
    for (const line of [
      ...nodes.map((words) => `node remove ${words}`),
      'collection define --wait users',
      'collection define true --wait',
      'put flag --json true',
      'scan --keys-only -- true',
    ])
      await assert.rejects(run(line), { message: CONTACTED }, line)
  })

  it('need a unit in a duration that deletes data', async () => {
    for (const line of [
      'backup expire repository --before -3',
      'backup expire repository --before -0.5 --plan',
      'keyspace create k --retention 30',
      'keyspace alter k --retention 7',
    ])
      await assert.rejects(run(line), { exitCode: 2, message: /needs a unit/ }, line)
    await assert.rejects(run('keyspace alter k --retention 7d'), { message: CONTACTED })
  })
})
