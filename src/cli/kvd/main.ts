/** `kvd`: runs one node until it receives a stop signal. Exit codes: docs/reference/errors.md. */
import { systemScheduler } from '../../base/clock.ts'
import { FATAL_EXIT_CODES, FatalError } from '../../base/errors.ts'
import { VERSION } from '../../base/version.ts'
import type { Config } from '../../config/config.ts'
import { resolveConfig, type Source } from '../../config/load.ts'
import { memoryWarning } from '../../config/memory.ts'
import { settingsOfDirectory } from '../../config/own-certificate.ts'
import { printedConfig, printedConfigJson } from '../../config/print.ts'
import { shardsOfEqualMembers } from '../../server/control/cluster-bootstrap.ts'
import { StartCancelled } from '../../server/control/membership/join.ts'
import { tuneCompilers } from '../../server/process/compiler-tuning.ts'
import { fitToHeap, startHeapTuning } from '../../server/process/heap-tuning.ts'
import { FORMATS } from '../../server/process/formats.ts'
import { withPriority } from '../../server/process/log-format.ts'
import { standardErrorOutput } from '../../server/process/log-output.ts'
import { startNode, type RunningNode } from '../../server/process/node-process.ts'
import { isRemoval, ProcessLog, writeBeforeExit } from '../../server/process/process-log.ts'
import { offlineConfig, placementRecover, type RecoverFlags } from './placement-recover.ts'
import { buildProgram } from './program.ts'
import { notifyServiceManager } from './service-manager.ts'
import { givenSources } from './sources.ts'
import { developmentOnlyBecause } from './system-support.ts'
import { handleOutputErrors } from '../kvctl/output/output-errors.ts'

/** Without notifications, systemd times out and kills the node. */
const NOTIFY_FAILED =
  'cannot notify systemd, which will restart this node: make sure that "systemd-notify" works, ' +
  'or remove Type=notify from the unit'

/** Exit code for an internal error. Failures of the environment have other codes. */
const EXIT_BUG = 99

const standardError = standardErrorOutput()

interface Flags {
  readonly config?: string
  readonly printConfig?: boolean
  readonly output: 'yaml' | 'json'
  readonly check?: boolean
}

const program = buildProgram(
  {
    serve: () => run(program.opts<Flags>()),
    recoverPlacement: (flags) => recover(program.opts<Flags>(), flags),
  },
  versionText(),
)
for (const command of [program, ...program.commands]) {
  command.exitOverride(({ exitCode }) => {
    process.exit(exitCode === 0 ? 0 : FATAL_EXIT_CODES['bad-configuration'])
  })
}
await program.parseAsync()

/** The output of `--version`: one component and its version per line. */
function versionText(): string {
  const versions = { ringkv: VERSION, node: process.versions.node, ...FORMATS }
  const lines = Object.entries(versions).map(([name, version]) => `${name} ${version}`)
  return lines.join('\n')
}

async function run(flags: Flags): Promise<void> {
  try {
    const sources = sourcesOf(flags)
    const config = resolveConfig(...sources)
    if (flags.printConfig === true) {
      // Programs read a number from the JSON. The YAML file leaves the choice to the cluster.
      const initialShards = config.initialShards ?? shardsOfEqualMembers(config)
      const isJson = flags.output === 'json'
      print(
        isJson
          ? printedConfigJson({ ...config, initialShards }, sources)
          : printedConfig(config, sources),
      )
    } else if (flags.check === true) {
      print('the configuration is valid\n')
      const warning = memoryWarning(config)
      if (warning !== undefined) process.stderr.write(`warning: ${warning}\n`)
    } else await serve(config)
  } catch (error) {
    exitWith(error)
  }
}

async function recover(flags: Flags, how: RecoverFlags): Promise<void> {
  try {
    print(await placementRecover(offlineConfig(sourcesOf(flags)), how))
  } catch (error) {
    exitWith(error)
  }
}

/** Prints the result of a command that does not start the node. */
function print(text: string): void {
  handleOutputErrors()
  process.stdout.write(text)
}

/** The configuration sources, highest precedence first. */
function sourcesOf(flags: Flags): readonly Source[] {
  const given = givenSources(flags)
  const own = settingsOfDirectory(given)
  return own === undefined ? given : [...given, own]
}

async function serve(config: Config): Promise<void> {
  const processLog = new ProcessLog(config, standardError)
  const { log } = processLog
  const fatal = (error: unknown): void => {
    processLog.finish({ error })
    processLog.exit(reportError(error))
  }
  process.on('SIGHUP', () => processLog.reopen())
  process.on('uncaughtException', fatal)
  process.on('unhandledRejection', fatal)
  const caution = developmentOnlyBecause(process.platform)
  if (caution !== undefined) log('warn', caution)
  const warning = memoryWarning(config)
  if (warning !== undefined) log('warn', warning)
  tuneCompilers()
  startHeapTuning(config.memory)
  const cancelled = new AbortController()
  const running = startNode(fitToHeap(config, log), processLog, fatal, cancelled.signal)
  let node: RunningNode | undefined
  const manager = notifyServiceManager(
    process.env,
    systemScheduler,
    () => (node === undefined ? 'the node is starting' : node.notReadyBecause),
    (reason) => log('warn', NOTIFY_FAILED, { reason }),
  )
  const stop = async (signal: string): Promise<void> => {
    log('info', 'stopping', { signal })
    manager.stopping()
    cancelled.abort()
    try {
      await (await running).stop()
    } catch (error) {
      if (!(error instanceof StartCancelled)) throw error
    }
    await processLog.flushed()
    processLog.finish()
    processLog.exit(0)
  }
  for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => void stop(signal))
  // A node of `kvctl dev` stops with its parent, even if the parent exited before this line.
  process.on('disconnect', () => void stop('disconnect'))
  if (isOrphan()) void stop('disconnect')
  try {
    node = await running
  } catch (error) {
    // The signal handler exits the process.
    if (error instanceof StartCancelled) return
    processLog.finish()
    processLog.exit(reportError(error))
  }
}

/** Whether this process had a channel to its parent, and the channel is closed. */
function isOrphan(): boolean {
  const { connected } = process as { readonly connected?: boolean }
  return connected === false
}

function exitWith(error: unknown): never {
  process.exit(reportError(error))
}

/** Prints the error, one problem per line, and returns the exit code for its kind. */
function reportError(error: unknown): number {
  const isKnown = error instanceof FatalError
  const text = isKnown
    ? error.message.replaceAll(/^/gm, 'kvd: ')
    : `kvd: internal error: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`
  const level = isRemoval(error) ? 'info' : 'error'
  const lines = text.split('\n').map((line) => withPriority(standardError, level, `${line}\n`))
  writeBeforeExit(standardError, Buffer.from(lines.join('')))
  return isKnown ? error.exitCode : EXIT_BUG
}
