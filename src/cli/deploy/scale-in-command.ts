/** `ringkv-deploy scale-in`: decommissions nodes and then deletes them from their hosts. */
import type { Command } from 'commander'
import { membersOf } from '../../deploy/cluster/members.ts'
import { PlanError } from '../../deploy/plan/deploy-plan.ts'
import { planErasure } from '../../deploy/plan/erase-plan.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import { hostsWith } from '../../deploy/plan/replacement.ts'
import { leave } from './leaving.ts'
import { withChanges, withSession, type DeploySession, type Environment } from './session.ts'

interface Flags {
  readonly lost?: boolean
  readonly file: string
}

export function addScaleInCommand(program: Command, environment: Environment): void {
  const scaleIn = withChanges(program.command('scale-in <node...>'))
    .description('drain nodes, remove them from the cluster and delete their data')
    .option(
      '--lost',
      'the machines have failed permanently: declare the nodes lost and skip host cleanup',
    )
    .addHelpText(
      'after',
      `
Specify a node by its address, or all nodes of a host by the host's address. Afterwards, remove
them from the topology file. Examples:
  ringkv-deploy scale-in 10.0.0.5
  ringkv-deploy scale-in 10.0.0.4:7401 --dry-run`,
    )
  scaleIn.action((names: readonly string[]) =>
    withSession(scaleIn, environment, (session) => run(session, names, scaleIn.opts<Flags>())),
  )
}

async function run(
  session: DeploySession,
  names: readonly string[],
  { lost = false, file }: Flags,
): Promise<void> {
  const { topology, remote, parallel, output } = session
  const addresses = session.nodesNamed(names).map(({ address }) => address)
  const leaving = hostsWith(session.hosts, (address) => addresses.includes(address))
  const staying = hostsWith(topology.hosts, (address) => !addresses.includes(address))
  const { replicas } = topology.cluster
  if (staying.length < replicas) {
    throw new PlanError(
      `only ${staying.length} hosts would remain, but ${replicas} replicas need ${replicas} hosts; ` +
        'to remove the whole cluster, run "ringkv-deploy destroy"',
    )
  }
  // Inspect the hosts before moving any data: an unreachable host could not be cleaned up.
  const whole = topology.hosts.filter(({ address }) =>
    leaving.some((host) => host.address === address),
  )
  const inspect = () => inspectHosts(remote, whole, parallel)
  const erasure = async () => (lost ? [] : planErasure(topology, leaving, await inspect()))
  const planned = await erasure()
  // Connect to the remaining nodes, which stay available throughout.
  const admin = session.admin(staying.flatMap(({ nodes }) => nodes.map(({ address }) => address)))
  try {
    const members = (await membersOf(admin)).filter(({ address }) => addresses.includes(address))
    if (session.isDryRun) {
      const moves = members.map(({ id, host }) => ({
        host: { address: host },
        title: lost ? `declare node ${id} lost` : `drain and remove node ${id}`,
      }))
      session.showPlan([moves, ...planned].filter((stage) => stage.length > 0))
      return
    }
    await session.audited(`scale-in ${names.join(' ')}`, async () => {
      await leave(session, admin, members, lost)
      await session.execute(await erasure())
    })
  } finally {
    admin.close()
  }
  if (output.structured) output.data({ removed: addresses })
  else
    output.line(
      `OK removed ${addresses.join(', ')}; delete them from ${file}, or they will be deployed again`,
    )
}
