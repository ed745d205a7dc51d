/** kvbench's flags and help, without side effects: nothing runs here. */
import { Argument, Command, Option } from 'commander'
import { WORKLOADS } from './plan.ts'

const HELP = `
Workloads:
  put     overwrite keys                 get     linearizable reads (keys are put first)
  mixed   reads and puts                 incr    increments (--hot: all of one key)
  txn     one shard: 2 reads, 2 writes   txn2    two shards: 2 writes
  scan    100 keys of a partition
  merge   integers put on top of an old version of one key, each merged with all that came since
  ycsb-a … ycsb-f  the core workloads of YCSB: half updates, few updates, reads only, reads of what
          is new, short scans, reads and changes; keys are zipfian. A scan ends with its partition of about 100 keys

Closed loop (--in-flight) measures throughput; open loop (--rate) measures latency at a given load, from the moment
each operation was due (no coordinated omission). Exit code 1 if any operation failed. TOO_SLOW counts those that
were due and not begun, as 200 000 were due or under way.

An operation that ends after the measured time counts in the latencies, but not in the rate. Retries are transactions
that lost against another one; a request that is sent again after a failover is none. All keys begin with "bench:",
and stay: to be rid of them later, give them a --keyspace of their own.

Examples:
  kvbench put --in-flight 256 --duration 30s
  kvbench get --rate 5000 --out results/get-5000
  kvbench incr --hot
  kvbench ycsb-a --workers 2 -o json
  kvbench put --value-bytes 1MiB --in-flight 16     many more at once are answered OVERLOADED
  kvbench get --keys 1000000 --value-bytes 1KiB     more data than a node has memory`

export function buildProgram(): Command {
  return new Command('kvbench')
    .description('Puts load on a RingKV cluster and says how fast it answers.')
    .addArgument(new Argument('<workload>').choices(WORKLOADS))
    .option('--endpoints <addresses>', 'nodes to connect to, HOST:PORT,… (default: as kvctl)')
    .option('--tls-ca <file>', 'CA of a secure cluster (default: as kvctl)')
    .option('--tls-cert <file>', 'your certificate for it (default: as kvctl)')
    .option('--tls-key <file>', 'the key of your certificate (default: as kvctl)')
    .option('--keyspace <name>', 'keyspace of the keys', '')
    .option('--in-flight <count>', 'operations under way at all times', '256')
    .addOption(
      new Option('--rate <per-second>', 'start so many operations a second instead')
        .default('0')
        .conflicts('inFlight'),
    )
    .option('--duration <time>', 'measured time', '10s')
    .option('--warm-up <time>', 'time before measuring', '2s')
    .option(
      '--value-bytes <bytes>',
      'size of values, e.g. 64KiB; 1MiB, less 4 bytes for type and length, is the largest by default',
      '256',
    )
    .option('--keys <count>', 'different keys', '10000')
    .option('--zipf <exponent>', 'zipfian keys, e.g. 0.99 (0 = uniform; in YCSB 0.99)', '0')
    .option('--read-fraction <share>', 'share of reads in mixed', '0.5')
    .option('--hot', 'put, get, incr: one key only')
    .option('--connections <count>', 'clients in each worker', '1')
    .option('--workers <count>', 'processes that make the load', '1')
    .option('--timeout <time>', 'longest an operation may take', '10s')
    .option('--seed <number>', 'for the choice of keys', '1')
    .option('--no-fill', 'do not put the keys before reading them')
    .addOption(new Option('-o, --output <format>').choices(['table', 'json']).default('table'))
    .option('--out <path>', 'write PATH.hgrm and PATH.json')
    .addHelpText('after', HELP)
    .exitOverride()
}
