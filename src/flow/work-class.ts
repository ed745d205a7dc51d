/**
 * The classes of a node's work, in the order in which its scheduler runs them: the admission of
 * writes, point reads, pages of scans and queries, large messages, and background work.
 */
export const WORK_CLASSES = ['write', 'read', 'page', 'large', 'background'] as const

export type WorkClass = (typeof WORK_CLASSES)[number]

/** A request or command of more bytes is large, and small ones of other clients overtake it. */
export const LARGE_BYTES = 32 << 10
