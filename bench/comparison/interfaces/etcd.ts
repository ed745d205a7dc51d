/** The counterparts in etcd: etcdctl, its gRPC API and its JSON gateway. */
import { httpRequest } from '../../lib/http-pool.ts'
import { putAll } from '../compare/etcd-calls.ts'
import { Put, Range, startEtcd } from '../compare/etcd.ts'
import { outputOf, type Store } from './store.ts'

/** etcd commits its backend every 100 ms. */
const WRITE_DELAY_MS = 200

function base64(text: string): string {
  return Buffer.from(text).toString('base64')
}

function etcdctlGet(address: string, ...args: string[]): Promise<string> {
  return outputOf('etcdctl', ['--endpoints', address, 'get', ...args])
}

export async function startEtcdStore(): Promise<Store> {
  const system = (await startEtcd())!
  return {
    system,
    writeDelayMs: WRITE_DELAY_MS,
    load: ({ entries }) => putAll(system.leader, entries),
    leader: () =>
      Promise.resolve({ address: system.leader, httpPort: Number(system.leader.split(':')[1]) }),
    grpc: {
      get: {
        path: '/etcdserverpb.KV/Range',
        request: ({ key }) => Range!.encode({ key: Buffer.from(key) }).finish(),
      },
      put: {
        path: '/etcdserverpb.KV/Put',
        request: ({ key, value }) =>
          Put!.encode({ key: Buffer.from(key), value: Buffer.from(value) }).finish(),
      },
    },
    http: {
      get: ({ key }) => httpRequest('POST', '/v3/kv/range', `{"key":"${base64(key)}"}`),
      put: ({ key, value }) =>
        httpRequest('POST', '/v3/kv/put', `{"key":"${base64(key)}","value":"${base64(value)}"}`),
      encoded: base64,
    },
    commands: {
      get: async (address, key) => (await etcdctlGet(address, key, '--print-value-only')).trimEnd(),
      count: async (address, prefix) => {
        const fields = await etcdctlGet(address, prefix, '--prefix', '--count-only', '-w', 'fields')
        return Number(/"Count" : (\d+)/.exec(fields)?.[1])
      },
    },
  }
}
