/** The handlers of the Admin service for backup and restore. */
import { RingKvError } from '../../../base/errors.ts'
import { keyspaceId } from '../../../base/ids.ts'
import { ownerOf } from '../../../model/receipts.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { digestRows } from '../backup/digest-rows.ts'
import { exportRows } from '../backup/export-rows.ts'
import { finishImport } from '../backup/finish-import.ts'
import { importRows } from '../backup/import-rows.ts'
import { ShardCalls } from '../backup/shard-calls.ts'
import type { Node } from '../../node/node.ts'
import { exportMetadata, listBackups, protectBackup, releaseBackup } from './backups.ts'
import {
  abortImport,
  awaitKeyspace,
  beginImport,
  importAccess,
  listImports,
  noteImport,
  publishImports,
} from './imports.ts'
import { renameKeyspace } from './keyspaces.ts'
import { PROPAGATION_TIMEOUT_MS } from './propose.ts'

/** @param timeoutMs the time until the call must respond */
type Handle<In> = (request: In, timeoutMs: number) => object | Promise<object>

/** The share of a call's time that its shards get, so that their error reaches the caller. */
const SHARD_TIME_SHARE = 0.9

/** The handlers as plain functions, by method name. */
export function backupMethods(node: Node) {
  const { cluster, requests } = node
  const whenReady =
    <In>(handle: Handle<In>): Handle<In> =>
    async (request, timeoutMs) => {
      await checkReady(node)
      return handle(request, timeoutMs)
    }
  const onShards = <In extends { readonly keyspace: number }>(
    handle: (calls: ShardCalls, request: In) => Promise<object>,
  ): Handle<In> =>
    whenReady(async (request, timeoutMs) => {
      const calls = new ShardCalls(requests.router, timeoutMs * SHARD_TIME_SHARE)
      await awaitKeyspace(node, ownerOf(keyspaceId(request.keyspace)))
      return handle(calls, request)
    })
  const onNode = <In>(handle: (node: Node, request: In) => Promise<object>): Handle<In> =>
    whenReady((request) => handle(node, request))
  return {
    ProtectBackup: onNode(protectBackup),
    ReleaseBackup: onNode(releaseBackup),
    ListBackups: () => ({ backups: listBackups(node) }),
    ExportMetadata: onNode(exportMetadata),
    ExportRows: onShards((calls, request: wire.ExportRowsRequest) =>
      request.digestOnly
        ? digestRows(cluster.view, calls, request)
        : exportRows(cluster.view, node, calls, request),
    ),
    BeginImport: onNode(beginImport),
    NoteImport: onNode(noteImport),
    ListImports: () => listImports(node),
    AbortImport: onNode(abortImport),
    ImportRows: onShards((calls, request: wire.ImportRowsRequest) =>
      importRows(cluster, calls, request).then(() => ({})),
    ),
    FinishImport: onShards((calls, request: wire.FinishImportRequest) =>
      finishImport(cluster.view, calls, request),
    ),
    PublishImports: onNode(publishImports),
    ImportAccess: onNode(importAccess),
    RenameKeyspace: onNode(renameKeyspace),
  }
}

/** @throws RingKvError NO_QUORUM */
async function checkReady({ cluster, membership, peers }: Node): Promise<void> {
  const { view } = cluster
  await membership.placement.waitForMap(() => view.shards.size > 0, PROPAGATION_TIMEOUT_MS)
  if (view.shards.size === 0 || !peers.time.known) {
    throw new RingKvError('NO_QUORUM', 'this node does not know the shard map or cluster time yet')
  }
}
