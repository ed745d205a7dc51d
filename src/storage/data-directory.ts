/**
 * A node's data directory. `node.json` identifies the node that owns it, `LOCK` names the process
 * that is using it, `raft/` contains the Raft log, and `kv/` the storage engine.
 *
 * Only one process may use the directory. Node.js has no file locks, but RocksDB takes one on
 * `kv/LOCK`, which the operating system releases when the process dies. The engine is therefore
 * opened first, and everything else happens under its lock. The top-level `LOCK` only records the
 * process id for the error message.
 *
 * `node.json` is written last when a directory is created. From then on the log and the engine must
 * exist: a node that has lost its votes, or rows that its log no longer covers, must not continue
 * under its old identity. A new directory gets a random id before it belongs to a cluster. The node
 * sends this id in its join request, which makes joining idempotent: every retry yields the same
 * node id.
 */
import { messageOf } from '../base/message-of.ts'
import { assert } from '../base/assert.ts'
import { FatalError } from '../base/errors.ts'
import { type NodeId, nodeId } from '../base/ids.ts'
import { FIRST_VERSION, rangeProblem, type ClusterVersion, type Release } from '../base/release.ts'
import { VERSION } from '../base/version.ts'
import { type Contacts, NO_CONTACTS } from '../base/contacts.ts'
import { readContacts, writeContacts } from './contacts-file.ts'
import type { Engine } from './engine.ts'
import {
  directoryOf,
  errorCodeOf,
  type FileSystem,
  isDiskFull,
  joinPath,
  readSmallFile,
  replaceSmallFile,
} from './file-system.ts'
import type { RaftLog } from './raft-log.ts'

/** The format of `node.json`. */
export const DIRECTORY_FORMAT = 3
const IDENTITY_FILE = 'node.json'
const LOCK_FILE = 'LOCK'
const RAFT_DIRECTORY = 'raft'
const ENGINE_DIRECTORY = 'kv'

const RESTORE_OR_REBUILD =
  'restore it, or start kvd with --join on an empty directory to join as a new node'

/** The node that the directory belongs to. */
export interface NodeIdentity {
  readonly clusterId: string
  readonly nodeId: NodeId
}

/** The settings that an initial member needs to bootstrap its cluster, even after a restart. */
export interface BootstrapConfig {
  readonly members: readonly { readonly node: number; readonly address: string }[]
  readonly replicas: number
  /** Undefined = the default, which depends on the members' labels and releases. */
  readonly initialShards?: number | undefined
}

export interface NodeMembership extends NodeIdentity {
  /**
   * The bootstrap settings; undefined for a node that joined later. The name is a key of
   * `node.json`.
   */
  readonly founding: BootstrapConfig | undefined
}

type StoredVersion = Pick<ClusterVersion, 'number' | 'software'>

export interface NodeFile {
  readonly directoryId: string
  readonly bootCounter: number
  readonly membership: NodeMembership | undefined
  /** The latest cluster version known to this node. */
  readonly clusterVersion: StoredVersion
}

export interface DataDirectoryOptions {
  readonly fileSystem: FileSystem
  readonly path: string
  /** The identity that the configuration expects the directory to have. */
  readonly expected: { readonly [Field in keyof NodeIdentity]: NodeIdentity[Field] | undefined }
  /** Converts the fields of a `node.json` that has an older format. Default: it is refused. */
  readonly upgrade?: (file: string, fields: Record<string, unknown>) => Record<string, unknown>
  /** The cluster versions that this software supports. */
  readonly release: Release
  /** Called before anything is written, with undefined for a new directory. May reject. */
  readonly checkCluster?: ((stored: NodeFile | undefined) => Promise<void>) | undefined
  /** Generates the random id of a new directory. */
  readonly newDirectoryId: () => string
  /** Written into `LOCK`, for error messages. */
  readonly processId: number
  /**
   * Opens the engine at `path` and takes its lock. May create a new engine only if `create` is
   * true.
   */
  readonly openEngine: (path: string, create: boolean) => Promise<Engine>
  /**
   * Opens the log in the existing directory `path`. May create a new log only if `create` is true.
   */
  readonly openLog: (path: string, create: boolean) => Promise<RaftLog>
}

export interface DataDirectory {
  /**
   * The node and cluster that own the directory; undefined until the node has bootstrapped or
   * joined.
   */
  readonly membership: NodeMembership | undefined
  /**
   * A random id generated with the directory. It changes when the disk is wiped, so a node cannot
   * continue as if it still had its data.
   */
  readonly directoryId: string
  /** Incremented at every start of the node, beginning with 1. */
  readonly bootCounter: number
  readonly engine: Engine
  readonly raftLog: RaftLog
  /** The most recently saved peer addresses. */
  readonly contacts: Contacts
  /** Durably assigns the directory to this node. The directory must be unassigned. */
  assign(membership: NodeMembership): Promise<void>
  /** Durably saves the peer addresses. Calls must not overlap. Rejects with a `FatalError`. */
  saveContacts(contacts: Contacts): Promise<void>
  /**
   * Durably saves the cluster version, unless a newer one is stored. From then on, only software
   * that supports it can open the directory. A failed call may be retried.
   */
  saveVersion(version: StoredVersion): Promise<void>
  /** Closes the log, then the engine, which releases the lock. */
  close(): Promise<void>
}

