/**
 * Collects the files of a debug bundle. Keys are hidden by the nodes and never reach this process.
 * A part that cannot be read is recorded as a gap, and the rest is still collected.
 */
import { hasCode, RingKvError } from '../../../base/errors.ts'
import { inParallel } from '../../../base/parallel.ts'
import { printableJson } from '../../../base/printable.ts'
import type { AdminClient } from '../../../client/api/admin/admin-client.ts'
import { examine, findingsOf } from '../../../doctor/diagnose.ts'
import { statusOf, unservedProblemOf } from '../../../doctor/status-problems.ts'
import type { AddFile } from './archive.ts'

const NODES_AT_ONCE = 16

export interface BundleOptions {
  readonly admin: AdminClient
  /** Creates a client that calls only this address. */
  readonly connectTo: (address: string) => AdminClient
  /** The nodes whose own files are collected; empty = all. */
  readonly nodes: readonly number[]
  /** Undefined = no CPU profiles. */
  readonly profile: ((node: number) => Promise<Uint8Array>) | undefined
}

/** A file that the bundle lacks. */
interface Gap {
  readonly file: string
  readonly error: RingKvError
}

/** A gap as the manifest lists it. */
export interface MissingFile {
  readonly file: string
  readonly message: string
  /** Whether the file's node could not be reached, neither through the cluster nor directly. */
  readonly unreachable: boolean
  readonly code: string
}

/** `NO_QUORUM` has several meanings, and only the message tells them apart. */
export function missingFileOf({ file, error: { code, message } }: Gap): MissingFile {
  const node = /^(node \d+) did not respond \(unreachable\)/.exec(message)?.[1]
  const unreachable = node !== undefined
  return { file, message: unreachable ? `${node} was unreachable` : message, unreachable, code }
}

export class Bundle {
  readonly files: string[] = []
  readonly gaps: Gap[] = []
  private readonly options: BundleOptions
  private readonly add: AddFile

  constructor(options: BundleOptions, add: AddFile) {
    this.options = options
    this.add = add
  }

  /** Resolves with the error that prevented any collection, if there is one. */
  async collect(): Promise<RingKvError | undefined> {
    const { admin } = this.options
    const status = await this.json('status.json', async () => {
      const found = await statusOf(admin)
      const { kind, text } = unservedProblemOf(found) ?? {}
      // The nodes of such a cluster may not hide keys.
      if (kind === 'too-old') throw new RingKvError('UNIMPLEMENTED', text ?? '')
      return found
    })
    if (status === undefined) return this.gaps[0]!.error
    const [nodes, shards] = await Promise.all([
      this.json('nodes.json', () => admin.list('nodes')),
      this.json('shards.json', () => admin.list('shards')),
    ])
    const members = (nodes ?? []).filter(({ intent }) => intent !== 'removed')
    const addresses = new Map(members.map(({ id, address }) => [id ?? 0, address ?? '']))
    const unknown = this.options.nodes.find((id) => addresses.size > 0 && !addresses.has(id))
    if (unknown !== undefined) throw new RingKvError('NOT_FOUND', `there is no node ${unknown}`)
    const diagnosis = async () => {
      const known = {
        status,
        nodes: nodes ?? (await admin.list('nodes')),
        shards: shards ?? (await admin.list('shards')),
      }
      return findingsOf(await examine(admin, known, true))
    }
    await Promise.all([
      this.json('doctor.json', diagnosis),
      this.json('version.json', () => admin.call('ShowVersion')),
      this.json('settings.json', () => admin.list('settings')),
      this.json('keyspaces.json', () => admin.list('keyspaces')),
      this.json('backups.json', () => admin.list('backups')),
      this.json('maintenance.json', () => admin.list('windows')),
      this.json('tasks.json', () => admin.list('tasks')),
      this.json('operators.json', () => admin.list('operators')),
      this.json('events.json', () => admin.list('events')),
      this.json('slow.json', () =>
        admin.call('ListSlowRequests', { limit: 1_000, hideKeys: true }),
      ),
      this.json('hot.json', () => admin.call('ListHotKeys', { limit: 100, hideKeys: true })),
    ])
    const chosen = this.options.nodes.length > 0 ? this.options.nodes : [...addresses.keys()]
    // A node that has no map yet lists no members.
    const queue = new Set(chosen.length > 0 ? chosen : [status.nodeId])
    await inParallel(queue, NODES_AT_ONCE, (node) => this.collectNode(node, addresses.get(node)))
    return undefined
  }

  private async collectNode(node: number, address: string | undefined): Promise<void> {
    const { profile, connectTo } = this.options
    const direct = address === undefined ? undefined : connectTo(address)
    // A node that is cut off from the others may still be reachable from here.
    const either =
      <Data>(read: (admin: AdminClient) => Promise<Data>) =>
      () =>
        read(this.options.admin).catch((error: unknown) => {
          if (!direct || !hasCode(error, 'NO_QUORUM')) throw error
          return read(direct).catch(() => Promise.reject(error))
        })
    const config = async (admin: AdminClient) =>
      parsed((await admin.call('ShowConfig', { node })).settings)
    const history = async (admin: AdminClient) => {
      const { start, stepMs, series, missing } = await admin.call('ShowHistory', { nodes: [node] })
      const reason = missing[0]?.reason
      if (reason) throw new RingKvError('NO_QUORUM', `node ${node} did not respond (${reason})`)
      return { start, stepMs, series }
    }
    const log = async (admin: AdminClient) =>
      (await admin.call('ListLogLines', { node })).lines.map((line) => `${line}\n`).join('')
    await Promise.all([
      this.json(`nodes/${node}/history.json`, either(history)),
      this.json(`nodes/${node}/config.json`, either(config)),
      this.file(`nodes/${node}/log.jsonl`, either(log), printableJson),
      profile &&
        this.file(
          `nodes/${node}/cpu.cpuprofile.gz`,
          () => profile(node),
          (bytes) => bytes,
        ),
    ]).finally(() => direct?.close())
  }

  private json<Data>(name: string, read: () => Promise<Data>): Promise<Data | undefined> {
    return this.file(name, read, jsonText)
  }

  private async file<Data>(
    name: string,
    read: () => Promise<Data>,
    format: (data: Data) => string | Uint8Array,
  ): Promise<Data | undefined> {
    let data: Data
    try {
      data = await read()
    } catch (error) {
      if (!(error instanceof RingKvError)) throw error
      this.gaps.push({ file: name, error })
      return undefined
    }
    await this.add(name, format(data))
    this.files.push(name)
    return data
  }
}

export function jsonText(data: unknown): string {
  return `${printableJson(JSON.stringify(data, undefined, 2))}\n`
}

function parsed(settings: Readonly<Record<string, string>>): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(settings).map(([name, json]) => [name, JSON.parse(json)]),
  )
}
