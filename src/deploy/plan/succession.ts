/**
 * Pairs the nodes of a working host with those of its successor. The cluster records each successor
 * that has joined, so a repeated command finds the same pairs. If that host is no longer offered,
 * the next one takes its place.
 */
import { hostOfAddress, portOf } from '../../base/address.ts'
import type { Lists } from '../../client/api/admin/admin-client.ts'
import type { Host } from '../topology/topology.ts'
import { PlanError } from './plan-error.ts'

type Member = Lists['nodes'][number]

/** The id of an old node, and the address of its successor. */
export interface Succession {
  readonly node: number
  readonly address: string
}

/**
 * @param hosts the hosts that may be the successor
 * @param name the address of the old host
 * @param known all nodes of the cluster, including removed ones
 * @param isWorking whether all nodes of the old host work. Otherwise, no new succession starts.
 * @returns undefined if there is no successor
 * @throws PlanError if there are several, or it has another number of nodes
 */
export function planSuccession(
  hosts: readonly Host[],
  name: string,
  known: readonly Member[],
  isWorking: boolean,
): readonly Succession[] | undefined {
  const old = nodesToReplace(name, known)
  const successors = old.map(({ successor }) =>
    known.find(({ id, intent }) => id === successor && intent !== 'removed'),
  )
  // Ids grow, so the newest successor is on the host of the latest attempt.
  const latest = successors.flatMap((it) => it ?? []).sort((a, b) => (b.id ?? 0) - (a.id ?? 0))[0]
  const begun = hosts.find(
    ({ address, nodes }) => address !== name && nodes.some((it) => it.address === latest?.address),
  )
  const host = begun ?? (isWorking ? chosenHost(hosts, name, known) : undefined)
  if (host === undefined) return undefined
  const joined = successors.map((it) =>
    it && hostOf(it) === host.address ? it.address : undefined,
  )
  const isPaired = joined.every((address) => address != null)
  if (!isPaired && host.nodes.length !== old.length) {
    throw new PlanError(
      `${host.address} needs as many nodes as ${name}, which is ${old.length} and not ${host.nodes.length}; ` +
        'change its "nodes", and run scale-out or scale-in after the replacement',
    )
  }
  const free = host.nodes
    .filter(({ address }) => !joined.includes(address))
    .sort((a, b) => a.port - b.port)
  return old.map(({ id }, at) => ({ node: id ?? 0, address: joined[at] ?? free.shift()!.address }))
}

/** The host's members, and those that this replacement has already removed, sorted by port. */
function nodesToReplace(name: string, known: readonly Member[]): readonly Member[] {
  const there = known.filter((member) => hostOf(member) === name)
  // Ids grow, so a successor that is not newer than all of these belongs to an earlier replacement.
  const newest = Math.max(...there.map(({ id }) => id ?? 0))
  return there
    .filter(({ intent, successor }) => intent !== 'removed' || (successor ?? 0) > newest)
    .sort((a, b) => portOf(a.address ?? '') - portOf(b.address ?? ''))
}

/** The only new host, or the only one that is offered, which may have joined already. */
function chosenHost(
  hosts: readonly Host[],
  name: string,
  known: readonly Member[],
): Host | undefined {
  if (hosts.length === 1) return hosts.find(({ address }) => address !== name)
  const used = new Set(known.filter(({ intent }) => intent !== 'removed').map(hostOf))
  const replaced = new Set(known.filter(({ successor }) => (successor ?? 0) > 0).map(hostOf))
  const unused = hosts.filter(({ address }) => !used.has(address))
  const fresh = unused.filter(({ address }) => !replaced.has(address))
  if (fresh.length === 0 && unused.length > 0) {
    throw new PlanError(
      `${unused[0]!.address} has itself been replaced: delete it from the file, or choose it with --limit`,
    )
  }
  if (fresh.length <= 1) return fresh[0]
  const names = fresh.map(({ address }) => address).join(', ')
  throw new PlanError(`several hosts are new: ${names}; choose the successor with --limit`)
}

function hostOf({ address }: Member): string {
  return hostOfAddress(address ?? '')
}
