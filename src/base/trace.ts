/**
 * Tracing for the deterministic cores, which do no logging themselves. They emit trace events to a
 * sink: the node turns them into log lines, and tests and the simulator compare or hash them.
 */
export type TraceLevel = 'debug' | 'info' | 'warn' | 'error'

export interface TraceSink {
  /** Whether this level is enabled. Check it before building an expensive text. */
  wants(level: TraceLevel): boolean
  emit(level: TraceLevel, text: string): void
}

export const silentTrace: TraceSink = {
  wants: () => false,
  emit: () => undefined,
}
