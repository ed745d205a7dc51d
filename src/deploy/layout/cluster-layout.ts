/** Completes a topology with the facts of its hosts, and keeps the layout record up to date. */
import { addTo } from '../../base/maps.ts'
import { settleInParallel } from '../../base/parallel.ts'
import { PlanError } from '../plan/plan-error.ts'
import { ExecutionError } from '../plan/execute.ts'
import type { Plan, Step } from '../plan/step.ts'
import type { Remote } from '../remote/ssh.ts'
import { nodeProblems } from '../topology/relations.ts'
import type { Host, Node, Topology } from '../topology/topology.ts'
import { readFacts, type HostFacts } from './facts.ts'
import { hardwareText, layOutHost, type HostLayout } from './host-layout.ts'
import { listenAddressOf, needsResolving } from './listen.ts'
import { mergedRecord, readRecord, recordText, type LayoutRecord } from './record.ts'

/** By host address: the facts of each host that was asked, or why it gave none. */
export type Survey = ReadonlyMap<string, HostFacts | Error>

/** Asks no host if the topology depends on no facts. */
export async function surveyHosts(
  remote: Remote,
  { cluster, hosts }: Topology,
  parallel: number,
): Promise<Survey> {
  const hasRecord = hosts.some(({ automatic }) => automatic !== undefined)
  const asked = hosts.filter((host) => hasRecord || needsResolving(host))
  const results = await settleInParallel(asked, parallel, async (host) => {
    const variables = {
      CLUSTER: cluster.name,
      NAME: needsResolving(host) ? host.address : '',
      DISKS: host.automatic?.disks.join(' ') ?? '',
    }
    return readFacts(await remote.run(host, { name: 'hardware', variables }), cluster.name)
  })
  return new Map(
    results.map((result, index) => [
      asked[index]!.address,
      result.status === 'fulfilled' ? result.value : (result.reason as Error),
    ]),
  )
}

export class ClusterLayout {
  /** With the nodes of every host. They are provisional on an unreachable host without a record. */
  readonly topology: Topology
  private readonly survey: Survey
  private readonly layouts = new Map<string, HostLayout>()
  /** The text of the copy on each host that responded. */
  private readonly copies = new Map<string, string>()
  private record: LayoutRecord

  /** @param refresh whether to replace the recorded facts with the current ones */
  constructor(given: Topology, survey: Survey = new Map(), refresh = false) {
    const { cluster } = given
    this.survey = survey
    const readable = new Map<string, LayoutRecord>()
    for (const [address, facts] of survey) {
      if (facts instanceof Error) continue
      this.copies.set(address, facts.record)
      readable.set(address, readRecord(facts.record) ?? new Map())
    }
    this.record = mergedRecord(readable)
    const hosts = given.hosts.map((host): Host => {
      const { address, automatic } = host
      const facts = this.factsOf(address)
      const recorded = this.record.get(address)
      const layout = automatic && layOutHost({ cluster, automatic, recorded, facts, refresh })
      if (layout !== undefined) this.layouts.set(address, layout)
      return { ...host, listen: listenAddressOf(host, facts), nodes: layout?.nodes ?? host.nodes }
    })
    this.topology = { ...given, hosts }
  }

  /** What an administrator may not expect of the layout of these hosts, one line each. */
  notesOn(hosts: readonly Host[]): readonly string[] {
    const addresses = new Map<string, string[]>()
    for (const { address } of hosts) {
      for (const note of this.layouts.get(address)?.notes ?? []) addTo(addresses, note, address)
    }
    return [...addresses].map(([note, all]) => `${all.join(', ')}: ${note}`)
  }

  /** Why the layout of these hosts cannot be applied, one line each. */
  conflictsOn(hosts: readonly Host[]): readonly string[] {
    return hosts.flatMap(({ address }) =>
      this.conflictsOf(address).map((conflict) => `${address}: ${conflict}`),
    )
  }

  /**
   * Whether the host's nodes may be configured. Without its facts, even a host with a record might
   * get a wrong listen address or lose an installed node.
   */
  isConfigurable(host: Host): boolean {
    return this.failureOf(host) === undefined && this.conflictsOn([host]).length === 0
  }

  /** @throws ExecutionError if the nodes of one of these hosts are only provisional */
  assertKnown(hosts: readonly Host[]): void {
    const unknown = hosts.filter(
      ({ address, automatic }) => automatic && !this.layouts.has(address),
    )
    const failures = unknown.flatMap((host) => this.failureOf(host) ?? [])
    if (failures.length > 0) throw new ExecutionError(failures.join('\n'))
  }

