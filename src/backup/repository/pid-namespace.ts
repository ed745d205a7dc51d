/** Identifies the set of processes that this one can look up by id, for the writer's lock. */
import { randomUUID } from 'node:crypto'
import { readFileSync, readlinkSync } from 'node:fs'

export function pidNamespace(): string {
  if (process.platform !== 'linux') return process.platform
  try {
    // The number of a namespace is unique only within one running kernel.
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
    return `${boot} ${readlinkSync('/proc/self/ns/pid')}`
  } catch {
    // An unknown namespace equals no other.
    return randomUUID()
  }
}
