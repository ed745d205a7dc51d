/** The processes of an etcd cluster with three members and its default durability. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import protobuf from 'protobufjs'
import { eventually } from '../../../test/e2e/harness/eventually.ts'
import { freePorts } from '../../../test/e2e/harness/ports.ts'
import { refuse } from '../../lib/flags.ts'
import { GrpcUnary } from './grpc-unary.ts'

export const ETCD_NEEDED =
  'the comparison needs etcd 3.5 or newer on the PATH: see docs/internals/benchmarks.md'
const QUOTA_BYTES = 8 * 2 ** 30
/** A member rebuilds its index of all keys before it serves. */
const START_TIMEOUT_MS = 120_000
const EMPTY = new Uint8Array()
/** Fields of the `Status` response: the header, the member id within it, and the leader id. */
const [HEADER, MEMBER, LEADER] = [1, 2, 4] as const

/** Before 3.5, etcd copies its read buffer for every read, which makes any rival look fast. */
export function isComparable(version: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  return major > 3 || (major === 3 && minor >= 5)
}

/** The version of the `etcd` on the PATH, if there is one. Ends the benchmark if it is too old. */
export function installedEtcd(): string | undefined {
  const { status, stdout } = spawnSync('etcd', ['--version'], { encoding: 'utf8' })
  if (status !== 0) return undefined
  const version = /etcd Version: (\S+)/.exec(stdout)?.[1] ?? 'of an unknown version'
  return isComparable(version) ? version : refuse(`found etcd ${version}, but ${ETCD_NEEDED}`)
}

export class EtcdCluster {
  /** The client address of the member that was elected at the last start. */
  leader = ''
  readonly directory = mkdtempSync(join(tmpdir(), 'ringkv-etcd-'))
  private readonly members: readonly Record<'name' | 'client' | 'peer' | 'advertised', string>[]
  private processes: readonly ChildProcess[] = []

  private constructor(ports: readonly number[], advertised: readonly number[]) {
    this.members = [0, 1, 2].map((at) => ({
      name: `m${at}`,
      client: `127.0.0.1:${ports[at]!}`,
      peer: `http://127.0.0.1:${ports[at + 3]!}`,
      advertised: `http://127.0.0.1:${advertised[at]!}`,
    }))
    process.once('exit', this.remove)
  }

  /** @param proxy returns the port through which the other members reach a member's port */
  static async start(proxy = (port: number) => Promise.resolve(port)): Promise<EtcdCluster> {
    const ports = await freePorts(6)
    const cluster = new EtcdCluster(ports, await Promise.all(ports.slice(3).map(proxy)))
    await cluster.startMembers().catch(async (error: unknown) => {
      await cluster.destroy()
      throw error
    })
    return cluster
  }

  get pids(): number[] {
    return this.processes.map(({ pid }) => pid!)
  }

  async restart(whileStopped?: () => void): Promise<void> {
    await this.end('SIGTERM')
    whileStopped?.()
    await this.startMembers()
  }

  async destroy(): Promise<void> {
    await this.end('SIGKILL')
    process.off('exit', this.remove)
    this.remove()
  }

  private readonly remove = (): void => {
    for (const child of this.processes) child.kill('SIGKILL')
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 3 })
  }

  private async end(signal: NodeJS.Signals): Promise<void> {
    const signalled = this.processes.filter((child) => child.kill(signal))
    await Promise.all(signalled.map((child) => once(child, 'exit')))
  }

  private async startMembers(): Promise<void> {
    const { members } = this
    this.processes = members.map(({ name, client, peer, advertised }) => {
      const flags = {
        name,
        'data-dir': join(this.directory, name),
        'log-level': 'error',
        'listen-client-urls': `http://${client}`,
        'advertise-client-urls': `http://${client}`,
        'listen-peer-urls': peer,
        'initial-advertise-peer-urls': advertised,
        'initial-cluster': members.map((member) => `${member.name}=${member.advertised}`).join(','),
        'quota-backend-bytes': QUOTA_BYTES,
      }
      const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
      return spawn('etcd', args, { stdio: 'ignore' })
    })
    const findLeader = async (): Promise<string | undefined> => {
      const leading = await Promise.all(members.map(({ client }) => leads(client)))
      return members[leading.indexOf(true)]?.client
    }
    this.leader = await eventually('etcd has a leader', findLeader, START_TIMEOUT_MS)
  }
}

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
