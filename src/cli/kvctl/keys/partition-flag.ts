/** The flag `--partition` of the commands that read many keys. */
import { Option } from 'commander'
import type { PartitionOption } from '../../../client/api/options/partition-option.ts'
import { keyOfArgument } from '../../../syntax/key-names.ts'

export interface PartitionFlag {
  readonly partition?: string
}

export function partitionFlag(): Option {
  const help = 'only the keys with this tag, such as ada for {ada}; asks one shard'
  return new Option('--partition <tag>', help).conflicts('partitionOf')
}

export function partitionOption({ partition }: PartitionFlag): PartitionOption {
  return partition === undefined ? {} : { partition: keyOfArgument(partition) }
}
