/** The options that `backup` and `restore` share. */
import type { KvctlCommand } from '../common/command.ts'
import { BACKUP_RATE_MIN, BACKUP_WORKERS_MAX } from '../../../base/backup-limits.ts'
import { usageError } from '../../../base/exit.ts'
import { parseBytes, parseCount, parseDuration, requireUnit } from '../../../syntax/units.ts'

export interface RepositoryFlags {
  readonly keyFile?: string
}

export interface TransferFlags extends RepositoryFlags {
  readonly rate?: string
  readonly workers: string
}

export function withKeyFile(command: KvctlCommand): KvctlCommand {
  return command.option(
    '--key-file <file>',
    'encryption key of the repository: 64 hexadecimal digits (default: $RINGKV_BACKUP_KEY_FILE)',
  )
}

export function withTransferOptions(command: KvctlCommand, workers: number): KvctlCommand {
  return withKeyFile(command)
    .option(
      '--rate <size>',
      'maximum uncompressed bytes per second, such as 50MiB (default: no limit)',
    )
    .option(
      '--workers <count>',
      `number of concurrent requests, at most ${BACKUP_WORKERS_MAX}`,
      String(workers),
    )
}

export function parseTransfer(flags: TransferFlags): { workers: number; bytesPerSecond: number } {
  const workers = parseCount(flags.workers, '--workers')
  if (workers > BACKUP_WORKERS_MAX)
    throw usageError(`--workers must be at most ${BACKUP_WORKERS_MAX}`)
  if (flags.rate === undefined) return { workers, bytesPerSecond: 0 }
  const bytesPerSecond = parseBytes(flags.rate.replace(/\/s$/, ''))
  if (bytesPerSecond < BACKUP_RATE_MIN)
    throw usageError('--rate must be at least 1KiB; omit it for no limit')
  return { workers, bytesPerSecond }
}

/** Parses a duration into whole milliseconds. The unit is required: `--keep 14` is not 14 s. */
export function parsePeriod(text: string, flag: string, leastMs: number): number {
  requireUnit(text, flag)
  const ms = Math.round(parseDuration(text))
  if (ms < leastMs) throw usageError(`${flag} must be at least ${leastMs / 1000}s`)
  return ms
}

/**
 * Collects every use of the global `--keyspace`, of which other commands take only the last. The
 * returned function gives undefined if there was none.
 */
export function collectKeyspaces(program: KvctlCommand): () => string[] | undefined {
  const names: string[] = []
  program.on('option:keyspace', (value: string) => names.push(...value.split(',')))
  return () => {
    if (names.includes('')) throw usageError('--keyspace contains an empty name')
    return names.length === 0 ? undefined : names
  }
}
