/**
 * The schema of a topology file, with defaults and bounds. Names end up in shell scripts, systemd
 * units and file names on the hosts, so only safe characters are accepted. Cross-field constraints
 * are checked in relations.ts. The descriptions appear in the configuration reference.
 */
import { z } from 'zod'
import { configSchema } from '../../config/config.ts'
import { numeric, oneOf } from '../../config/value-schemas.ts'

/** Settings of `kvd` that are derived from the rest of the file and cannot be set directly. */
const DERIVED: ReadonlySet<string> = new Set([
  ...['nodeId', 'clusterId', 'members', 'join', 'listen', 'advertise', 'http', 'data', 'labels'],
  ...['capacity', 'replicas', 'initialShards', 'logFile', 'insecure', 'tlsCa', 'tlsCert', 'tlsKey'],
])

const KVD_SETTINGS = configSchema.def.in.def.shape

/** The names of the `kvd` settings that a topology file may set. */
export const FREE_SETTINGS = Object.keys(KVD_SETTINGS).filter((key) => !DERIVED.has(key))

const text = (pattern: RegExp, wanted: string) =>
  z.string(`expected ${wanted}`).regex(pattern, `expected ${wanted}`)

const whole = (least: number, most: number) => {
  const wanted = `expected a whole number from ${least} to ${most}`
  return numeric(wanted).pipe(z.int(wanted).min(least, wanted).max(most, wanted))
}

const port = whole(1, 65_535)

const directory = text(
  /^(\/[\w.-]+)+$/,
  'an absolute path of letters, digits, ".", "-" and "_", without a "/" at its end',
).refine((path) => !/\/\.\.?(\/|$)/.test(path), 'must not contain "." or ".." as a part')

const capacity = numeric('expected a number from 0.001 to 1000').pipe(
  z.number().min(0.001, 'expected at least 0.001').max(1000, 'expected at most 1000'),
)

/** In the format of systemd's `CPUAffinity`. YAML parses a single core as a number. */
const cores = z.preprocess(
  (input) => (typeof input === 'number' ? String(input) : input),
  text(/^\d+(-\d+)?(,\d+(-\d+)?)*$/, 'CPU numbers, such as 0-3 or 0,2'),
)

/** Settings of `kvd`, validated individually. `kvd --check` validates their combination. */
const settings = z.record(z.string(), z.unknown(), 'expected a mapping of settings of kvd')
const checkedSettings = settings.superRefine((given, context) => {
  for (const [key, value] of Object.entries(given)) {
    if (DERIVED.has(key)) {
      const message = 'is derived from the rest of this file; remove it here'
      context.addIssue({ code: 'custom', path: [key], message })
    } else if (!Object.hasOwn(KVD_SETTINGS, key)) {
      context.addIssue({ code: 'unrecognized_keys', keys: [key], input: given })
    } else {
      const { error } = KVD_SETTINGS[key as keyof typeof KVD_SETTINGS].safeParse(value)
      for (const { path, message } of error?.issues ?? []) {
        context.addIssue({ code: 'custom', path: [key, ...path], message })
      }
    }
  }
})

const labels = z
  .record(
    text(/^[\w.-]+$/, 'letters, digits, ".", "-" and "_"'),
    text(/^[\w.-]+$/, 'text of letters, digits, ".", "-" and "_"; put numbers in quotation marks'),
    'expected a mapping, such as {zone: a, rack: "7"}',
  )
  .refine((given) => given['host'] === undefined, {
    path: ['host'],
    message: 'is set automatically to the address of the host; remove it here',
  })

const nodeSchema = z.strictObject(
  {
    data: directory.describe("The node's data directory, as an absolute path."),
    port: port
      .optional()
      .describe(
        "The gRPC port. If not set, `cluster.ports.grpc` plus the node's index on its host.",
      ),
    http: port
      .optional()
      .describe(
        "The HTTP port. If not set, `cluster.ports.http` plus the node's index on its host.",
      ),
    capacity: capacity.optional().describe('Overrides `defaults.capacity` for this node.'),
    cores: cores.optional().describe('Overrides `defaults.cores` for this node.'),
    settings: checkedSettings
      .default({})
      .describe('Overrides individual `defaults.settings` for this node.'),
  },
  'expected a node, such as {data: /var/lib/ringkv/1}',
)

