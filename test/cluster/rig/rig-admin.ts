/** The Admin service of a simulated node, and the admin client on top of it. */
import { Metadata } from '@grpc/grpc-js'
import { RingKvError } from '../../../src/base/errors.ts'
import { AdminClient } from '../../../src/client/api/admin/admin-client.ts'
import { withBearerToken } from '../../../src/net/grpc/caller.ts'
import { ADMIN_SERVICE } from '../../../src/net/grpc/services.ts'
import type { AdminMethod, AdminResponse } from '../../../src/net/wire/admin-calls.ts'
import { errorOfStatus } from '../../../src/net/wire/error-codec.ts'
import { adminService } from '../../../src/server/services/admin/admin-service.ts'
import type { RigCluster } from './rig-cluster.ts'
import type { RigNode } from './rig-node.ts'
import { NodeTime } from './rig-time.ts'

const CALL_TIMEOUT_MS = 10_000

const services = new WeakMap<object, ReturnType<typeof adminService>>()

/** Sends all calls to one node. They need simulated time to advance. */
export class RigAdmin extends AdminClient {
  private readonly node: RigNode
  private readonly time: NodeTime
  private readonly token: string

  constructor(cluster: RigCluster, node = cluster.running[0]!, token = '') {
    super([], { timeoutMs: CALL_TIMEOUT_MS })
    this.node = node
    this.time = new NodeTime(cluster.time)
    this.token = token
  }

  override call<Name extends AdminMethod>(
    name: Name,
    request: object = {},
  ): Promise<AdminResponse<Name>> {
    return callAdmin(this.node, this.time, name, request, this.token)
  }
}

/** An Admin call through the real codecs. It times out if the node dies. */
export function callAdmin<Response>(
  { node, time }: RigNode,
  caller: NodeTime,
  name: keyof typeof ADMIN_SERVICE,
  request: object,
  token = '',
): Promise<Response> {
  if (!services.has(node)) services.set(node, adminService(node, { clock: time, scheduler: time }))
  const method = ADMIN_SERVICE[name]
  const decoded = method.requestDeserialize(method.requestSerialize(request as never))
  return new Promise((resolve, reject) => {
    const timeout = caller.after(CALL_TIMEOUT_MS, () => {
      reject(new RingKvError('OUTCOME_UNKNOWN', 'no node responded'))
    })
    const done = (status: Parameters<typeof errorOfStatus>[0] | null, value: never): void => {
      timeout.cancel()
      caller.arrive(() => {
        if (status !== null) reject(errorOfStatus(status)!)
        else resolve(method.responseDeserialize(method.responseSerialize(value)) as Response)
      })
    }
    const metadata = withBearerToken(new Metadata(), token)
    const call = { request: decoded, metadata, getDeadline: () => Infinity, getPeer: () => 'rig' }
    time.arrive(() => services.get(node)![name](call as never, done as never))
  })
}
