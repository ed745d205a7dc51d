/** `kvctl hot`: lists the busiest keys and shards. */
import { Option } from 'commander'
import type { KvctlCommand } from '../common/command.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Column, Layout, Output } from '../output/output.ts'
import { addView } from '../output/view.ts'
import { parseCount } from '../../../syntax/units.ts'
import { keyColumn, keyFields, missingText } from '../../../doctor/observed.ts'

type HotSpot = wire.HotSpot.$Properties

export function addHotCommand(program: KvctlCommand): void {
  const hot = program
    .command('hot')
    .description('list the busiest keys and shards')
    .addOption(
      new Option('--by <quantity>', 'what to rank by')
        .choices(['requests', 'lock-waits', 'conflicts'])
        .default('requests'),
    )
    .option('--limit <count>', 'number of keys and of shards, at most 100', '10').epilog(`
Rates are per second, over the last 10 to 20 seconds, as counted by the shard leaders. A key's
requests are estimated from a sample. Keys that you may not read are hidden.

--by conflicts counts version conflicts. Contended transactions appear under --by lock-waits.
So do the keys of transactions that write hot keys on several shards: give those keys one {tag}.

Examples:
  kvctl hot
  kvctl hot --by lock-waits --watch`)
  addView(hot, async (session) => {
    const { by, limit } = hot.opts<{ by: string; limit: string }>()
    const request = { order: by, limit: parseCount(limit, '--limit') }
    const found = await session.admin().call('ListHotKeys', request)
    return { print: (output) => printHot(output, found) }
  })
}

const rounded = (rate: number | null | undefined): number => Math.round((rate ?? 0) * 10) / 10

function rateColumn(title: string, field: 'requests' | 'lockWaits' | 'conflicts'): Column<HotSpot> {
  const text = (spot: HotSpot): string => {
    const rate = rounded(spot[field])
    return String(rate < 100 ? rate : Math.round(rate))
  }
  return { title, text, right: true }
}

const SHARDS = {
  columns: [
    { title: 'shard', text: ({ shard }) => String(shard), right: true },
    { title: 'node', text: ({ node }) => String(node), right: true },
    rateColumn('requests/s', 'requests'),
    rateColumn('lock waits/s', 'lockWaits'),
    rateColumn('conflicts/s', 'conflicts'),
  ],
  data: ({ shard, node, requests, lockWaits, conflicts }) => ({
    shard,
    node,
    requests: rounded(requests),
    lockWaits: rounded(lockWaits),
    conflicts: rounded(conflicts),
  }),
  name: ({ shard }) => String(shard),
  empty: 'no busy shards',
} satisfies Layout<HotSpot>

const KEYS: Layout<HotSpot> = {
  columns: [
    { title: 'keyspace', text: ({ key }) => key?.keyspace ?? '' },
    { title: 'key', text: ({ key }) => keyColumn(key) },
    ...SHARDS.columns,
  ],
  data: (spot) => ({ ...keyFields(spot.key), ...SHARDS.data(spot) }),
  name: ({ key }) => keyColumn(key),
  empty: 'no busy keys',
}

function printHot(output: Output, found: wire.ListHotKeysResponse): void {
  const { keys, shards, requests, missing } = found
  if (output.structured) {
    output.data({
      requests: rounded(requests),
      keys: keys.map(KEYS.data),
      shards: shards.map(SHARDS.data),
      missing: missing.map(({ node, reason }) => ({ node, reason })),
    })
    return
  }
  output.list({ ...KEYS, rows: keys })
  if (output.format === 'name') return
  output.list({ ...SHARDS, rows: shards })
  const incomplete = missingText(missing)
  if (incomplete !== undefined) output.line(output.paint('yellow', incomplete))
}
