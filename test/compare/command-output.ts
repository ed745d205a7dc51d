/**
 * The exit codes of the manual's kvctl commands, and the keys that they print with `-o json`. A
 * checkout's own kvctl runs them against its own simulated cluster. Each runs twice, so the second
 * run finds the work done or under way.
 */
import assert from 'node:assert/strict'
import { keepPace } from '../cluster/rig/keep-pace.ts'
import { importFrom, rigOf, type Cases, type Result } from './cases.ts'
import { withDescendants } from './command-parsing.ts'

/** Simulated time after each command, in which reports arrive and short tasks end. */
const SETTLE_MS = 3000
/** Simulated time after which a line that ends with `&` has found its work paused. */
const RESUME_AFTER_MS = 3000

const lines = (text: string): string[] => text.trim().split(/\s*[;\n]\s*/)

/** A line that ends with `&` starts while rebalancing is paused, which is then resumed. */
const SCENARIOS: Record<string, readonly string[]> = {
  keys: lines(`
    get a; put a one; get a; get a --stale 5s; put b 1 --int --ttl 30m; incr b 5; history a; why a
    put lamp {"stock":5} --document; patch lamp {"color":"red"}; scan; scan a; txn 'get a' 'put c 1'
    list append l x y; list prepend l w; list length l; list range l; list show l; list pop l
    list remove l x; del a; del --prefix b --all-partitions --yes; txn undecided; queue list
    queue jobs invoices; queue retry invoices --all`),
  definitions: lines(`
    keyspace create users --retention 7d; keyspace alter users --retention 1h; keyspace list
    keyspace show users; keyspace rename users people; keyspace drop people --yes
    collection define offers --prefix offer: --index byZip=string:/zip --wait
    put offer:1 {"zip":"10115"} --document; collection list; collection show offers; count offers
    query offers byZip --equals 10115; collection drop-index offers byZip; collection drop offers`),
  access: lines(`
    role add readers; role grant readers read --keyspace default; role list; role show readers
    user add ada --role readers; user list; user show ada; user revoke ada readers; user drop ada
    role drop readers; whoami; cert revoked; node invite --list`),
  cluster: lines(`
    status; doctor; hot; slow; cluster show; cluster finalize; placement show; config show
    config set valueBytes=2MiB --plan; config set valueBytes=2MiB; node list; node list --by-host
    node show 2; node safe-to-remove 4; node safe-to-remove 1 2; maintenance on --host h2 --for 1h
    maintenance list; maintenance off --host h2; shard list; shard show 1; shard check 1
    shard transfer-leader 1 --to 2; shard split 1 --plan; shard split 1; events`),
  rebalancing: lines(`
    rebalance --plan; rebalance --pause; rebalance --now; task list; task show 1
    rebalance --now --wait &; task wait 1; rebalance --plan; rebalance --now; rebalance --resume
    rebalance --apply 5ad8d0a3e6b0c1f2; task cancel 1`),
  'rebalancing at once': lines('rebalance --now --wait'),
  moves: lines(`
    shard move 1 --from 1 --to 4 --plan; rebalance --pause; shard move 1 --from 1 --to 4
    shard move 1 --from 1 --to 4 --wait &; cluster replicas 3 --wait --yes
    cluster replicas 5 --plan; cluster replicas 5 --yes; cluster replicas 5 --wait --yes`),
  drains: lines(`
    node drain 3 --for 30m; node undrain 3; node drain 3 --plan; rebalance --pause; node drain 3
    node drain 3 --wait &; node undrain 3; node drain --host h2 --plan; node drain --host h2 --wait
    node undrain --host h2; node remove 1 --lost`),
  removals: lines(`
    node remove 3 --plan; rebalance --pause; node remove 3; node remove 3 --wait &
    node replace 2 --with 127.0.0.1:7409 --plan; node replace 2 --with 127.0.0.1:7409; task cancel 2
    node remove --host h2 --wait`),
}

/** The path of every key in a JSON value. The elements of an array share theirs. */
function keysOf(value: unknown, path = ''): string[] {
  if (Array.isArray(value)) return value.flatMap((element) => keysOf(element, `${path}[]`))
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, it]) => [
    `${path}.${key}`,
    ...keysOf(it, `${path}.${key}`),
  ])
}

