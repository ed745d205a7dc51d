/** The backups that the cluster knows of. */
import type { VNode } from 'preact'
import type { Backup, BackupState } from '../../api/cluster.ts'
import { useApi } from '../lib/api.ts'
import { duration, time } from '../lib/format.ts'
import { SLOW } from '../lib/page.ts'
import { Badge, Card, Empty, Loaded, Table, type Tone } from '../parts/basics.tsx'

const STATES: Readonly<Record<BackupState, readonly [Tone, string]>> = {
  current: ['good', 'Current'],
  pending: ['info', 'Not completed yet'],
  aging: ['warning', 'Protection lapses soon'],
  stale: ['warning', 'Stale'],
  lapsed: ['bad', 'Protection lapsed'],
  broken: ['bad', 'Broken'],
}
const HEADINGS = ['Repository', 'State', 'Backed up to', 'History kept since', 'Protection lapses']

export function BackupsCard(): VNode {
  const reply = useApi('backups', {}, SLOW)
  const aside = reply.data && reply.failure && 'Last known state'
  return (
    <Card title="Backups" aside={aside} class="backups">
      <Loaded reply={reply}>
        {({ backups, command }) =>
          backups.length === 0 ? (
            <Empty command={command}>
              The cluster knows of no backup. Those taken with --no-protection do not appear here.
              To take one:
            </Empty>
          ) : (
            <Table label="Backups" headings={HEADINGS}>
              {backups.map((backup) => (
                <Row key={backup.name} {...backup} />
              ))}
            </Table>
          )
        }
      </Loaded>
    </Card>
  )
}

function Row(backup: Backup): VNode {
  const { name, state, backedUpTo, ageSeconds, protectedFrom, lapsesAt, problem } = backup
  const [tone, text] = STATES[state]
  return (
    <tr>
      <td>
        <code>{name}</code>
      </td>
      <td>
        <Badge tone={tone}>{text}</Badge>
        {problem !== '' && <p class="problem">{problem}</p>}
      </td>
      <td>{backedUpTo === 0 ? 'nothing' : `${time(backedUpTo)} (${duration(ageSeconds)} ago)`}</td>
      <td>{time(protectedFrom)}</td>
      <td>{time(lapsesAt)}</td>
    </tr>
  )
}
