/** `kvctl slow`: lists the latest slow requests of all nodes. */
import type { KvctlCommand } from '../common/command.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Layout, Output } from '../output/output.ts'
import { addView } from '../output/view.ts'
import { requestLabel } from '../../../syntax/request-label.ts'
import { formatTimestamp } from '../../../syntax/times.ts'
import { parseCount } from '../../../syntax/units.ts'
import { keyColumn, keyFields, missingText } from '../../../doctor/observed.ts'

type SlowRequest = wire.SlowRequestInfo.$Properties

/** The table omits stages with a smaller share of the request's time; `-o wide` has all. */
const STAGE_SHARE_MIN = 0.1

export function addSlowCommand(program: KvctlCommand): void {
  const slow = program
    .command('slow')
    .description('list the latest slow requests, and where their time went')
    .option('--node <id>', 'only the requests that this node received')
    .option('--limit <count>', 'number of requests, at most 1000', '20').epilog(`
A request is slow from the slowRequest setting of the node that received it (default 500ms). Each
node keeps its latest 100 in memory. Keys that you may not read are hidden. A query or count is
shown with its collection and index.

Examples:
  kvctl slow
  kvctl slow --node 2 -o wide         with all stages`)
  addView(slow, async (session) => {
    const { node, limit } = slow.opts<{ node?: string; limit: string }>()
    const nodes = node === undefined ? [] : [parseCount(node, '--node')]
    const request = { nodes, limit: parseCount(limit, '--limit') }
    const found = await session.admin().call('ListSlowRequests', request)
    return { print: (output) => printSlow(output, found) }
  })
}

const rounded = (ms: number | null | undefined): number => Math.round((ms ?? 0) * 10) / 10

function duration(ms: number | null | undefined): string {
  return `${(ms ?? 0) < 10 ? rounded(ms) : Math.round(ms ?? 0)} ms`
}

function stagesText({ stages, totalMs }: SlowRequest, shareMin: number): string {
  return (stages ?? [])
    .filter(({ ms }) => (ms ?? 0) >= (totalMs ?? 0) * shareMin)
    .map(({ name, ms }) => `${(name ?? '').replaceAll('_', ' ')} ${duration(ms)}`)
    .join(', ')
}

function layoutOf(stageShareMin: number): Layout<SlowRequest> {
  return {
    columns: [
      { title: 'time', text: ({ at }) => formatTimestamp(at ?? 0) },
      { title: 'node', text: ({ node }) => String(node), right: true },
      { title: 'request', text: requestLabel },
      { title: 'keyspace', text: ({ key, query }) => (key ?? query)?.keyspace ?? '', wide: true },
      { title: 'key', text: ({ key }) => keyColumn(key) },
      { title: 'shard', text: ({ shard }) => (shard ? String(shard) : ''), right: true },
      { title: 'leader', text: ({ leader }) => (leader ? String(leader) : ''), right: true },
      { title: 'result', text: ({ code }) => code ?? '' },
      { title: 'duration', text: ({ totalMs }) => duration(totalMs), right: true },
      { title: 'stages', text: (request) => stagesText(request, stageShareMin) },
    ],
    data: ({ at, node, kind, code, totalMs, stages, shard, leader, key, query }) => ({
      at,
      node,
      kind,
      code,
      ...keyFields(key ?? query),
      collection: query?.collection ?? null,
      index: query?.index || null,
      shard: shard || null,
      leader: leader || null,
      durationMs: rounded(totalMs),
      stages: (stages ?? []).map(({ name, ms }) => ({ name, durationMs: rounded(ms) })),
    }),
    name: ({ key }) => keyColumn(key),
    empty: 'no slow requests',
  }
}

function printSlow(output: Output, { requests, missing }: wire.ListSlowRequestsResponse): void {
  const layout = layoutOf(output.format === 'wide' ? 0 : STAGE_SHARE_MIN)
  if (output.structured) {
    output.data({
      requests: requests.map(layout.data),
      missing: missing.map(({ node, reason }) => ({ node, reason })),
    })
    return
  }
  output.list({ ...layout, rows: requests })
  const incomplete = missingText(missing)
  if (incomplete !== undefined && output.format !== 'name')
    output.line(output.paint('yellow', incomplete))
}
