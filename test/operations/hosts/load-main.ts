/**
 * The process of `HostLoad`. It replies to each line of input once the cluster has served further
 * requests, and exits with an error instead if any check has failed.
 */
import { createInterface } from 'node:readline'
import { AdminClient } from '../../../src/client/api/admin/admin-client.ts'
import { RingKv } from '../../../src/client/index.ts'
import { SteadyLoad } from '../../e2e/harness/steady-load.ts'
import { SpreadWatch } from './spread-watch.ts'

/** Every failure lasts many such intervals. A higher rate would mostly slow down the commands. */
const EVERY_MS = 250

const variable = (name: string): string => process.env[`RINGKV_${name}`]!
const endpoints = variable('ENDPOINTS').split(',')
const tls = { ca: variable('TLS_CA'), certificate: variable('TLS_CERT'), key: variable('TLS_KEY') }

const kv = await RingKv.connect(endpoints, { tls })
const admin = new AdminClient(endpoints, { tls, timeoutMs: 5000, discover: true })
const checks = [new SteadyLoad(kv, EVERY_MS), new SpreadWatch(admin)]
for await (const line of createInterface(process.stdin)) {
  for (const check of checks) await check.assertProgress()
  console.log(`healthy ${line}`)
}
for (const check of checks) await check.stop()
admin.close()
await kv.close()
