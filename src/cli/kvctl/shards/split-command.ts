/**
 * `kvctl shard split`: shows a planned split, or requests it and waits until the right-hand shard
 * appears in the shard map.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { KvctlCommand } from '../common/command.ts'
import { systemClock } from '../../../base/clock.ts'
import { TOKEN_END } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { CliError, EXIT_FAILED, usageError } from '../../../base/exit.ts'
import { bytesOfName } from '../../../syntax/key-names.ts'
import { shardCountText } from '../layouts/move.ts'
import type { Output } from '../output/output.ts'
import type { CliSession } from '../common/session.ts'
import { formatBytes } from '../../../syntax/units.ts'

type Split = wire.SplitShardResponse.$Properties

interface SplitFlags {
  readonly at?: string
  readonly key?: string
  readonly plan?: boolean
  readonly wait: boolean
}

/** Longer than the time for which placement retries a split. */
const WAIT_MS = 65_000
const POLL_INTERVAL_MS = 100

export function addSplitCommand(shard: KvctlCommand): void {
  shard
    .command('split <shard>')
    .description('split a shard into two shards on the same nodes')
    .option(
      '--at <token>',
      'first token of the right-hand shard, in decimal or as hexadecimal with 0x',
    )
    .option('--key <key>', "start the right-hand shard at this key's partition (see --keyspace)")
    .option('--plan', 'show what would change without changing it')
    .option('--no-wait', 'return without waiting for the split to complete')
    .epilog(
      `
Without --at or --key, the shard is split in the middle of its token range, so each run splits it
again. Repeating the command with the same --at or --key does not. No data is copied: both shards
share the existing files, and they stay available. A split is permanent. Examples:
  kvctl shard split 7 --plan
  kvctl shard split 7 --at 0x80000000
  kvctl shard split 7 --key user:17 --keyspace users`,
    )
    .run(async (session, id: string, flags: SplitFlags, self: KvctlCommand) => {
      const { keyspace } = self.optsWithGlobals<{ keyspace?: string }>()
      const request = requestOf(id, flags, keyspace ?? '')
      const split = await session.admin().call('SplitShard', request)
      if (split.operator != null && flags.wait) await waitFor(session, split.operator)
      printSplit(session.output, split, flags)
    })
}

function requestOf(
  id: string,
  { at, key, plan = false }: SplitFlags,
  keyspace: string,
): wire.SplitShardRequest.$Properties {
  if (at !== undefined && key !== undefined) throw usageError('specify --at or --key, not both')
  const shard = numberOf(id, 1, 2 ** 31 - 1, 'a shard id')
  if (key !== undefined) {
    const name = keyspace === '' ? 'default' : keyspace
    return { shard, key: { keyspace: name, key: bytesOfName(key) }, plan }
  }
  if (at === undefined) return { shard, plan }
  return { shard, token: numberOf(at, 0, TOKEN_END - 1, 'a token'), plan }
}

function numberOf(text: string, least: number, most: number, what: string): number {
  const value = Number(text)
  if (/^(0x[0-9a-f]+|\d+)$/i.test(text) && value >= least && value <= most) return value
  throw usageError(`"${text}" is not ${what}: expected ${least} to ${most}`)
}

async function waitFor(session: CliSession, { id, child }: wire.OperatorInfo.$Properties) {
  const untilMs = systemClock.monotonicMs() + WAIT_MS
  for (;;) {
    const shards = await session.admin().list('shards')
    if (shards.some(({ shard }) => shard === child)) return
    if (systemClock.monotonicMs() >= untilMs) {
      throw new CliError(
        EXIT_FAILED,
        `operator ${id ?? 0} has not split the shard: its leader could not be reached, or its keys stayed locked; try again`,
      )
    }
    await pause(POLL_INTERVAL_MS)
  }
}

function printSplit(output: Output, split: Split, { plan = false, wait }: SplitFlags): void {
  const { shard, operator, shardsBefore } = split
  const [start, token, end] = [split.start ?? 0, split.token ?? 0, split.end ?? 0]
  const approximateBytes = split.approximateBytes ?? 0
  const nodes = (split.replicas ?? []).map(({ node }) => node ?? 0)
  if (output.structured) {
    const unknown = split.sizeUnknown === true ? { sizeUnknown: true } : {}
    const counts = shardsBefore ? { shardsBefore, shardsAfter: shardsBefore + 1 } : {}
    const planned = {
      shard,
      start,
      token,
      end,
      approximateBytes,
      ...unknown,
      nodes,
      ...(plan && counts),
    }
    output.data(
      operator == null
        ? planned
        : { ...planned, child: operator.child, operator: operator.id, done: wait },
    )
    return
  }
  if (output.format === 'name') {
    output.line(String(operator?.child ?? shard))
    return
  }
  const child = operator == null ? 'a new shard' : `shard ${operator.child ?? 0}`
  output.line(`shard ${shard ?? 0}  ${hex(start)}–${hex(token - 1)}`)
  output.line(`${child}  ${hex(token)}–${hex(end - 1)}`)
  const size = split.sizeUnknown === true ? 'all of it' : `about ${formatBytes(approximateBytes)}`
  output.line(`both on nodes ${nodes.join(' ')}; no data is copied (${size} stays in place)`)
  if (plan && shardsBefore) output.line(shardCountText(shardsBefore, shardsBefore + 1))
  if (plan) return
  const state = wait ? `split shard ${shard ?? 0}` : `operator ${operator?.id ?? 0} is running`
  output.line(`${output.paint('green', 'OK')} ${state}`)
}

function hex(value: number): string {
  return value.toString(16).padStart(8, '0')
}
