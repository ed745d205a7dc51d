/** In-memory machines that respond like `hardware.sh` and `layout.sh` of `deploy/host/`. */
import { ClusterLayout, surveyHosts } from '../../src/deploy/layout/cluster-layout.ts'
import { configureStep } from '../../src/deploy/plan/deploy-plan.ts'
import { execute } from '../../src/deploy/plan/execute.ts'
import type { Plan } from '../../src/deploy/plan/step.ts'
import type { Remote } from '../../src/deploy/remote/ssh.ts'
import { readTopology } from '../../src/deploy/topology/read.ts'
import { encoded } from './support.ts'

export const GIB = 2 ** 30

/** By default a server with 128 GiB, of which the kernel reports a little less. */
export class Machine {
  sockets = 2
  cores = 32
  threads = 2
  memoryBytes = 125.6 * GIB
  /** A cpuset. */
  allowed: string | undefined
  /** Mount points by directory. */
  disks: Record<string, string> = { '/d1': '/d1', '/d2': '/d2', '/d3': '/d3' }
  resolved = ['10.0.0.1']
  hasIpv6 = true
  isReachable = true
  record = ''
  readonly configs = new Map<string, string>()
  /** The ports of configured nodes without data. */
  empty: number[] = []
  id: string

  constructor(id: string) {
    this.id = id
  }

  /** Linux numbers the first threads of all cores before the second ones. */
  facts(disks: readonly string[]): string {
    const { sockets, cores, threads } = this
    const perThread = (text: (offset: number) => string) =>
      times(threads, (thread) => text(thread * cores)).join(',')
    const size = cores / sockets
    return [
      `machine ${this.id}`,
      `allowed 0-${cores * threads - 1}`,
      ...(this.allowed === undefined ? [] : [`allowed ${this.allowed}`]),
      ...times(cores * threads, (cpu) => `core ${perThread((at) => `${at + (cpu % cores)}`)}`),
      ...times(sockets, (socket) => {
        return `numa ${perThread((at) => `${at + socket * size}-${at + socket * size + size - 1}`)}`
      }),
      `memory ${Math.round(this.memoryBytes)}`,
      ...disks.filter((it) => it in this.disks).map((it) => `disk ${it} ${this.disks[it]!}`),
      ...this.resolved.map((ip) => `resolved ${ip}`),
      ...(this.hasIpv6 ? ['ipv6 yes'] : []),
      ...[...this.configs].map(([port, text]) => `config ${port} ${encoded(text)}`),
      ...this.empty.map((port) => `empty ${port}`),
      ...(this.record === '' ? [] : [`record ${encoded(`${this.record}\n`)}`]),
    ].join('\n')
  }
}

export class Machines {
  readonly all = new Map<string, Machine>()

  readonly remote: Remote = {
    run: ({ address }, { name, variables }) => {
      const machine = this.of(address)
      if (!machine.isReachable) return Promise.reject(new Error('timed out'))
      if (name === 'hardware') return Promise.resolve(machine.facts(variables['DISKS']!.split(' ')))
      if (name === 'configure') machine.configs.set(variables['PORT']!, variables['CONFIG']!)
      if (name === 'layout') {
        if (![variables['EXPECTED'], variables['RECORD']].includes(machine.record)) {
          return Promise.reject(new Error('another command has changed the layout'))
        }
        machine.record = variables['RECORD']!
      }
      return Promise.resolve('')
    },
    send: () => Promise.reject(new Error('not needed')),
  }

  of(address: string): Machine {
    const machine = this.all.get(address) ?? new Machine(address)
    this.all.set(address, machine)
    return machine
  }

  /** What a new run of the program, on any administrator's machine, makes of this file. */
  async layout(text: string, refresh = false): Promise<ClusterLayout> {
    const topology = readTopology(text, 'cluster.yaml')
    return new ClusterLayout(topology, await surveyHosts(this.remote, topology, 4), refresh)
  }

  /** Records the layout and configures all nodes. */
  async deploy(text: string, refresh = false): Promise<ClusterLayout> {
    const layout = await this.layout(text, refresh)
    const { topology } = layout
    const configure = topology.hosts.flatMap((host) =>
      host.nodes.map((node) => configureStep(topology, host, node, { how: 'join' })),
    )
    await this.carryOut(layout, [...layout.planRecording(topology.hosts), configure])
    return layout
  }

  carryOut(layout: ClusterLayout, plan: Plan): Promise<void> {
    return execute(this.remote, plan, 4, (step) => layout.stepDone(step))
  }
}

function times<Item>(count: number, item: (index: number) => Item): readonly Item[] {
  return Array.from({ length: count }, (_, index) => item(index))
}
