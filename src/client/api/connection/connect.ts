/** `connect` and `connectAdmin`: the composition root of the client. */
import { uptime } from 'node:os'
import { addressProblem } from '../../../base/address.ts'
import { hasCode, invalid, RingKvError } from '../../../base/errors.ts'
import { realClock, realScheduler } from '../../../base/real-time.ts'
import { sessionDialer, type SessionConnection } from '../../../net/session/session-client.ts'
import { onAbort } from '../abort.ts'
import { Admin } from '../admin/admin-api.ts'
import { AdminClient } from '../admin/admin-client.ts'
import { Client } from '../client.ts'
import { SessionToken } from './session-token.ts'
import { checkLogin, userOf } from './login-options.ts'
import { OPTIONS } from '../options/option-keys.ts'
import { credentialsProvider } from './tls.ts'
import { diagnoseTlsError } from './tls-diagnosis.ts'
import { ClusterPin } from '../../dispatch/cluster-pin.ts'
import { Dispatcher } from '../../dispatch/dispatcher.ts'
import { ElapsedClock } from '../../dispatch/elapsed-clock.ts'
import {
  resolveConnectOptions,
  type AdminConnectOptions,
  type ConnectOptions,
} from '../options/options.ts'
import { randomClientId, randomJitter } from '../../dispatch/random.ts'
import { itemsOf, type NonStringIterable } from '../../wire/iterables.ts'

/** Time that one node gets to accept a session, in milliseconds. */
const SESSION_TIMEOUT_MS = 3000
/** The number of nodes that a client's call of the Admin service may try. */
const ADMIN_ADDRESSES_MAX = 8

/**
 * Connects to a cluster, given the addresses (`host:port`) of some of its nodes. The other nodes
 * are discovered. Resolves when the first node has responded.
 * @throws `NO_QUORUM` if no node responds within `connectTimeoutMs`.
 * @throws `WRONG_CLUSTER` if only nodes of another cluster respond, or the addresses belong to
 *   different clusters.
 * @throws `UNAUTHENTICATED` if the password or certificate is rejected.
 * @throws `UNIMPLEMENTED` if the cluster is too old for this client. The message says how to
 *   upgrade it; `connectAdmin` still works.
 * @throws `INVALID_ARGUMENT` for a malformed address or option. An error about a `tls` file names
 *   the file.
 */
export async function connect(
  addresses: NonStringIterable<string>,
  options: ConnectOptions = {},
): Promise<Client> {
  const seeds = seedsOf(addresses)
  OPTIONS.connect.require(options)
  if (options.tls !== undefined) OPTIONS.tls.require(options.tls)
  const defaults = resolveConnectOptions(options)
  const { signal } = options
  signal?.throwIfAborted()
  const getCredentials = credentialsProvider(options.tls)
  const cluster = new ClusterPin(options.clusterId, realScheduler)
  const { connectTimeoutMs } = defaults
  const context = { cluster, signal }
  const login = await SessionToken.begin(seeds, options.tls, options, connectTimeoutMs, context)
  cluster.beginVote(seeds.length)
  const connections = new Map<string, SessionConnection>()
  const dispatcher = new Dispatcher({
    clock: realClock,
    elapsed: new ElapsedClock(realClock, () => uptime() * 1000),
    scheduler: realScheduler,
    random: randomJitter(),
    openSession: sessionDialer({
      scheduler: realScheduler,
      get credentials() {
        return getCredentials()
      },
      connectTimeoutMs: SESSION_TIMEOUT_MS,
      login,
      connections,
      cluster,
    }),
    seeds,
    cluster,
    actor: defaults.actor,
    user: userOf(options, getCredentials),
    clientId: randomClientId(),
  })
  dispatcher.onClose(() => {
    login?.close()
    cluster.close()
  })
  if (login !== undefined) {
    login.knownAddresses = () => [...dispatcher.openAddresses(), ...dispatcher.routes.addresses()]
  }
  try {
    await firstSession(dispatcher, cluster, seeds, connectTimeoutMs, signal)
    // The frame that opens a session has the routes.
    const tooOld = dispatcher.routes.versionError()
    if (tooOld !== undefined) throw tooOld
  } catch (error) {
    await dispatcher.close()
    if (!hasCode(error, 'NO_QUORUM')) throw error
    throw await diagnoseTlsError(error, seeds, options.tls)
  }
  const { user, password, token, tls } = options
  const shared = { connections, getCredentials, login }
  const admin = { user, password, token, tls, shared, clusterId: dispatcher.clusterId }
  return new Client(dispatcher, defaults, (timeoutMs) => {
    const known = [...dispatcher.openAddresses(), ...seeds, ...dispatcher.routes.addresses()]
    return new AdminClient([...new Set(known)].slice(0, ADMIN_ADDRESSES_MAX), {
      ...admin,
      timeoutMs,
    })
  })
}

/** Creates an admin client, which connects at its first call. */
export function connectAdmin(
  addresses: NonStringIterable<string>,
  options: AdminConnectOptions = {},
): Admin {
  const seeds = seedsOf(addresses)
  OPTIONS.connectAdmin.require(options)
  if (options.tls !== undefined) OPTIONS.tls.require(options.tls)
  checkLogin(options, options.tls)
  const { timeoutMs } = resolveConnectOptions(options)
  return new Admin(new AdminClient(seeds, { ...options, timeoutMs, discover: true }))
}

/** Each address once. Throws `INVALID_ARGUMENT` if there is none, or one is not valid. */
function seedsOf(given: Iterable<string>): string[] {
  const addresses = itemsOf('addresses', given)
  if (addresses.length === 0) throw invalid('addresses must have at least one host:port')
  for (const address of addresses as unknown[]) {
    const problem = addressProblem(String(address))
    if (problem !== undefined) {
      throw invalid(`"${String(address)}" is not a valid address: ${problem}`)
    }
  }
  return [...new Set(addresses)]
}

function firstSession(
  dispatcher: Dispatcher,
  cluster: ClusterPin,
  addresses: readonly string[],
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted()
    const stop = (): void => {
      timer.cancel()
      unsubscribe?.()
    }
    const fail = (error: Error): void => {
      stop()
      reject(error)
    }
    const timer = realScheduler.after(timeoutMs, () => {
      fail(dispatcher.clusterMismatch('any') ?? unreachable(dispatcher, addresses, timeoutMs))
    })
    const unsubscribe = signal && onAbort(signal, () => fail(signal.reason as Error))
    dispatcher.onForeign(() => {
      const mismatch = cluster.tie ?? dispatcher.clusterMismatch('all')
      if (mismatch !== undefined) fail(mismatch)
    })
    dispatcher.whenOpen(() => {
      stop()
      resolve()
    })
  })
}

function unreachable(
  dispatcher: Dispatcher,
  addresses: readonly string[],
  timeoutMs: number,
): RingKvError {
  const reasons = dispatcher.connectionFailures()
  return new RingKvError(
    'NO_QUORUM',
    `could not reach any of ${addresses.join(', ')} within ${timeoutMs} ms` +
      (reasons.length > 0 ? ` (${reasons.join('; ')})` : '') +
      '. Check that the cluster is running at these addresses',
  )
}
