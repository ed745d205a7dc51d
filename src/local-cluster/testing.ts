/**
 * `ringkv/testing`: a real cluster for the tests of an application.
 *
 * ```ts
 * await using cluster = await startTestCluster()
 * await using kv = await RingKv.connect(cluster.endpoints)
 * ```
 */
import { fileURLToPath } from 'node:url'
import { describeValue } from '../base/describe-value.ts'
import { FATAL_EXIT_CODES } from '../base/errors.ts'
import { describeExit } from './dev-node.ts'
import { createCleanedDirectory } from './directory-cleaner.ts'
import { LocalCluster } from './local-cluster.ts'
import { planTestCluster } from './test-plan.ts'

/** Options of `startTestCluster`. */
export interface TestClusterOptions {
  /** The number of nodes. Default: 1. */
  readonly nodes?: 1 | 3 | undefined
}

/** A running test cluster. It does not keep the process alive, and ends with it. */
export interface TestCluster extends AsyncDisposable {
  /** The addresses of the nodes, for `RingKv.connect`. */
  readonly endpoints: string[]
  /** The URL of each node's HTTP API, such as `http://127.0.0.1:40123`. */
  readonly httpUrls: string[]
  /** Kills the nodes and deletes their data. Idempotent. */
  readonly stop: () => Promise<void>
}

/** Starts are repeated this often if another process takes a port before a node listens on it. */
const STARTS_MAX = 5
/** Relative to this file in `dist/`. */
const KVD = fileURLToPath(new URL('../cli/kvd.js', import.meta.url))
/** Variables that are meant for the application under test, or for its test runner. */
const NOT_INHERITED = /^(RINGKV_|KVD_|NODE_OPTIONS$|NOTIFY_SOCKET$)/

/**
 * Starts a new, empty cluster on free loopback ports, with its data in a temporary directory.
 * Resolves when it serves reads and writes. Any number of clusters can run at the same time.
 * Import it from `ringkv/testing`.
 * @throws `TypeError` for an unknown or invalid option.
 */
export async function startTestCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  const count = nodeCount(options)
  for (let start = 1; ; start++) {
    const cluster = await tryStart(count, start < STARTS_MAX)
    if (cluster !== undefined) return cluster
  }
}

function nodeCount(options: unknown): number {
  if (typeof options !== 'object' || options === null) {
    throw new TypeError('the options of startTestCluster must be an object, such as { nodes: 3 }')
  }
  const { nodes = 1, ...others } = options as Record<string, unknown>
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) {
    throw new TypeError(`"${unknown}" is not an option of startTestCluster; use nodes`)
  }
  if (nodes === 1 || nodes === 3) return nodes
  throw new TypeError(`nodes must be the number 1 or 3, not ${describeValue(nodes)}`)
}

/** Returns undefined if a port was taken and `mayRepeat` is set. */
async function tryStart(count: number, mayRepeat: boolean): Promise<TestCluster | undefined> {
  const directory = await createCleanedDirectory('ringkv-test-')
  const exitCodes: (number | null)[] = []
  let cluster: LocalCluster | undefined
  const stop = async (): Promise<void> => {
    for (const node of cluster?.nodes ?? []) {
      node.keepParentAlive(true)
      node.kill()
    }
    await cluster?.stop()
    await directory.remove()
  }
  try {
    const plan = await planTestCluster(directory.path, count)
    cluster = new LocalCluster(plan, (node, exit) => {
      exitCodes.push(exit.code)
      const what = `node ${node.plan.id} of the test cluster died: ${describeExit(exit)}`
      cluster!.failure ??= [what, ...node.lastOutput()].join('\n')
    })
    const inherited = { variables: nodeVariables(count), streams: [directory.pipe] }
    await cluster.startNodes([process.execPath, KVD], inherited)
    await cluster.waitUntilReady({ text: 'no node has responded' })
    for (const node of cluster.nodes) node.keepParentAlive(false)
    const httpUrls = plan.nodes.map(({ api }) => `http://${api!}`)
    return { endpoints: [...plan.endpoints], httpUrls, stop, [Symbol.asyncDispose]: stop }
  } catch (error) {
    await stop()
    if (mayRepeat && exitCodes.includes(FATAL_EXIT_CODES['address-in-use'])) return undefined
    throw error
  }
}

function nodeVariables(count: number): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(([name]) => !NOT_INHERITED.test(name))
  return {
    ...Object.fromEntries(kept),
    // Node.js passes this variable on unless it is set.
    NODE_V8_COVERAGE: '',
    // The temporary directory of a container may have less room than the default reserve.
    RINGKV_DISK_RESERVE: '8MiB',
    RINGKV_LOG_FILE_SIZE: '512KiB',
    RINGKV_LOG_MAX: '64MiB',
    RINGKV_STOP_GRACE: '0ms',
    // Each RocksDB preallocates 4 MiB for its manifest, and 1.1 write buffers for its own log. The
    // binding cannot turn that off, so three nodes need smaller buffers to stay under 20 MB.
    RINGKV_WRITE_BUFFER: count === 1 ? '4MiB' : '512KiB',
  }
}
