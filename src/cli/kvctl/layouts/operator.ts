/** Output for the moves and splits that are running, whether requested or automatic. */
import { addTo } from '../../../base/maps.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { formatBytes } from '../../../syntax/units.ts'
import { REQUESTERS } from './task.ts'

export type Operator = wire.RunningOperator.$Properties

/** One line for each kind and reason, such as `2 moves (balancing), 1 MiB of 8 MiB copied`. */
export function operatorTexts(operators: readonly Operator[]): string[] {
  const groups = new Map<string, Operator[]>()
  for (const operator of operators) addTo(groups, `${operator.kind} ${operator.reason}`, operator)
  return [...groups.values()].map((group) => {
    const { kind, reason } = group[0]!
    const sum = (of: 'bytes' | 'bytesCopied') => group.reduce((all, it) => all + (it[of] ?? 0), 0)
    const what = `${kind === 'split' ? 'split' : 'move'}${group.length === 1 ? '' : 's'}`
    const text = `${group.length} ${what} (${REQUESTERS.get(reason ?? '') ?? reason})`
    if (sum('bytes') === 0) return text
    return `${text}, ${formatBytes(sum('bytesCopied'))} of ${formatBytes(sum('bytes'))} copied`
  })
}

export function operatorData(operator: Operator): object {
  const { id, shard, kind, reason, from, to, bytes, bytesCopied } = operator
  return { id, shard, kind, reason, from, to, bytes, bytesCopied }
}
