/**
 * A group of replicas whose driver chooses every event: which message is delivered or lost, and
 * which replica writes, applies, ticks, restarts or is permanently lost. The invariants are checked
 * after each event.
 */
import assert from 'node:assert/strict'
import { replicaId, type ReplicaId } from '../../../src/base/ids.ts'
import type { SeededRandom } from '../../../src/base/random.ts'
import { NO_MEMBERS, type Message, type RawNode } from '../../../src/raft/index.ts'
import { isVoter } from '../../../src/raft/membership.ts'
import { SimReplica } from '../sim-replica.ts'
import { conf, testConfig, TICK_MS } from '../test-replica.ts'
import { GroupHistory, membersOf } from './group-history.ts'
import { disjointMajorities, type Contender } from './majorities.ts'
import type { BrokenRule } from './rules.ts'

const NO_BYTES = Buffer.alloc(0)
/** Limit for message rounds. Exceeding it indicates a livelock. */
const ROUNDS_MAX = 1000

/** What a replica has on its disk. */
export interface Disk extends Contender {
  readonly id: ReplicaId
  /** A fingerprint of the relevant contents, to distinguish states. */
  readonly text: string
}

export interface GroupOptions {
  /** Number of initial voters, which are the first replicas. */
  readonly voters: number
  /** Total number of replicas over the whole run. */
  readonly replicas: number
  readonly random: SeededRandom
  /** If true, a replica drops its route to another once it has applied that one's removal. */
  readonly forgetsRoutes: boolean
  readonly broken?: BrokenRule | undefined
}

export class ReplicaGroup {
  nowMs = 0
  readonly history: GroupHistory
  readonly replicas: readonly SimReplica[]
  /** Sent and not yet arrived, oldest first. */
  readonly network: Message[] = []
  /** The links on which messages are lost, as `from>to`. */
  readonly cut = new Set<string>()
  /** Replicas lost to faults, not those destroyed by the operator. */
  readonly lost = new Set<ReplicaId>()
  readonly broken: BrokenRule | undefined
  private readonly forgetsRoutes: boolean
  private readonly random: SeededRandom
  private readonly leaders = new Map<number, RawNode>()
  /** The most recently checked state of each replica. */
  private readonly checked = new Map<ReplicaId, string>()

  constructor({ voters, replicas, random, forgetsRoutes, broken }: GroupOptions) {
    this.random = random
    this.forgetsRoutes = forgetsRoutes
    this.broken = broken
    const ids = Array.from({ length: replicas }, (_, i) => replicaId(i + 1))
    const confState = conf({ voters: ids.slice(0, voters) })
    this.history = new GroupHistory(1, confState)
    // The initial membership is in no log entry, so a new member must start from a snapshot.
    const origin = { index: 1, term: 1, confState, data: NO_BYTES }
    const nothing = { index: 0, term: 0, confState: NO_MEMBERS, data: NO_BYTES }
    this.replicas = ids.map(
      (id) => new SimReplica(id, id <= voters ? origin : nothing, this.history),
    )
    for (const replica of this.replicas) this.start(replica, false)
  }

  get running(): readonly SimReplica[] {
    return this.replicas.filter(({ node }) => node !== undefined)
  }

  /** The running leader of the highest term. */
  get leader(): SimReplica | undefined {
    return this.running
      .filter(({ node }) => node!.isLeader)
      .sort((a, b) => b.node!.term - a.node!.term)[0]
  }

  /** Destroys a replica that the operator no longer needs. */
  destroy(id: ReplicaId): void {
    this.replicas[id - 1]!.crash()
  }

  /** Loses a replica permanently. */
  lose(id: ReplicaId): void {
    this.lost.add(id)
    this.replicas[id - 1]!.crash()
  }

  restart(replica: SimReplica): void {
    replica.crash()
    this.start(replica, true)
    this.observe(replica)
  }

  tick(replica: SimReplica): void {
    replica.node!.tick(this.nowMs)
    this.observe(replica)
  }

  /** Performs one pending storage write. */
  write(replica: SimReplica): void {
    this.network.push(...replica.processAppend(this.nowMs))
    this.observe(replica)
  }

  /** Applies the oldest pending batch of committed entries. */
  apply(replica: SimReplica): void {
    replica.processApply(this.nowMs)
    this.observe(replica)
  }

