/**
 * Measures a transaction with one key on each of many shards, whose prepares all carry the list of
 * participants. Three nodes hold every shard. A fourth is the gateway, and is finally killed during
 * a commit. It has no replicas, so that its death is no reason for an election.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { Client, credentials } from '@grpc/grpc-js'
import { keyOfText, keyspaceId, TOKEN_END } from '../../src/base/ids.ts'
import { tokenOf } from '../../src/model/token.ts'
import { KV_SERVICE } from '../../src/net/grpc/services.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import { eventually } from '../../test/e2e/harness/eventually.ts'
import { electionsOf, kvctl, pidsOf, startCluster, totalOf } from '../lib/cluster.ts'
import { parseFlags } from '../lib/flags.ts'
import { peakMib, resetPeak, settled } from '../lib/process-usage.ts'
import { shown } from '../lib/report.ts'
import { checkTargets } from '../lib/targets.ts'

const { shards, rounds, memory } = parseFlags('participants', {
  shards: [1024, 'shards of the cluster, and keys of the transaction'],
  rounds: [10, 'transactions before the gateway is killed'],
  memory: [512, 'the setting `memory` of each node, in MiB'],
})
const WAIT_MAX_MS = 120_000
/** Long enough for the gateway's last messages to be applied, and too short for a sweep. */
const IN_FLIGHT_MS = 2000
const DEFAULT_KEYSPACE = keyspaceId(1)

/** The initial shards have equal ranges. */
function keyOfEachShard(): string[] {
  const keys = new Map<number, string>()
  for (let number = 0; keys.size < shards; number++) {
    const key = `account:${number}`
    const token = tokenOf(DEFAULT_KEYSPACE, keyOfText(key), { kind: 'key' })
    keys.set(Math.floor((token * shards) / TOKEN_END), key)
  }
  return [...keys.values()]
}

const keys = keyOfEachShard()

/** The SDK would choose its gateway, retry, and complete the transaction through another node. */
function incrementAll(kv: Client): Promise<void> {
  const { path, requestSerialize, responseDeserialize } = KV_SERVICE.Transact
  const then = keys.map((key) => ({ increment: { key: Buffer.from(key), by: 1n } }))
  const request = new wire.TransactRequest({ then })
  return new Promise((resolve, reject) => {
    kv.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error) =>
      error === null ? resolve() : reject(error),
    )
  })
}

async function secondsOf(run: () => Promise<unknown>): Promise<number> {
  const sinceMs = performance.now()
  await run()
  return (performance.now() - sinceMs) / 1000
}

const flags = ['--memory', `${memory}MiB`]
await using cluster = await startCluster({ shards, flags, startTimeoutMs: WAIT_MAX_MS })
const pids = pidsOf(cluster)
const holders = { metricsPorts: [...cluster.metricsPorts] }
const prepared = (): Promise<number> => totalOf(holders, 'ringkv_txn_prepared')
const unlocked = () =>
  eventually('no locks are held', async () => (await prepared()) === 0, WAIT_MAX_MS, 200)
const reader = await cluster.connect()
await kvctl(cluster, 'config set balance=0')
const gateway = await cluster.join()
const kv = new Client(gateway.listen, credentials.createInsecure(), {
  'grpc.enable_http_proxy': 0,
})
await settled(pids)
const electionsBefore = await electionsOf(holders)
pids.forEach(resetPeak)

const seconds: number[] = []
for (let round = 0; round < rounds; round++) {
  seconds.push(await secondsOf(() => incrementAll(kv)))
  await unlocked()
}
console.log(`commits: ${seconds.map(shown).join(', ')} s`)

const gatewayMib = peakMib(gateway.process!.pid)
const interrupted = incrementAll(kv).catch(() => undefined)
// The prepares are sent by then, and the last vote has not arrived.
await pause(Math.min(...seconds) * 500)
await gateway.kill()
await interrupted
kv.close()
let abandoned = 0
const recoverySeconds = await secondsOf(async () => {
  await pause(IN_FLIGHT_MS)
  abandoned = await prepared()
  await unlocked()
})
console.log(`from the kill until no locks are held: ${shown(recoverySeconds)} s`)

const entries = await Promise.all(keys.map((key) => reader.get(key)))
checkTargets({
  requirements: [
    ['prepare records that the gateway left', abandoned, '≥', 1],
    ['distinct values of the keys', new Set(entries.map((entry) => entry?.value)).size, '≤', 1],
    ['elections', (await electionsOf(holders)) - electionsBefore, '≤', 0],
    ['peak memory of a node, MiB', Math.max(gatewayMib, ...pids.map(peakMib)), '≤', memory],
  ],
})
