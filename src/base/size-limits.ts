/**
 * The upper bounds of the cluster settings `keyBytes` and `valueBytes`, in bytes. The settings
 * limit new data only. Stored data may be as large as these bounds, because a setting can be
 * lowered, and a backup can come from another cluster.
 */
export const KEY_BYTES_MAX = 65_536
export const VALUE_BYTES_MAX = 64 << 20
/** The default of `valueBytes`. */
export const VALUE_BYTES_DEFAULT = 1 << 20

/**
 * The largest document that a request may contain. A lower `valueBytes` does not reduce it, because
 * a condition or a filter may repeat a value that is already stored.
 */
export function documentBytesMax({ valueBytes }: { readonly valueBytes: number }): number {
  return Math.max(valueBytes, VALUE_BYTES_DEFAULT)
}
