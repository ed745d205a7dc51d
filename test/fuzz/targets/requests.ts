/** Fuzz targets for client input: the requests of every method, and session frames. */
import {
  decodeRules as decodeClientRules,
  decodeUsableRules,
} from '../../../src/client/api/options/document-options.ts'
import { decodePolicy as decodeClientPolicy } from '../../../src/client/api/options/options.ts'
import { REQUESTS } from '../../../src/gen/schema.js'
import { ADMIN_SERVICE, KV_SERVICE } from '../../../src/net/grpc/services.ts'
import { decodeConflictsRead } from '../../../src/net/wire/conflict-codec.ts'
import { decodeDefinition } from '../../../src/server/services/admin/collections.ts'
import { decodeDeleteRange } from '../../../src/server/gateway/codec/delete-range-codec.ts'
import {
  decodeEditTimes,
  decodePatch,
  decodeRules,
  decodeValueOf,
} from '../../../src/server/gateway/codec/document-codec.ts'
import {
  decodeClientId,
  decodeHeader,
  decodeOperationId,
} from '../../../src/net/wire/operation-id-codec.ts'
import { decodePolicy } from '../../../src/net/wire/policy-codec.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import {
  decodeBatchGet,
  decodeGet,
  decodeScan,
} from '../../../src/server/gateway/codec/read-codec.ts'
import { decodeChecked, UndecodableRequest } from '../../../src/net/wire/request-check.ts'
import {
  decodeCommit,
  decodeResolveKeys,
  decodeTransact,
} from '../../../src/server/gateway/codec/transaction-codec.ts'
import { decodeReservedKeys } from '../../../src/server/gateway/codec/reservation-codec.ts'
import { decodeScalars, decodeValue } from '../../../src/net/wire/value-codec.ts'
import { decodeBounds, decodePop } from '../../../src/server/gateway/codec/list-codec.ts'
import { decodeWatch } from '../../../src/server/gateway/codec/watch-codec.ts'
import {
  decodeDelete,
  decodeIncrement,
  decodeListEdit,
  decodePut,
} from '../../../src/server/gateway/codec/write-codec.ts'
import { RELEASE } from '../../../src/base/release.ts'
import { TEST_CONTEXT as OLDER_CONTEXT } from '../../net/support.ts'
import { FakeSession } from '../fake-session.ts'
import type { Decoder, Target } from '../target.ts'
import { randomMessage } from '../wire-message.ts'

const CLIENT = 'ab'.repeat(16)
const TEST_CONTEXT = {
  ...OLDER_CONTEXT,
  view: { clusterVersion: { number: RELEASE.supported.newest } },
}

/** A target that decodes a request and then parses it as the gateway does. */
const request = (
  path: string,
  covers: readonly Decoder[],
  read: (message: never) => unknown,
): Target => ({
  name: path,
  covers: [decodeChecked, ...covers],
  form: 'bytes',
  sample: (random) => randomMessage(REQUESTS[path]!, random),
  decode: (bytes) => {
    const methods = { ...KV_SERVICE, ...ADMIN_SERVICE } as Readonly<
      Record<string, { path: string; requestDeserialize: (bytes: Buffer) => unknown }>
    >
    const method = Object.values(methods).find((one) => one.path === path)!
    const message = method.requestDeserialize(bytes)
    if (message instanceof UndecodableRequest) throw message.error
    return read(message as never)
  },
})

const KV = '/ringkv.v1.Kv'
const header = (message: { header?: wire.WriteHeader.$Properties | null }) =>
  decodeHeader(message.header, CLIENT)

