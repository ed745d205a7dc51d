/** A transport and its server, without a node behind them. */
import { promisify } from 'node:util'
import { credentials, Server, ServerCredentials } from '@grpc/grpc-js'
import { systemClock, systemScheduler } from '../../../src/base/clock.ts'
import { nodeId, type NodeId } from '../../../src/base/ids.ts'
import { SERVER_OPTIONS } from '../../../src/net/grpc/channel.ts'
import { Revocations } from '../../../src/net/grpc/revocations.ts'
import { peerCredentials, TlsServerCredentials } from '../../../src/net/grpc/tls.ts'
import { GrpcTransport } from '../../../src/net/peer/grpc-transport.ts'
import type { NodeHandlers } from '../../../src/net/peer/transport.ts'
import { readCredentials, type CredentialFiles } from '../../../src/security/credentials.ts'

/** The member that is measured. */
export const HUB = nodeId(1)

const IGNORE_ALL = new Proxy({} as NodeHandlers, { get: () => () => undefined })

export interface Member {
  readonly transport: GrpcTransport
  readonly address: string
}

/** @param files undefined = without TLS */
export async function startMember(
  node: NodeId,
  files: CredentialFiles | undefined,
): Promise<Member> {
  const material = files && readCredentials(files, Date.now())
  const revocations = new Revocations(systemScheduler)
  const transport = new GrpcTransport(
    {
      clusterId: 'peers',
      node,
      bootId: `boot-${node}`,
      address: '',
      clock: systemClock,
      scheduler: systemScheduler,
      clockReading: () => 1,
      revocations,
      secure: material !== undefined,
      credentials: material ? peerCredentials(material, revocations) : credentials.createInsecure(),
      log: () => undefined,
    },
    IGNORE_ALL,
  )
  const server = new Server(SERVER_OPTIONS)
  transport.register(server)
  const own = material ? new TlsServerCredentials(material) : ServerCredentials.createInsecure()
  const port = await promisify(server.bindAsync.bind(server))('127.0.0.1:0', own)
  return { transport, address: `127.0.0.1:${port}` }
}
