/** `kvctl doctor`: diagnoses problems of nodes and replica placement, and suggests remedies. */
import type { Command } from 'commander'
import { RingKvError } from '../../../base/errors.ts'
import { printable } from '../../../base/printable.ts'
import { EXIT_UNHEALTHY } from '../common/exit.ts'
import { backupFindings } from './backup-findings.ts'
import { SEVERITIES, type Cluster, type Finding } from './finding.ts'
import { nodeFindings } from './node-findings.ts'
import { placementFindings } from './placement-findings.ts'
import { recoveryFindings } from './recovery-findings.ts'
import { versionFindings } from './version-findings.ts'
import type { Layout, Output, Paint } from '../output/output.ts'
import type { RunCommand } from '../common/session.ts'
import { addView } from '../output/view.ts'

export function addDoctorCommand(program: Command, run: RunCommand): void {
  const doctor = program
    .command('doctor')
    .description('diagnose problems of nodes and replica placement, and suggest remedies')
    .addHelpText(
      'after',
      `
Exits with code ${EXIT_UNHEALTHY} if it finds an error. Warnings and notes do not affect the exit code.

Examples:
  kvctl doctor
  kvctl doctor --watch
  kvctl doctor -o json`,
    )
  addView(doctor, run, async (session) => {
    const admin = session.admin()
    const status = await admin.status()
    const nodes = await admin.listNodes()
    const shards = await admin.listShards()
    const version = await admin.showVersion().catch(unlessOlder)
    const backups = await admin.listBackups().catch(unlessOlder)
    const imports = await admin.listImports().catch(unlessOlder)
    const found = findingsOf({ status, nodes, shards, version, backups, imports })
    return {
      print: (output) => printFindings(output, found),
      exitCode: found.some(({ severity }) => severity === 'error') ? EXIT_UNHEALTHY : undefined,
    }
  })
}

/** Nodes of older releases do not implement the call. */
function unlessOlder(error: unknown): undefined {
  if (!(error instanceof RingKvError && error.code === 'UNIMPLEMENTED')) throw error
}

/** Returns all findings, most severe first. */
export function findingsOf(seen: Cluster): Finding[] {
  // Ignore removed nodes: placement keeps their last version and labels.
  const cluster = { ...seen, nodes: seen.nodes.filter(({ intent }) => intent !== 'removed') }
  const rank = ({ severity }: Finding): number => SEVERITIES.indexOf(severity)
  const found = [
    ...recoveryFindings(cluster),
    ...placementFindings(cluster),
    ...nodeFindings(cluster),
    ...versionFindings(cluster),
    ...backupFindings(cluster),
  ]
  return found.sort((left, right) => rank(left) - rank(right))
}

const FINDINGS: Layout<Finding> = {
  columns: [
    { title: 'severity', text: ({ severity }) => severity },
    { title: 'problem', text: ({ problem }) => problem },
    { title: 'next', text: ({ next }) => next },
  ],
  data: (finding) => finding,
  name: ({ kind }) => kind,
  empty: 'no problems found',
}

const PAINTS = { error: 'red', warning: 'yellow', note: 'cyan' } as const satisfies Record<
  Finding['severity'],
  Paint
>

/** Prints findings as paragraphs, since sentences do not fit a table. Exported for tests. */
export function printFindings(output: Output, findings: readonly Finding[]): void {
  const { hints } = output
  const rows = findings.map((each) => {
    return { ...each, advice: hints.within(each.advice), next: hints.complete(each.next) }
  })
  if (output.format !== 'table' || rows.length === 0) {
    output.list({ ...FINDINGS, rows })
    return
  }
  const margin = ' '.repeat('warning  '.length)
  for (const { severity, problem, advice, next } of rows) {
    const label = output.paint(PAINTS[severity], severity.padEnd(margin.length))
    output.line(`${label}${printable(problem)}`)
    output.line(`${margin}${advice}`)
    output.line(`${margin}${output.paint('bold', next)}`)
  }
}
