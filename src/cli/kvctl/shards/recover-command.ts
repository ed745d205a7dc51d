/**
 * `kvctl shard recover`: unsafe recovery from permanent quorum loss. Shows the surviving replicas,
 * or creates a replacement shard from the best one and waits until it has a leader.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { KvctlCommand } from '../common/command.ts'
import { systemClock } from '../../../base/clock.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { CliError, EXIT_CONFLICT, EXIT_FAILED, usageError } from '../../../base/exit.ts'
import type { Layout, Output } from '../output/output.ts'
import type { CliSession } from '../common/session.ts'
import { formatTimestamp } from '../../../syntax/times.ts'
import { parseCount } from '../../../syntax/units.ts'

type Recovery = wire.RecoverShardResponse
type Survivor = wire.SurvivingReplica.$Properties

interface RecoverFlags {
  readonly plan?: boolean
  readonly apply?: boolean
  readonly acceptLoss?: boolean
}

/** Time for the surviving replica to apply its log and elect itself. */
const WAIT_MS = 60_000
const POLL_INTERVAL_MS = 200

export function addRecoverCommand(shard: KvctlCommand): void {
  shard
    .command('recover <shard>')
    .description('replace a shard that has permanently lost its quorum; may lose data')
    .option('--plan', 'only show the surviving replicas and what may be lost (the default)')
    .option('--apply', 'perform the recovery; requires --accept-loss')
    .option('--accept-loss', 'accept the loss of writes that only the lost replicas had')
    .epilog(
      `
Use this only if a majority of the shard's replicas will never return. If their nodes can be
restarted, do that instead and nothing is lost. The replacement shard starts from the most
up-to-date surviving replica and is then replicated as usual. All writes up to the time shown in
the plan are kept; later writes may be lost, even if they were acknowledged. Keep the lost nodes
off: one that returns does not rejoin the old shard and deletes its replica of it. The command is
idempotent. Examples:
  kvctl shard recover 7 --plan
  kvctl shard recover 7 --apply --accept-loss`,
    )
    .run(async (session, id: string, { apply = false, acceptLoss = false }: RecoverFlags) => {
      const shard = parseCount(id, 'the shard id')
      if (apply && !acceptLoss) {
        throw usageError('writes may be lost: review the output of --plan, then add --accept-loss')
      }
      const response = await session.admin().call('RecoverShard', { shard, plan: !apply })
      printRecovery(session.output, response)
      if (!apply) {
        if (response.refusal !== '') throw new CliError(EXIT_CONFLICT, response.refusal)
        return
      }
      await waitFor(session, response)
      if (session.output.structured || session.output.format === 'name') return
      const done = `shard ${response.heir} has replaced shard ${shard}`
      session.output.line(`${session.output.paint('green', 'OK')} ${done}`)
    })
}

async function waitFor(session: CliSession, { shard, heir }: Recovery): Promise<void> {
  const untilMs = systemClock.monotonicMs() + WAIT_MS
  for (;;) {
    const found = (await session.admin().list('shards')).find((each) => each.shard === heir)
    if ((found?.leader ?? 0) !== 0) return
    if (systemClock.monotonicMs() >= untilMs) {
      throw new CliError(
        EXIT_FAILED,
        `shard ${heir} has no leader yet; recovery continues in the background: ` +
          `check "kvctl shard show ${heir}", or recover shard ${shard} again`,
      )
    }
    await pause(POLL_INTERVAL_MS)
  }
}

const SURVIVORS: Layout<Survivor> = {
  columns: [
    { title: 'node', text: ({ node }) => String(node), right: true },
    { title: 'replica', text: ({ replica }) => String(replica), right: true },
    { title: 'term', text: ({ lastTerm }) => String(lastTerm), right: true },
    { title: 'last index', text: ({ lastIndex }) => String(lastIndex), right: true },
    { title: 'committed', text: ({ committed }) => String(committed), right: true },
    { title: 'applied', text: ({ applied }) => String(applied), right: true },
    { title: 'membership', text: ({ joint }) => (joint === true ? 'joint' : 'stable') },
    { title: 'complete up to', text: ({ completeUpTo }) => formatTimestamp(completeUpTo ?? 0) },
  ],
  data: (survivor) => survivor,
  name: ({ node }) => String(node),
  empty: 'no replica responded',
}

function printRecovery(output: Output, recovery: Recovery): void {
  const { shard, survivors, lost, refusal: rejection, heir, replaced } = recovery
  if (output.structured) {
    output.data({ shard, survivors, lost, refusal: rejection, heir, replaced })
    return
  }
  if (output.format === 'name') {
    output.line(String(heir === 0 ? shard : heir))
    return
  }
  if (replaced) return
  output.list({ ...SURVIVORS, rows: survivors })
  if (lost.length > 0) output.line(`unresponsive nodes: ${lost.join(', ')}`)
  const [best] = survivors
  if (best === undefined) return
  const time = formatTimestamp(best.completeUpTo ?? 0)
  output.line(
    time === ''
      ? `the data on node ${best.node ?? 0} is kept; which writes may be lost is unknown`
      : `writes after ${time} may be lost, even if they were acknowledged`,
  )
}
