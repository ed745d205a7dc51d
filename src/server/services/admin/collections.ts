/** The Admin RPCs that define and drop collections. collection-info.ts has those that read them. */
import { hasCode, invalid, RingKvError } from '../../../base/errors.ts'
import { inTime } from '../../../base/sleep.ts'
import { keyOfBytes } from '../../../base/ids.ts'
import { decodeIndex } from '../../../net/wire/index-definitions.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { DEFAULT_KEYSPACE_NAME } from '../../../net/wire/request-context.ts'
import type { PlacementReply } from '../../../placement/commands/command.ts'
import {
  collectionNamed,
  defined,
  definitionProblem,
  type Definition,
} from '../../../placement/state/collections.ts'
import type { Keyspace } from '../../../placement/state/keyspaces.ts'
import type { Node } from '../../node/node.ts'
import { authorizerOf, describeCollections, visibleTo } from './collection-info.ts'
import { definitionWarnings, refuseMistakes } from './definition-mistakes.ts'
import { acceptChange } from './guard.ts'
import { fenceKeyspaces } from './name-changes.ts'
import { expectReply, PROPAGATION_TIMEOUT_MS, proposeWithRetry } from './propose.ts'

interface Defined {
  readonly keyspace: Keyspace
  /** The definition changed nothing. */
  readonly existed: boolean
}

/** The share of a call's time for each of the waits that follow a change. */
const WAIT_SHARE = 0.3

export class Collections {
  private readonly node: Node
  /** For each keyspace, the latest fence of merge rules that this node has sent. */
  private readonly fences = new Map<number, { version: number; isLogged: Promise<boolean> }>()

  constructor(node: Node) {
    this.node = node
  }

  /** @throws RingKvError INVALID_ARGUMENT, ALREADY_EXISTS, KEYSPACE_UNKNOWN */
  async define(
    request: wire.DefineCollectionRequest,
    timeoutMs: number,
  ): Promise<wire.DefineCollectionResponse.$Properties> {
    const { node } = this
    const name = request.keyspace || DEFAULT_KEYSPACE_NAME
    const definition = {
      ...decodeDefinition(request),
      replaceMerge: request.replaceMerge,
    }
    const mayAlter = authorizerOf(node, request)?.administers(name) ?? true
    const known = node.cluster.view.keyspaceNamed(name)
    // Placement reports an invalid definition.
    if (mayAlter && definitionProblem(definition) === undefined)
      refuseMistakes(definition, collectionNamed(known ?? {}, definition.name), request.exactNames)
    if (mayAlter) acceptChange(request)
    const { keyspace, existed } = mayAlter
      ? await this.propose(name, definition, timeoutMs * WAIT_SHARE)
      : await this.confirm(name, definition, request)
    const isFenced = await this.propagate(keyspace, timeoutMs * WAIT_SHARE)
    const collections = [collectionNamed(keyspace, definition.name)!]
    const [collection] = await describeCollections(
      node,
      [{ ...keyspace, collections }],
      timeoutMs * WAIT_SHARE,
    )
    const mapVersion = keyspace.collectionsVersion ?? 0
    const warnings = definitionWarnings(definition, collections[0]!)
    return { collection: collection!, changed: !existed, unfenced: !isFenced, mapVersion, warnings }
  }

  /**
   * @param index undefined = the whole collection
   * @throws RingKvError NOT_FOUND, KEYSPACE_UNKNOWN
   */
  async drop(
    { keyspace, name }: Pick<wire.DropCollectionRequest, 'keyspace' | 'name'>,
    index: string | undefined,
    timeoutMs: number,
  ): Promise<wire.DropCollectionResponse.$Properties> {
    const { node } = this
    // Not retried: a second attempt would take the success of the first for a wrong name.
    const reply = await node.membership.placement.propose({
      kind: 'drop-collection',
      at: node.clock.now(),
      keyspace: keyspace || DEFAULT_KEYSPACE_NAME,
      name,
      index,
    })
    return { unfenced: !(await this.propagate(resultOf(reply).keyspace, timeoutMs * WAIT_SHARE)) }
  }

