/**
 * Applies RBAC commands: changes to users, roles and token keys. Invariant: at least one user has
 * the root role, because otherwise the cluster could lock out all administrators.
 */
import { hasRule } from '../state/version-rules.ts'
import {
  INITIAL_USER,
  ROLES_MAX,
  ROOT,
  INITIAL_RULES,
  USERS_MAX,
  type AccessChange,
  type AccessRules,
  type DroppedUser,
  type Grant,
  type Role,
  type User,
} from '../state/access.ts'
import { changedAdmission } from './apply-invitations.ts'
import type { Command, PlacementRejection } from './command.ts'
import { isAdmissionChange, type AdmissionChange } from '../state/invitations.ts'
import { UserPermissions } from '../state/permissions.ts'
import { reject, type Outcome, type PlacementState } from '../state/placement-state.ts'

/** The current key, plus the previous one to verify tokens signed before the last rotation. */
const TOKEN_KEYS_MAX = 2

type Change<Kind extends AccessChange['kind']> = Extract<AccessChange, { kind: Kind }>
/** The new rules (the same object if nothing changes), or a rejection. */
type Next = AccessRules | { readonly reply: PlacementRejection }

export function changeAccess(
  state: PlacementState,
  { change, by }: Command<'change-access'>,
): Outcome {
  const rules = state.view.access
  if (change.kind === 'begin') {
    if (rules !== undefined) return replyOf(rules)
    const { admin, key } = change
    const user: User = { ...INITIAL_USER, name: admin }
    const first = { ...INITIAL_RULES, revision: 1, users: [user], tokenKeys: [key] }
    return { ...replyOf(first), changes: { access: first } }
  }
  if (rules === undefined) {
    return reject('NOT_FOUND', 'this cluster has no users: it is insecure or still bootstrapping')
  }
  if (by !== undefined && !isOwnPassword(change, by) && !hasSecurityPermission(rules, by)) {
    return reject('PERMISSION_DENIED', `user "${by}" no longer has the "security" permission`)
  }
  const next = isAdmissionChange(change)
    ? changedAdmission(rules, change)
    : changed(rules, change.kind === 'import' ? knownPartOf(state, change) : change, by)
  if ('reply' in next) return next
  if (next === rules) return replyOf(rules, encryptedPacketFor(state, change))
  if (!next.users.some(({ roles }) => roles.includes(ROOT))) {
    return reject('CONFLICT', `no user would have the role ${ROOT}: grant it to another user first`)
  }
  const access: AccessRules = { ...next, revision: rules.revision + 1 }
  updateEncryptedPackets(state, access, change)
  return { ...replyOf(access, encryptedPacketFor(state, change)), changes: { access } }
}

/** A backup may have a field that members below the rule's version would drop. */
function knownPartOf({ view }: PlacementState, change: Change<'import'>): Change<'import'> {
  if (hasRule(view.clusterVersion, 'importsCertificateTimes')) return change
  return { ...change, users: change.users.map((user) => ({ ...user, certificatesFrom: 0 })) }
}

/** Stores an encrypted packet for exactly as long as its invitation exists. */
function updateEncryptedPackets(
  state: PlacementState,
  access: AccessRules,
  change: AccessChange,
): void {
  const hashes = new Set(access.invitations.map(({ secretHash }) => secretHash))
  const kept = state.sealed.filter(({ secretHash }) => hashes.has(secretHash))
  if (change.kind === 'invite') {
    const { invitation, sealed } = change
    kept.push({ secretHash: invitation.secretHash, sealed })
  }
  state.sealed = kept
}

function encryptedPacketFor({ sealed }: PlacementState, change: AccessChange): string | undefined {
  if (change.kind !== 'take-invitation') return undefined
  return sealed.find(({ secretHash }) => secretHash === change.secretHash)?.sealed
}

/**
 * Rechecks the caller's permission at apply time. The node that received the request may have stale
 * rules, and a user whose access was just revoked must not regain it by creating another user.
 */
function hasSecurityPermission(rules: AccessRules, name: string): boolean {
  const user = rules.users.find((each) => each.name === name)
  return user !== undefined && new UserPermissions(user, rules).allows('security')
}

/**
 * Changing one's own password needs only the old password; `setPassword` checks that it is still
 * current.
 */
function isOwnPassword(change: AccessChange, by: string): boolean {
  return change.kind === 'set-password' && change.was !== undefined && change.name === by
}