/**
 * Opens or creates the directory. Throws `FatalError`: `data-directory-unusable` (not writable, or
 * parts are missing), `data-directory-foreign` (owned by another node or cluster),
 * `data-directory-locked`, `format-unsupported`, `version-refused` (its cluster version needs
 * different software), and the errors of the log and the engine.
 */
export async function openDataDirectory(options: DataDirectoryOptions): Promise<DataDirectory> {
  const { fileSystem, path } = options
  const stored = await withDirectoryErrors(path, async () => {
    await fileSystem.makeDirectory(path)
    return readStored(options)
  })
  checkIdentity(path, stored?.membership, options.expected)
  checkVersion(path, stored?.clusterVersion, options.release)
  await checkSubdirectories(fileSystem, path, stored !== undefined)
  await options.checkCluster?.(stored)
  if (stored === undefined)
    await withDirectoryErrors(path, () => createSubdirectories(fileSystem, path))
  const engine = await openEngine(options, stored === undefined)
  try {
    await withDirectoryErrors(path, () => writeLockFile(options))
    const raftLog = await openLog(options, stored === undefined)
    const bootCounter = (stored?.bootCounter ?? 0) + 1
    const directoryId = stored?.directoryId ?? options.newDirectoryId()
    let membership = stored?.membership
    let clusterVersion = stored?.clusterVersion ?? FIRST_VERSION
    const write = (): Promise<void> =>
      withDirectoryErrors(path, () =>
        writeStored(fileSystem, path, { directoryId, bootCounter, membership, clusterVersion }),
      )
    let saving = Promise.resolve()
    let savedVersion = clusterVersion.number
    let isClosed = false
    await write()
    let contacts =
      stored === undefined
        ? NO_CONTACTS
        : await withDirectoryErrors(path, () => readContacts(fileSystem, path))
    return {
      get membership() {
        return membership
      },
      directoryId,
      bootCounter,
      engine,
      raftLog,
      get contacts() {
        return contacts
      },
      async assign(joined) {
        assert(membership === undefined, `${path} already belongs to a node`)
        membership = joined
        await write()
      },
      saveContacts(found) {
        contacts = found
        return withDirectoryErrors(path, () => writeContacts(fileSystem, path, found))
      },
      saveVersion(version) {
        if (isClosed) return saving
        if (version.number > clusterVersion.number) clusterVersion = version
        // Writes are serialized, and each stores the newest version.
        const saved = saving.then(async () => {
          const { number } = clusterVersion
          if (number === savedVersion) return
          await write()
          savedVersion = number
        })
        saving = saved.catch(() => undefined)
        return saved
      },
      async close() {
        isClosed = true
        await saving
        await raftLog.close()
        await engine.close()
      },
    }
  } catch (error) {
    await engine.close()
    throw error
  }
}

/** Whether `path` contains a node's data. */
export async function isDataDirectory(fileSystem: FileSystem, path: string): Promise<boolean> {
  return fileSystem.exists(joinPath(path, IDENTITY_FILE))
}

async function openEngine(options: DataDirectoryOptions, create: boolean): Promise<Engine> {
  try {
    return await options.openEngine(joinPath(options.path, ENGINE_DIRECTORY), create)
  } catch (error) {
    if (!(error instanceof FatalError) || error.kind !== 'data-directory-locked') throw error
    const holder = await readSmallFile(options.fileSystem, joinPath(options.path, LOCK_FILE))
    const process = holder === undefined ? '' : ` (process ${holder.toString('utf8').trim()})`
    throw new FatalError(
      'data-directory-locked',
      `${options.path} is in use by another process${process}: stop it, or choose another data directory`,
      { cause: error },
    )
  }
}

async function openLog(options: DataDirectoryOptions, create: boolean): Promise<RaftLog> {
  const path = joinPath(options.path, RAFT_DIRECTORY)
  const raftLog = await options.openLog(path, create)
  const [used] = raftLog.shardLogs()
  if (!create || used === undefined) return raftLog
  await raftLog.close()
  throw unusable(
    `${joinPath(options.path, IDENTITY_FILE)} is missing, but the Raft log contains data: ${RESTORE_OR_REBUILD}`,
  )
}

async function createSubdirectories(fileSystem: FileSystem, path: string): Promise<void> {
  for (const name of [RAFT_DIRECTORY, ENGINE_DIRECTORY]) {
    await fileSystem.makeDirectory(joinPath(path, name))
  }
  await fileSystem.syncDirectory(path)
  await fileSystem.syncDirectory(directoryOf(path))
}

async function readStored(options: DataDirectoryOptions): Promise<NodeFile | undefined> {
  const { fileSystem, path } = options
  const file = joinPath(path, IDENTITY_FILE)
  const content = await withDirectoryErrors(path, () => readSmallFile(fileSystem, file))
  return content && parseStored(file, content.toString('utf8'), options.upgrade)
}

