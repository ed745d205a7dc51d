/** `ringkv-deploy template`: writes an example topology file. */
import { readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import type { CliCommand } from '../common/command.ts'
import { CliError, EXIT_CONFLICT } from '../../base/exit.ts'
import { deployHints, type Environment } from './session.ts'

/** The relative path is the same in the source tree and in an installed package. */
const TEMPLATE = new URL('../../../deploy/cluster.example.yaml', import.meta.url)

export function addTemplateCommand(program: CliCommand, { write, notify }: Environment): void {
  program
    .command('template [file]')
    .description('write a commented example topology to a file, or to standard output')
    .action(async (file: string | undefined) => {
      const text = readFileSync(TEMPLATE, 'utf8')
      if (file === undefined) {
        write(text)
        return
      }
      try {
        await writeFile(file, text, { flag: 'wx' })
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
        throw new CliError(EXIT_CONFLICT, `${file} already exists; choose another file name`)
      }
      notify(`wrote ${file}; add your hosts, then run "${deployHints({ file }).command('check')}"`)
    })
}
