/** The bound on how far the timestamps of two healthy nodes can differ. */

/**
 * Allowance for the error of clock measurements, and for a new leader, which starts at its
 * predecessor's read-timestamp bound and thus ahead of every clock. In microseconds.
 */
const MARGIN_MICROS = 250_000

/**
 * How far a timestamp that one node has issued can be ahead of another node's time, in
 * microseconds. One clock may be ahead of the majority by the maximum offset while the other is
 * behind by as much. Use this, not the setting, for any timestamp that may come from another node,
 * even by way of a client. Apply depends on it, so a change needs a new evaluation version.
 */
export function maxSkewMicros(limits: { readonly clockMaxAheadMicros: number }): number {
  return 2 * limits.clockMaxAheadMicros + MARGIN_MICROS
}