function parseStored(
  file: string,
  text: string,
  upgrade: DataDirectoryOptions['upgrade'],
): NodeFile {
  let parsed: Record<string, unknown> | null = null
  try {
    parsed = JSON.parse(text) as Record<string, unknown> | null
  } catch {
    // Invalid JSON is reported below, like a literal `null`.
  }
  if (parsed === null)
    throw unusable(`${file} does not contain a JSON object: ${RESTORE_OR_REBUILD}`)
  const fields = upgrade?.(file, parsed) ?? parsed
  const { formatVersion, clusterId, nodeId: id, directoryId, bootCounter } = fields
  if (formatVersion !== DIRECTORY_FORMAT) {
    const { software } = fields
    const writer = typeof software === 'string' ? `RingKV ${software}, which` : 'the version that'
    throw new FatalError(
      'format-unsupported',
      `${file} has format ${String(formatVersion)}, but this software supports up to ${DIRECTORY_FORMAT}: ` +
        `run ${writer} wrote it, or a newer one`,
    )
  }
  const isAssigned = typeof clusterId === 'string' && isPositive(id)
  const isUnassigned = clusterId === undefined && id === undefined
  if (
    typeof directoryId !== 'string' ||
    !isPositive(bootCounter) ||
    !(isAssigned || isUnassigned)
  ) {
    throw unusable(
      `${file} lacks clusterId, nodeId, directoryId or bootCounter: ${RESTORE_OR_REBUILD}`,
    )
  }
  const bootstrap = fields['founding'] as BootstrapConfig | undefined
  const membership = isAssigned ? { clusterId, nodeId: nodeId(id), founding: bootstrap } : undefined
  const clusterVersion = (fields['clusterVersion'] as StoredVersion | undefined) ?? FIRST_VERSION
  return { directoryId, bootCounter, membership, clusterVersion }
}

function isPositive(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) > 0
}

function writeStored(fileSystem: FileSystem, path: string, stored: NodeFile): Promise<void> {
  const { directoryId, bootCounter, membership, clusterVersion } = stored
  const { number, software } = clusterVersion
  const version = {
    formatVersion: DIRECTORY_FORMAT,
    clusterVersion: { number, software },
    software: VERSION,
  }
  const fields = { ...version, ...membership, directoryId, bootCounter }
  const content = Buffer.from(`${JSON.stringify(fields, undefined, 2)}\n`)
  return replaceSmallFile(fileSystem, joinPath(path, IDENTITY_FILE), content)
}

function writeLockFile(options: DataDirectoryOptions): Promise<void> {
  const content = Buffer.from(`${options.processId}\n`)
  return replaceSmallFile(options.fileSystem, joinPath(options.path, LOCK_FILE), content)
}

function checkIdentity(
  path: string,
  found: NodeMembership | undefined,
  { clusterId, nodeId: id }: DataDirectoryOptions['expected'],
): void {
  if (found === undefined) return
  const matches =
    (clusterId ?? found.clusterId) === found.clusterId && (id ?? found.nodeId) === found.nodeId
  if (matches) return
  throw new FatalError(
    'data-directory-foreign',
    `${path} belongs to node ${found.nodeId} of cluster ${found.clusterId}, not to node ${id ?? found.nodeId} of cluster ` +
      `${clusterId ?? found.clusterId}: choose another data directory, or correct the configuration`,
  )
}

/**
 * Rejects software that does not support the stored cluster version, before it modifies anything.
 */
function checkVersion(path: string, found: StoredVersion | undefined, release: Release): void {
  const problem = found && rangeProblem(release.supported, found)
  if (problem !== undefined) throw new FatalError('version-refused', `${path}: ${problem}`)
}

/** Checks that a directory with an identity also has the log and the engine. */
async function checkSubdirectories(
  fileSystem: FileSystem,
  path: string,
  hasIdentity: boolean,
): Promise<void> {
  for (const name of [RAFT_DIRECTORY, ENGINE_DIRECTORY]) {
    const part = joinPath(path, name)
    const exists = await withDirectoryErrors(path, () => fileSystem.exists(part))
    if (hasIdentity && !exists) throw unusable(`${part} is missing: ${RESTORE_OR_REBUILD}`)
  }
}

async function withDirectoryErrors<Result>(
  path: string,
  run: () => Promise<Result>,
): Promise<Result> {
  try {
    return await run()
  } catch (error) {
    if (error instanceof FatalError) throw error
    const code = errorCodeOf(error)
    const advice =
      code === 'EACCES' || code === 'EROFS' || code === 'EPERM'
        ? 'make it writable for the user that runs kvd'
        : isDiskFull(error)
          ? 'free space on its disk'
          : 'check the path and the disk'
    throw unusable(`data directory ${path} cannot be used: ${messageOf(error)}; ${advice}`, error)
  }
}

function unusable(message: string, cause?: unknown): FatalError {
  return new FatalError('data-directory-unusable', message, { cause })
}
