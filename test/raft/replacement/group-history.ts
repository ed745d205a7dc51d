/**
 * The committed history of a group, and the memberships derived from it. Every entry that a replica
 * stores or applies is compared with the other replicas' entries at that index.
 */
import assert from 'node:assert/strict'
import type { ReplicaId } from '../../../src/base/ids.ts'
import { decodeConfChange, type ConfState, type Entry } from '../../../src/raft/index.ts'
import { changeMembership, membershipOf } from '../../../src/raft/membership.ts'
import { Progress } from '../../../src/raft/progress.ts'
import type { SimObserver } from '../sim-replica.ts'
import { conf } from '../test-replica.ts'

/** A membership and its epoch, which is the index of the change that created it. */
interface Configuration {
  readonly epoch: number
  readonly confState: ConfState
}

const FINALIZE = 'finalize '
const NOTHING_KNOWN: Configuration = { epoch: 0, confState: conf({}) }
const LIMITS = { messages: 1, bytes: 1 }

/** A wildcard for the newest membership in the log. */
export const ANY_EPOCH = 0

/** A finalization entry: any replica that has it has left every membership before `epoch`. */
export function finalizeEntry(epoch: number): Uint8Array {
  return Buffer.from(`${FINALIZE}${epoch}`)
}

/** Voters of both halves, and learners. */
export function membersOf({ voters, votersOutgoing, learners }: ConfState): readonly ReplicaId[] {
  return [...voters, ...votersOutgoing, ...learners]
}

export class GroupHistory implements SimObserver {
  private readonly configurations: Configuration[]
  private readonly entries = new Map<string, { data: string; previousTerm: number | undefined }>()
  private readonly committed = new Map<number, Entry>()
  /** The applied finalization entries, each with its index and the epoch that it finalizes. */
  private readonly finalized: { readonly index: number; readonly named: number }[] = []
  private highest: number

  constructor(index: number, confState: ConfState) {
    this.highest = index
    this.configurations = [{ epoch: index, confState }]
  }

  /** The newest membership that any replica has applied. */
  get newest(): ConfState {
    return this.configurations.at(-1)!.confState
  }

  /** The membership of a replica that has applied everything up to `index`. */
  configurationAt(index: number): Configuration {
    return this.configurations.findLast(({ epoch }) => epoch <= index) ?? NOTHING_KNOWN
  }

  /** Whether any membership up to the one at `index` included this replica. */
  wasMemberBefore(index: number, id: ReplicaId): boolean {
    return this.configurations.some(
      ({ epoch, confState }) => epoch <= index && membersOf(confState).includes(id),
    )
  }

  /** Whether the state at `index` shows its own membership as finalized. */
  isFinalizedAt(index: number): boolean {
    const { epoch } = this.configurationAt(index)
    return this.finalized.some(
      ({ index: at, named }) =>
        at <= index && at > epoch && (named === epoch || named === ANY_EPOCH),
    )
  }

  /** All members of the newest finalized membership and of later ones. */
  membersSinceFinalized(): ReadonlySet<ReplicaId> {
    const finalized = this.configurations.findLastIndex(({ epoch }) =>
      this.finalized.some(({ named }) => named === epoch),
    )
    const needed = this.configurations.slice(Math.max(0, finalized))
    return new Set(needed.flatMap(({ confState }) => membersOf(confState)))
  }

  stored(entry: Entry, previousTerm: number | undefined): void {
    const key = `${entry.term}/${entry.index}`
    const data = `${entry.type} ${Buffer.from(entry.data).toString('hex')}`
    const known = this.entries.get(key)
    assert.equal(known?.data ?? data, data, `log matching: entry ${key}`)
    if (known?.previousTerm !== undefined && previousTerm !== undefined) {
      assert.equal(known.previousTerm, previousTerm, `log matching: entry before ${key}`)
    }
    this.entries.set(key, { data, previousTerm: previousTerm ?? known?.previousTerm })
  }

  applied(entry: Entry): void {
    const known = this.committed.get(entry.index)
    if (known !== undefined) {
      assert.deepEqual(entry, known, `a committed entry was changed: ${entry.index}`)
      return
    }
    assert.equal(entry.index, this.highest + 1, 'a replica has applied the preceding entries')
    this.highest = entry.index
    this.committed.set(entry.index, entry)
    if (entry.type !== 'normal') {
      this.change(entry)
      return
    }
    const text = Buffer.from(entry.data).toString()
    if (!text.startsWith(FINALIZE)) return
    this.finalized.push({ index: entry.index, named: Number(text.slice(FINALIZE.length)) })
  }

  read(): void {
    // Reads are covered by the other Raft simulation (sim-group.ts).
  }

  /**
   * Checks Leader Completeness: a new leader must have every committed entry. `termOf` returns
   * undefined for compacted entries.
   */
  checkLeader(name: string, termOf: (index: number) => number | undefined): void {
    for (const [index, { term }] of this.committed) {
      const own = termOf(index)
      if (own !== undefined) assert.equal(own, term, `${name} lacks the committed entry ${index}`)
    }
  }

  private change(entry: Entry): void {
    const newProgress = (id: Progress['id']) => new Progress(id, 1, LIMITS)
    const { confState } = this.configurations.at(-1)!
    const result = changeMembership(
      membershipOf(confState, newProgress),
      decodeConfChange(entry.data),
      newProgress,
    )
    assert.ok(result.kind === 'changed', 'a change was committed that cannot be applied')
    this.configurations.push({ epoch: entry.index, confState: result.membership.conf })
  }
}
