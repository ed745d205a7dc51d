/** `ringkv-deploy template`: a topology file to begin with. */
import { readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import type { Command } from 'commander'
import { CliError, EXIT_CONFLICT } from '../kvctl/exit.ts'
import { deployHints, type Environment } from './session.ts'

/** In the sources as in an installed package, three folders up. */
const TEMPLATE = new URL('../../../deploy/cluster.example.yaml', import.meta.url)

export function addTemplateCommand(program: Command, { write, tell }: Environment): void {
  program
    .command('template [file]')
    .description('write a commented topology file, to standard output unless a file is named')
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
        throw new CliError(EXIT_CONFLICT, `${file} exists already; name another file`)
      }
      tell(
        `${file} is written: put your hosts in, then run "${deployHints({ file }).command('check')}"`,
      )
    })
}
