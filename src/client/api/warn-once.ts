/** Process warnings that a loop must not repeat. */
const warned = new Set<string>()
/** Bounds the memory of a process that meets ever new warnings. */
const REMEMBERED_MAX = 1000

/** Emits the warning in a node's response, if there is one and it is new. */
export function relayWarning(code: string, text: string | null | undefined): void {
  if (!text || warned.has(text)) return
  if (warned.size === REMEMBERED_MAX) warned.clear()
  warned.add(text)
  process.emitWarning(`RingKV: ${text}`, { code })
}
