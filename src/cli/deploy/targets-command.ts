/** `ringkv-deploy targets`: writes the list of nodes that Prometheus scrapes. */
import { mkdirSync } from 'node:fs'
import { dirname } from 'node:path'
import type { CliCommand } from '../common/command.ts'
import { replaceFile } from '../../base/replace-file.ts'
import { isScrapable, scrapeTargets } from '../../deploy/cluster/scrape-targets.ts'
import { CliError, EXIT_CONFLICT } from '../../base/exit.ts'
import { withHosts, withSession, type Environment } from './session.ts'

/** Prometheus runs as another user. */
const FILE_MODE = 0o644

const ON_LOOPBACK =
  'the nodes serve metrics on loopback only; set "httpOn: address" under "cluster" and run ' +
  '"ringkv-deploy config", or use --limit HOST for a Prometheus on that host'

export function addTargetsCommand(program: CliCommand, environment: Environment): void {
  const command = withHosts(program.command('targets [file]')).description(
    'write the scrape targets for Prometheus to a JSON file, or to standard output; asks the hosts for derived ports over SSH',
  )
  command.action((file: string | undefined) =>
    withSession(command, environment, ({ topology, hosts, layout, notify }) => {
      // The ports of a host whose nodes are derived are unknown while it does not respond.
      layout.assertKnown(hosts)
      const selected = { ...topology, hosts }
      if (!isScrapable(selected)) throw new CliError(EXIT_CONFLICT, ON_LOOPBACK)
      const text = `${JSON.stringify(scrapeTargets(selected), undefined, 2)}\n`
      if (file === undefined) environment.write(text)
      else {
        mkdirSync(dirname(file), { recursive: true })
        // Prometheus rereads the file as soon as it changes.
        replaceFile(file, text, FILE_MODE)
        notify(`wrote ${file}; write it again after adding or removing nodes`)
      }
      return Promise.resolve()
    }),
  )
}