/** The output is one JSON value, or one for each line. */
function printedKeys(printed: string): string {
  if (/^[^{[\d]/.test(printed)) return 'text instead of JSON'
  const values = printed.split(/\n(?=[{[])/).filter((text) => text.trim() !== '')
  return [...new Set(values.flatMap((text) => keysOf(JSON.parse(text))))].sort().join('\n')
}

/** Three nodes with a job in a queue, and two empty nodes beside them. */
async function plainCluster(root: string) {
  const { RigCluster, RigSdk } = await rigOf(root)
  const { RigAdmin } = await importFrom(root, 'test/cluster/rig/rig-admin.ts')
  const { WorkQueue } = await importFrom(root, 'src/client/index.ts')
  const labels = (id: number): string => `host=h${id}`
  const cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 4 }, labels })
  const admin = new RigAdmin(cluster)
  await cluster.waitFor(admin.call('ChangeSettings', { settings: [{ name: 'balance', value: 0 }] }))
  for (const id of [4, 5]) {
    const [address, seeds] = [`127.0.0.1:${7400 + id}`, [cluster.node(1).address]]
    await cluster.waitFor(cluster.addJoiningNode(address, seeds, { labels: labels(id) }).start())
  }
  const kv = await new RigSdk(cluster).connect('ada')
  await keepPace(cluster, new WorkQueue(kv, 'invoices').enqueue({ order: 17 }))
  return { cluster, admin, kv }
}

/** One node, at which a user with the role `root` has logged in. */
async function secureCluster(root: string) {
  const { RigCluster } = await rigOf(root)
  const { RigAdmin } = await importFrom(root, 'test/cluster/rig/rig-admin.ts')
  const { addUser, login } = await importFrom(root, 'src/server/services/admin/users.ts')
  const { wire } = await importFrom(root, 'src/net/wire/protobuf.ts')
  const settings = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key', initialShards: 1 }
  const cluster = await RigCluster.started({ nodes: 1, settings })
  const { node } = cluster.node(1)
  await cluster.time.until(() => node.cluster.view.access !== undefined, 'the first user')
  const [user, password] = ['operator', 'correct horse']
  const request = new wire.AddUserRequest({ name: user, roles: ['root'], password })
  await keepPace(cluster, addUser(node, request))
  const { token } = await keepPace<{ token: string }>(
    cluster,
    login(node, new wire.LoginRequest({ user, password })),
  )
  return { cluster, admin: new RigAdmin(cluster, cluster.node(1), token), kv: undefined }
}

/** Returns a function that runs the checkout's kvctl against a new cluster. */
async function kvctlOf(
  root: string,
  isSecure: boolean,
): Promise<(line: string) => Promise<Result>> {
  const { buildProgram } = await importFrom(root, 'src/cli/kvctl/program.ts')
  const { CliSession } = await importFrom(root, 'src/cli/kvctl/common/session.ts')
  const { exitCodeOf, EXIT_USAGE } = await importFrom(root, 'src/base/exit.ts')
  const { cluster, admin, kv } = await (isSecure ? secureCluster(root) : plainCluster(root))
  // A command that builds its own client from `adminOptions` would dial a real address.
  Object.defineProperties(CliSession.prototype, {
    admin: { value: () => admin },
    kv: { value: () => Promise.resolve(kv) },
    adminOptions: { get: () => assert.fail('this command needs a real cluster') },
  })

  return async (line) => {
    await cluster.time.pass(SETTLE_MS)
    let printed = ''
    const write = (text: unknown) => Boolean((printed += String(text)))
    const environment = { variables: {}, write, ask: () => Promise.resolve(undefined) }
    const given = line.replace(/ &$/, '').match(/'.*?'|\S+/g)!
    const words = [...given.map((word) => word.replaceAll("'", '')), '-o', 'json']
    const program = await buildProgram(environment, '', words)
    for (const command of withDescendants(program)) command.exitOverride()
    const running = program.parseAsync(words, { from: 'user' }).then(
      () => 0,
      (error: Error) => (error.name === 'CommanderError' ? EXIT_USAGE : exitCodeOf(error)),
    )
    if (line.endsWith('&')) {
      await cluster.time.pass(RESUME_AFTER_MS)
      const settings = [{ name: 'rebalancePaused', value: 0 }]
      await cluster.waitFor(admin.call('ChangeSettings', { settings }))
    }
    const code = await keepPace<number>(cluster, running)
    return { outcome: `kvctl ${line} exits with ${code}`, stored: printedKeys(printed) }
  }
}

export async function* output(root: string): Cases {
  for (const [scenario, commands] of Object.entries(SCENARIOS)) {
    const kvctl = await kvctlOf(root, scenario === 'access')
    for (const [at, line] of commands.entries()) {
      for (const run of ['first', 'second'])
        yield [`${scenario}, command ${at + 1}, ${run} run`, [await kvctl(line)]]
    }
  }
}
