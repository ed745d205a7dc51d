/** Applies the commands that invite new nodes and revoke certificates. */
import type { AccessRules } from '../state/access.ts'
import {
  INVITATIONS_MAX,
  REVOKED_MAX,
  redemptionProblem,
  type AdmissionChange,
  type Invitation,
  type RevokedCertificate,
} from '../state/invitations.ts'
import type { PlacementRejection } from './command.ts'
import { reject } from '../state/placement-state.ts'

type Change<Kind extends AdmissionChange['kind']> = Extract<AdmissionChange, { kind: Kind }>
/** The new rules (the same object if nothing changes), or a rejection. */
type Next = AccessRules | { readonly reply: PlacementRejection }

export function changedAdmission(rules: AccessRules, change: AdmissionChange): Next {
  switch (change.kind) {
    case 'invite':
      return invite(rules, change)
    case 'take-invitation':
      return redeem(rules, change)
    case 'withdraw-invitation': {
      const { secretHash } = change
      const invitations = rules.invitations.filter((each) => each.secretHash !== secretHash)
      return invitations.length === rules.invitations.length ? rules : { ...rules, invitations }
    }
    case 'revoke':
      return revoke(rules, change)
    case 'forget-expired': {
      const invitations = rules.invitations.filter(({ until }) => until > change.at)
      const revoked = rules.revoked.filter(({ until }) => until > change.at)
      const expired =
        rules.invitations.length + rules.revoked.length - invitations.length - revoked.length
      return expired === 0 ? rules : { ...rules, invitations, revoked }
    }
  }
}

function invite(rules: AccessRules, { at, invitation }: Change<'invite'>): Next {
  const { secretHash, hosts, until } = invitation
  if (rules.invitations.some((each) => each.secretHash === secretHash)) return rules
  const unexpired = rules.invitations.filter((each) => each.until > at)
  if (unexpired.length >= INVITATIONS_MAX) {
    return reject(
      'OVERLOADED',
      `the limit of ${INVITATIONS_MAX} invitations is reached: withdraw some, or wait until they expire`,
    )
  }
  const added: Invitation = { secretHash, hosts, until, takenBy: undefined }
  return { ...rules, invitations: [...unexpired, added] }
}

function redeem(rules: AccessRules, change: Change<'take-invitation'>): Next {
  const { at, secretHash, directory } = change
  const found = rules.invitations.find((each) => each.secretHash === secretHash)
  const problem = redemptionProblem(found, directory, at)
  if (problem !== undefined) return reject(problem.error, problem.message)
  if (found!.takenBy === directory) return rules
  const invitations = rules.invitations.map((each) => {
    return each === found ? { ...each, takenBy: directory } : each
  })
  return { ...rules, invitations }
}

function revoke(rules: AccessRules, { certificates, voidsTokens }: Change<'revoke'>): Next {
  const keyOf = ({ serial, fingerprint = '' }: RevokedCertificate) => `${serial}/${fingerprint}`
  const known = new Set(rules.revoked.map(keyOf))
  const added = certificates.flatMap((certificate) => {
    if (known.has(keyOf(certificate))) return []
    known.add(keyOf(certificate))
    const { serial, fingerprint, name, until } = certificate
    return [{ serial, ...(fingerprint === undefined ? {} : { fingerprint }), name, until }]
  })
  if (added.length === 0) return rules
  const revoked = [...rules.revoked, ...added]
  const tokenKeys = voidsTokens ? [] : rules.tokenKeys
  if (revoked.length <= REVOKED_MAX) return { ...rules, revoked, tokenKeys }
  return reject(
    'OVERLOADED',
    `the limit of ${REVOKED_MAX} revoked certificates is reached: rotate the CA, which invalidates all old certificates`,
  )
}
