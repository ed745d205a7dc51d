/** Authentication and role-based access control in a secure cluster. */
import type { MutantGroup } from '../mutant.ts'

const PERMISSIONS = 'test/server/gateway/access/permissions.test.ts'
const CLUSTER = 'test/cluster/access/access.test.ts'
const INVITATIONS = 'test/cluster/membership/invitations.test.ts'
const RULES = 'test/placement/state/access.test.ts'
const IDS = 'test/cluster/access/bound-ids.test.ts'
const LOGINS = 'test/server/gateway/access/login-limiter.test.ts'

export const ACCESS_GROUP: MutantGroup = {
  title: 'Authentication and RBAC',
  mutants: [
    {
      name: 'narrow-permission-covers-wide-range',
      rule: 'a range request is denied unless a permission covers all of its keys',
      where: 'src/placement/state/permissions.ts',
      find: 'if (startsWith(start, prefix.start) && isWithin(end, prefix.end)) return true',
      put: 'if (startsWith(start, prefix.start)) return true',
      caughtBy: { tests: [PERMISSIONS] },
    },
    {
      name: 'sessions-outlive-permissions',
      rule: "a user's open sessions are closed when the user's permissions change",
      where: 'src/server/gateway/access/access-control.ts',
      find: 'if (changed.size > 0) this.options.changed(changed)',
      put: 'if (changed.size > this.byUser.size) this.options.changed(changed)',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'tokens-outlive-passwords',
      rule: "an access token becomes invalid when its user's password changes",
      where: 'src/server/gateway/access/access-control.ts',
      find: 'return since === permissions.user.since && tokenKeys.some(({ id }) => id === key)',
      put: 'return since <= permissions.user.since && tokenKeys.some(({ id }) => id === key)',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'tokens-outlive-stolen-keys',
      rule: 'access tokens become invalid when a node certificate is revoked',
      where: 'src/server/gateway/access/access-control.ts',
      find: 'return since === permissions.user.since && tokenKeys.some(({ id }) => id === key)',
      put: 'return since === permissions.user.since && (key === undefined || tokenKeys.length < 3)',
      caughtBy: { tests: [INVITATIONS] },
    },
    {
      name: 'join-tokens-used-twice',
      rule: 'a join token is valid for only one data directory',
      where: 'src/placement/state/invitations.ts',
      find: 'return takenBy === undefined || takenBy === directory',
      put: 'return takenBy === undefined || directory.length === takenBy.length',
      caughtBy: { tests: [INVITATIONS] },
    },
    {
      name: 'revoked-administrator-changes-users',
      rule: 'an administrator who has lost access cannot change users, even through a stale node',
      where: 'src/placement/commands/apply-access.ts',
      find: 'if (by !== undefined && !isOwnPassword(change, by) && !hasSecurityPermission(rules, by)) {',
      put: 'if (by !== undefined && rules.users.length === 0) {',
      caughtBy: { tests: [RULES] },
    },
    {
      name: 'old-password-accepted',
      rule: 'a replaced password cannot authorize a password change, even through a stale node',
      where: 'src/placement/commands/apply-access.ts',
      find: 'if (was !== undefined && !isDone && !isSame(before, was)) {',
      put: 'if (was !== undefined && before === undefined) {',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'token-signed-by-unpropagated-key',
      rule: 'access tokens are signed only with a key that all nodes know',
      where: 'src/server/gateway/access/access-control.ts',
      find: 'const propagatedBeforeMs = this.options.nowMs() - KEY_PROPAGATION_MS',
      put: 'const propagatedBeforeMs = this.options.nowMs() + KEY_PROPAGATION_MS',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'last-root-user-removed',
      rule: 'at least one user always has the root role',
      where: 'src/placement/commands/apply-access.ts',
      find: 'if (!next.users.some(({ roles }) => roles.includes(ROOT))) {',
      put: 'if (next.users.length === 0) {',
      caughtBy: { tests: [RULES] },
    },
    {
      name: 'operation-ids-shared-by-users',
      rule: 'each user has a separate space of operation ids',
      where: 'src/server/gateway/access/bound-ids.ts',
      find: '`${id.client}@${user}`',
      put: '`${id.client}@${user.slice(0, 0)}`',
      caughtBy: { tests: [IDS] },
    },
    {
      name: 'resolve-ignores-the-user',
      rule: 'Resolve looks up an operation id under the calling user',
      where: 'src/server/gateway/txn/transactions.ts',
      find: 'context.storedId(from, decodeOperationId(body.id, from.client))',
      put: 'decodeOperationId(body.id, from.client)',
      caughtBy: { tests: [IDS] },
    },
    {
      name: 'minted-ids-unbound',
      rule: 'ids that a gateway generates are also bound to the user',
      where: 'src/server/gateway/shared/context.ts',
      find: 'const id = this.storedId(from, minted)',
      put: 'const id = minted',
      caughtBy: { tests: [IDS] },
    },
    {
      name: 'ids-bound-before-the-cutoff',
      rule: 'an id that may have been stored unbound is never bound',
      where: 'src/server/gateway/access/bound-ids.ts',
      find: 'id.expiry <= binding.cutoff',
      put: '(!binding.final && id.expiry <= binding.cutoff)',
      caughtBy: { tests: [IDS] },
    },
    {
      name: 'cutoff-final-too-early',
      rule: 'the cutoff becomes final only when every node knows the provisional one',
      where: 'src/server/control/id-cutoff.ts',
      find: 'mapVersion >= announcedIn',
      put: 'mapVersion >= Math.min(0, announcedIn)',
      caughtBy: { tests: [IDS] },
    },
    {
      name: 'stale-gateway-guesses-the-cutoff',
      rule: 'a gateway rejects ids beyond a provisional cutoff',
      where: 'src/server/gateway/access/bound-ids.ts',
      find: 'if (!binding.final) {',
      put: "if (!binding.final) return id\n  if (user === '') {",
      caughtBy: { tests: [IDS] },
    },
    {
      name: 'shards-created-before-version',
      rule: 'a new cluster sets its cluster version before it creates its first shards',
      where: 'src/server/control/version-reconciler.ts',
      find: 'if (reachable > view.clusterVersion.number && !this.isProposing) return false',
      put: 'if (reachable < 0) return false',
      caughtBy: { tests: [IDS] },
    },
    {
      name: 'failed-logins-unlimited',
      rule: 'failed password checks are rate-limited',
      where: 'src/server/gateway/access/passwords.ts',
      find: 'else this.limiter.failed(attempt)',
      put: '',
      caughtBy: { tests: [LOGINS] },
    },
    {
      name: 'guessers-lock-out-known-clients',
      rule: 'a user is not locked out at an address from which it has logged in',
      where: 'src/server/gateway/access/passwords.ts',
      find: 'if (isCorrect) this.limiter.succeeded(attempt)',
      put: 'if (isCorrect) return true',
      caughtBy: { tests: [LOGINS] },
    },
  ],
}
