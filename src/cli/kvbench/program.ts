/** Defines kvbench's flags and help. Has no side effects. */
import { Argument, Option } from 'commander'
import { usageError } from '../../base/exit.ts'
import { VERSION } from '../../base/version.ts'
import { CliCommand } from '../common/command.ts'
import type { Flags, OutputFlags } from './flags.ts'
import { SDK_WORKLOADS, WORKLOADS, type Workload } from './plan.ts'
import { LIST_LENGTH_DEFAULT, WORK_MS_DEFAULT } from './sdk-workloads.ts'

const HELP = `
Workloads:
  put     overwrite keys
  get     linearizable reads (the keys are loaded first)
  mixed   reads and writes
  incr    increments (of a single key with --hot)
  txn     single-shard transactions with 2 reads and 2 writes
  txn2    two-shard transactions with 2 writes
  scan    scans of the 100 keys of a partition
  merge   puts of a counter based on an old version of one key, merged with all later versions
  ycsb-a … ycsb-f
          the YCSB core workloads with Zipfian keys: update-heavy, read-mostly, read-only,
          read-latest, short scans, read-modify-write. A scan stops at the end of its partition
          (about 100 keys)

Workloads for contention, lists and queues:
  rmw            interactive transactions that read and write one key
  transfer       interactive transfers between two of --keys accounts
  transfer-once  the same as one-shot transactions of two increments
  sale           transactions that put one of --keys orders, and all increment one total
  slow-txn       transactions that read a key, work and write it, beside its increments every 30 ms
  append         appends to one list per client, which is reset when it has grown by a tenth (at
                 least 50 elements)
  queue          an append and a pop on one list per client, counted as one operation
  scan-deleted   scans with limit 1 behind --keys deleted keys

Workloads for JSON documents of --value-bytes:
  document  a put and a get of one of --keys documents, counted as one operation
  patch     patches of one field of a single document
  query     queries for 20 documents by an index, and puts that change an indexed field. Loading
            the documents defines the collection "kvbench"

A closed loop (--in-flight) measures throughput. An open loop (--rate) measures latency at a given
load, from the scheduled start of each operation (no coordinated omission). TOO_SLOW counts
operations that were skipped because 200,000 were already overdue or in flight. The exit code is 1
if any operation failed.

--max-p99 searches for the highest rate within that limit, to 5%. Each step is an open loop of
--duration, from --rate (default: 500) on. It fails if its p99 is above the limit, an operation
fails, or the backlog grows. A run three times as long confirms the result, and is the one that
--out saves. The exit code is 1 if no rate is confirmed. An error that no lower rate avoids, such as
VALUE_TOO_LARGE, ends the search. Like any saturating load, a search can make a cluster split
shards, which is permanent; "kvctl config set loadSplitReplicas=0" prevents that.

"generator" shows how busy the busiest worker was, and how late operations were sent (in a closed
loop, how late they could have been). A warning says if the generator was the limit. "with failed"
counts each failed operation as at least --timeout; the other latencies omit them. Ctrl-C or SIGTERM
ends the run, waits for the operations in flight, and reports the results so far.

"range" shows how much a run varied. Its seconds are divided into up to five consecutive parts, and
the range spans the figures of the parts and of the whole. Separate runs can differ by more.

An operation that completes after the measured time counts toward latency but not throughput.
"retries" counts transactions retried after a conflict, not requests resent after a failover.
"attempts" is the mean per commit, without the warm-up and without retries inside a node.

Keys start with "{bench:" in scan, in ycsb-e and with --partitioned, and otherwise with "bench:".
Neither they nor the collection of query are deleted; use a separate --keyspace to remove them
easily.

The summary lists the rebalances, drains, repairs and splits of the run, and the nodes that joined
or went down, with the latency of the operations that were due before, during and after them. That
needs the permission "observe".

On a terminal, standard error shows the rate, latencies and errors of each second.
--out writes these files, none of which includes the warm-up:
  PATH.html  a self-contained report with the timeline and the percentile plot
  PATH.json  the parameters, the cluster's version and size, and the summary, as in -o json
  PATH.hgrm  the percentile distribution in milliseconds, for HdrHistogram's plotters;
             PATH.reads.hgrm and PATH.writes.hgrm have the reads and the writes apart,
             and PATH.with-failed.hgrm includes failed operations
  PATH.hlog  an HdrHistogram interval log in nanoseconds, which grows by a line per second
  PATH.run   all histograms of the run, for the commands sum and compare

Examples:
  kvbench put --in-flight 256 --duration 30s
  kvbench get --rate 5000 --out results/get-5000
  kvbench put --max-p99 20ms --out results/capacity
  kvbench incr --hot
  kvbench transfer --keys 10 --in-flight 64 --lock
  kvbench append --list-length 10000 --value-bytes 16 --in-flight 1
  kvbench ycsb-a --workers 2 -o json
  kvbench put --value-bytes 1MiB --in-flight 16     much higher concurrency returns OVERLOADED
  kvbench get --keys 1000000 --value-bytes 1KiB     more data than fits in a node's memory`

const SUM_HELP = `
The runs need the same cluster, workload, data and duration, and must have started within a second
of each other: give each generator the same --start-at and its own --part. Their histograms are
merged, and --out writes the same files as for a single run.`

