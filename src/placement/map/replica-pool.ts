/**
 * An arena that stores the replica lists of all shards in two flat arrays. Each slot of the shard
 * map owns a contiguous run of entries. A run that is too short is abandoned for a new one at the
 * end, and the arena is compacted when a quarter of it is unused.
 */
import { assert } from '../../base/assert.ts'
import { REPLICA_ROLES, type ReplicaPlace, type ReplicaRole } from '../../shard/descriptor.ts'

const WASTE_MAX = 0.25
/** Minimum number of abandoned entries before compaction is worthwhile. */
const WASTE_ENTRIES_MIN = 1024
const REPLICAS_MAX = 255
const REPLICA_END = 2 ** 30
const NODE_END = 2 ** 31
const ROLE_BITS = 2
const ROLE_MASK = 3

export class ReplicaPool {
  /** Per slot: the offset of its run, the run's capacity, and the number of entries in use. */
  private offsets: Uint32Array<ArrayBuffer>
  private capacities: Uint8Array<ArrayBuffer>
  private counts: Uint8Array<ArrayBuffer>
  private nodes: Uint32Array<ArrayBuffer>
  /** The replica id, with the role encoded in the lowest bits. */
  private replicas: Uint32Array<ArrayBuffer>
  private end = 0
  private waste = 0

  constructor(slots: number) {
    this.offsets = new Uint32Array(slots)
    this.capacities = new Uint8Array(slots)
    this.counts = new Uint8Array(slots)
    this.nodes = new Uint32Array(slots)
    this.replicas = new Uint32Array(slots)
  }

  count(slot: number): number {
    return this.counts[slot]!
  }

  node(slot: number, position: number): number {
    return this.nodes[this.offsets[slot]! + position]!
  }

  replica(slot: number, position: number): number {
    return this.replicas[this.offsets[slot]! + position]! >>> ROLE_BITS
  }

  role(slot: number, position: number): ReplicaRole {
    return REPLICA_ROLES[this.replicas[this.offsets[slot]! + position]! & ROLE_MASK]!
  }

  set(slot: number, places: readonly ReplicaPlace[]): void {
    assert(places.length <= REPLICAS_MAX, `too many replicas in one shard: ${places.length}`)
    if (places.length > this.capacities[slot]!) this.move(slot, places.length)
    const offset = this.offsets[slot]!
    places.forEach(({ node, replica, role }, position) => {
      assert(
        node < NODE_END && replica < REPLICA_END,
        `id out of range: replica ${replica} on node ${node}`,
      )
      this.nodes[offset + position] = node
      this.replicas[offset + position] =
        ((replica << ROLE_BITS) | REPLICA_ROLES.indexOf(role)) >>> 0
    })
    this.counts[slot] = places.length
  }

  growTo(slots: number): void {
    this.offsets = copied(this.offsets, new Uint32Array(slots))
    this.capacities = copied(this.capacities, new Uint8Array(slots))
    this.counts = copied(this.counts, new Uint8Array(slots))
  }

  private move(slot: number, capacity: number): void {
    this.waste += this.capacities[slot]!
    this.capacities[slot] = 0
    this.counts[slot] = 0
    if (this.waste > WASTE_ENTRIES_MIN && this.waste > this.end * WASTE_MAX) this.compact()
    if (this.end + capacity > this.nodes.length) {
      const entries = Math.ceil((this.end + capacity) * (1 + WASTE_MAX))
      this.nodes = copied(this.nodes, new Uint32Array(entries))
      this.replicas = copied(this.replicas, new Uint32Array(entries))
    }
    this.offsets[slot] = this.end
    this.capacities[slot] = capacity
    this.end += capacity
  }

  /** Repacks the runs without gaps. */
  private compact(): void {
    const { nodes, replicas } = this
    this.nodes = new Uint32Array(nodes.length)
    this.replicas = new Uint32Array(nodes.length)
    this.end = 0
    this.waste = 0
    for (let slot = 0; slot < this.offsets.length; slot++) {
      const offset = this.offsets[slot]!
      const capacity = this.capacities[slot]!
      this.nodes.set(nodes.subarray(offset, offset + capacity), this.end)
      this.replicas.set(replicas.subarray(offset, offset + capacity), this.end)
      this.offsets[slot] = this.end
      this.end += capacity
    }
  }
}

function copied<A extends Uint32Array | Uint8Array>(from: A, to: A): A {
  to.set(from)
  return to
}
