/** All mutants, by subject; and the rules that have none, with the reason. */
import type { MutantGroup } from '../mutant.ts'
import { ACCESS_GROUP } from './access.ts'
import { IDENTITY, LOCKS, STAMPS } from './apply.ts'
import { CERTIFICATES_GROUP } from './certificates.ts'
import { CLIENTS } from './clients.ts'
import { CLOCKS } from './clocks.ts'
import { COMMIT } from './commit.ts'
import { CONFLICTS } from './conflicts.ts'
import { CONSENSUS } from './consensus.ts'
import { GARBAGE_GROUP } from './garbage.ts'
import { GUESTS } from './guests.ts'
import { PROCESS_GROUP } from './process.ts'
import { KEYSPACES } from './keyspaces.ts'
import { LARGE_VALUES_GROUP } from './large-values.ts'
import { LOST_SHARDS } from './lost-shards.ts'
import { MEMBERS } from './members.ts'
import { MEMBERSHIP } from './membership.ts'
import { PLACEMENT } from './placement.ts'
import { READS_GROUP } from './reads.ts'
import { REPLICA_CHECKS } from './replica-checks.ts'
import { SPLITS } from './splits.ts'
import { STORAGE } from './storage.ts'
import { VERSIONS } from './versions.ts'
import { WATCHES_GROUP } from './watches.ts'

export const GROUPS: readonly MutantGroup[] = [
  CONSENSUS,
  STORAGE,
  IDENTITY,
  LOCKS,
  STAMPS,
  CLOCKS,
  COMMIT,
  CONFLICTS,
  READS_GROUP,
  GARBAGE_GROUP,
  LARGE_VALUES_GROUP,
  KEYSPACES,
  WATCHES_GROUP,
  SPLITS,
  MEMBERS,
  LOST_SHARDS,
  MEMBERSHIP,
  PLACEMENT,
  REPLICA_CHECKS,
  CERTIFICATES_GROUP,
  VERSIONS,
  ACCESS_GROUP,
  GUESTS,
  PROCESS_GROUP,
  CLIENTS,
]

export const WITHOUT_MUTANT: readonly string[] = [
  'A replica runs under the id that its log names until it is destroyed, whatever its descriptor says: the two differ only when a voter that was replaced hears of that from a leader which does not know it yet, and no run has shown that.',
  'A transaction of one shard whose keys a split has parted on the way is recovered, not prepared: what was logged of it under the old epoch has either been applied before the split, and then both halves know its outcome, or never has an effect, so preparing it would come to the same; test/cluster/split.test.ts watches the answer.',
  'A wiped node does not make its key-value replicas again: two checks stand one behind the other (node.ts, births.ts), so no single patch breaks the rule; test/cluster/replica-ids.test.ts watches it.',
]