function replyOf({ revision }: AccessRules, sealed?: string): Outcome {
  return { reply: { kind: 'access', revision, ...(sealed === undefined ? {} : { sealed }) } }
}

function changed(
  rules: AccessRules,
  change: Exclude<AccessChange, Change<'begin'> | AdmissionChange>,
  by: string | undefined,
): Next {
  switch (change.kind) {
    case 'new-key': {
      if ((rules.tokenKeys[0]?.id ?? '') !== change.after) return rules
      return { ...rules, tokenKeys: [change.key, ...rules.tokenKeys].slice(0, TOKEN_KEYS_MAX) }
    }
    case 'add-user':
      return addUser(rules, change)
    case 'drop-user': {
      const { name, at } = change
      return withUser(
        withDrops(rules, at === undefined ? [] : [{ name, at }]),
        name,
        () => undefined,
      )
    }
    case 'set-password':
      return setPassword(rules, change)
    case 'change-user':
      return changeUser(rules, change)
    case 'add-role':
      return addRole(rules, change)
    case 'drop-role': {
      const { name } = change
      if (!rules.roles.some((role) => role.name === name)) return unknownRole(name)
      const users = rules.users.map((user) => ({
        ...user,
        roles: user.roles.filter((role) => role !== name),
      }))
      return { ...rules, users, roles: rules.roles.filter((role) => role.name !== name) }
    }
    case 'change-role':
      return changeRole(rules, change)
    case 'import':
      return importAccess(rules, change, by)
  }
}

/** The requesting user stays as it is, so that it can finish the restore. */
function importAccess(rules: AccessRules, change: Change<'import'>, by: string | undefined): Next {
  const roles = new Map(rules.roles.map((role) => [role.name, role]))
  for (const { name, grants } of change.roles) roles.set(name, { name, grants: distinct(grants) })
  const users = new Map(rules.users.map((user) => [user.name, user]))
  for (const { name, roles: names, password: hashed, certificatesFrom = 0 } of change.users) {
    if (name === by) continue
    const missing = names.find((role) => role !== ROOT && !roles.has(role))
    if (missing !== undefined) return unknownRole(missing)
    const known = users.get(name)
    const password = hashed && { salt: hashed.salt, hash: hashed.hash }
    const since = known && isSame(known.password, password) ? known.since : rules.revision + 1
    const user = { name, roles: namesOf(names), password, since }
    users.set(
      name,
      withCertificatesFrom(user, Math.max(certificatesFrom, known?.certificatesFrom ?? 0)),
    )
  }
  if (users.size > USERS_MAX || roles.size > ROLES_MAX) {
    return reject('CONFLICT', `a cluster has at most ${USERS_MAX} users and ${ROLES_MAX} roles`)
  }
  const next = {
    ...withDrops(rules, change.dropped ?? []),
    users: byName([...users.values()]),
    roles: byName([...roles.values()]),
  }
  return isSame(next, rules) ? rules : next
}

function addUser(rules: AccessRules, { name, roles, password }: Change<'add-user'>): Next {
  const wanted = namesOf(roles)
  const known = rules.users.find((user) => user.name === name)
  if (known !== undefined) {
    const isWanted = isSame(known.roles, wanted) && isSame(known.password, password)
    return isWanted ? rules : reject('ALREADY_EXISTS', `user "${name}" already exists`)
  }
  if (rules.users.length >= USERS_MAX) {
    return reject('OVERLOADED', `the limit of ${USERS_MAX} users is reached: drop unused users`)
  }
  const missing = wanted.find((role) => !hasRole(rules, role))
  if (missing !== undefined) return unknownRole(missing)
  const user: User = { name, roles: wanted, password, since: rules.revision + 1 }
  const added = withCertificatesFrom(user, lastDropOf(rules, name))
  return { ...rules, users: byName([...rules.users, added]) }
}

function withDrops(rules: AccessRules, drops: readonly DroppedUser[]): AccessRules {
  if (drops.length === 0) return rules
  const all = [...(rules.dropped ?? []), ...drops].sort((a, b) => a.at - b.at)
  const last = new Map(all.map((drop) => [drop.name, drop]))
  const dropped = all.filter((drop) => last.get(drop.name) === drop).slice(-USERS_MAX)
  return { ...rules, dropped: dropped.map(({ name, at }) => ({ name, at })) }
}