  /** @throws ExecutionError or PlanError unless all these hosts are configurable */
  assertConfigurable(hosts: readonly Host[]): void {
    const failures = hosts.flatMap((host) => this.failureOf(host) ?? [])
    if (failures.length > 0) throw new ExecutionError(failures.join('\n'))
    const conflicts = this.conflictsOn(hosts)
    if (conflicts.length > 0) throw new PlanError(conflicts.join('\n'))
  }

  /**
   * Plans the recording of the layout of these hosts. Execute it before configuring their nodes.
   * An unreachable host is skipped if its nodes are known.
   * @throws ExecutionError or PlanError if the layout of one of them cannot be applied
   */
  planRecording(hosts: readonly Host[]): Plan {
    const isSkipped = (host: Host): boolean =>
      this.failureOf(host) !== undefined &&
      (host.automatic === undefined || this.layouts.has(host.address))
    this.assertConfigurable(hosts.filter((host) => !isSkipped(host)))
    const record = new Map(this.record)
    for (const { address } of hosts) {
      const layout = this.layouts.get(address)
      if (layout !== undefined && this.copies.has(address)) record.set(address, layout.entry)
    }
    return this.planWriting(record)
  }

  /** Plans the removal of nodes from the record. A host without nodes loses its copy. */
  planForgetting(nodes: readonly Node[]): Plan {
    const record = new Map(this.record)
    for (const [address, entry] of this.record) {
      const ports = nodes.filter(({ host }) => host === address).map(({ port }) => port)
      if (ports.length === 0) continue
      const slots = entry.slots.filter(({ port }) => !ports.includes(port))
      const removed = [...new Set([...entry.removed, ...ports])]
      record.set(address, { ...entry, revision: entry.revision + 1, slots, removed })
    }
    const isGone = (node: Node): boolean => nodes.some(({ address }) => address === node.address)
    return this.planWriting(record, (host) => host.nodes.every(isGone))
  }

  /** Call for every completed step, so that later plans start from what the hosts now store. */
  stepDone({ host, script: { name, variables } }: Step): void {
    if (name !== 'layout') return
    const text = variables['RECORD']!
    this.copies.set(host.address, text)
    if (text !== '') this.record = readRecord(text)!
  }

  private planWriting(
    record: LayoutRecord,
    isLeaving: (host: Host) => boolean = () => false,
  ): Plan {
    const { cluster, hosts } = this.topology
    const text = recordText(record)
    const steps = hosts.flatMap((host): Step[] => {
      const expected = this.copies.get(host.address)
      const wanted = isLeaving(host) ? '' : text
      if (expected === undefined || expected === wanted) return []
      const entry = record.get(host.address)
      const own = entry && `: ${counted(entry.slots.length)} on ${hardwareText(entry.hardware)}`
      const title = wanted === '' ? 'delete the layout record' : `record the layout${own ?? ''}`
      const variables = { CLUSTER: cluster.name, EXPECTED: expected, RECORD: wanted }
      // Every host stores the whole record, but only a change of its own entry is news.
      const isRoutine = wanted === '' || entry?.revision === this.record.get(host.address)?.revision
      return [{ host, title, script: { name: 'layout', variables }, isRoutine }]
    })
    return steps.length === 0 ? [] : [steps]
  }

  private conflictsOf(address: string): readonly string[] {
    const { cluster, hosts } = this.topology
    const host = hosts.find((each) => each.address === address)!
    const layout = this.layouts.get(address)
    if (layout === undefined) return []
    const facts = this.factsOf(address)
    const conflicts = [...layout.conflicts, ...nodeProblems(host, []).map(({ message }) => message)]
    if (facts === undefined) return conflicts
    const twin = hosts.find(
      (other) => other !== host && this.factsOf(other.address)?.machine === facts.machine,
    )
    if (twin !== undefined) {
      conflicts.push(`it is the same machine as ${twin.address}; list each machine once`)
    }
    if (readRecord(facts.record) === undefined) {
      conflicts.push(
        `/etc/ringkv/${cluster.name}.layout is damaged or from a newer release; ` +
          'use that release of ringkv-deploy, or delete the file, which the other hosts restore',
      )
    }
    return conflicts
  }

  /** Why a host that depends on its facts gave none. */
  private failureOf(host: Host): string | undefined {
    const facts = this.survey.get(host.address)
    const isDerived = host.automatic !== undefined || needsResolving(host)
    return facts instanceof Error && isDerived ? `${host.address}: ${facts.message}` : undefined
  }

  private factsOf(address: string): HostFacts | undefined {
    const facts = this.survey.get(address)
    return facts instanceof Error ? undefined : facts
  }
}

function counted(nodes: number): string {
  return nodes === 1 ? '1 node' : `${nodes} nodes`
}
