/** The identity of the backup service in a secure cluster: a user, its role and its certificate. */
import { systemClock } from '../../base/clock.ts'
import { ignoring, RingKvError } from '../../base/errors.ts'
import { wallMs } from '../../base/real-time.ts'
import { type AdminClient } from '../../client/api/admin/admin-client.ts'
import { readCredentials, type CredentialFiles } from '../../security/credentials.ts'
import { AUTHORITY_FILE, fileOf, keyFileOf } from '../../security/file-names.ts'
import { lifetimeOf } from '../../security/lifetime.ts'
import type { TlsMaterial } from '../../security/tls-options.ts'
import {
  CERTIFICATE_VALIDITY_MS,
  readMaterial,
  type CertificateFolder,
} from '../certificates/folder.ts'
import { withRetries } from '../cluster/admin.ts'
import { until, type Waiter } from '../cluster/waiting.ts'
import { PlanError } from '../plan/plan-error.ts'

/** The name of the cluster's user, of its role, and of the system user on the host. */
export const BACKUP_USER = 'ringkv-backup'
export const BACKUP_CERTIFICATE = fileOf({ user: BACKUP_USER })

/** Time for a new user to reach every node, which normally takes a few seconds at most. */
const PROPAGATION_TIMEOUT_MS = 20_000

/** Returns undefined if the certificate does not exist yet. */
export function backupCertificateIn(folder: CertificateFolder): TlsMaterial | undefined {
  return readMaterial(filesIn(folder))
}

/** Without a CA key, throws unless the administrator has supplied a usable certificate. */
export function checkSuppliedCertificate(folder: CertificateFolder): void {
  if (!folder.exists || folder.canSign) return
  const files = filesIn(folder)
  if (backupCertificateIn(folder) !== undefined) readCredentials(files, wallMs())
  else {
    throw new RingKvError(
      'NOT_FOUND',
      `the backup service needs a certificate for the user ${BACKUP_USER}: supply ${files.certificate} ` +
        `and ${files.key}, or put the CA key in ${folder.authorityKey}`,
    )
  }
}

/** Issues the certificate if it is missing or has expired, and in any case if `isExposed`. */
export async function issueBackupCertificate(
  folder: CertificateFolder,
  isExposed: boolean,
): Promise<void> {
  const isUsable =
    backupCertificateIn(folder) !== undefined &&
    lifetimeOf(folder.certificatesOf(BACKUP_CERTIFICATE)[0]!).expiresMs > wallMs()
  if (!folder.canSign || (isUsable && !isExposed)) return
  await (await folder.store()).reissue({ user: BACKUP_USER }, CERTIFICATE_VALIDITY_MS)
}

export async function hasBackupUser(admin: AdminClient): Promise<boolean> {
  return (await withRetries(() => admin.list('users'))).some(({ name }) => name === BACKUP_USER)
}

/** Creates what is missing of the user and the role. Throws `PlanError` if either can do more. */
export function ensureBackupUser(admin: AdminClient): Promise<void> {
  const name = BACKUP_USER
  const rights = [{ name: 'backup' }]
  return withRetries(async () => {
    const role = (await admin.list('roles')).find((each) => each.name === name)
    const user = (await admin.list('users')).find((each) => each.name === name)
    const surplus = [
      ...(role?.rights ?? []).flatMap((it) =>
        it.name === 'backup' ? [] : `the permission ${it.name!}`,
      ),
      ...(user?.roles ?? []).flatMap((it) => (it === name ? [] : `the role ${it}`)),
    ]
    if (surplus.length > 0) {
      throw new PlanError(
        `the backup service must have only the permission "backup", but ${name} also has ` +
          `${surplus.join(', ')}; revoke that with "kvctl role revoke" or "kvctl user revoke"`,
      )
    }
    // The cluster rejects a repeated request with ALREADY_EXISTS.
    if (role === undefined)
      await admin.call('AddRole', { name, rights }).catch(ignoring('ALREADY_EXISTS'))
    else if (!role.rights?.length) await admin.call('ChangeRole', { name, grant: rights })
    if (user === undefined)
      await admin.call('AddUser', { name, roles: [name] }).catch(ignoring('ALREADY_EXISTS'))
    else if (!user.roles?.length) await admin.call('ChangeUser', { name, grant: [name] })
  })
}

/**
 * Waits until the given node knows the user and its role; before that, it rejects the service.
 * Gives up on a node that does not respond or stays behind, since systemd restarts the service.
 */
export async function awaitBackupUser(node: AdminClient, waiter: Waiter): Promise<void> {
  const giveUpAt = systemClock.monotonicMs() + PROPAGATION_TIMEOUT_MS
  try {
    await until(waiter, async () => {
      const user = (await node.list('users')).find(({ name }) => name === BACKUP_USER)
      const isKnown = user?.roles?.includes(BACKUP_USER) ?? false
      if (isKnown || systemClock.monotonicMs() > giveUpAt) return ''
      return `waiting for the user ${BACKUP_USER} to reach every node`
    })
  } catch (error) {
    if (!(error instanceof RingKvError)) throw error
  }
}

/** Keeps the role if an administrator has granted it to other users. */
export function dropBackupUser(admin: AdminClient): Promise<void> {
  return withRetries(async () => {
    await admin.call('DropUser', { name: BACKUP_USER }).catch(ignoring('NOT_FOUND'))
    const role = (await admin.list('roles')).find(({ name }) => name === BACKUP_USER)
    if (role?.users?.some((user) => user !== BACKUP_USER) === true) return
    await admin.call('DropRole', { name: BACKUP_USER }).catch(ignoring('NOT_FOUND'))
  })
}

function filesIn(folder: CertificateFolder): CredentialFiles {
  return {
    ca: folder.fileOf(AUTHORITY_FILE),
    certificate: folder.fileOf(BACKUP_CERTIFICATE),
    key: folder.fileOf(keyFileOf(BACKUP_CERTIFICATE)),
  }
}
