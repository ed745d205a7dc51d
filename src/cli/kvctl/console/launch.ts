/** Connects the web console to a cluster, and to kvctl's diagnoses and advice. */
import { hasCode } from '../../../base/errors.ts'
import { disableFastApiCalls } from '../../../base/fast-api-calls.ts'
import type { Hints } from '../../../base/hints.ts'
import { printable } from '../../../base/printable.ts'
import { AdminClient, type AdminOptions } from '../../../client/api/admin/admin-client.ts'
import { connect } from '../../../client/api/connection/connect.ts'
import { credentialsProvider } from '../../../client/api/connection/tls.ts'
import type { RingKvClient } from '../../../client/index.ts'
import { VERSION } from '../../../base/version.ts'
import type { Finding as ShownFinding } from '../../../console/api/cluster.ts'
import type { TourStep } from '../../../console/api/routes.ts'
import type { ConsoleServer } from '../../../console/server/http/console-server.ts'
import type { Source } from '../../../console/server/source.ts'
import { startConsole } from '../../../console/server/start-console.ts'
import { problemsOf } from '../../../doctor/status-problems.ts'
import { CliError, EXIT_FAILED } from '../../../base/exit.ts'
import { consoleAssets } from '../console-assets.ts'
import { findingsOfBackup } from '../../../doctor/backup-findings.ts'
import { diagnose } from '../../../doctor/diagnose.ts'
import type { Finding } from '../../../doctor/finding.ts'
import { explainerOf } from '../keys/conflict-text.ts'
import { exampleCommands } from './examples.ts'

export interface ConsoleOptions {
  readonly endpoints: readonly string[]
  readonly adminOptions: AdminOptions
  /** 0 = any free port. */
  readonly port: number
  readonly hints: Hints
  readonly tour?: (leadersOf: (node: number) => number) => readonly TourStep[]
}

const FINDINGS_SHOWN = 50
const CONNECT_TIMEOUT_MS = 3000

export async function launchConsole(options: ConsoleOptions): Promise<ConsoleServer> {
  const { endpoints, adminOptions, port, hints, tour = () => [] } = options
  // Reports unusable TLS files now, and not in the browser.
  credentialsProvider(adminOptions.tls)
  disableFastApiCalls()
  const admin = new AdminClient(endpoints, adminOptions)
  let connecting: Promise<RingKvClient> | undefined
  const source: Source = {
    admin,
    hints,
    kv: () =>
      (connecting ??= connectKv(admin, options).catch((error: unknown) => {
        connecting = undefined
        throw error
      })),
    setup: (leadersOf) => ({
      version: VERSION,
      commands: exampleCommands(hints),
      tour: tour(leadersOf),
    }),
    problems: (status) => problemsOf(status).map((text) => hints.within(text)),
    diagnose: async (map) => {
      const findings = await diagnose(admin, map)
      return findings.slice(0, FINDINGS_SHOWN).map((finding) => shownFinding(finding, hints))
    },
    backupFindings: (backup) => findingsOfBackup(backup).map(({ kind }) => kind),
    explain: explainerOf(hints),
  }
  const server = await startConsole(source, consoleAssets(), port).catch((error: unknown) => {
    const { syscall, code, message } = error as NodeJS.ErrnoException
    const reason = code === 'EADDRINUSE' ? 'the port is in use' : message
    const what = syscall === 'listen' ? `listen on port ${port}` : 'read its files'
    throw new CliError(EXIT_FAILED, `the web console cannot ${what}: ${reason}`)
  })
  return {
    url: server.url,
    close: async () => {
      await server.close()
      admin.close()
      // Not awaited: with the cluster down, connecting lasts until its timeout.
      connecting?.then((kv) => kv.close()).catch(() => undefined)
    },
  }
}

/** The admin client may know live nodes after all the given endpoints have died. */
async function connectKv(admin: AdminClient, options: ConsoleOptions): Promise<RingKvClient> {
  const { timeoutMs, tls, user, password, token } = options.adminOptions
  const settings = { timeoutMs, tls, user, password, token, clusterId: admin.clusterId }
  try {
    return await connect(options.endpoints, { ...settings, connectTimeoutMs: CONNECT_TIMEOUT_MS })
  } catch (error) {
    if (!hasCode(error, 'NO_QUORUM')) throw error
    const live = (await admin.list('nodes')).filter(({ liveness }) => liveness === 'up')
    if (live.length === 0) throw error
    return connect(
      live.map(({ address }) => address ?? ''),
      settings,
    )
  }
}

/** A finding's command starts with `kvctl`, which a checkout runs as `npx kvctl`. */
function withContext(line: string, hints: Hints): string {
  return hints.complete(line.replace(/^kvctl/, /^(npx )?kvctl/.exec(hints.command(''))![0]))
}

function shownFinding(finding: Finding, hints: Hints): ShownFinding {
  return {
    severity: finding.severity,
    problem: printable(finding.problem),
    impact: printable(finding.impact),
    advice: printable(hints.within(finding.advice)),
    next: printable(withContext(finding.next, hints)),
    since: finding.since === null ? 0 : Date.parse(finding.since) * 1000,
  }
}
