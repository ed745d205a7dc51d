/** Queries and counts at the gateway and in the SDK. */
import type { MutantGroup } from '../mutant.ts'

const GATEWAY = { tests: ['test/server/gateway/read/queries.test.ts'] }
const PERMISSIONS = { tests: ['test/server/gateway/access/permissions.test.ts'] }
const CODEC = 'src/server/gateway/codec/query-codec.ts'
const LOOP = 'src/server/gateway/read/ordered-scan.ts'
const ROUND = 'src/server/gateway/read/ordered-round.ts'

export const QUERIES: MutantGroup = {
  title: 'Queries',
  mutants: [
    {
      name: 'count-continues-in-another-snapshot',
      rule: 'a count continues from its cursor at the timestamp of its first request',
      where: 'src/server/gateway/codec/query-codec.ts',
      find: '...rest, at: cursor.at }',
      put: '...rest }',
      caughtBy: { tests: ['test/server/gateway/read/long-counts.test.ts'] },
    },
    {
      name: 'query-without-whole-prefix',
      rule: "a query needs the read permission on the collection's whole prefix",
      where: 'src/server/gateway/access/request-table.ts',
      find: "known)\n  authorizer.range('read', {",
      put: "known)\n  if (known === null) authorizer.range('read', {",
      caughtBy: PERMISSIONS,
    },
    {
      name: 'count-authorized-by-its-prefix',
      rule: 'a count by an index needs the permission of a query, whatever prefix it names',
      where: 'src/server/gateway/access/request-table.ts',
      find: 'if (count.collection) checkQuery(',
      put: 'if (count.collection && !count.prefix?.length) checkQuery(',
      caughtBy: PERMISSIONS,
    },
    {
      name: 'query-merged-by-key',
      rule: 'the gateway merges the rows of a query by their positions',
      where: 'src/server/gateway/read/ordered-merge.ts',
      find: 'row.position ?? row.key',
      put: 'row.key',
      caughtBy: GATEWAY,
    },
    {
      name: 'query-round-repeats-rows',
      rule: 'a further round of a query starts after the position to which the merge is complete',
      where: LOOP,
      find: '{ ...rest, query: { ...query, after } }',
      put: 'rest',
      caughtBy: GATEWAY,
    },
    {
      name: 'count-ends-after-a-round',
      rule: 'a count goes on until it has reached its limit or the end',
      where: 'src/server/gateway/read/count-progress.ts',
      find: 'rows >= left || completeTo === undefined',
      put: 'rows >= 0 || completeTo === undefined',
      caughtBy: GATEWAY,
    },
    {
      name: 'count-passes-its-limit',
      rule: 'a count never exceeds its limit',
      where: 'src/server/gateway/read/count-progress.ts',
      find: 'count.limit - counted',
      put: 'Infinity',
      caughtBy: GATEWAY,
    },
    {
      name: 'unbuilt-index-taken-for-empty',
      rule: 'the reply of a node that has not built the index is no result',
      where: ROUND,
      find: 'if (reply.isIndexed) {',
      put: 'if (reply.isIndexed || rest.query !== undefined) {',
      caughtBy: GATEWAY,
    },
    {
      name: 'query-skips-lagging-node',
      rule: 'the gateway asks again for the tokens of a node that did not know the index',
      where: ROUND,
      find: '      this.request(ranges, attempt + 1)\n',
      put: '',
      caughtBy: GATEWAY,
    },
    {
      name: 'query-ignores-locks',
      rule: 'a query waits for a lock anywhere in the prefix',
      where: 'src/shard/reads/ordered-scan.ts',
      find: '  return lock && { kind',
      put: '  return read.query ? undefined : lock && { kind',
      caughtBy: { sim: { workloads: ['collections'], faults: ['delay'] } },
    },
    {
      name: 'query-below-previous-page',
      rule: 'a page of a query is not read before the previous one',
      where: CODEC,
      find: 'Math.max(request.floor ?? 0, cursor?.at ?? 0)',
      put: 'request.floor ?? 0',
      caughtBy: GATEWAY,
    },
    {
      name: 'query-misses-own-write',
      rule: "a query is not read before its client's newest write",
      where: 'src/client/api/reads/query.ts',
      find: 'floor: core.dispatcher.newestWriteTimestamp',
      put: 'floor: 0',
      caughtBy: GATEWAY,
    },
    {
      name: 'cursor-of-another-query',
      rule: 'a cursor is valid only for the index and filter that issued it',
      where: 'src/net/wire/key-cursor.ts',
      find: '...identityOf(query)',
      put: 'query.prefix',
      caughtBy: GATEWAY,
    },
    {
      name: 'starred-field-without-equality',
      rule: 'a field with * needs equality, so that a document has one position',
      where: CODEC,
      find: 'if (starred !== undefined) {',
      put: 'if (starred === null) {',
      caughtBy: GATEWAY,
    },
  ],
}