  /**
   * This node's map may lag, so placement decides even if the map has the definition. But an
   * application must be able to start while placement is down, and the map then has to do.
   */
  private async propose(name: string, definition: Definition, waitMs: number): Promise<Defined> {
    const { node } = this
    const at = node.clock.now()
    const command = { kind: 'define-collection', at, keyspace: name, definition } as const
    const known = node.cluster.view.keyspaceNamed(name)
    if (!covers(known, definition)) return resultOf(await proposeWithRetry(node, command))
    const attempt = node.membership.placement.propose(command).catch((error: unknown) => {
      if (hasCode(error, 'NO_QUORUM') || hasCode(error, 'OUTCOME_UNKNOWN')) return undefined
      throw error
    })
    const reply = await inTime(node.environment.scheduler, waitMs, attempt)
    return reply === undefined ? { keyspace: known!, existed: true } : resultOf(reply)
  }

  /** A user of the collection may repeat its definition, which another user has just made. */
  private async confirm(name: string, definition: Definition, request: object): Promise<Defined> {
    const { node } = this
    const visible = (): Keyspace | undefined => {
      const keyspace = node.cluster.view.keyspaceNamed(name)
      return keyspace && visibleTo(node, request, keyspace)
    }
    // A stored definition may have its rules in the order in which they were given.
    const verbatim = { ...definition, replaceMerge: undefined }
    const isDefined = (): boolean => covers(visible(), definition) || covers(visible(), verbatim)
    await node.membership.placement.waitForMap(isDefined, PROPAGATION_TIMEOUT_MS)
    if (isDefined()) return { keyspace: visible()!, existed: true }
    throw new RingKvError(
      'PERMISSION_DENIED',
      `the stored definition of collection "${definition.name}" is missing or differs, and ` +
        `changing it needs the permission "admin" on keyspace "${name}"`,
    )
  }

  /**
   * Waits until this node has the definitions, and no shard accepts a write with older merge rules.
   * A call that changed nothing waits too, because the one that made the change may have failed.
   */
  private async propagate(keyspace: Keyspace, waitMs: number): Promise<boolean> {
    const { node, fences } = this
    const { id, collectionsVersion = 0, rulesVersion: version = 0 } = keyspace
    const isInMap = (): boolean => node.cluster.view.version >= collectionsVersion
    await node.membership.placement.waitForMap(isInMap, Math.min(waitMs, PROPAGATION_TIMEOUT_MS))
    if (version === 0) return true
    if ((fences.get(id)?.version ?? 0) < version) {
      const isLogged = fenceKeyspaces(node, [id], version).then((isDone) => {
        if (!isDone && fences.get(id)?.version === version) fences.delete(id)
        return isDone
      })
      fences.set(id, { version, isLogged })
    }
    return (await inTime(node.environment.scheduler, waitMs, fences.get(id)!.isLogged)) ?? false
  }
}

/** Whether the definition would change nothing. */
function covers(keyspace: Keyspace | undefined, definition: Definition): boolean {
  const stored = keyspace && collectionNamed(keyspace, definition.name)
  return stored !== undefined && defined(keyspace!, definition, 0) === stored
}

function resultOf(reply: PlacementReply): Defined {
  expectReply(reply, 'keyspace')
  return reply
}

/** @throws RingKvError INVALID_ARGUMENT, UNIMPLEMENTED */
export function decodeDefinition(request: wire.CollectionDefinition.$Properties): Definition {
  const { name, prefix, merge, indexes, superseded } = request
  const definition = {
    name: name ?? '',
    prefix: prefix ? keyOfBytes(prefix) : undefined,
    merge: merge?.rules?.map(({ path, rule }) => ({ path: path ?? '', rule: rule ?? '' })),
    indexes: (indexes ?? []).map(decodeIndex),
    ...(superseded?.length && { superseded }),
  }
  const problem = definitionProblem(definition)
  if (problem !== undefined) throw invalid(problem)
  return definition
}
