/**
 * The gateway's transaction handlers. They decode a request, plan it (transaction-plan.ts) and
 * execute the plan. Only `execute` leads from one strategy to another, and `TransactionCall` sends
 * the response.
 */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { keyOfBytes, timestamp, type OperationId } from '../../../base/ids.ts'
import { storedRulesOf } from '../codec/document-codec.ts'
import { decodePop } from '../codec/list-codec.ts'
import { decodeOperationId } from '../../../net/wire/operation-id-codec.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import { withPopped } from '../../../net/wire/response-size.ts'
import {
  bytesOf,
  DEFAULT_KEYSPACE_NAME,
  type KeyspaceRef,
} from '../../../net/wire/request-context.ts'
import {
  decodeCommit,
  decodeResolveKeys,
  decodeTransact,
  encodeTransactOutcome,
} from '../codec/transaction-codec.ts'
import { encodeValue } from '../../../net/wire/value-codec.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import { validateReads } from './read-only-validation.ts'
import type { GatewayContext } from '../shared/context.ts'
import { commitOnePhase } from './one-phase-commit.ts'
import type { OneShotReservations } from './one-shot-reservations.ts'
import { checkOtherSenders } from '../shared/other-senders.ts'
import { awaitPopMemory } from '../lists/pop-memory.ts'
import { recallPop } from '../lists/recall-pop.ts'
import { participantsOf, tokensOf } from '../shared/shard-fragments.ts'
import { OneShotTurns } from './one-shot-turns.ts'
import { checkRewrites } from './rewrite-check.ts'
import { runReadPhase } from './transaction-read-phase.ts'
import { commitTwoPhase } from './two-phase-commit.ts'
import { unknownOutcome } from './transaction-results.ts'
import { TransactionCall } from './transaction-call.ts'
import {
  planBranch,
  planValidation,
  planTransaction,
  type TransactionPlan,
} from './transaction-plan.ts'
import { currentTimestamp } from '../read/read-timestamp.ts'
import { locationsIn } from '../shared/former-keyspaces.ts'
import { checkKeysExist, removesFromLongKey } from '../shared/long-keys.ts'
import type { TransactOperation } from '../../../shard/messages/command.ts'
import { rulesOf } from '../../../versions/evaluation-rules.ts'

export class GatewayTransactions {
  private readonly context: GatewayContext
  private readonly reservations: OneShotReservations
  private readonly turns: OneShotTurns

  constructor(context: GatewayContext, reservations: OneShotReservations) {
    this.context = context
    this.reservations = reservations
    this.turns = new OneShotTurns(context)
  }

  /**
   * Returns the read timestamp for a new interactive transaction. Clients also use this request as
   * a latency probe; with `behindCommits` it waits behind the commit backlog.
   */
  begin(from: Requester, request: wire.Request, body: wire.BeginRequest.$Properties): void {
    const { clock, commitBacklog, monotonic, router } = this.context.options
    const now = currentTimestamp(this.context, timestamp(body.floor ?? 0), {
      isValidatedLater: true,
    })
    const clusterVersion = this.context.cluster.view.clusterVersion.number
    const rules = body.rulesOf?.length ? storedRulesOf(this.context.cluster, body) : null
    const respond = (at = clock.now()): void =>
      from.respond(request.id, { begin: { timestamp: at, clusterVersion, rules } })
    if (body.behindCommits !== true || !commitBacklog.isQueueing) {
      respond(now)
      return
    }
    const remainingMs = this.context.deadlineOf(request) - monotonic.monotonicMs()
    const cancelWait = commitBacklog.wait(() => {
      timer.cancel()
      respond()
    })
    const timer = router.options.scheduler.after(remainingMs, () => {
      cancelWait()
      respond()
    })
  }

