/**
 * The installed state of a host, parsed from the output of its inspection script in `deploy/host/`.
 */
import { parse } from 'yaml'
import { invalid } from '../../base/errors.ts'
import { FIRST_VERSION } from '../../base/release.ts'
import type { Host } from '../topology/topology.ts'
import type { Script } from '../remote/script.ts'
import { buildIn, type Build } from './manifest.ts'
import type { ReachedVersion } from './versions.ts'

export interface HostState {
  /** The installed versions. */
  readonly versions: readonly string[]
  /** What each of them contains, if its manifest tells. */
  readonly builds: ReadonlyMap<string, Build>
  /** The active version, which nodes start with; undefined if there is none. */
  readonly current: string | undefined
  /** Node states by port. */
  readonly nodes: ReadonlyMap<number, NodeState>
}

/** Host states by address. */
export type States = ReadonlyMap<string, HostState>

export interface NodeState {
  /** The systemd unit state: `active`, `inactive`, `failed`, … */
  readonly unitState: string
  /** Whether its process has failed, and systemd is waiting to start it again. */
  readonly awaitsRestart: boolean
  /**
   * The version of the running process, which may differ from the active one; undefined if stopped.
   */
  readonly version: string | undefined
  /** The text of its configuration file and of its systemd drop-in; empty if missing. */
  readonly config: string
  readonly unit: string
  /** The cluster and node id recorded in its data directory; undefined if not yet initialized. */
  readonly clusterId: string | undefined
  readonly nodeId: number | undefined
  /** The cluster version recorded there. Older software refuses to open the directory. */
  readonly reached: ReachedVersion | undefined
  /** Its trusted CAs and its certificate, as PEM; empty if missing. */
  readonly ca: string
  readonly certificate: string
  /** Whether its configuration has changed since it was started. */
  readonly needsRestart: boolean
}

/** Whether the node has a process, ready or not. */
export function isRunning({ unitState, awaitsRestart }: NodeState): boolean {
  return !awaitsRestart && ['active', 'activating', 'reloading'].includes(unitState)
}

/** Whether what the host has installed as `version` is known to be another release than `build`. */
export function hasOtherBuild(
  state: HostState,
  version: string,
  build: Build | undefined,
): boolean {
  const installed = state.builds.get(version)
  return installed !== undefined && build !== undefined && installed.release !== build.release
}

/** The cluster version in each data directory. */
export function reachedOn(states: States): readonly (ReachedVersion | undefined)[] {
  return [...states.values()].flatMap(({ nodes }) => [...nodes.values()].map((it) => it.reached))
}

export function inspectScript({ nodes }: Host): Script {
  const all = nodes.map(({ port, data }) => `${port}:${data}`).join(' ')
  return { name: 'inspect', variables: { NODES: all } }
}

export function readHostState(text: string, { nodes }: Host): HostState {
  const lines = text.split('\n').map((line) => line.trim().split(' '))
  const valueOf = (name: string, subject: string) =>
    lines.find((line) => line[0] === name && line[1] === subject)?.[2] ?? ''
  const fileOf = (name: string, subject: number | string) => {
    const value = valueOf(name, `${subject}`)
    return value === '-' ? '' : Buffer.from(value, 'base64').toString('utf8')
  }
  const versions = lines.filter(([name]) => name === 'version').map((line) => line[1]!)
  return {
    versions,
    builds: new Map(
      versions.flatMap((version) => {
        const build = buildIn(fileOf('build', version))
        return build === undefined ? [] : [[version, build]]
      }),
    ),
    current: lines.find(([name]) => name === 'current')?.[1],
    nodes: new Map(
      nodes.map(({ port }) => [
        port,
        {
          unitState: valueOf('state', `${port}`),
          awaitsRestart: valueOf('substate', `${port}`).startsWith('auto-restart'),
          version: valueOf('running', `${port}`) || undefined,
          config: fileOf('config', port),
          unit: fileOf('unit', port),
          ...identityIn(fileOf('identity', port)),
          ca: fileOf('ca', port),
          certificate: fileOf('certificate', port),
          needsRestart: valueOf('changed', `${port}`) === 'yes',
        },
      ]),
    ),
  }
}

function identityIn(text: string): Pick<NodeState, 'clusterId' | 'nodeId' | 'reached'> {
  const none = { clusterId: undefined, nodeId: undefined, reached: undefined }
  if (text === '') return none
  let fields: {
    readonly clusterId?: string
    readonly nodeId?: number
    readonly clusterVersion?: ReachedVersion
  } | null
  try {
    fields = JSON.parse(text) as typeof fields
  } catch {
    throw invalid('node.json in a data directory is corrupt')
  }
  if (fields?.nodeId === undefined) return none
  const { clusterId, nodeId, clusterVersion: reached = FIRST_VERSION } = fields
  return { clusterId, nodeId, reached }
}

/** The initial members listed in a configuration; empty if it does not bootstrap. */
export function initialMembersIn(config: string): readonly string[] {
  const { members } = (parse(config) ?? {}) as { members?: readonly string[] }
  return members ?? []
}
