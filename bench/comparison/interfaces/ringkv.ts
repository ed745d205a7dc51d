/** The interfaces of RingKV, with the default shards. */
import { resolve } from 'node:path'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { httpRequest } from '../../lib/http-pool.ts'
import { startLoad } from '../../lib/load.ts'
import { startOtherBuild, startRingKv } from '../compare/ringkv.ts'
import { outputOf, type Store } from './store.ts'

const OPTIONS = { shards: 'default', api: true } as const
const KEYS_PATH = '/v1/keyspaces/default/keys'
/** A node batches its engine writes for two seconds. */
const WRITE_DELAY_MS = 2200
const LOAD_IN_FLIGHT = 256

/** @param checkout another build, which is driven by its own kvctl and Python client */
export async function startRingKvStore(checkout?: string): Promise<Store> {
  const system = await (checkout ? startOtherBuild(checkout, false, OPTIONS) : startRingKv(OPTIONS))
  const program = resolve(checkout ?? '.', 'dist', 'cli', 'kvctl.js')
  const kvctlAt = (endpoints: string, ...args: string[]): Promise<string> =>
    outputOf(process.execPath, [program, '--endpoints', endpoints, ...args])
  return {
    system,
    writeDelayMs: WRITE_DELAY_MS,
    load: async ({ entries }) => {
      const put = (index: number) => system.kv.put(entries[index]!.key, entries[index]!.value)
      await startLoad(put, { inFlight: LOAD_IN_FLIGHT, count: entries.length }).finished()
    },
    leader: async () => {
      const led = await system.leaders()
      const at = led.indexOf(Math.max(...led))
      return { address: system.endpoints[at]!, httpPort: system.apiPorts[at]! }
    },
    grpc: {
      get: {
        path: '/ringkv.v1.Kv/Get',
        request: ({ key }) => wire.GetRequest.encode({ key: Buffer.from(key) }).finish(),
      },
      put: {
        path: '/ringkv.v1.Kv/Put',
        request: ({ key, value }) =>
          wire.PutRequest.encode({ key: Buffer.from(key), value: { string: value } }).finish(),
      },
    },
    http: {
      get: ({ key }) => httpRequest('GET', `${KEYS_PATH}/${key}`),
      put: ({ key, value }) => httpRequest('PUT', `${KEYS_PATH}/${key}`, value),
      encoded: (value) => value,
    },
    pythonPath: resolve(checkout ?? '.', 'clients', 'python'),
    commands: {
      get: (address, key) => kvctlAt(address, 'get', key, '--raw'),
      count: async (address, prefix) => Number(await kvctlAt(address, 'count', '--prefix', prefix)),
    },
    kvctl: (...args) => kvctlAt(system.endpoints.join(','), ...args),
  }
}
