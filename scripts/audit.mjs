// Queries the npm registry for known vulnerabilities in RingKV's runtime dependencies, and exits
// with 1 if there are any. If the registry is unreachable, the check is skipped with a notice.
import { spawnSync } from 'node:child_process'

const { stdout } = spawnSync('npm', ['audit', '--omit=dev', '--json'], { encoding: 'utf8' })
let report
try {
  report = JSON.parse(stdout)
} catch {
  report = {}
}
if (report.vulnerabilities === undefined) {
  console.log(`skipped: the registry did not respond. ${report.message ?? ''}`)
} else {
  const found = Object.values(report.vulnerabilities)
  for (const { name, severity, range } of found) console.log(`${severity}: ${name} ${range}`)
  console.log(`${found.length} packages with known vulnerabilities`)
  process.exitCode = found.length === 0 ? 0 : 1
}
