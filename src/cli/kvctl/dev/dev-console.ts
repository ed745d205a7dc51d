/** The web console of a local cluster, with a tour that suggests what to try. */
import { dirname, resolve } from 'node:path'
import { Hints, type HintOptions } from '../../../base/hints.ts'
import type { TourStep } from '../../../console/api/routes.ts'
import type { ConsoleServer } from '../../../console/server/http/console-server.ts'
import { ENDPOINTS_FILE } from '../common/session.ts'
import { exampleCommands } from '../console/examples.ts'
import { launchConsole } from '../console/launch.ts'
import type { DevNode } from '../../../local-cluster/dev-node.ts'
import type { DevPlan } from '../../../local-cluster/dev-plan.ts'

const TIMEOUT_MS = 5000

export function startDevConsole(
  plan: DevPlan,
  nodes: () => readonly DevNode[],
  port: number,
): Promise<ConsoleServer> {
  const { endpoints, tls, clusterId } = plan
  return launchConsole({
    endpoints,
    port,
    hints: new Hints('npx kvctl', contextOf(plan)),
    adminOptions: { timeoutMs: TIMEOUT_MS, tls, clusterId, discover: true },
    tour: (leadersOf) =>
      tourOf(
        plan,
        nodes().toSorted((a, b) => leadersOf(b.id) - leadersOf(a.id)),
      ),
  })
}

function isInDefaultDirectory({ data }: DevPlan): boolean {
  return data === dirname(resolve(ENDPOINTS_FILE))
}

/** The options with which a command in another terminal finds this cluster. */
function contextOf(plan: DevPlan): HintOptions {
  if (isInDefaultDirectory(plan)) return {}
  const { endpoints, tls } = plan
  const files = { 'tls-ca': tls?.ca, 'tls-cert': tls?.certificate, 'tls-key': tls?.key }
  return { endpoints: endpoints.join(','), ...files }
}

/** @param nodes ordered by the number of shards that they lead, most first */
function tourOf(plan: DevPlan, nodes: readonly DevNode[]): TourStep[] {
  const context = contextOf(plan)
  const data = isInDefaultDirectory(plan) ? undefined : plan.data
  return [
    {
      title: 'Send some traffic',
      text: 'Reads and writes for five minutes. The charts gain a point every 10 seconds.',
      command: new Hints('npx kvbench', context).command('mixed', [], {
        rate: 300,
        duration: '5m',
      }),
      page: 'overview',
    },
    failureStep(nodes),
    {
      title: 'Add a node',
      text: 'The new node gets its own track on the ring, and replicas move onto it.',
      command: new Hints('npx kvctl').command('dev join', [], { data }),
      page: 'ring',
    },
    {
      title: 'Cause a conflict',
      text: 'Two writers change the same version of a key. The second write is rejected.',
      command: exampleCommands(new Hints('npx kvctl', context)).conflict,
      page: 'conflicts',
    },
  ]
}

function failureStep(nodes: readonly DevNode[]): TourStep {
  const dead = nodes.find(({ running }) => !running)
  const [victim] = nodes
  if (dead === undefined && victim?.pid !== undefined) {
    const text = `The shards that node ${victim.id} leads elect new leaders within seconds.`
    return { title: 'Kill a node', text, command: `kill -9 ${victim.pid}`, page: 'ring' }
  }
  const text = 'Type r and Enter in the terminal that runs the cluster. Leaders then move back.'
  return { title: 'Restart the node', text, command: '', page: 'ring' }
}
