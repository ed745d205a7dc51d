/** `ringkv-deploy certs`: lists, renews and rotates mTLS certificates without restarting nodes. */
import type { CliCommand } from '../common/command.ts'
import { settleInParallel } from '../../base/parallel.ts'
import { quoted } from '../../base/printable.ts'
import { awaitPresented } from '../../deploy/certificates/await-presented.ts'
import { hostFileOf } from '../../deploy/certificates/folder.ts'
import { Rotation, type AuthorityFiles } from '../../deploy/certificates/rotation.ts'
import { planCertificates, type CertificateOf } from '../../deploy/plan/certificate-plan.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import { isRunning, type States } from '../../deploy/plan/host-state.ts'
import { nextStep, rotateAuthority, type RotationStep } from '../../deploy/plan/rotate-authority.ts'
import { certificatesIn, commonNameOf } from '../../security/pem.ts'
import { readPublic } from '../../security/private-file.ts'
import { usageError } from '../../base/exit.ts'
import { certificatesAt } from '../kvctl/layouts/certificate.ts'
import { withClusterChange } from './aftermath.ts'
import { backupCertificateSteps } from './backup-changes.ts'
import {
  withChanges,
  withHosts,
  withSession,
  type DeploySession,
  type Environment,
} from './session.ts'

const RELOAD_TIMEOUT_MS = 30_000

/** What the administrator must do after each rotation step. */
const ADVICE: Readonly<Record<RotationStep, string>> = {
  1: 'hosts now trust both CAs. Distribute ca.crt to all users, then run this command again for step 2',
  2:
    'all certificates are now signed by the new CA. Distribute the new files to all users, ' +
    'then run this command again for step 3',
  3: 'the hosts no longer trust the old CA. Distribute ca.crt to all users, so that they do not either',
}

export function addCertsCommands(program: CliCommand, environment: Environment): void {
  const certs = program
    .command('certs')
    .description('list and renew the certificates of the cluster, or rotate its CA')
  addList(certs, environment)
  addRenew(certs, environment)
  addRotate(certs, environment)
}

function addList(certs: CliCommand, environment: Environment): void {
  const list = withHosts(certs.command('list', { isDefault: true })).description(
    'list all certificates and their expiry dates',
  )
  list.action(() => withSession(list, environment, ifSecure(show)))
}

function addRenew(certs: CliCommand, environment: Environment): void {
  const renew = withChanges(certs.command('renew'))
    .description('renew certificates in the last tenth of their lifetime, and install them')
    .option('--all', 'renew all certificates, regardless of expiry')
    .epilog(`\nUser certificates are written to NAME-tls/certs; distribute them to the users yourself.
Without a CA key, nothing is renewed: replace the files there, and this command installs them.`)
  renew.action(() =>
    withClusterChange(
      renew,
      environment,
      ifSecure(async (session) => {
        const { certificates } = session
        const which = renew.opts<{ all?: boolean }>().all === true ? 'all' : 'ending'
        certificates.assertComplete(session.hosts)
        const due = (await certificates.due(which)).map(({ file }) => file)
        const { canSign } = certificates
        if (session.isDryRun) {
          const certificateOf: CertificateOf = (host) =>
            canSign && due.includes(hostFileOf(host)) ? undefined : certificates.of(host)
          const backup = await backupCertificateSteps(session, certificateOf, canSign ? due : [])
          session.showPlan([[...planOf(session, await inspect(session), certificateOf), ...backup]])
          return
        }
        if (canSign && due.length === 0) {
          session.notify('no certificate expires soon; use --all to renew them anyway')
        } else if (!canSign && due.length > 0) {
          session.notify(
            `there is no CA key, so get new certificates from your CA: ${due.join(', ')}`,
          )
        }
        await session.audited('certs renew', async () => {
          if (canSign) await certificates.renew(which)
          await distribute(session, (host) => certificates.of(host))
        })
        await show(session)
      }),
    ),
  )
}

