/** For example `+4%`: how far the bytes of a node are from its share. Empty if it has no share. */
export function formatDeviation(bytes: number, share: number): string {
  if (share === 0) return ''
  const percent = Math.round((100 * bytes) / share) - 100
  return `${percent > 0 ? '+' : ''}${percent}%`
}
