/**
 * The benchmarks, by the question that they answer. Each is a program of that name in the folder of
 * its question, and its first comment has the details.
 */

/** The duration is an estimate, for the default options on a quiet machine with two cores. */
type Entry = readonly [minutes: number, summary: string]

interface Folder {
  readonly question: string
  readonly benchmarks: Readonly<Record<string, Entry>>
}

export const FOLDERS = {
  comparison: {
    question: 'How does RingKV compare with its peers?',
    benchmarks: {
      compare: [20, 'throughput and latency beside etcd and Redis, or beside another build'],
      disk: [
        10,
        'puts and gets beside etcd, with several times more data than memory and page cache',
      ],
      interfaces: [8, 'kvctl, Python, unary gRPC and HTTP beside etcd, or beside another build'],
      priority: [
        15,
        'latency of small puts beside scans, gets and uploads, and their rates, beside etcd',
      ],
      'round-trips': [
        5,
        'latency in network round trips beside etcd, over links with a long delay',
      ],
      scans: [5, 'first and repeated pages, counts and index queries beside etcd'],
      transfers: [
        5,
        'rate and CPU time of transfers beside etcd: across shards, in a tag, on one shard',
      ],
    },
  },
  scaling: {
    question: 'What do more nodes and shards gain, and what do they cost?',
    benchmarks: {
      capacity: [160, 'rates of puts and transfers on 3, 4, 6 and 12 nodes with equal CPU time'],
      participants: [
        2,
        'memory and elections during a transaction on 1,024 shards, also if its gateway dies',
      ],
      peers: [2, 'sockets and memory of a node for each of 999 idle peers, on the real transport'],
      placement: [1, 'cost and quality of planning for 1,000 nodes and 100,000 shards'],
      scale: [20, 'packets and outages of 1,000 real nodes that fail, return and grow, simulated'],
      'scale-check': [
        15,
        'whether puts and transfers gain from each size up to 193 nodes, simulated',
      ],
    },
  },
  overload: {
    question: 'Does an overloaded node keep serving, within its memory?',
    benchmarks: {
      admission: [
        4,
        'useful rate, memory and elections when unary gRPC or HTTP clients overload nodes',
      ],
      keys: [10, 'reads, CPU time and memory of a node with millions of small keys'],
      'large-values': [
        10,
        'memory and event loop stalls of every request on stored values of up to 1 MB',
      ],
      mixed: [3, 'memory and elections under large puts, scans, watches and slow readers at once'],
      overload: [3, 'useful throughput when several times the peak rate is offered'],
      soak: [50, 'whether memory and disk level off under a long, mixed load'],
      stall: [10, 'time until each workload of kvbench has recovered from a pause of all nodes'],
    },
  },
  operations: {
    question: 'What do failures and changes cost a cluster?',
    benchmarks: {
      failover: [4, 'the outage when a node is killed, paused or isolated'],
      grow: [4, 'latency and moved replicas while a cluster grows and shrinks'],
      'large-shard': [
        10,
        'memory and write latency while a large shard is moved, checked and split',
      ],
      rebalance: [4, 'latency before, during and after a fourth node joins under load'],
      retention: [4, 'disk space while history accumulates and is collected'],
    },
  },
  counts: {
    question: 'How much work does an operation take, on any machine?',
    benchmarks: {
      counts: [1, 'log entries, messages, log writes and allocated bytes per operation, simulated'],
      'idle-queries': [1, 'log entries for repeated queries of unchanged data, simulated'],
      'query-costs': [
        3,
        'rows and memory of queries beside expired, wide, deleted and changing data',
      ],
      queue: [2, 'rows that a work queue reads per job, behind a backlog and behind finished jobs'],
    },
  },
  publish: {
    question: 'Which figures does the manual give?',
    benchmarks: {
      publish: [35, 'the tables and plots of the performance page and the README'],
    },
  },
} as const satisfies Record<string, Folder>

type Folders = typeof FOLDERS
export type BenchmarkName = {
  [Name in keyof Folders]: keyof Folders[Name]['benchmarks']
}[keyof Folders]

export interface Benchmark {
  /** Relative to the root of the repository. */
  readonly program: string
  readonly question: string
  readonly minutes: number
  readonly summary: string
}

export const BENCHMARKS = Object.fromEntries(
  Object.entries<Folder>(FOLDERS).flatMap(([folder, { question, benchmarks }]) =>
    Object.entries(benchmarks).map(([name, [minutes, summary]]) => {
      return [name, { program: `bench/${folder}/${name}.ts`, question, minutes, summary }]
    }),
  ),
) as Readonly<Record<BenchmarkName, Benchmark>>
