/**
 * The versions of this software's wire and disk formats, from which an administrator can tell
 * whether one release can read another's data (docs/internals/formats.md).
 */
import { RELEASE } from '../../base/release.ts'
import { PROTOCOL } from '../../base/version.ts'
import { BATCH_FORMAT } from '../../shard/entries/command-codec.ts'
import { EVALUATION_VERSION } from '../../shard/messages/command.ts'
import { META_FORMAT } from '../../shard/state/meta-row.ts'
import { DIRECTORY_FORMAT } from '../../storage/data-directory.ts'
import { WAL_FORMAT_VERSION } from '../../storage/wal-format.ts'

/** The newest supported version of each format. */
export const FORMATS = {
  /** The protocol between nodes. */
  protocol: PROTOCOL,
  /** The cluster version. */
  cluster: RELEASE.supported.newest,
  /** `node.json`. */
  directory: DIRECTORY_FORMAT,
  /** Files of the write-ahead log. */
  log: WAL_FORMAT_VERSION,
  /** Shard entries in the Raft log. */
  entries: BATCH_FORMAT,
  /** The rules by which entries are evaluated. */
  evaluation: EVALUATION_VERSION,
  /** The rows of a shard in the engine. */
  shards: META_FORMAT,
} as const
