/** `ringkv-deploy certs`: lists, renews and rotates mTLS certificates without restarting nodes. */
import type { Command } from 'commander'
import { awaitPresented } from '../../deploy/certificates/await-presented.ts'
import { planCertificates, type CertificateOf } from '../../deploy/plan/certificate-plan.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import { isRunning, type States } from '../../deploy/plan/host-state.ts'
import { nextStep, rotateAuthority, type RotationStep } from '../../deploy/plan/rotate-authority.ts'
import { inParallel } from '../../deploy/remote/parallel.ts'
import { usageError } from '../kvctl/common/exit.ts'
import { certificatesAt } from '../kvctl/layouts/certificate.ts'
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
  3: 'the old CA is no longer trusted. Distribute ca.crt to all users again',
}

export function addCertsCommands(program: Command, environment: Environment): void {
  const certs = program
    .command('certs')
    .description('list and renew the certificates of the cluster, or rotate its CA')
  addList(certs, environment)
  addRenew(certs, environment)
  addRotate(certs, environment)
}

function addList(certs: Command, environment: Environment): void {
  const list = withHosts(certs.command('list', { isDefault: true })).description(
    'list all certificates and their expiry dates',
  )
  list.action(() => withSecure(list, environment, show))
}

function addRenew(certs: Command, environment: Environment): void {
  const renew = withChanges(certs.command('renew'))
    .description('renew certificates that expire within 30 days and install them on the hosts')
    .option('--all', 'renew all certificates, regardless of expiry')
    .addHelpText(
      'after',
      `\nUser certificates are written to NAME-tls/certs; distribute them to the users yourself.`,
    )
  renew.action(() =>
    withSecure(renew, environment, async (session) => {
      const { certificates } = session
      const which = renew.opts<{ all?: boolean }>().all === true ? 'all' : 'ending'
      if (session.isDryRun) {
        const due = new Set((await certificates.due(which)).map(({ file }) => file))
        const certificateOf: CertificateOf = (host) =>
          due.has(`node-${host.address}.crt`) ? undefined : certificates.of(host)
        session.showPlan([planOf(session, await inspect(session), certificateOf)])
        return
      }
      if (which === 'ending' && (await certificates.due(which)).length === 0) {
        session.notify('no certificate expires within 30 days; use --all to renew them anyway')
      }
      await session.audited('certs renew', async () => {
        await certificates.renew(which)
        await distribute(session, (host) => certificates.of(host))
      })
      await show(session)
    }),
  )
}

function addRotate(certs: Command, environment: Environment): void {
  const rotate = withChanges(certs.command('rotate-ca'))
    .description('rotate to a new CA in three steps; each run performs the next step')
    .addHelpText(
      'after',
      `
The cluster stays available. Between the steps, distribute the new files to your users. An
interrupted step is repeated by the next run.`,
    )
  rotate.action(() =>
    withSecure(rotate, environment, async (session) => {
      const { topology, certificates, output } = session
      if (session.isLimited)
        throw usageError('--limit cannot be used: the CA must be rotated on all hosts together')
      const step = nextStep(topology, certificates, await inspect(session))
      if (session.isDryRun) {
        const title = `step ${step} of 3: install new certificate files`
        session.showPlan([topology.hosts.map((host) => ({ host, title }))])
        return
      }
      await session.audited(`certs rotate-ca, step ${step}`, () =>
        rotateAuthority(topology, certificates, step, (certificateOf) =>
          distribute(session, certificateOf),
        ),
      )
      if (output.structured) output.data({ step, of: 3 })
      else output.line(`OK step ${step} of 3: ${ADVICE[step]}`)
    }),
  )
}

function withSecure(
  command: Command,
  environment: Environment,
  work: (session: DeploySession) => Promise<void>,
): Promise<void> {
  return withSession(command, environment, async (session) => {
    if (!session.isSecure)
      throw usageError('the cluster has no certificates: the topology sets "security: insecure"')
    session.certificates.assertExists()
    await work(session)
  })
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
  const states = await inspectHosts(remote, hosts, parallel)
  await session.execute([planOf(session, states, certificateOf)])
  const running = hosts.flatMap((host) =>
    host.nodes
      .filter(({ port }) => isRunning(states.get(host.address)!.nodes.get(port)!))
      .map((node) => ({ node, certificate: certificateOf(host)!.certificate })),
  )
  const results = await inParallel(running, parallel, ({ node, certificate }) =>
    awaitPresented(node, certificate, certificates.userFiles, RELOAD_TIMEOUT_MS),
  )
  const failures = results.flatMap((result) =>
    result.status === 'rejected' ? [(result.reason as Error).message] : [],
  )
  if (failures.length > 0) throw new Error(failures.join('\n'))
}
