/** Plans the fixes of `ringkv-deploy check --apply`: system limits and missing packages. */
import type { Finding } from '../check/evaluate.ts'
import type { Host } from '../topology/topology.ts'
import type { Plan } from './step.ts'

/** The checks that can be fixed automatically, with their names in the host script. */
const FIXABLE: Readonly<Record<string, string>> = {
  libatomic: 'libatomic',
  clock: 'clock',
  files: 'files',
  'huge pages': 'hugepages',
}

export function planFixes(hosts: readonly Host[], findings: readonly Finding[]): Plan {
  const steps = hosts.flatMap((host) => {
    const wanted = findings
      .filter((finding) => finding.host === host.address && finding.verdict !== 'pass')
      .filter(({ check }) => Object.hasOwn(FIXABLE, check))
    if (wanted.length === 0) return []
    const variables = { WANTED: wanted.map(({ check }) => FIXABLE[check]!).join(' ') }
    const title = `fix ${wanted.map(({ check }) => check).join(', ')}`
    return [{ host, title, script: { name: 'repair', variables } as const }]
  })
  return steps.length === 0 ? [] : [steps]
}
