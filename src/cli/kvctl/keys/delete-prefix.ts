/** `kvctl del --all-partitions`: counts the keys of a prefix, asks, and deletes them. */
import { Failures, usageError } from '../../../base/exit.ts'
import { quoted } from '../../../base/printable.ts'
import type { KeyInput, RingKvClient } from '../../../client/index.ts'
import { keyOfArgument, nameOfKey } from '../../../syntax/key-names.ts'
import type { CliSession } from '../common/session.ts'
import { ProgressLine, renderProgress } from '../output/progress.ts'

export interface PrefixFlags {
  readonly prefix?: string
  readonly dryRun?: boolean
  readonly yes?: boolean
}

const PAGE_KEYS = 10_000

export async function deletePrefix(session: CliSession, flags: PrefixFlags): Promise<void> {
  // An empty prefix counts as absent, so that an unset shell variable cannot select every key.
  if (!flags.prefix) throw usageError('--all-partitions needs a --prefix that is not empty')
  const prefix = keyOfArgument(flags.prefix)
  const { output } = session
  const kv = await session.kv()
  const found = await countKeys(kv, prefix)
  const count = `${found.toLocaleString('en-US')} ${found === 1 ? 'key has' : 'keys have'}`
  const summary = `${count} the prefix ${quoted(nameOfKey(prefix))}`
  if (flags.dryRun === true) {
    if (output.structured) output.data({ found, deleted: 0 })
    else output.line(summary)
    return
  }
  process.stderr.write(`${summary}\n`)
  if (found > 0 && flags.yes !== true) await confirm(session)
  // Keys that were created after a count of none have not been confirmed.
  const deleted = found === 0 ? 0 : await deleteKeys(kv, prefix, found)
  if (output.structured) output.data({ found, deleted })
  else output.line(`${output.paint('green', 'OK')} ${deleted} deleted`)
}

/** Each page has a new snapshot, so counting may take longer than the retention. */
async function countKeys(kv: RingKvClient, prefix: KeyInput): Promise<number> {
  let rows = 0
  const progress = new ProgressLine(process.stderr, (elapsedMs) => {
    return `counting: ${renderProgress({ rows, fraction: undefined }, elapsedMs)}`
  })
  try {
    for (let after: Uint8Array | undefined; ;) {
      const page = await kv.scanPage({ prefix, after, limit: PAGE_KEYS, keysOnly: true })
      rows += page.rows.length
      if (page.cursor === undefined) return rows
      after = page.rows.at(-1)!.keyBytes
    }
  } finally {
    progress.end()
  }
}

async function confirm(session: CliSession): Promise<void> {
  const answer = await session.ask('Delete them? This is not atomic. Type "yes" to confirm: ')
  if (answer === undefined)
    throw usageError('cannot prompt for confirmation without a terminal; pass --yes to delete')
  if (answer.trim() !== 'yes') throw usageError('not confirmed; nothing was changed')
}

async function deleteKeys(kv: RingKvClient, prefix: KeyInput, found: number): Promise<number> {
  let rows = 0
  const progress = new ProgressLine(process.stderr, (elapsedMs) => {
    return renderProgress({ rows, fraction: Math.min(rows / found, 1) }, elapsedMs)
  })
  try {
    await kv.deletePrefix(prefix, { onProgress: (deleted) => (rows = deleted) })
    return rows
  } catch (error) {
    const advice = `at least ${rows} of ${found} keys are deleted; run the command again for the rest`
    throw new Failures([error, new Error(advice)])
  } finally {
    progress.end()
  }
}
