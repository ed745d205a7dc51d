/** `kvctl shard check`: runs a replica consistency check on a shard and prints the result. */
import { setTimeout as pause } from 'node:timers/promises'
import type { KvctlCommand } from '../common/command.ts'
import { ERROR_TABLE, hasCode, RingKvError } from '../../../base/errors.ts'
import { keyOfBytes, keyText } from '../../../base/ids.ts'
import { quoted } from '../../../base/printable.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { CliError, EXIT_UNHEALTHY, usageError } from '../../../base/exit.ts'
import type { Output } from '../output/output.ts'
import type { CliSession } from '../common/session.ts'
import { formatBytes } from '../../../syntax/units.ts'

type Report = wire.CheckShardResponse
type Difference = wire.ReplicaDifference.$Properties

const POLL_INTERVAL_MS = 500
/** Maximum number of attempts. A split aborts a check, which is then restarted. */
const TRIES_MAX = 3
/** How long a running check may be without a leader that resumes it, in milliseconds. */
const LEADERLESS_MS_MAX = 60_000

export function addCheckCommand(shard: KvctlCommand): void {
  shard
    .command('check <id>')
    .description('verify that all replicas of a shard contain the same data')
    .epilog(
      `
Each replica scans its data at a limited rate while it serves requests, and the leader compares
the results. The cluster also runs this check periodically (see the setting replicaCheckEvery);
"kvctl status" shows what it finds. A replica that differs from the majority is replaced. Exits
with code ${EXIT_UNHEALTHY} if replicas differ, and ${ERROR_TABLE.NO_QUORUM.exit} if they could not be compared. Example:
  kvctl shard check 7 -o json`,
    )
    .run(async (session, id: string) => {
      if (!/^[1-9]\d{0,8}$/.test(id)) throw usageError(`"${id}" is not a shard id`)
      const report = await finished(session, Number(id))
      printReport(session.output, report)
      if (report.state !== 'done') throw new RingKvError('NO_QUORUM', notDone(report))
      if (report.differences.length > 0) throw new CliError(EXIT_UNHEALTHY, '')
    })
}

async function finished(session: CliSession, shard: number): Promise<Report> {
  for (let tries = 1; ; tries++) {
    let report = await session.admin().call('CheckShard', { shard })
    while (report.state === 'running') {
      await pause(POLL_INTERVAL_MS)
      report = await polled(session, report)
    }
    if (report.state === 'done' || tries === TRIES_MAX) return report
    await pause(POLL_INTERVAL_MS)
  }
}

async function polled(session: CliSession, { shard, check }: Report): Promise<Report> {
  const untilMs = performance.now() + LEADERLESS_MS_MAX
  for (;;) {
    try {
      return await session.admin().call('CheckShard', { shard, check })
    } catch (error) {
      if (!hasCode(error, 'NO_QUORUM') || performance.now() > untilMs) throw error
      await pause(POLL_INTERVAL_MS)
    }
  }
}

function notDone({ shard, reason }: Report): string {
  return `the replicas of shard ${shard} were not compared: ${reason}; try again`
}

function printReport(output: Output, report: Report): void {
  const { shard, versions, bytes, replicas, differences } = report
  if (output.structured) {
    output.data({
      shard,
      state: report.state,
      reason: report.reason,
      ranges: report.ranges,
      versions,
      bytes,
      replicas: replicas.map(({ node, state }) => ({ node, state })),
      differences: differences.map((one) => ({
        keyspace: one.keyspace,
        first: name(one.first),
        last: name(one.last),
        nodes: one.nodes,
      })),
    })
    return
  }
  if (report.state !== 'done') return
  output.list({
    rows: replicas,
    columns: [
      { title: 'node', text: ({ node }) => String(node), right: true },
      { title: 'replica', text: ({ state }) => state ?? '' },
    ],
    data: (replica) => replica,
    name: ({ node, state }) => `${node ?? 0} ${state ?? ''}`,
    empty: 'no replicas',
  })
  if (output.format === 'name') return
  for (const difference of differences) output.line(differenceText(difference))
  const size = `${versions} versions, ${formatBytes(bytes)}`
  if (differences.length === 0) output.line(`${output.paint('green', 'OK')} ${size}`)
}

function differenceText({ first, last, keyspace, nodes }: Difference): string {
  const wrong = (nodes ?? []).join(', ')
  const verdict = wrong === '' ? 'no majority agrees' : `node ${wrong} differs`
  const keys = `${quoted(name(first))} to ${quoted(name(last))}`
  return `${verdict}  keyspace ${keyspace ?? 0}, keys ${keys} in token order`
}

function name(key: Uint8Array | null | undefined): string {
  return keyText(keyOfBytes(key ?? new Uint8Array()))
}
