/**
 * Computes the Node.js options for a kvd command line. V8 fixes its heap limit when the process
 * starts, so the launcher (deploy/host/run.sh) asks for them first and then executes the node.
 */
import { statSync } from 'node:fs'
import { getHeapStatistics } from 'node:v8'
import { CommanderError } from 'commander'
import { FatalError } from '../../base/errors.ts'
import type { Config } from '../../config/config.ts'
import { heapLimitFor, heapOption } from '../../config/heap.ts'
import { settingsOfFlags } from '../../config/load.ts'
import { buildProgram } from './program.ts'
import { givenSources, partialConfig } from './sources.ts'

const HEAP_SETTINGS = new Set<keyof Config>(['memory', 'cacheHeads', 'outcomesMax', 'requestsMax'])

/** Empty if V8's default limit suffices, or if the arguments are invalid: the node reports that. */
export async function nodeOptionsFor(argv: readonly string[]): Promise<string> {
  const program = buildProgram()
  const ignore = (): void => undefined
  for (const command of [program, ...program.commands])
    command.exitOverride().configureOutput({ writeOut: ignore, writeErr: ignore })
  try {
    const flags = (await program.parseAsync(argv)).opts<{ config?: string }>()
    // A pipe can be read only once.
    const file = flags.config
    if (file !== undefined && statSync(file, { throwIfNoEntry: false })?.isFile() !== true)
      return ''
    const config = partialConfig(givenSources(flags), HEAP_SETTINGS, settingsOfFlags({ data: '.' }))
    const bytes = heapLimitFor(config)
    return bytes > getHeapStatistics().heap_size_limit ? heapOption(bytes) : ''
  } catch (error) {
    if (error instanceof CommanderError || error instanceof FatalError) return ''
    throw error
  }
}
