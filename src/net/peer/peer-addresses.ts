/**
 * The candidate addresses of one peer. A node may restart at a new address, which this node learns
 * from its configuration, from the node registry or from the peer itself. None of these sources is
 * always the newest, so the addresses are tried in turn until the expected node responds.
 */
const REMEMBERED_MAX = 4

export class PeerAddresses {
  /** The address at which the peer responds, or else the next one to try. */
  current: string
  /** Newest first. */
  private known: readonly string[]
  private isReached = false

  constructor(address: string) {
    this.current = address
    this.known = [address]
  }

  /** Adds a candidate address. Returns whether `current` has changed. */
  learn(address: string): boolean {
    if (this.known[0] === address) return false
    const others = this.known.filter((other) => other !== address)
    this.known = [address, ...others].slice(0, REMEMBERED_MAX)
    if (this.isReached || this.current === address) return false
    this.current = address
    return true
  }

  /** The peer responds at `current`, which is kept until `lost`. */
  reached(): void {
    this.isReached = true
  }

  /** The peer no longer responds at `current`, or never did. */
  lost(): void {
    if (!this.isReached) {
      const next = this.known.indexOf(this.current) + 1
      this.current = this.known[next % this.known.length]!
    }
    this.isReached = false
  }
}
