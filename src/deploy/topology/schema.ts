/**
 * The schema of a topology file, with defaults and bounds. Names end up in shell scripts, systemd
 * units and file names on the hosts, so only safe characters are accepted. Cross-field constraints
 * are checked in relations.ts. The descriptions appear in the configuration reference.
 */
import { isIP, isIPv6 } from 'node:net'
import { z } from 'zod'
import { REPLICATION_FACTOR_MAX } from '../../base/replication-factor.ts'
import { configSchema } from '../../config/config.ts'
import { numeric, oneOf } from '../../config/value-schemas.ts'
import { backupSchema } from './backup-schema.ts'

/** Settings of `kvd` that are derived from the rest of the file and cannot be set directly. */
const DERIVED: ReadonlySet<string> = new Set([
  ...['nodeId', 'clusterId', 'members', 'join', 'listen', 'advertise', 'http', 'api', 'data'],
  ...[
    'labels',
    'capacity',
    'replicas',
    'initialShards',
    'logFile',
    'insecure',
    'tlsCa',
    'tlsCert',
    'tlsKey',
  ],
])

/** The most nodes that are derived for one host. */
export const AUTOMATIC_NODES_MAX = 64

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

export const directory = text(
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
    error: 'is set automatically to the address of the host; remove it here',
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
    api: port
      .optional()
      .describe('The port of the HTTP API. If not set, it follows from `cluster.ports.api`.'),
    capacity: capacity.optional().describe('Overrides the capacity of the host for this node.'),
    cores: cores.optional().describe('Overrides the cores of the host for this node.'),
    settings: checkedSettings
      .default({})
      .describe('Overrides individual settings of the host for this node.'),
  },
  'expected a node, such as {data: /var/lib/ringkv/1}',
)

/** Without a zone, as in `fe80::1%eth0`, which has a meaning on one host only. */
const isPlainIp = (input: string): boolean => isIP(input) !== 0 && !input.includes('%')

const HOST_WANTED = 'expected a host name or an IP address, without brackets or a port'
const hostName = z
  .string(HOST_WANTED)
  .refine(
    (input) =>
      /^[A-Za-z\d]([\w.-]*[A-Za-z\d])?$/.test(input) || (isPlainIp(input) && /[^0:]/.test(input)),
    HOST_WANTED,
  )

const LISTEN_WANTED = 'expected an IP address without a port, such as 0.0.0.0 or "::"'
const listen = z.string(LISTEN_WANTED).refine(isPlainIp, LISTEN_WANTED)

const SSH_WANTED = 'expected an SSH destination: NAME or USER@NAME'
const sshDestination = z.string(SSH_WANTED).refine((input) => {
  const host = input.replace(/^\w[\w.@-]*@/, '')
  return /^\w[\w.@-]*$/.test(input) || (isIPv6(host) && isPlainIp(host))
}, SSH_WANTED)

const nodes = z.union(
  [
    z.array(nodeSchema).min(1, 'has no nodes; remove the host'),
    z.literal('auto'),
    whole(1, AUTOMATIC_NODES_MAX),
  ],
  `expected auto, a number from 1 to ${AUTOMATIC_NODES_MAX}, or a list of nodes`,
)

const hostSchema = z
  .strictObject(
    {
      address: hostName.describe(
        'The host name, IPv4 or IPv6 address at which clients and other nodes reach the host. ' +
          'Its nodes advertise it, and its certificate contains it.',
      ),
      listen: listen
        .optional()
        .describe(
          'The IP address on which the nodes listen, such as `0.0.0.0` behind NAT. If not set, ' +
            'the address, or all interfaces if the host resolves that name to loopback or not at all.',
        ),
      names: z
        .array(hostName, 'expected a list of host names')
        .default([])
        .describe('Additional names by which clients reach the host, for its certificate.'),
      ssh: sshDestination
        .optional()
        .describe('The SSH destination, `NAME` or `USER@NAME`. If not set, the address.'),
      labels: labels
        .default({})
        .describe('Failure domains, such as `{ zone: a }`. The `host` label is set automatically.'),
      capacity: capacity.optional().describe('Overrides `defaults.capacity` for its nodes.'),
      cores: cores.optional().describe('Overrides `defaults.cores` for its nodes.'),
      settings: checkedSettings
        .default({})
        .describe('Overrides individual `defaults.settings` for its nodes.'),
      disks: z
        .array(directory, 'expected a list of directories, such as [/mnt/disk1, /mnt/disk2]')
        .min(1, 'expected at least one directory')
        .optional()
        .describe(
          'An existing directory on each data disk, usually its mount point. Required if `nodes` ' +
            'is `auto` or a number.',
        ),
      nodes: nodes.describe(
        'The nodes of the host, each a separate `kvd` process: a list, or `auto` or a number up ' +
          `to ${AUTOMATIC_NODES_MAX} to [derive them](../operations/sizing.md#nodes-per-host) from the hardware.`,
      ),
    },
    'expected a host with its address and nodes',
  )
  .superRefine((host, context) => {
    if (Array.isArray(host.nodes) === (host.disks === undefined)) return
    const message =
      host.disks === undefined
        ? 'expected the directories of the data disks, such as [/mnt/disk1]'
        : 'has no effect on a list of nodes; remove it, or set "nodes: auto"'
    context.addIssue({ code: 'custom', path: ['disks'], message })
  })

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
    replicas: whole(1, REPLICATION_FACTOR_MAX)
      .default(3)
      .describe(
        `The replication factor, 1 to ${REPLICATION_FACTOR_MAX}. On a running cluster, change it with \`kvctl\` and then here.`,
      ),
    shards: whole(1, 65_536)
      .optional()
      .describe(
        'The initial number of shards, 1 to 65536. If not set, the fewest that spread evenly.',
      ),
    security: oneOf(['secure', 'insecure'])
      .default('secure')
      .describe('`secure` uses mTLS. `insecure` uses plaintext, on loopback addresses only.'),
    ports: z
      .strictObject({
        grpc: port.default(7400).describe('The gRPC port of the first node of each host.'),
        http: port.default(7500).describe('The HTTP port of the first node of each host.'),
        api: port
          .optional()
          .describe(
            "Turns on the HTTP API, on the same address as gRPC. A node's port is as far from this one as its gRPC port is from `grpc`.",
          ),
      })
      .default({ grpc: 7400, http: 7500 }),
    httpOn: oneOf(['loopback', 'address'])
      .default('loopback')
      .describe(
        'Where nodes serve metrics and health checks, in plaintext: on `loopback`, or on the ' +
          'same `address` as gRPC.',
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
          .describe(
            'The CPUs that a node may use, such as `0-3` or `0,2`. If not set, all. Derived nodes divide them among themselves.',
          ),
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
    backup: backupSchema.optional(),
  },
  'expected a mapping with cluster and hosts',
)

export type TopologyFile = z.output<typeof topologySchema>
export type ClusterPlan = TopologyFile['cluster']