function addRotate(certs: CliCommand, environment: Environment): void {
  const rotate = withChanges(certs.command('rotate-ca'))
    .description('rotate to a new CA in three steps; each run performs the next step')
    .option('--ca-cert <file>', 'rotate to this existing CA instead of creating one')
    .option('--ca-key <file>', 'the private key of --ca-cert').epilog(`
The cluster stays available. Between the steps, distribute the new files to your users. An
interrupted step is repeated by the next run.`)
  rotate.action(() =>
    withClusterChange(
      rotate,
      environment,
      ifSecure(async (session) => {
        const { topology, certificates, output } = session
        if (session.isLimited)
          throw usageError('--limit cannot be used: the CA must be rotated on all hosts together')
        if (!certificates.canSign) {
          throw usageError(
            `there is no CA key in ${certificates.authorityKey}: replace the files yourself, and run "ringkv-deploy certs renew" after each step`,
          )
        }
        certificates.assertComplete(session.hosts)
        const supplied = suppliedAuthority(rotate)
        if (supplied !== undefined) warnOfOtherAuthorities(session, supplied.certificate)
        const step = nextStep(topology, certificates, await inspect(session))
        if (
          step === 1 &&
          supplied === undefined &&
          new Rotation(certificates).startedStep() === 0
        ) {
          session.notify(
            'this rotation creates a new CA; to use an existing one, pass --ca-cert and --ca-key',
          )
        }
        if (session.isDryRun) {
          const title = `step ${step} of 3: install new certificate files`
          session.showPlan([topology.hosts.map((host) => ({ host, title }))])
          return
        }
        await session.audited(`certs rotate-ca, step ${step}`, () =>
          rotateAuthority(
            topology,
            certificates,
            step,
            (certificateOf) => distribute(session, certificateOf),
            supplied,
          ),
        )
        if (output.structured) output.data({ step, of: 3 })
        else output.line(`OK step ${step} of 3: ${ADVICE[step]}`)
      }),
    ),
  )
}

function suppliedAuthority(rotate: CliCommand): AuthorityFiles | undefined {
  const { caCert, caKey } = rotate.opts<{ caCert?: string; caKey?: string }>()
  if (caCert !== undefined && caKey !== undefined) return { certificate: caCert, key: caKey }
  if (caCert !== caKey) throw usageError('--ca-cert and --ca-key must be given together')
  return undefined
}

function warnOfOtherAuthorities({ notify }: DeploySession, file: string): void {
  const names = certificatesIn(readPublic(file, 'the CA certificate'), file).map(commonNameOf)
  if (names.length === 1) return
  notify(
    `the cluster will accept any certificate under these CAs: ${names.map(quoted).join(', ')}; ` +
      'to trust only the issuing CA, pass a file without the others',
  )
}

type Work = (session: DeploySession) => Promise<void>

function ifSecure(work: Work): Work {
  return async (session) => {
    if (!session.isSecure)
      throw usageError('the cluster has no certificates: the topology sets "security: insecure"')
    session.certificates.assertExists()
    await work(session)
  }
}

async function show({ certificates, output }: DeploySession): Promise<void> {
  const rows = await certificates.list()
  output.list({ ...certificatesAt(Date.now()), rows })
}

function inspect({ remote, topology, parallel }: DeploySession): Promise<States> {
  return inspectHosts(remote, topology.hosts, parallel)
}

function planOf({ topology, hosts }: DeploySession, states: States, certificateOf: CertificateOf) {
  return planCertificates({ ...topology, hosts }, states, certificateOf)
}

/** Installs the certificates on the hosts and waits until every running node presents them. */
async function distribute(session: DeploySession, certificateOf: CertificateOf): Promise<void> {
  const { remote, hosts, parallel, certificates } = session
  await certificates.verify(hosts)
  const states = await inspectHosts(remote, hosts, parallel)
  const backup = await backupCertificateSteps(session, certificateOf)
  // The backup service goes first, since only the nodes' files reveal an interrupted rotation step.
  await session.execute([backup, planOf(session, states, certificateOf)])
  const running = hosts.flatMap((host) =>
    host.nodes
      .filter(({ port }) => isRunning(states.get(host.address)!.nodes.get(port)!))
      .map((node) => ({ node, certificate: certificateOf(host)!.certificate })),
  )
  const results = await settleInParallel(running, parallel, ({ node, certificate }) =>
    awaitPresented(node, certificate, certificates.userFiles, RELOAD_TIMEOUT_MS),
  )
  const failures = results.flatMap((result) =>
    result.status === 'rejected' ? [(result.reason as Error).message] : [],
  )
  if (failures.length > 0) throw new Error(failures.join('\n'))
}