  transact(from: Requester, request: wire.Request, body: wire.TransactRequest.$Properties): void {
    const { context } = this
    const decoded = decodeTransact(context.cluster, body)
    const { compares, then, age } = decoded
    // Without compares the `otherwise` branch can never run, so its keys are ignored.
    const otherwise = compares.length > 0 ? decoded.otherwise : []
    const refs = [...compares, ...then, ...otherwise]
    if (refs.length === 0) throw invalid('a transaction needs at least one operation')
    const transaction = { reads: [], ranges: [], compares, then, otherwise }
    const content = { kind: 'transact', ...transaction } as const
    const identity = context.identify(from, body.header, body.actor, refs, content)
    const tokens = tokensOf(context, refs)
    const call = new TransactionCall(context, from, request, identity, { transaction, tokens, age })
    const run = (): void =>
      this.reservations.start(from, call, body.reserve === true, () => start(call))
    call.unlessAttempted(() => admit(call, () => this.turns.whenDue(from.peer, call, run)))
  }

  commit(from: Requester, request: wire.Request, body: wire.CommitRequest.$Properties): void {
    const { context } = this
    const { reads, ranges, writes, age, outdated } = decodeCommit(context.cluster, body)
    if (reads.length + ranges.length + writes.length === 0) {
      throw invalid('the transaction has no reads or writes to commit')
    }
    if (writes.length === 0) {
      if (outdated !== undefined) throw outdated
      const plan = planValidation(context, reads, ranges)
      context.checkReadTime(plan.outcome.timestamp)
      validateReads(context, plan, context.deadlineOf(request), (error) => {
        if (error !== undefined) context.respondError(from, request.id, error)
        else from.respond(request.id, { transact: encodeTransactOutcome(plan.outcome, undefined) })
      })
      return
    }
    const partitions = ranges.map(({ keyspace }, i) => ({
      keyspace,
      key: keyOfBytes(bytesOf(body.ranges![i]!.partitionOf)),
    }))
    const refs = [...reads, ...writes, ...partitions]
    const transaction = { reads, ranges, compares: [], then: writes, otherwise: [] }
    const content = { kind: 'transact', ...transaction } as const
    const identity = context.identify(from, body.header, body.actor, refs, content)
    const tokens = tokensOf(context, [...reads, ...writes])
    for (const { token } of ranges) tokens.push(token)
    const call = new TransactionCall(context, from, request, identity, { transaction, tokens, age })
    if (outdated === undefined) call.unlessAttempted(() => admit(call, () => start(call)))
    else call.recoverOutcome(outdated)
  }

  /**
   * Reports whether an operation took effect. A conditional write whose condition was false did
   * not, although the transaction around it has committed.
   */
  resolve(
    from: Requester,
    request: wire.Request,
    body: wire.ResolveRequest.$Properties,
    deadlineMs = this.context.deadlineOf(request),
  ): void {
    const { context } = this
    const { version } = context.cluster.view
    const sent = decodeOperationId(body.id, from.client)
    const id = context.storedId(from, sent, body.user)
    const { tokens, pop, locations } = locateOperation(context, id, body)
    const participants = participantsOf(context.shards, tokens)
    const { transactions } = context.options
    transactions.recover(id, participants, deadlineMs, (outcome) => {
      if (outcome.kind === 'unknown') {
        context.respondError(from, request.id, unknownOutcome(), id)
        return
      }
      const { Outcome: codes } = wire.ResolveResponse
      if (outcome.kind !== 'committed' && context.cluster.haveNamesChanged(version)) {
        // The operation may have gone to a keyspace that this node did not know by the name.
        try {
          this.resolve(from, request, body, deadlineMs)
        } catch (error) {
          context.respondError(from, request.id, error)
        }
        return
      }
      if (outcome.kind === 'aborted' && !body.user) {
        checkOtherSenders(context, { sent, own: id, tokens, deadlineMs }, (error) => {
          if (error) context.respondError(from, request.id, error)
          else from.respond(request.id, { resolve: { outcome: codes.OUTCOME_ABORTED } })
        })
        return
      }
      if (outcome.kind !== 'committed' || outcome.wroteNothing === true) {
        const code = outcome.kind === 'expired' ? codes.OUTCOME_EXPIRED : codes.OUTCOME_ABORTED
        from.respond(request.id, { resolve: { outcome: code } })
        return
      }
      const { at, succeeded } = outcome
      const resolve = { outcome: codes.OUTCOME_COMMITTED, timestamp: at, succeeded }
      if (!pop) {
        from.respond(request.id, { resolve })
        return
      }
      recallPop(context, { pop, locations, at, deadlineMs }, (taken) => {
        if (taken instanceof RingKvError) context.respondError(from, request.id, taken, id)
        else
          from.respond(
            request.id,
            withPopped({ resolve: { ...resolve, popped: encodeValue(taken).list! } }),
          )
      })
    })
  }
}

