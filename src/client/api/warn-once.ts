/** Process warnings that a loop must not repeat. */
const warned = new Set<string>()
/** Bounds the memory of a process that meets ever new warnings. */
const REMEMBERED_MAX = 1000

/** @param identity warnings that share it count as one */
export function warnOnce(code: string, message: string, identity = code): void {
  if (warned.has(identity)) return
  if (warned.size === REMEMBERED_MAX) warned.clear()
  warned.add(identity)
  process.emitWarning(message, { code })
}

/** Emits the warning in a node's response, if there is one. */
export function relayWarning(code: string, text: string | null | undefined): void {
  if (text) warnOnce(code, `RingKV: ${text}`, text)
}
