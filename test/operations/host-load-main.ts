/**
 * The process of `HostLoad`. It replies to each line of input once a further write has succeeded,
 * and exits with an error instead if any request has failed.
 */
import { createInterface } from 'node:readline'
import { RingKv } from '../../src/client/index.ts'
import { SteadyLoad } from '../e2e/harness/steady-load.ts'

const variable = (name: string): string => process.env[`RINGKV_${name}`]!
const kv = await RingKv.connect(variable('ENDPOINTS').split(','), {
  tls: { ca: variable('TLS_CA'), certificate: variable('TLS_CERT'), key: variable('TLS_KEY') },
})
const load = new SteadyLoad(kv)
for await (const check of createInterface(process.stdin)) {
  await load.assertProgress()
  console.log(`healthy ${check}`)
}
await load.stop()
await kv.close()
