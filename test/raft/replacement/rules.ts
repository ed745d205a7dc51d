/**
 * The safety rules of replica replacement, each named after its violation. A run breaks at most one
 * of them.
 */
export const BREAKABLE = [
  /** A removed replica is destroyed as soon as a leader has applied its removal. */
  'destroyed-unsettled',
  /**
   * The finalization entry is proposed while the entry that leaves the joint membership is logged
   * but not applied.
   */
  'settled-early',
  /** A replica that does not know that it is a voter withholds its vote. */
  'learner-refuses-vote',
  /** A change is proposed without waiting for the previous one to be applied. */
  'change-upon-change',
  /** A new leader proposes a change before an entry of its own term is committed. */
  'change-before-own-entry',
  /** All routes to a removed replica are dropped as soon as any replica has applied its removal. */
  'route-forgotten',
  /** A replica has routes only to the members that it knows, and none to those added later. */
  'route-not-learned',
] as const

export type BrokenRule = (typeof BREAKABLE)[number]