/** Calls `run` once the transaction has the memory for its pops, unless it is refused. */
function admit(call: TransactionCall, run: () => void): void {
  const { then, otherwise } = call.request.transaction
  const operations = otherwise.length === 0 ? then : [...then, ...otherwise]
  awaitPopMemory(call.context, operations, call.deadlineMs, (refusal) => {
    if (refusal === undefined) call.resume(() => checkRemovals(call, run))
    else call.fail(refusal)
  })
}

/** Calls `run` unless a removal would create a key above `keyBytes`. A refusal fences the id. */
function checkRemovals(call: TransactionCall, run: () => void): void {
  const { context, deadlineMs } = call
  const { then, otherwise } = call.request.transaction
  const isLong = (operation: TransactOperation): boolean => removesFromLongKey(context, operation)
  if (!then.some(isLong) && !otherwise.some(isLong)) run()
  else {
    checkKeysExist(context, [...then, ...otherwise].filter(isLong), deadlineMs, (refusal) => {
      call.resume(refusal === undefined ? run : () => call.recoverOutcome(refusal))
    })
  }
}

/** Plans the whole transaction with the current shard map, and executes the plan. */
function start(call: TransactionCall): void {
  const { transaction, tokens } = call.request
  execute(call, planTransaction(call.context, transaction, tokens, call.writeIdentity.resent))
}

function execute(call: TransactionCall, plan: TransactionPlan): void {
  const { context, request } = call
  switch (plan.kind) {
    case 'read-first':
      runReadPhase(call, (found) => {
        const evaluation = rulesOf(context.cluster.shardSettings.evaluationVersion)
        execute(call, planBranch(context, request.transaction, found, evaluation))
      })
      break
    case 'one-shard':
      commitOnePhase(call, plan, () => start(call))
      break
    case 'multi-shard':
      checkRewrites(call, plan.operations, () => commitTwoPhase(call, plan))
      break
    case 'confirm':
      validateReads(context, plan, call.deadlineMs, (error) => {
        if (error === undefined) call.succeed(plan.outcome)
        else call.fail(error)
      })
      break
    case 'resolve':
      call.recoverOutcome()
      break
  }
}

/**
 * Locates the keys of a `Resolve` in every keyspace that the operation may have reached, even if no
 * keyspace has the name now. `locations` are those of the pop's key.
 */
export function locateOperation(
  { cluster, formerKeyspaces }: GatewayContext,
  id: OperationId,
  body: wire.ResolveRequest.$Properties,
) {
  const holdersOf = (given: string | null | undefined): KeyspaceRef[] => {
    const name = given || DEFAULT_KEYSPACE_NAME
    const current = cluster.keyspace(name)
    return [...(current ? [current] : []), ...formerKeyspaces.named(name, id)]
  }
  const decoding = {
    keyspace: (name: string) => holdersOf(name)[0],
    wasDropped: (name: string) => cluster.wasDropped(name),
    limits: cluster.limits,
    view: cluster.view,
  }
  const keys = decodeResolveKeys(decoding, body)
  const pop = body.pop && decodePop(decoding, body.pop)
  if (pop && !keys.some(({ keyspace, key }) => keyspace === pop.keyspace && key === pop.key))
    throw invalid('the keys of a resolve must include the key of its pop')
  const tokens = keys
    .flatMap(({ key }, i) => locationsIn(holdersOf(body.keys![i]!.keyspace), key))
    .map(({ token }) => token)
  return { tokens, pop, locations: pop ? locationsIn(holdersOf(body.pop!.keyspace), pop.key) : [] }
}
