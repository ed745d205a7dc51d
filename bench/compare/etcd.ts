/**
 * Runs etcd with three members and its default durability. Requests are sent directly to the
 * leader.
 */
import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import protobuf from 'protobufjs'
import { SeededRandom } from '../../src/base/random.ts'
import { pairPicker } from '../../src/cli/kvbench/keys.ts'
import { accountKey } from '../../src/cli/kvbench/sdk-workloads.ts'
import { eventually } from '../../test/e2e/harness/eventually.ts'
import { freePorts } from '../../test/e2e/harness/ports.ts'
import { addAll } from './etcd-stm.ts'
import { GrpcUnary } from './grpc-unary.ts'
import {
  anyKey,
  anyValue,
  KEYS,
  loadPartitions,
  VALUE_BYTES,
  type LoadableSystem,
  type Variant,
} from './system.ts'
import type { StartOperation } from '../lib/load.ts'

const { root } = protobuf.parse(`
  syntax = "proto3";
  message Put { bytes key = 1; bytes value = 2; }
  message Range { bytes key = 1; }
  message Request { Put put = 2; }
  message Txn { repeated Request success = 2; }
`)
const [Put, Range, Txn] = ['Put', 'Range', 'Txn'].map((name) => root.lookupType(name))
const EMPTY = new Uint8Array()
/**
 * Field numbers in the `Status` response: the header, the member id within it, and the leader id.
 */
const [HEADER, MEMBER, LEADER] = [1, 2, 4] as const

async function leads(address: string): Promise<boolean> {
  const method = await GrpcUnary.connect(address, '/etcdserverpb.Maintenance/Status')
  const message = await new Promise<Buffer | undefined>((resolve) => method.call(EMPTY, resolve))
  method.close()
  const status = fieldsOf(message ?? EMPTY)
  const member = fieldsOf(status.get(HEADER) ?? EMPTY).get(MEMBER)
  return member !== undefined && member.equals(status.get(LEADER) ?? EMPTY)
}

/** Returns the raw encoded fields of a message, because a member id does not fit in a number. */
function fieldsOf(message: Uint8Array): ReadonlyMap<number, Buffer> {
  const reader = protobuf.Reader.create(message)
  const fields = new Map<number, Buffer>()
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    const from = reader.pos
    const isMessage = (tag & 7) === 2
    const content = isMessage ? reader.bytes() : undefined
    if (!isMessage) reader.skipType(tag & 7)
    fields.set(tag >>> 3, Buffer.from(content ?? message.subarray(from, reader.pos)))
  }
  return fields
}

/** Waits for a leader and returns its address. */
function leaderOf(addresses: readonly string[]): Promise<string> {
  return eventually('etcd has a leader', async () => {
    for (const address of addresses) if (await leads(address)) return address
    return undefined
  })
}

/** Starts the cluster. Returns undefined if etcd is not installed. */
export async function startEtcd(): Promise<
  (LoadableSystem & { readonly leader: string }) | undefined
> {
  const about = spawnSync('etcd', ['--version'], { encoding: 'utf8' })
  if (about.status !== 0) return undefined
  const directory = mkdtempSync(join(tmpdir(), 'ringkv-etcd-'))
  const ports = await freePorts(6)
  const members = [0, 1, 2].map((at) => ({
    name: `m${at}`,
    client: `127.0.0.1:${ports[at]!}`,
    peer: `http://127.0.0.1:${ports[at + 3]!}`,
  }))
  const cluster = members.map(({ name, peer }) => `${name}=${peer}`).join(',')
  const processes = members.map(({ name, client, peer }) =>
    spawn(
      'etcd',
      [
        ...['--name', name, '--data-dir', join(directory, name), '--log-level', 'error'],
        ...[
          '--listen-client-urls',
          `http://${client}`,
          '--advertise-client-urls',
          `http://${client}`,
        ],
        ...['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer],
        ...['--initial-cluster', cluster, '--initial-cluster-state', 'new'],
        ...['--quota-backend-bytes', String(8 * 2 ** 30)],
      ],
      { stdio: 'ignore' },
    ),
  )
  const exits = processes.map((child) => new Promise((resolve) => child.once('exit', resolve)))
  const destroy = (): void => {
    for (const child of processes) child.kill('SIGKILL')
    rmSync(directory, { recursive: true, force: true, maxRetries: 3 })
  }
  process.once('exit', destroy)
  const end = async (): Promise<void> => {
    process.off('exit', destroy)
    destroy()
    await Promise.all(exits)
  }
  const addresses = members.map(({ client }) => client)
  const leader = await leaderOf(addresses).catch(async (error: unknown) => {
    await end()
    throw error
  })
  const puts = await GrpcUnary.connect(leader, '/etcdserverpb.KV/Put')
  const ranges = await GrpcUnary.connect(leader, '/etcdserverpb.KV/Range')
  const txns = await GrpcUnary.connect(leader, '/etcdserverpb.KV/Txn')
  const ended = (done: (error?: Error) => void) => (message: Buffer | undefined) => {
    done(message === undefined ? new Error('etcd rejected the request') : undefined)
  }
  let isLoaded = false
  const put =
    (variant: Variant): StartOperation =>
    (done) => {
      const request = Put!.encode({ key: Buffer.from(anyKey(variant)), value: anyValue() }).finish()
      puts.call(request, ended(done))
    }
  const get =
    (variant: Variant): StartOperation =>
    (done) => {
      const request = Range!.encode({ key: Buffer.from(anyKey(variant)) }).finish()
      ranges.call(request, (message) => {
        const isMiss = message !== undefined && message.length < VALUE_BYTES
        if (isLoaded && isMiss) done(new Error('a loaded key was not found'))
        else ended(done)(message)
      })
    }
  const load = async (keys: number): Promise<void> => {
    await loadPartitions(keys, (rows) => {
      const success = rows.map(({ key, value }) => ({ put: { key: Buffer.from(key), value } }))
      return new Promise<void>((resolve, reject) => {
        txns.call(
          Txn!.encode({ success }).finish(),
          ended((error) => (error ? reject(error) : resolve())),
        )
      })
    })
    isLoaded = true
  }
  const rmw: StartOperation = (done) => addAll(txns, [['bench:counter', 1]], done)
  const random = new SeededRandom(1)
  const transfer = (keys: number): StartOperation => {
    const pickPair = pairPicker(keys, 0, random)
    return (done) => {
      const changes = pickPair().map((index, i) => [accountKey(index), i === 0 ? -1 : 1] as const)
      addAll(txns, changes, done)
    }
  }
  return {
    name: 'etcd',
    leader,
    version: /etcd Version: (\S+)/.exec(about.stdout)?.[1] ?? '',
    pids: processes.map(({ pid }) => pid!),
    begin: (workload, variant = {}) =>
      workload === 'transfer'
        ? transfer(variant.keys ?? KEYS)
        : { put: put(variant), get: get(variant), rmw }[workload as 'put'],
    load,
    ignoresLock: true,
    stop: async () => {
      for (const method of [puts, ranges, txns]) method.close()
      await end()
    },
  }
}