const READ: readonly Target[] = [
  request(`${KV}/Get`, [decodeGet], (get: wire.GetRequest) => decodeGet(TEST_CONTEXT, get)),
  request(`${KV}/BatchGet`, [decodeBatchGet], (get: wire.BatchGetRequest) =>
    decodeBatchGet(TEST_CONTEXT, get),
  ),
  request(`${KV}/Scan`, [decodeScan], (scan: wire.ScanRequest) => decodeScan(TEST_CONTEXT, scan)),
  request(`${KV}/Watch`, [decodeWatch], (watch: wire.WatchRequest) =>
    decodeWatch(TEST_CONTEXT, watch),
  ),
  request(
    `${KV}/Put`,
    [decodePut, decodeHeader, decodeValue, decodeValueOf, decodeRules, decodeEditTimes],
    (put: wire.PutRequest) => [header(put), decodePut(TEST_CONTEXT, put)],
  ),
  request(
    `${KV}/Delete`,
    [decodeDelete, decodePolicy, decodeClientPolicy],
    (message: wire.DeleteRequest) => [
      decodeClientPolicy(message.onConflict),
      header(message),
      decodeDelete(TEST_CONTEXT, message),
    ],
  ),
  request(
    '/ringkv.v1.Admin/DefineCollection',
    [decodeDefinition, decodeClientRules, decodeUsableRules],
    (message: wire.DefineCollectionRequest) => [
      decodeClientRules(message.merge?.rules),
      decodeUsableRules(message.merge?.rules),
      decodeDefinition(message),
    ],
  ),
  request(`${KV}/Increment`, [decodeIncrement], (message: wire.IncrementRequest) =>
    decodeIncrement(TEST_CONTEXT, message),
  ),
  request(`${KV}/Patch`, [decodePatch], (message: wire.PatchRequest) =>
    decodePatch(TEST_CONTEXT, message),
  ),
  request(`${KV}/ListPop`, [decodePop], (message: wire.ListPopRequest) =>
    decodePop(TEST_CONTEXT, message),
  ),
  request(`${KV}/ListRange`, [decodeBounds], (message: wire.ListRangeRequest) =>
    decodeBounds(message),
  ),
  request(`${KV}/ListAppend`, [decodeListEdit, decodeScalars], (message: wire.ListRequest) =>
    decodeListEdit(TEST_CONTEXT, 'append', message),
  ),
  request(`${KV}/DeleteRange`, [decodeDeleteRange], (message: wire.DeleteRangeRequest) =>
    decodeDeleteRange(TEST_CONTEXT, message),
  ),
  request(`${KV}/Transact`, [decodeTransact], (message: wire.TransactRequest) =>
    decodeTransact(TEST_CONTEXT, message),
  ),
  request(`${KV}/Commit`, [decodeCommit], (message: wire.CommitRequest) =>
    decodeCommit(TEST_CONTEXT, message),
  ),
  request(
    `${KV}/Resolve`,
    [decodeResolveKeys, decodeOperationId, decodeClientId],
    (message: wire.ResolveRequest) => [
      decodeOperationId(message.id, CLIENT),
      decodeResolveKeys(TEST_CONTEXT, message),
    ],
  ),
  request(`${KV}/Reserve`, [decodeReservedKeys], (message: wire.ReserveRequest) =>
    decodeReservedKeys(TEST_CONTEXT, message.keys),
  ),
  request(`${KV}/Conflicts`, [decodeConflictsRead], (message: wire.ConflictsRequest) =>
    decodeConflictsRead(TEST_CONTEXT, message),
  ),
]

/** The other methods get only the common validation, because their handlers need a node. */
const UNREAD = Object.keys(REQUESTS)
  .filter((path) => /\.(Kv|Admin)\//.test(path))
  .filter((path) => !READ.some(({ name }) => name === path))
  .map((path) => request(path, [], (message) => message))

const SESSION: Target = {
  name: 'a session',
  covers: [],
  form: 'bytes',
  sample: (random) => randomMessage('ClientFrame', random),
  decode: (bytes) => new FakeSession().receive(bytes),
}

export const REQUEST_TARGETS: readonly Target[] = [...READ, ...UNREAD, SESSION]
