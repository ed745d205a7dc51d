/** The exit codes of the four programs, for the command-line reference. */
import { FATAL_EXIT_CODES, type FatalKind } from '../../src/base/errors.ts'
import {
  EXIT_CONFLICT,
  EXIT_FAILED,
  EXIT_INTERRUPTED,
  EXIT_NOT_FOUND,
  EXIT_OK,
  EXIT_UNAVAILABLE,
  EXIT_UNHEALTHY,
  EXIT_USAGE,
} from '../../src/base/exit.ts'
import { code, table } from './markdown.ts'

const CLIENT_CODES: readonly (readonly [number, string])[] = [
  [EXIT_OK, 'Success.'],
  [EXIT_FAILED, 'A failure that has no other code. For `kvbench`, also any failed operation.'],
  [EXIT_USAGE, 'Usage error: an invalid command, option or value.'],
  [EXIT_NOT_FOUND, 'The key, keyspace, host or other object does not exist.'],
  [
    EXIT_CONFLICT,
    'A write conflict, or the object already exists. For `ringkv-deploy`, the state of the hosts ' +
      'prevents the change, or another administrator holds the deployment lock.',
  ],
  [EXIT_UNAVAILABLE, 'No node responded or could serve the request. A later retry may succeed.'],
  [
    EXIT_UNHEALTHY,
    'The cluster is degraded (`status`, `doctor`), a host failed `ringkv-deploy check`, or a ' +
      'rolling operation stopped.',
  ],
  [EXIT_INTERRUPTED, 'Interrupted with Ctrl-C.'],
]

const FATAL_MEANINGS: Readonly<Record<FatalKind, string>> = {
  'bad-configuration': 'A flag or setting is invalid.',
  'data-directory-unusable': 'The data directory is inaccessible, or part of its data is missing.',
  'data-directory-locked': 'Another process is using the data directory.',
  'data-directory-foreign': 'The data directory and the node id or cluster do not match.',
  'log-corrupt': 'The write-ahead log is corrupt.',
  'log-write-failed': 'A write or sync of the write-ahead log failed.',
  'engine-failed': 'The storage engine failed.',
  'address-in-use': 'The node cannot listen on its address.',
  'format-unsupported': 'This release cannot read the format of the data directory.',
  'cluster-foreign': 'The other nodes belong to a different cluster.',
  'node-removed': 'The node has been removed from the cluster.',
  'data-directory-copied': "The data directory is a copy, or an outdated state, of a node's data.",
  'version-refused': 'This release is incompatible with the cluster version.',
  'system-unsupported': 'Node.js or the storage engine cannot run on this system.',
}

export const EXIT_CODE_TABLES: readonly string[] = [
  '### Exit codes of kvctl, kvbench and ringkv-deploy',
  'The [error reference](errors.md) gives the exit code for each error code.',
  table(
    ['Code', 'Meaning'],
    CLIENT_CODES.map(([exit, meaning]) => [String(exit), meaning]),
  ),
  '### Exit codes of kvd',
  '`kvd` exits with 0 after a graceful shutdown and with 99 after an internal error. If it cannot\n' +
    'run safely, it prints the cause and exits with one of the following codes. See\n' +
    '[recovery](../operations/recovery.md) for the procedures.',
  table(
    ['Code', 'Name', 'Meaning'],
    Object.entries(FATAL_EXIT_CODES).map(([kind, exit]) => {
      return [String(exit), code(kind), FATAL_MEANINGS[kind as FatalKind]]
    }),
  ),
]