/** 0 = never. A full list may have lost the name, but only with a drop before its oldest one. */
function lastDropOf({ dropped = [] }: AccessRules, name: string): number {
  const unlisted = dropped.length === USERS_MAX ? dropped[0] : undefined
  return (dropped.find((drop) => drop.name === name) ?? unlisted)?.at ?? 0
}

function withCertificatesFrom(user: User, certificatesFrom: number): User {
  return certificatesFrom > 0 ? { ...user, certificatesFrom } : user
}

function setPassword(rules: AccessRules, change: Change<'set-password'>): Next {
  const { name, password, was } = change
  const before = rules.users.find((user) => user.name === name)?.password
  // A retry of a command that was already applied no longer matches the old password.
  const isDone = isSame(before, password)
  if (was !== undefined && !isDone && !isSame(before, was)) {
    return reject('CONFLICT', `the password of "${name}" was changed concurrently`)
  }
  return withUser(rules, name, (user) => {
    return isDone ? user : { ...user, password, since: rules.revision + 1 }
  })
}

function changeUser(rules: AccessRules, change: Change<'change-user'>): Next {
  const { name, grant, revoke } = change
  const missing = [...grant, ...revoke].find((role) => !hasRole(rules, role))
  if (missing !== undefined) return unknownRole(missing)
  return withUser(rules, name, (user) => {
    const roles = namesOf([...user.roles, ...grant]).filter((role) => !revoke.includes(role))
    return isSame(roles, user.roles) ? user : { ...user, roles }
  })
}

function addRole(rules: AccessRules, { name, grants }: Change<'add-role'>): Next {
  const wanted = distinct(grants)
  const known = rules.roles.find((role) => role.name === name)
  if (known !== undefined) {
    if (isSame(known.grants, wanted)) return rules
    return reject('ALREADY_EXISTS', `role "${name}" already exists with different permissions`)
  }
  if (rules.roles.length >= ROLES_MAX) {
    return reject('OVERLOADED', `the limit of ${ROLES_MAX} roles is reached: drop unused roles`)
  }
  return { ...rules, roles: byName([...rules.roles, { name, grants: wanted }]) }
}

function changeRole(rules: AccessRules, { name, grant, revoke }: Change<'change-role'>): Next {
  const known = rules.roles.find((role) => role.name === name)
  if (known === undefined) return unknownRole(name)
  const missing = revoke.find(
    (each) => !known.grants.some((has) => isSame(canonicalGrant(each), has)),
  )
  if (missing !== undefined) {
    return reject('NOT_FOUND', `role "${name}" has no matching "${missing.right}" permission`)
  }
  const revoked = new Set(revoke.map((each) => JSON.stringify(canonicalGrant(each))))
  const grants = distinct([...known.grants, ...grant]).filter((each) => {
    return !revoked.has(JSON.stringify(each))
  })
  if (isSame(grants, known.grants)) return rules
  const role: Role = { name, grants }
  return { ...rules, roles: rules.roles.map((each) => (each === known ? role : each)) }
}

/** @param edit returns the updated user, the same object for no change, or undefined to drop it */
function withUser(rules: AccessRules, name: string, edit: (user: User) => User | undefined): Next {
  const known = rules.users.find((user) => user.name === name)
  if (known === undefined) return reject('NOT_FOUND', `there is no user "${name}"`)
  const next = edit(known)
  if (next === known) return rules
  const users = rules.users.flatMap((user) => {
    if (user !== known) return [user]
    return next === undefined ? [] : [next]
  })
  return { ...rules, users }
}

function hasRole({ roles }: AccessRules, name: string): boolean {
  return name === ROOT || roles.some((role) => role.name === name)
}

function unknownRole(name: string) {
  return reject('NOT_FOUND', `there is no role "${name}"`)
}

function namesOf(names: readonly string[]): string[] {
  return [...new Set(names)].sort()
}

function byName<Named extends { readonly name: string }>(all: Named[]): Named[] {
  return all.sort((a, b) => (a.name < b.name ? -1 : 1))
}

function distinct(grants: readonly Grant[]): Grant[] {
  const texts = new Set(grants.map((grant) => JSON.stringify(canonicalGrant(grant))))
  return [...texts].map((text) => JSON.parse(text) as Grant)
}

/** Copies only the known fields, in a fixed order: external input may carry extra ones. */
function canonicalGrant(grant: Grant): Grant {
  if (!('keyspace' in grant)) return { right: grant.right }
  return { right: grant.right, keyspace: grant.keyspace, prefix: grant.prefix }
}

function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b)
}