  /** Delivers or drops the message at this position in the network. */
  deliver(at: number, isLost: boolean): void {
    const [next] = this.network.splice(at, 1)
    const { from, to, type } = next!
    const receiver = this.replicas[to - 1]!
    const arrives = !isLost && receiver.node !== undefined && this.passes(next!)
    if (arrives) receiver.node!.step(next!, this.nowMs)
    if (type === 'MsgSnap') {
      const sender = this.replicas[from - 1]!
      sender.node?.reportSnapshot(to, arrives)
      if (sender.node !== undefined) this.observe(sender)
    }
    if (arrives) this.observe(receiver)
  }

  /** Call after any action on the replica: sends its messages and checks the invariants. */
  observe(replica: SimReplica): void {
    this.network.push(...replica.drain())
    const node = replica.node!
    if (node.isLeader && this.leaders.get(node.term) !== node) this.elected(replica, node)
    this.checkMajorities(replica)
  }

  /** Runs `count` ticks without faults; all work is done immediately and in order. */
  quiet(count: number): void {
    for (let i = 0; i < count; i++) {
      this.nowMs += TICK_MS
      for (const replica of this.running) this.tick(replica)
      this.run()
    }
  }

  /** Runs until all replicas are idle. */
  run(): void {
    for (let round = 0; round < ROUNDS_MAX; round++) {
      for (let count = this.network.length; count > 0; count--) this.deliver(0, false)
      for (const replica of this.running) {
        while (replica.isBusy) {
          this.write(replica)
          this.apply(replica)
        }
      }
      if (this.network.length === 0) return
    }
    assert.fail('the replicas never become idle')
  }

  private start(replica: SimReplica, ranBefore: boolean): void {
    replica.start(
      testConfig(replica.id, {
        preVote: true,
        checkQuorum: true,
        readMode: 'lease',
        asyncStorageWrites: true,
        lazyCommitNotice: true,
        shortCampaigns: 4,
        disableConfChangeValidation: this.broken === 'change-upon-change',
        random: this.random.fork(),
        voteAfterStartWait: ranBefore,
      }),
    )
  }

  private passes({ from, to, type }: Message): boolean {
    if (this.cut.has(`${from}>${to}`) || !this.hasRoute(from, to)) return false
    const isRequest = type === 'MsgVote' || type === 'MsgPreVote'
    if (!isRequest || this.broken !== 'learner-refuses-vote') return true
    return isVoter(this.replicas[to - 1]!.confState, to)
  }

  private hasRoute(from: ReplicaId, to: ReplicaId): boolean {
    const { broken, history } = this
    if (broken === 'route-forgotten') return membersOf(history.newest).includes(to)
    const { appliedIndex, confState } = this.replicas[from - 1]!
    if (appliedIndex === 0 || membersOf(confState).includes(to)) return true
    if (broken === 'route-not-learned') return false
    return !this.forgetsRoutes || !history.wasMemberBefore(appliedIndex, to)
  }

  private elected({ id, storage }: SimReplica, node: RawNode): void {
    const { term } = node
    const known = this.leaders.get(term)
    assert(known === undefined, `${known?.id} and ${id} were elected in term ${term}`)
    this.leaders.set(term, node)
    if (term < Math.max(...this.leaders.keys())) return
    this.history.checkLeader(`leader ${id} of term ${term}`, (index) => {
      if (index < storage.firstIndex()) return undefined
      const own = storage.term(index)
      return typeof own === 'number' ? own : 0
    })
  }

  /** The state that the running replicas would have if they all restarted now. */
  disks(): readonly Disk[] {
    return this.running.map(({ id, storage, durableCommit }) => {
      const { term, vote } = storage.hardState
      const lastIndex = storage.lastIndex()
      const log = storage.entriesStored.map((entry) => entry.term)
      return {
        id,
        lastIndex,
        lastTerm: storage.term(lastIndex) as number,
        confState: this.history.configurationAt(durableCommit).confState,
        text: [id, term, vote, durableCommit, lastIndex, ...log].join('.'),
      }
    })
  }

  private checkMajorities({ id, storage, node, durableCommit }: SimReplica): void {
    const lastIndex = storage.lastIndex()
    const known = `${lastIndex}.${storage.term(lastIndex)}.${durableCommit}.${node!.commit}`
    if (known === this.checked.get(id)) return
    this.checked.set(id, known)
    const { running, history } = this
    const disks = this.disks()
    // Consider both the current state and the state after a restart.
    const present = disks.map((disk, at) => ({
      ...disk,
      confState: history.configurationAt(running[at]!.node!.commit).confState,
    }))
    const found = disjointMajorities([...disks, ...present], disks)
    assert(found === undefined, `disjoint majorities: ${found}`)
  }
}
