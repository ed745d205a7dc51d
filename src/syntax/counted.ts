/** For example `12,000`. */
export function formatCount(count: number): string {
  return count.toLocaleString('en-US')
}

/** For example `1 shard` or `12,000 rows`. */
export function counted(count: number, noun: string): string {
  return `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`
}
