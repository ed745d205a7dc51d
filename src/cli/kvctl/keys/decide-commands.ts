/**
 * `kvctl txn undecided` and `kvctl txn decide`: manual resolution of in-doubt transactions after a
 * shard has lost its quorum.
 */
import type { KvctlCommand } from '../common/command.ts'
import { keyOfBytes, keyText } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { usageError } from '../../../base/exit.ts'
import type { Layout } from '../output/output.ts'
import { formatTimestamp } from '../../../syntax/times.ts'
import { addView } from '../output/view.ts'

type Undecided = wire.UndecidedTransaction.$Properties

const UNDECIDED: Layout<Undecided> = {
  columns: [
    { title: 'transaction', text: nameOf },
    { title: 'shard', text: ({ shard }) => String(shard), right: true },
    { title: 'prepared', text: ({ preparedAt }) => formatTimestamp(preparedAt ?? 0) },
    { title: 'keys', text: keysText },
  ],
  data: ({ keys, ...fields }) => ({ ...fields, keys: (keys ?? []).map(textOf) }),
  name: nameOf,
  empty: 'no undecided transactions',
}

export function addDecideCommands(txn: KvctlCommand): void {
  const undecided = txn
    .command('undecided')
    .description('list in-doubt transactions that an administrator must commit or abort').epilog(`
These transactions were prepared in a shard that lost its quorum (see "kvctl shard recover"). The
lost replicas may have committed them, and no other record of the outcome exists. Their keys stay
locked until you run "kvctl txn decide". Example:
  kvctl txn undecided -o json`)
  addView(undecided, async (session) => {
    const { transactions, silent } = await session.admin().call('ListUndecided')
    return {
      print: (output) => {
        output.list({ ...UNDECIDED, rows: transactions })
        if (silent.length === 0 || output.structured || output.format === 'name') return
        output.line(`the list may be incomplete; shards without a leader: ${silent.join(', ')}`)
      },
    }
  })
  txn
    .command('decide <transaction>')
    .description('commit or abort an in-doubt transaction; this cannot be undone')
    .option('--commit', 'apply its writes')
    .option('--abort', 'discard its writes')
    .epilog(
      `
To preserve atomicity, first check whether its other keys already have their new values. Example:
  kvctl txn decide 5f0c…/17 --commit`,
    )
    .run(async (session, name: string, flags: { commit?: boolean; abort?: boolean }) => {
      const { commit = false, abort = false } = flags
      if (commit === abort) throw usageError('specify either --commit or --abort')
      const [, client, sequence] = /^([^/]+)\/(\d+)$/.exec(name) ?? []
      if (client === undefined) {
        throw usageError(`"${name}" is not a transaction id; list them with "kvctl txn undecided"`)
      }
      const request = { client, sequence: Number(sequence), commit }
      const { shards } = await session.admin().call('DecideTransaction', request)
      const { output } = session
      const done = commit ? 'committed' : 'aborted'
      if (output.structured) output.data({ transaction: name, shards, commit })
      else output.line(`${output.paint('green', 'OK')} ${done} in shard ${shards.join(', ')}`)
    })
}

function nameOf({ client, sequence }: Undecided): string {
  return `${client ?? ''}/${sequence ?? 0}`
}

function keysText({ keys, keyCount }: Undecided): string {
  const names = (keys ?? []).map(textOf)
  const more = (keyCount ?? 0) - names.length
  return names.join(' ') + (more > 0 ? ` and ${more} more` : '')
}

function textOf(key: Uint8Array): string {
  return keyText(keyOfBytes(key))
}
