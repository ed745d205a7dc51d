/** `npm run bench -- NAME`: runs one benchmark, compiled, in a process of its own. */
import { spawn } from 'node:child_process'
import { Command } from 'commander'
import { BENCHMARKS } from './lib/list.ts'
import { shippedNode } from './lib/shipped-node.ts'

/** For a thousand nodes in one process. */
const LARGE_HEAP = ['--max-old-space-size=14000', '--max-semi-space-size=128']

const program = new Command('npm run bench --')
  .description('Runs a benchmark. "NAME --help" shows its options.')
  .option('--node <executable>', 'the Node.js to run on (default: the one that the package ships)')
  .helpCommand(false)

function run(name: string, args: readonly string[]): void {
  const isHelp = args.includes('--help') || args.includes('-h')
  const { node = isHelp ? process.execPath : shippedNode() } = program.opts<{ node?: string }>()
  const flags = name === 'scale' ? LARGE_HEAP : []
  const child = spawn(node, [...flags, 'scripts/run-compiled.mjs', `bench/${name}.ts`, ...args], {
    stdio: 'inherit',
  })
  process.on('SIGTERM', () => child.kill())
  child.on('error', ({ message }) => program.error(`cannot run ${node}: ${message}`))
  child.on('exit', (code) => process.exit(code ?? 1))
}

for (const [name, summary] of Object.entries(BENCHMARKS)) {
  const command = program.command(name).description(summary)
  command.helpOption(false).allowUnknownOption().allowExcessArguments()
  command.action(() => run(name, command.args))
}
if (process.argv.length === 2) program.help()
program.parse()
