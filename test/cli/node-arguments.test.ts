import assert from 'node:assert/strict'
import { EXIT_USAGE, exitCodeOf } from '../../src/base/exit.ts'
import { KvctlCommand } from '../../src/cli/kvctl/common/command.ts'
import { addNodeCommands } from '../../src/cli/kvctl/nodes/node-commands.ts'

/** The node ids with which the command would run. */
async function nodesOf(line: string): Promise<string[] | undefined> {
  let nodes: string[] | undefined
  const program = new KvctlCommand('kvctl', (command) => {
    nodes = command.args
    return Promise.resolve()
  })
  addNodeCommands(program.option('--timeout <duration>').exitOverride())
  await program.parseAsync(line.split(' '), { from: 'user' })
  return nodes
}

for (const verb of ['drain', 'remove']) {
  describe(`the arguments of kvctl node ${verb}`, () => {
    for (const words of ['2 --wait 3', '--wait 3 2', '2 4 --lost --wait 3', '--wait 3 --lost 2']) {
      it(`are refused if a node id could be a time: ${words}`, async () => {
        await assert.rejects(nodesOf(`node ${verb} ${words}`), (error: Error) => {
          assert.match(error.message, /--wait takes no time here, so "3" would be one more node/)
          return exitCodeOf(error) === EXIT_USAGE
        })
      })
    }

    for (const [words, nodes] of Object.entries({
      '--wait 4': ['4'],
      '4 5 --wait': ['4', '5'],
      '4 5 --wait --timeout 5': ['4', '5'],
      '--wait --lost 4 5': ['4', '5'],
      '--wait -- 4 5': ['4', '5'],
    })) {
      it(`name the nodes in: ${words}`, async () => {
        assert.deepEqual(await nodesOf(`node ${verb} ${words}`), nodes)
      })
    }
  })
}
