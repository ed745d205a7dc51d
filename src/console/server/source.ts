/** What the console needs from the program that runs it. */
import type { Hints } from '../../base/hints.ts'
import type { AdminClient } from '../../client/api/admin/admin-client.ts'
import type { ConflictSide, LoggedConflict, RingKvClient } from '../../client/index.ts'
import { type AdminFields, type AdminRead, type AdminResponse } from '../../net/wire/admin-calls.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { ConflictWords } from '../../versions/conflict-advice.ts'
import type { Dot } from '../../versions/version.ts'
import type { Finding } from '../api/cluster.ts'
import type { Setup } from '../api/routes.ts'

/** The calls that the console may make. Only `Rebalance` could change anything, given a plan id. */
export interface AdminReader extends Pick<AdminClient, 'list'> {
  call<Name extends AdminRead | 'Rebalance'>(
    name: Name,
    request?: AdminFields<Name>,
  ): Promise<AdminResponse<Name>>
}

export type KeyReader = Pick<
  RingKvClient,
  'get' | 'scan' | 'scanPage' | 'query' | 'history' | 'conflicts'
>

export interface ClusterMap {
  readonly status: wire.StatusResponse
  readonly nodes: readonly wire.NodeInfo.$Properties[]
  readonly shards: readonly wire.ShardInfo.$Properties[]
}

/** The explanation of `kvctl why`. */
export type Explainer = (
  kv: KeyReader,
  logged: LoggedConflict,
) => Promise<{
  /** With the base from the key's history, if the log lacks it. */
  readonly conflict: LoggedConflict
  /** The version that resolved the conflict. */
  readonly result: ConflictSide | undefined
  readonly words: ConflictWords
  /** The clock of each side. The other side lacks an entry (`*`), or may have pruned it (`?`). */
  readonly rows: readonly {
    readonly name: string
    readonly entries: readonly (Dot & { readonly mark: '*' | '?' | '' })[]
  }[]
  readonly verdict: readonly string[]
}>

export interface Source {
  readonly admin: AdminReader
  /** Connects on first use. */
  readonly kv: () => Promise<KeyReader>
  /** Builds the commands that the pages show. */
  readonly hints: Hints
  /** @param leadersOf the number of shards that a node led when it was last seen */
  readonly setup: (leadersOf: (node: number) => number) => Setup
  /** The problems that `kvctl status` reports. */
  readonly problems: (status: wire.StatusResponse) => readonly string[]
  /** The findings of `kvctl doctor`. */
  readonly diagnose: (map: ClusterMap) => Promise<readonly Finding[]>
  /** The kinds of the findings of `kvctl doctor` for one backup. */
  readonly backupFindings: (backup: wire.BackupInfo.$Properties) => readonly string[]
  readonly explain: Explainer
}
