/**
 * Why an election started: the leader fell silent or lost its quorum (`timeout`), the leader asked
 * for it (`transfer`), the replica has known no leader since it started (`startup`), or the group
 * was just created (`new-shard`).
 */
export const ELECTION_CAUSES = ['timeout', 'transfer', 'startup', 'new-shard'] as const
export type ElectionCause = (typeof ELECTION_CAUSES)[number]
