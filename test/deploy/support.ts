/** In-memory hosts that simulate the effects of the scripts in `deploy/host/`. */
import { parse } from 'yaml'
import { isBootstrapped, planDeploy } from '../../src/deploy/plan/deploy-plan.ts'
import { execute } from '../../src/deploy/plan/execute.ts'
import { readHostState, type States } from '../../src/deploy/plan/host-state.ts'
import type { Plan } from '../../src/deploy/plan/step.ts'
import type { Remote } from '../../src/deploy/remote/ssh.ts'
import { readTopology } from '../../src/deploy/topology/read.ts'
import type { Host, Topology } from '../../src/deploy/topology/topology.ts'
import type { TlsMaterial } from '../../src/security/tls-options.ts'

export const PACKAGE = { file: 'p.tar.gz', sha256: '00' }

/** A cluster named `test` with a node on each of these hosts. */
export function topologyOf(hosts: readonly string[], more = ''): Topology {
  const list = hosts.map((host) => `  - {address: ${host}, nodes: [{data: /data}]}`)
  const text = [`cluster: {name: test, version: 1.0.0${more}}`, 'hosts:', ...list, ''].join('\n')
  return readTopology(text, 'cluster.yaml')
}

export class Hosts {
  readonly files = new Map<string, Map<string, string>>()
  /** Hosts on which the next script of this name fails, as `a install`. */
  readonly failing = new Set<string>()
  /** Distinguishes its certificates from those of another CA. */
  authority = 'first'
  private nodes = 0

  readonly remote: Remote = {
    run: ({ address }, { name, variables }) => {
      if (this.failing.delete(`${address} ${name as string}`)) {
        return Promise.reject(new Error('no'))
      }
      const files = this.of(address)
      const ports = (variables['PORTS'] ?? variables['PORT'] ?? '').split(' ')
      if (name === 'install') files.set(`version ${variables['VERSION']!}`, '')
      if (name === 'use') files.set('current', variables['VERSION']!)
      // Erasing a host's only node also uninstalls the software.
      if (name === 'erase') files.clear()
      for (const port of ports) {
        if (name === 'certify') {
          files.set(`ca ${port}`, encoded(variables['CA']!))
          files.set(`certificate ${port}`, encoded(variables['CERTIFICATE']!))
        }
        if (name === 'configure') {
          files.set(`config ${port}`, encoded(variables['CONFIG']!))
          files.set(`unit ${port}`, encoded(variables['UNIT']!))
          if (variables['CHANGED'] !== '') files.set(`changed ${port}`, 'yes')
        }
        if (name === 'service') this.serve(files, port, variables['ACTION']!)
      }
      return Promise.resolve('')
    },
    send: () => Promise.resolve('/var/tmp/package'),
  }

  of(host: string): Map<string, string> {
    const files = this.files.get(host) ?? new Map<string, string>()
    this.files.set(host, files)
    return files
  }

  states({ hosts }: Topology): States {
    return new Map(
      hosts.map((host) => {
        const lines = [...this.of(host.address)].map(([name, value]) => `${name} ${value}`)
        return [host.address, readHostState(lines.join('\n'), host)]
      }),
    )
  }

  readonly certificateOf = ({ address }: Host): TlsMaterial => ({
    ca: `${this.authority}-----END CERTIFICATE-----\n`,
    certificate: `${address} by ${this.authority}`,
    key: 'secret',
  })

  /** What `deploy` would do now. */
  planDeploy(topology: Topology): Plan {
    const states = this.states(topology)
    const { certificateOf } = this
    const { hosts } = topology
    const known = { topology, hosts, states, program: PACKAGE, certificateOf }
    return planDeploy({ ...known, isBootstrapped: isBootstrapped(states) })
  }

  async carryOut(plan: Plan): Promise<void> {
    await execute(this.remote, plan, 2, () => undefined)
  }

  config(host: string): Record<string, unknown> {
    const text = Buffer.from(this.of(host).get('config 7400')!, 'base64').toString()
    return parse(text) as Record<string, unknown>
  }

  private serve(files: Map<string, string>, port: string, action: string): void {
    files.set(`state ${port}`, action === 'stop' ? 'inactive' : 'active')
    if (action === 'stop') return
    files.delete(`changed ${port}`)
    const identity = JSON.stringify({ nodeId: ++this.nodes, clusterId: 'test' })
    if (!files.has(`identity ${port}`)) files.set(`identity ${port}`, encoded(identity))
  }
}

export function encoded(text: string): string {
  return Buffer.from(text).toString('base64')
}

export function titles(plan: Plan): readonly (readonly string[])[] {
  return plan.map((stage) => stage.map(({ host, title }) => `${host.address}: ${title}`))
}
