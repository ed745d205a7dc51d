/** The `kvctl doctor` rule that names the limit which refuses the most requests. */
import { LIMITS, type LimitRow } from '../flow/limits.ts'
import { printable } from '../base/printable.ts'
import { counted } from '../syntax/counted.ts'
import { enumerated, finding, symptomsOf, type Cluster, type Finding } from './finding.ts'

/** Below this many refusals a second the finding is only a note, since retries absorb them. */
const WARNING_RATE = 10

/** A node of a newer release may name a limit that is not here. */
const ROWS: ReadonlyMap<string, LimitRow> = new Map(Object.entries(LIMITS))

export function limitFindings(cluster: Cluster): Finding[] {
  const symptoms = symptomsOf(cluster, 'limit-refusing')
  const totals = new Map<string, number>()
  for (const { limit, value } of symptoms)
    totals.set(limit ?? '', (totals.get(limit ?? '') ?? 0) + (value ?? 0))
  const [most] = [...totals].sort(([, left], [, right]) => right - left)
  if (most === undefined) return []
  const [name, refusals] = most
  const reports = symptoms.filter(({ limit }) => limit === name)
  const nodes = reports.map(({ node }) => node ?? 0)
  const seconds = reports[0]!.reference ?? 0
  const row = ROWS.get(name)
  const purpose = row === undefined ? '' : `; it protects ${row.protects}`
  return [
    finding(refusals < WARNING_RATE * seconds ? 'note' : 'warning', 'limit-refusing', {
      nodes,
      problem: `the limit "${printable(name)}" of ${enumerated('node', nodes)} has refused ${counted(refusals, 'request')} in the last ${seconds} s${purpose}`,
      impact: 'Clients retry these requests, which fail if their time runs out.',
      advice: row?.refusal?.advice ?? 'Upgrade kvctl, which does not know this limit.',
      next: `kvctl slow --node ${nodes[0]!}`,
    }),
  ]
}
