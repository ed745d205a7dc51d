/** `kvctl console`: serves the web console until Ctrl-C. */
import type { KvctlCommand } from '../common/command.ts'
import { parsePort } from './port.ts'

export function addConsoleCommand(program: KvctlCommand): void {
  program
    .command('console')
    .description('serve the read-only web console on this machine until Ctrl-C')
    .option('--port <port>', 'port to listen on, at 127.0.0.1 (default: any free port)')
    .epilog(
      `
The console uses your credentials, so it shows only what you may read. The printed address contains
a random token; anyone on this machine who has it can read the same.

Examples:
  kvctl console
  kvctl console --port 8080 --endpoints 10.0.0.1:7400,10.0.0.2:7400`,
    )
    .run(async (session, flags: { readonly port?: string }) => {
      const port = parsePort(flags.port, '--port')
      const { output, endpoints, adminOptions } = session
      const { launchConsole } = await import('./launch.ts')
      const server = await launchConsole({ endpoints, adminOptions, port, hints: output.hints })
      const interrupted = new Promise((resolve) => {
        for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, resolve)
      })
      if (output.structured) output.data({ url: server.url })
      else if (output.format === 'name') output.line(server.url)
      else {
        output.line(`Open the web console: ${output.paint('cyan', server.url)}`)
        output.line(output.paint('dim', 'Ctrl-C stops it'))
      }
      await interrupted
      await server.close()
    })
}