const hostName = text(/^[A-Za-z\d]([\w.-]*[A-Za-z\d])?$/, 'a host name or an IPv4 address')

const hostSchema = z.strictObject(
  {
    address: hostName.describe(
      'The host name or IPv4 address at which clients and other nodes reach the host.',
    ),
    names: z
      .array(hostName, 'expected a list of host names')
      .default([])
      .describe('Additional names by which clients reach the host, for its certificate.'),
    ssh: text(/^[A-Za-z\d_][\w.@-]*$/, 'an SSH destination: NAME or USER@NAME')
      .optional()
      .describe('The SSH destination, `NAME` or `USER@NAME`. If not set, the address.'),
    labels: labels
      .default({})
      .describe('Failure domains, such as `{ zone: a }`. The `host` label is set automatically.'),
    nodes: z
      .array(nodeSchema, 'expected a list of nodes')
      .min(1, 'has no nodes; remove the host')
      .describe('The nodes of the host, at least one. Each is a separate `kvd` process.'),
  },
  'expected a host with its address and nodes',
)

const version = text(/^\d+\.\d+\.\d+(-[\w.]+)?$/, 'a version, such as 0.2.0')

export function isVersion(input: string): boolean {
  return version.safeParse(input).success
}

const clusterSchema = z.strictObject(
  {
    name: text(/^[a-z\d][a-z\d-]{0,62}$/, 'at most 63 lowercase letters, digits and "-"').describe(
      "The cluster's name: at most 63 lowercase letters, digits and hyphens. Nodes of " +
        'clusters with different names reject each other.',
    ),
    version: version.describe('The RingKV release to run. `ringkv-deploy upgrade` changes it.'),
    replicas: whole(1, 7)
      .default(3)
      .describe('The replication factor, 1 to 7. It cannot be changed after the first deployment.'),
    shards: whole(1, 65_536)
      .optional()
      .describe('The initial number of shards, 1 to 65536. If not set, 4 per node.'),
    security: oneOf(['secure', 'insecure'])
      .default('secure')
      .describe('`secure` uses mTLS. `insecure` uses plaintext, on loopback addresses only.'),
    ports: z
      .strictObject({
        grpc: port.default(7400).describe('The gRPC port of the first node of each host.'),
        http: port.default(7500).describe('The HTTP port of the first node of each host.'),
      })
      .default({ grpc: 7400, http: 7500 }),
    httpOn: oneOf(['loopback', 'address'])
      .default('loopback')
      .describe(
        'Where nodes serve metrics and health checks, in plaintext: on `loopback`, or on the ' +
          "host's `address`.",
      ),
    user: text(/^[a-z_][a-z\d_-]{0,30}$/, 'the name of a system user')
      .default('ringkv')
      .describe('The system user that runs the nodes. It is created if it does not exist.'),
  },
  'expected a mapping with name and version',
)

export const topologySchema = z.strictObject(
  {
    cluster: clusterSchema,
    defaults: z
      .strictObject({
        capacity: capacity
          .default(1)
          .describe("A node's share of replicas relative to other nodes, 0.001 to 1000."),
        cores: cores
          .optional()
          .describe('The CPUs that a node may use, such as `0-3` or `0,2`. If not set, all.'),
        settings: checkedSettings
          .default({})
          .describe(
            'Node settings for all nodes, such as `{ memory: 512MiB }`. Settings that are derived ' +
              'from this file, such as `listen` and `data`, are rejected.',
          ),
      })
      .default({ capacity: 1, settings: {} }),
    hosts: z
      .array(hostSchema, 'expected a list of hosts')
      .min(1, 'at least one host is required')
      .describe('The hosts of the cluster, at least one.'),
  },
  'expected a mapping with cluster and hosts',
)

export type TopologyFile = z.output<typeof topologySchema>
export type ClusterPlan = TopologyFile['cluster']
