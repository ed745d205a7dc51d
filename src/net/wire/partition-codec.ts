/** Wire encoding of keyspace partition rules. */
import type { PartitionRule } from '../../model/token.ts'
import { wire } from './protobuf.ts'

export function encodePartition(rule: PartitionRule): wire.PartitionRule.$Properties {
  switch (rule.kind) {
    case 'key':
      return { kind: wire.PartitionRule.Kind.KIND_KEY }
    case 'first':
      return {
        kind: wire.PartitionRule.Kind.KIND_FIRST,
        parts: rule.parts,
        separator: rule.separator,
      }
    case 'all':
      return { kind: wire.PartitionRule.Kind.KIND_ALL }
  }
}
