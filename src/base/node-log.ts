/**
 * Writes a log line; docs/operations/monitoring.md "Logs" defines the levels and the common fields.
 * Another node's id goes in `peerNode`. No line may contain a key or a value.
 */
export type NodeLog = (
  level: 'debug' | 'info' | 'warn' | 'error',
  message: string,
  fields?: Record<string, unknown>,
) => void
