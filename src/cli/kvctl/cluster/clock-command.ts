/**
 * `kvctl clock adopt`: repairs a cluster whose logs contain timestamps from clocks that ran ahead.
 * Timestamps never decrease, so cluster time is shifted forward to the highest one instead.
 */
import type { KvctlCommand } from '../common/command.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Output } from '../output/output.ts'
import { formatSeconds } from '../../../syntax/units.ts'

interface AdoptFlags {
  readonly apply?: boolean
}

export function addClockCommands(program: KvctlCommand): void {
  const clock = program.command('clock').description('manage cluster time')
  clock
    .command('adopt')
    .description('advance cluster time to the highest timestamp written by clocks that ran ahead')
    .option('--apply', 'make the change; without this flag, only show what would change')
    .epilog(
      `
Use this after correcting clocks that ran ahead, when "kvctl status" reports a shard with
timestamps in the future. Timestamps never decrease, so time in that shard almost stops until real
time catches up, and no value expires. This command advances cluster time to the highest timestamp.
From there it runs at normal speed, so a three-second lock expires after three seconds. Values
that expire before that timestamp disappear immediately, and new versions get timestamps ahead of
real time. This cannot be undone.

Examples:
  kvctl clock adopt
  kvctl clock adopt --apply`,
    )
    .run(async (session, flags: AdoptFlags) => {
      const apply = flags.apply ?? false
      printAdopted(session.output, await session.admin().call('AdoptClock', { apply }))
    })
}

function printAdopted(output: Output, adopted: wire.AdoptClockResponse): void {
  const { shard, aheadMs, shiftMs, newShiftMs, applied } = adopted
  if (output.structured) {
    output.data({ shard, aheadMs, shiftMs, newShiftMs, applied })
    return
  }
  const span = (ms: number): string => formatSeconds(Math.round(ms / 1000))
  if (shard === 0) {
    output.line('nothing to do: no shard on the responding node is ahead of cluster time')
    return
  }
  output.line(`shard ${shard} has timestamps ${span(aheadMs)} ahead of cluster time`)
  const from = shiftMs === 0 ? 'real time' : `real time + ${span(shiftMs)}`
  const change = `cluster time: ${from} → real time + ${span(newShiftMs)}`
  if (applied) output.line(`${output.paint('green', 'OK')} ${change}`)
  else output.line(`${change}; this cannot be undone; run with --apply to make the change`)
}