const COMPARE_HELP = `
Ratios are relative to the first run, and latencies include failed operations. The parameters that
differ are listed. A ratio is marked with ~ if the ranges of the two runs overlap, so that the
difference may be noise. --out writes PATH.html and PATH.json.`

export interface Actions {
  /** @param given the flags that are on the command line, such as `--keys` */
  run(workload: Workload, flags: Flags, given: readonly string[]): Promise<void>
  sum(paths: string[], flags: OutputFlags): Promise<void>
  compare(paths: string[], flags: OutputFlags): Promise<void>
}

function outputOption(): Option {
  return new Option('-o, --output <format>', 'output format')
    .choices(['table', 'json'])
    .default('table')
}

/** Without `actions`, the program only parses. */
export function buildProgram(actions?: Actions): CliCommand {
  const program = runCommand()
  const given = (): string[] =>
    program.options
      .filter((option) => program.getOptionValueSource(option.attributeName()) === 'cli')
      .map((option) => option.long!)
  program.action((workload: Workload, flags: Flags) => actions?.run(workload, flags, given()))
  for (const [name, description, help] of [
    ['sum', 'add up the saved runs of several load hosts', SUM_HELP],
    ['compare', 'show saved runs side by side, with their ratios', COMPARE_HELP],
  ] as const) {
    program
      .command(name)
      .description(description)
      .argument('<runs...>', 'the PATH.run files of --out, with or without the extension')
      .addOption(outputOption())
      .option('--out <path>', 'write the report to files that start with PATH')
      .epilog(help)
      .action((paths: string[], flags: OutputFlags) => {
        const [stray] = given()
        if (stray && actions) throw usageError(`${stray} cannot precede ${name}`)
        return actions?.[name](paths, flags)
      })
  }
  return program
}

function runCommand(): CliCommand {
  return new CliCommand('kvbench')
    .usage('[options] <workload>')
    .enablePositionalOptions()
    .description('Generates load on a RingKV cluster and reports throughput and latency.')
    .version(VERSION, '-V, --version')
    .addArgument(
      new Argument('<workload>', 'workload to run').choices([...WORKLOADS, ...SDK_WORKLOADS]),
    )
    .option(
      '--endpoints <addresses>',
      'nodes to connect to, as HOST:PORT,… (default: same as kvctl)',
    )
    .option('--tls-ca <file>', 'CA certificate of a secure cluster (default: same as kvctl)')
    .option('--tls-cert <file>', 'client certificate (default: same as kvctl)')
    .option('--tls-key <file>', 'private key of the client certificate (default: same as kvctl)')
    .option('--keyspace <name>', 'keyspace to use', '')
    .option('--in-flight <count>', 'number of concurrent operations (closed loop)', '256')
    .addOption(
      new Option('--rate <per-second>', 'operations to start per second (open loop)')
        .default('0')
        .conflicts('inFlight'),
    )
    .addOption(
      new Option('--max-p99 <time>', 'search for the highest rate with at most this p99').conflicts(
        ['inFlight', 'startAt'],
      ),
    )
    .option('--start-at <time>', 'start the warm-up at this time, e.g. 2027-01-31T12:00:00Z')
    .option(
      '--part <i/n>',
      'load and use only this part of --keys, e.g. 2/3 on the second of three hosts',
    )
    .option('--duration <time>', 'duration of the measurement', '10s')
    .option(
      '--warm-up <time>',
      'duration of the warm-up before the measurement; at least --max-p99',
      '2s',
    )
    .option(
      '--value-bytes <bytes>',
      'value size, e.g. 64KiB; 1MiB means the default limit, less 4 bytes for type and length',
      '256',
    )
    .option('--keys <count>', 'number of distinct keys', '10000')
    .option(
      '--zipf <exponent>',
      'Zipfian exponent of the key distribution (0 = uniform, or 0.99 in YCSB workloads)',
      '0',
    )
    .option('--read-fraction <share>', 'fraction of reads in the workloads mixed and query', '0.5')
    .option('--hot', 'use a single key (put, get and incr only)')
    .option(
      '--partitioned',
      'use the keys of scan and ycsb-e, so that one load serves put, get, mixed, txn2 and all of YCSB',
    )
    .option(
      '--lock',
      'reserve the keys before the first attempt (rmw, transfers and slow-txn only)',
    )
    .option(
      '--list-length <count>',
      `initial number of elements (append and queue only; default: ${LIST_LENGTH_DEFAULT})`,
    )
    .option('--work <time>', `time that slow-txn works (default: ${WORK_MS_DEFAULT}ms)`)
    .option('--connections <count>', 'number of clients per worker', '1')
    .option(
      '--workers <count>',
      'number of processes that load the keys and generate the load',
      '1',
    )
    .option('--timeout <time>', 'timeout of each operation', '10s')
    .option('--seed <number>', 'random seed for key selection', '1')
    .option('--no-fill', 'do not load the keys before reading them')
    .addOption(outputOption())
    .option('--out <path>', 'write the results to PATH.html and other files that start with PATH')
    .option('--progress', 'print a line per second even if standard error is not a terminal')
    .epilog(HELP)
    .exitOverride()
}
