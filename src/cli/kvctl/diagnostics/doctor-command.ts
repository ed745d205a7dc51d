/** `kvctl doctor`: diagnoses problems of the cluster, and suggests remedies. */
import type { KvctlCommand } from '../common/command.ts'
import { printable } from '../../../base/printable.ts'
import { EXIT_UNHEALTHY } from '../../../base/exit.ts'
import type { Layout, Output, Paint } from '../output/output.ts'
import { addView } from '../output/view.ts'
import { formatSeconds } from '../../../syntax/units.ts'
import { examine, findingsOf } from '../../../doctor/diagnose.ts'
import type { Finding } from '../../../doctor/finding.ts'

export function addDoctorCommand(program: KvctlCommand): void {
  const doctor = program
    .command('doctor')
    .description('diagnose problems of the cluster, and suggest remedies').epilog(`
Each finding says what is wrong, since when, why it matters and what to do. Exits with code ${EXIT_UNHEALTHY} if it
finds an error, such as a node that does not respond. Warnings and notes do not affect the exit code.

Examples:
  kvctl doctor
  kvctl doctor --watch
  kvctl doctor -o json`)
  addView(doctor, async (session) => {
    const cluster = await examine(session.admin())
    const found = findingsOf(cluster)
    return {
      print: (output) => printFindings(output, found, cluster.status.clock ?? 0),
      exitCode: found.some(({ severity }) => severity === 'error') ? EXIT_UNHEALTHY : undefined,
    }
  })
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

/**
 * Prints findings as paragraphs, since sentences do not fit a table. Exported for tests.
 * @param now cluster time, in microseconds
 */
export function printFindings(output: Output, findings: readonly Finding[], now = 0): void {
  const { hints } = output
  const rows = findings.map((each) => {
    return { ...each, advice: hints.within(each.advice), next: hints.complete(each.next) }
  })
  if (output.format !== 'table' || rows.length === 0) {
    output.list({ ...FINDINGS, rows })
    return
  }
  const margin = ' '.repeat('warning  '.length)
  for (const { severity, problem, since, impact, advice, next } of rows) {
    const label = output.paint(PAINTS[severity], severity.padEnd(margin.length))
    output.line(`${label}${printable(problem)}`)
    if (since !== null) output.line(`${margin}${sinceText(since, now)}`)
    output.line(`${margin}${impact}`)
    output.line(`${margin}${advice}`)
    output.line(`${margin}${output.paint('bold', next)}`)
  }
}

function sinceText(since: string, now: number): string {
  const ago = formatSeconds(now / 1e6 - Date.parse(since) / 1000)
  return `Since ${since.slice(0, 19).replace('T', ' ')} UTC (${ago} ago).`
}
